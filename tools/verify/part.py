"""A part is the smallest thing that passes or fails by itself. A step is a row of the table, and has parts."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import partial

from verify.context import Figure
from verify.inputs import Input, Inputs, digest_of


class Pace(Enum):
    """What may run beside a part."""

    # It mostly waits for sockets, disks and the product's timers.
    WAITING = "waiting"
    # It waits too, but keeps up a load, so fewer run at a time.
    LOADED = "loaded"
    # It keeps one core busy, and has no deadline. It gets the time that the others leave.
    COMPUTING = "computing"
    # It has a bound on seconds or rates, or takes the whole machine.
    ALONE = "alone"


@dataclass(frozen=True)
class Part:
    name: str
    # Another process calls the check with a `Context`. Its keywords count like inputs.
    check: partial[Figure]
    pace: Pace = Pace.WAITING
    # These make targets install what the part needs.
    needs: tuple[str, ...] = ()
    # The part depends on these Swift targets and on all that they depend on, whatever it opens.
    modules: tuple[str, ...] = ()
    # These are further inputs that watching the part would not show.
    declared: tuple[Input, ...] = ()
    # A part that builds opens only what has changed since the last build, so it has to declare all of its inputs.
    is_watched: bool = True
    # Other parts have a loopback of their own and nothing else, so their ports cannot collide.
    needs_internet: bool = False
    is_pytest: bool = False
    # Each command has this limit. It is there to end a hang, and is no bound on speed.
    limit_minutes: float = 60
    # The part of this name checks all that this one does, so only one of them has to run.
    covered_by: str = ""

    @property
    def definition(self) -> str:
        function = self.check.func
        words = [function.__module__, function.__name__, repr(self.check.keywords), str(self.pace is Pace.ALONE)]
        return digest_of([*words, str(self.is_watched)])


@dataclass(frozen=True)
class Step:
    name: str
    # The parts depend on which files there are. Steps may have parts in common.
    parts: Callable[[Inputs], Sequence[Part]]
    # This is what the table calls several parts.
    unit: str = "parts"
