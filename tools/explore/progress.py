"""What exploration has done and found so far."""

import json
from collections.abc import Collection, Iterable
from dataclasses import asdict, dataclass, field

from verify.errors import Refused
from verify.folders import FINDINGS, write_atomically

PROGRESS = FINDINGS.with_name("progress.json")

_LONGEST_CATCHING_UP_SECONDS = 1800


@dataclass(frozen=True)
class Finding:
    kind: str
    # The item is a seed, a decoder or the number of a bug.
    item: str
    what: str
    command: str

    def __str__(self) -> str:
        return f"{self.kind} {self.item}: {self.what}\n   repeat: {self.command}"


@dataclass
class Progress:
    next_seed: int
    # These are the seconds that each kind has had.
    seconds: dict[str, float] = field(default_factory=dict)
    # These are the decoders that were fuzzed. The one that has waited longest comes first.
    fuzzed: list[str] = field(default_factory=list)
    # This has for each bug the sources on which it was last tried, in the same order.
    tried_bugs: dict[str, str] = field(default_factory=dict)
    findings: list[Finding] = field(default_factory=list)

    def next_kind(self, kinds: Collection[str]) -> str:
        return min(kinds, key=lambda kind: self.seconds.get(kind, 0))

    def level(self, kinds: Collection[str]) -> None:
        """A kind that has rested for days must not take the next days for itself. It stays the first in line."""
        least = max(self.seconds.get(kind, 0) for kind in kinds) - _LONGEST_CATCHING_UP_SECONDS
        self.seconds = {kind: max(self.seconds.get(kind, 0), least) for kind in kinds}

    def settle(self, kind: str, items: Collection[str], found: Iterable[Finding]) -> None:
        """Replaces what was known about the items."""
        others = [each for each in self.findings if each.kind != kind or each.item not in items]
        self.findings = [*others, *found]


def longest_waiting(items: Iterable[str], served: Iterable[str]) -> list[str]:
    """Puts the items that were never served first."""
    places = {item: place for place, item in enumerate(served)}
    return sorted(items, key=lambda item: places.get(item, -1))


def read_progress() -> Progress:
    try:
        kept = json.loads(PROGRESS.read_bytes())
        return Progress(
            next_seed=int(kept["next_seed"]),
            seconds={kind: float(seconds) for kind, seconds in kept["seconds"].items()},
            fuzzed=list(kept["fuzzed"]),
            tried_bugs=dict(kept["tried_bugs"]),
            findings=[Finding(**finding) for finding in kept["findings"]],
        )
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError) as error:
        raise Refused(f"{PROGRESS} is damaged; note what {FINDINGS} lists, and remove both files") from error


def write_progress(progress: Progress) -> None:
    write_atomically(PROGRESS, json.dumps(asdict(progress), indent=1))
    if progress.findings:
        write_atomically(FINDINGS, "\n".join(map(str, progress.findings)))
    else:
        FINDINGS.unlink(missing_ok=True)
