"""Reads the totals of a file that callgrind has written with `--compress-strings=no`."""

from collections.abc import Iterable
from dataclasses import dataclass

from local_federation import RunError

# Every allocation of Swift, C and C++ ends in one of these.
_ALLOCATORS = frozenset({"malloc", "calloc", "realloc", "posix_memalign", "aligned_alloc", "memalign"})


@dataclass(frozen=True)
class Cost:
    instructions: float
    allocations: float

    def __sub__(self, other: "Cost") -> "Cost":
        return Cost(self.instructions - other.instructions, self.allocations - other.allocations)

    def __mul__(self, factor: float) -> "Cost":
        return Cost(self.instructions * factor, self.allocations * factor)


def read_cost(lines: Iterable[str]) -> Cost:
    instructions: int | None = None
    allocations = 0
    caller = ""
    callee = ""
    for line in lines:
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
