"""Reads the totals of a file that callgrind has written with `--compress-strings=no`."""

import re
from collections.abc import Iterable
from dataclasses import dataclass

from local_federation import RunError

# Every allocation of Swift, C and C++ ends in one of these.
_ALLOCATORS = frozenset({"malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc", "memalign"})


@dataclass(frozen=True)
class Cost:
    instructions: float
    allocations: float


def cost_per_item(profiles: Iterable[str], *, items: int) -> Cost:
    costs = [_total(profile) for profile in profiles]
    return Cost(sum(cost.instructions for cost in costs) / items, sum(cost.allocations for cost in costs) / items)


def calls_of(function: str, profile: str) -> int:
    counts = re.findall(rf"^cfn={re.escape(function)}\ncalls=(\d+)", profile, re.MULTILINE)
    return sum(int(count) for count in counts)


def _total(profile: str) -> Cost:
    instructions: int | None = None
    allocations = 0
    caller = ""
    callee = ""
    for line in profile.splitlines():
        if line.startswith("fn="):
            caller = _function(line)
        elif line.startswith("cfn="):
            callee = _function(line)
        elif line.startswith("calls=") and callee in _ALLOCATORS and caller not in _ALLOCATORS:
            allocations += int(line.removeprefix("calls=").split()[0])
        elif line.startswith("totals:"):
            instructions = int(line.split()[1])
    if instructions is None:
        raise RunError("A profile of callgrind has no totals. Check that the disk has room, and run again.")
    return Cost(instructions, allocations)


def _function(line: str) -> str:
    """Drops the symbol's version and the depth of a recursion, as in `malloc@@GLIBC_2.2.5` and `malloc'2`."""
    return line.strip().partition("=")[2].partition("@")[0].partition("'")[0]
