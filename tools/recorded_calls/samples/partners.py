"""The samples of a placement's partners."""

from recorded_calls.api import Fields
from recorded_calls.cryptography_of_callers import authority
from recorded_calls.samples.sample import Names, Sample, of_placement
from recorded_calls.scene import Scene


def _partner(scene: Scene) -> Fields:
    """All calls have one partner, because a placement has room for few."""
    declaration = {"trust_domain": "sample.example", "authorities": [authority()]}
    return {"placement": scene.placement, "name": "sample", "declaration": declaration}


def _partner_to_remove(scene: Scene) -> Fields:
    scene.prepare("AddPartner", **_partner(scene))
    return {"placement": scene.placement, "name": "sample"}


PARTNERS = {
    "DescribeAsPartner": of_placement(),
    "AddPartner": Sample(Names.PLACEMENT, _partner, {"name": "Bad Name"}),
    "ListPartners": of_placement(),
    "RemovePartner": Sample(Names.PLACEMENT, _partner_to_remove, {"name": "Bad Name"}),
}
