"""The ways in which a call can be wrong. Each is applied to every method that it fits."""

from dataclasses import dataclass, field, fields, replace
from enum import Enum, auto
from typing import Any

from recorded_calls.callers import Caller
from recorded_calls.recorder import LEADER, OUTSIDER
from recorded_calls.site import State


class Subject(Enum):
    """What is wrong with the key or placement that a request names."""

    SOUND = auto()
    MALFORMED_PLACEMENT = auto()
    UNKNOWN_PLACEMENT = auto()
    MALFORMED_KEY = auto()
    UNKNOWN_KEY = auto()
    WRONG_PURPOSE = auto()


class Body(Enum):
    """What is wrong with the rest of a request."""

    SOUND = auto()
    MALFORMED_ARGUMENT = auto()
    EMPTY = auto()
    UNDECODABLE = auto()


@dataclass(frozen=True)
class Fault:
    """The circumstances of a call. `a & b` has the faults of both."""

    name: str
    caller: Caller = Caller.OWNER
    node: str = LEADER
    # Without a placement, a call goes to that of its sample.
    placement: str | None = None
    subject: Subject = Subject.SOUND
    state: State | None = None
    body: Body = Body.SOUND
    # The fault fits only those methods whose requests have all these fields.
    common_fields: dict[str, Any] = field(default_factory=dict)
    headers: dict[str, str] = field(default_factory=dict)
    # Nodes refuse every change under this fault, so the call needs no key of its own.
    prevents_changes: bool = False

    def __and__(self, other: "Fault") -> "Fault":
        names = [one.name for one in fields(self) if getattr(other, one.name) != getattr(OPERATOR, one.name)]
        changes = {name: getattr(other, name) for name in names}
        changes["name"] = f"{self.name}, {other.name}"
        changes["common_fields"] = self.common_fields | other.common_fields
        return replace(self, **changes)


OPERATOR = Fault("operator")
DELEGATE = Fault("no operator", caller=Caller.DELEGATE)
NO_RIGHTS = Fault("no rights", caller=Caller.STRANGER, prevents_changes=True)
FORBIDDEN = Fault("forbidden", caller=Caller.BANNED, prevents_changes=True)
OWN_TENANT = Fault("rights on the tenant", caller=Caller.TENANT)
OTHER_TENANT = Fault("rights on another tenant", caller=Caller.NEIGHBOUR, prevents_changes=True)
FOREIGN_AUTHORITY = Fault("foreign authority", caller=Caller.FOREIGNER, prevents_changes=True)

AT_FOLLOWER = Fault("at a follower", node="b")
AT_OUTSIDER = Fault("at a node without the placement", node=OUTSIDER, prevents_changes=True)

MALFORMED_PLACEMENT = Fault("malformed placement", subject=Subject.MALFORMED_PLACEMENT, prevents_changes=True)
UNKNOWN_PLACEMENT = Fault("unknown placement", subject=Subject.UNKNOWN_PLACEMENT, prevents_changes=True)
MALFORMED_KEY = Fault("malformed key name", subject=Subject.MALFORMED_KEY, prevents_changes=True)
UNKNOWN_KEY = Fault("unknown key", subject=Subject.UNKNOWN_KEY, prevents_changes=True)
WRONG_PURPOSE = Fault("wrong purpose", subject=Subject.WRONG_PURPOSE)
DISABLED = Fault("disabled key", state=State.DISABLED)
DEACTIVATED = Fault("deactivated key", state=State.DEACTIVATED)
COMPROMISED = Fault("compromised key", state=State.COMPROMISED)
SCHEDULED = Fault("key pending destruction", state=State.SCHEDULED)

MALFORMED_ARGUMENT = Fault("malformed argument", body=Body.MALFORMED_ARGUMENT)
EMPTY = Fault("empty request", body=Body.EMPTY, prevents_changes=True)
UNDECODABLE = Fault("undecodable request", body=Body.UNDECODABLE, prevents_changes=True)
MALFORMED_TOKEN = Fault("malformed token", common_fields={"consistency_token": b"junk"}, prevents_changes=True)
UNKNOWN_VERSION = Fault("unknown version", common_fields={"version": 9})
WRONG_GENERATION = Fault("wrong generation", common_fields={"expected_generation": 77})
# Disabling a new key raises its generation above 1.
STALE_GENERATION = Fault("stale generation", common_fields={"expected_generation": 1}, state=State.DISABLED)
LONG_IDEMPOTENCY_KEY = Fault("idempotency key too long", common_fields={"idempotency_key": b"k" * 65})
REUSED_IDEMPOTENCY_KEY = Fault("idempotency key of another call", common_fields={"idempotency_key": b"used"})

SINGLE = (
    *(OPERATOR, DELEGATE, NO_RIGHTS, FORBIDDEN, OWN_TENANT, OTHER_TENANT, FOREIGN_AUTHORITY, AT_FOLLOWER, AT_OUTSIDER),
    *(MALFORMED_PLACEMENT, UNKNOWN_PLACEMENT, MALFORMED_KEY, UNKNOWN_KEY, WRONG_PURPOSE),
    *(DISABLED, DEACTIVATED, COMPROMISED, SCHEDULED),
    *(MALFORMED_ARGUMENT, EMPTY, UNDECODABLE, MALFORMED_TOKEN, UNKNOWN_VERSION, WRONG_GENERATION, STALE_GENERATION),
    *(LONG_IDEMPOTENCY_KEY, REUSED_IDEMPOTENCY_KEY),
)

# The answer to two faults shows which of them a node checks first.
_SECOND_FAULTS = (
    (NO_RIGHTS, (AT_OUTSIDER, UNKNOWN_PLACEMENT, MALFORMED_KEY, UNKNOWN_KEY, WRONG_PURPOSE, DISABLED)),
    (NO_RIGHTS, (MALFORMED_ARGUMENT, MALFORMED_TOKEN, WRONG_GENERATION, LONG_IDEMPOTENCY_KEY)),
    (OWN_TENANT, (UNKNOWN_KEY,)),
    (FOREIGN_AUTHORITY, (UNKNOWN_KEY, MALFORMED_ARGUMENT)),
    (AT_OUTSIDER, (MALFORMED_KEY, MALFORMED_ARGUMENT, MALFORMED_TOKEN)),
    (MALFORMED_KEY, (MALFORMED_TOKEN,)),
    (UNKNOWN_KEY, (MALFORMED_ARGUMENT, WRONG_GENERATION)),
    (DISABLED, (WRONG_PURPOSE, MALFORMED_ARGUMENT)),
)
COMBINED = tuple(first & second for first, seconds in _SECOND_FAULTS for second in seconds)
