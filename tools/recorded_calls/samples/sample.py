"""What a sample is, and what the samples of several subjects share."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto

from recorded_calls.api import Fields
from recorded_calls.scene import Scene

YEAR_2999 = 32_472_144_000_000
DAY = 86_400_000
NOBODY = "spiffe://claviger.local/workload/nobody"
DOCUMENT = json.dumps({"statements": [{"id": "s", "effect": "allow", "principals": [NOBODY], "actions": ["verify"]}]})


class Names(Enum):
    """What a request names, which decides the faults that fit it."""

    NOTHING = auto()
    PLACEMENT = auto()
    NEW_KEY = auto()
    KEY = auto()
    KEY_WITH_PURPOSE = auto()


@dataclass(frozen=True)
class Sample:
    """`flaw` has the fields that turn the request into one with a malformed argument."""

    names: Names
    request: Callable[[Scene], Fields]
    flaw: Fields | None = None
    placement: str = "eu"
    # The request would disturb later calls, so it is only made with faults that prevent changes.
    is_disruptive: bool = False


def of_placement(*, flaw: Fields | None = None, **fields: object) -> Sample:
    return Sample(Names.PLACEMENT, lambda s: {"placement": s.placement, **fields}, flaw)


def fixed(*, flaw: Fields | None = None, **fields: object) -> Sample:
    return Sample(Names.NOTHING, lambda _: fields, flaw)
