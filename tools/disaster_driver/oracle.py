"""Decides whether what serves after a recovery is all that could have served."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum

from disaster_driver.ledger import Kind, Write


class Fault(Enum):
    STRANDED = "stranded"
    SILENT_LOSS = "silent loss"
    REVIVAL = "revival"
    SECOND_HISTORY = "second history"
    DEAD_END = "dead end"
    BLIND_DOCTOR = "blind doctor"


@dataclass(frozen=True)
class Finding:
    fault: Fault
    text: str

    def __str__(self) -> str:
        return f"{self.fault.value}: {self.text}"


class Failed(Exception):
    """Ends a run."""

    def __init__(self, *findings: Finding) -> None:
        super().__init__("\n".join(map(str, findings)))
        self.findings = findings


class Sight(Enum):
    """What a caller finds of the key version, the secret's value or the policy that a write is about."""

    SERVES = "serves"
    DISABLED = "is disabled"
    MISSING = "is missing"


def is_in_force(write: Write, sight: Sight) -> bool:
    """Whether the sight proves that the placement has the write. A disabled key shows only that it exists."""
    if write.kind is Kind.CREATION:
        return sight is not Sight.MISSING
    expected = {Kind.DISABLING: Sight.DISABLED, Kind.POLICY_DELETION: Sight.MISSING}.get(write.kind, Sight.SERVES)
    return sight is expected


def judge(write: Write, sight: Sight, at_hand: Collection[str], maybe_disabled: Collection[str]) -> Finding | None:
    """`at_hand` names the disks, backups and exports that the operator has."""
    media, exports = (", ".join(sorted(names.intersection(at_hand))) for names in (write.media, write.exports))
    if write.kind.revokes:
        # The record of a disabling says how to repeat it, so a warning is not enough there.
        must_be_repeated = write.kind is Kind.DISABLING and exports
        if sight is Sight.SERVES and (must_be_repeated or ((media or exports) and not write.is_announced)):
            return Finding(Fault.REVIVAL, f"{write} is undone, although it is on {exports or media}")
        return None
    if sight is Sight.SERVES or (sight is Sight.DISABLED and write.key_id in maybe_disabled):
        return None
    if media:
        return Finding(Fault.STRANDED, f"{write} {sight.value}, although it is on {media}")
    if exports and not write.is_announced:
        return Finding(Fault.SILENT_LOSS, f"{write} {sight.value}, and was not listed although it is in {exports}")
    return None


def compare(placement: str, listings: Mapping[str, Sequence[object]]) -> Finding | None:
    """Takes the keys that each holder lists."""
    (first, expected), *others = listings.items()
    differing = [node for node, listing in others if listing != expected]
    if not differing:
        return None
    return Finding(Fault.SECOND_HISTORY, f"{', '.join(differing)} and {first} list different keys of {placement}")
