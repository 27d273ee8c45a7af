"""The samples of publications and subscriptions. `partnership` has the calls that succeed."""

from recorded_calls.samples.sample import DAY, Names, Sample, of_placement

_PARTNER = {"partner": "nobody"}
_BAD_PARTNER = {"partner": "Bad Name"}
_LIST = Sample(Names.PLACEMENT, lambda s: {"prefix": f"{s.placement}/"}, {"page_token": "Bad Name"})

PUBLICATIONS = {
    "PublishKey": Sample(
        Names.KEY,
        lambda s: {"name": s.key("export").name, "actions": ["decrypt"], "lease_ms": DAY, **_PARTNER},
        {"lease_ms": 1},
    ),
    "RevokePublication": Sample(Names.KEY, lambda s: {"name": s.spare_key(), **_PARTNER}, _BAD_PARTNER),
    "ListPublications": _LIST,
    "AttestPartnerWipe": of_placement(flaw=_BAD_PARTNER, partner="nobody"),
    "SubscribeKey": Sample(
        Names.NEW_KEY, lambda s: {"name": s.new_name(), "source": "far/acme/orders", **_PARTNER}, {"source": "Bad Name"}
    ),
    "ListSubscriptions": _LIST,
    "RemoveSubscription": Sample(Names.NEW_KEY, lambda s: {"name": s.new_name()}),
    "Pull": of_placement(flaw={"subscriber_placement": "Bad Name"}, subscriber_placement="far"),
}
