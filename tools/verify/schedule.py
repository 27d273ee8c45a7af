"""Decides which parts run side by side."""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from verify.part import Pace, Part

# A part that has never run is taken to be of middle length.
_UNKNOWN_SECONDS = 60


@dataclass(frozen=True)
class Cost:
    seconds: float = _UNKNOWN_SECONDS
    cpu_seconds: float = _UNKNOWN_SECONDS / 4


@dataclass(frozen=True)
class Capacity:
    cores: int
    # So many parts that wait run at a time.
    jobs: int


def in_order(parts: Sequence[Part], costs: Mapping[str, Cost]) -> list[Part]:
    """The longest come first, so that none is left to run by itself at the end. Those that run alone come last."""
    return sorted(parts, key=lambda part: (part.pace is Pace.ALONE, -costs[part.name].seconds))


def next_to_start(queue: Sequence[Part], running: Sequence[Part], capacity: Capacity) -> Part | None:
    paces = Counter(part.pace for part in running)
    if paces[Pace.ALONE]:
        return None
    # A load keeps its rate whatever the machine can do, so its calls would pile up unless it had a core.
    # Loads come first, because they leave time for the parts that compute.
    has_loads = paces[Pace.LOADED] > 0 or any(part.pace is Pace.LOADED for part in queue)
    has_more_waiting = any(part.pace in (Pace.WAITING, Pace.LOADED) for part in queue)
    most_computing = max(1, capacity.cores // 2) if has_more_waiting else capacity.cores
    has_room = {
        Pace.WAITING: not has_loads and paces[Pace.WAITING] < capacity.jobs,
        Pace.LOADED: not paces[Pace.WAITING] and paces[Pace.LOADED] < min(capacity.cores, capacity.jobs),
        Pace.COMPUTING: paces[Pace.COMPUTING] < most_computing,
        Pace.ALONE: not running,
    }
    if capacity.jobs == 1 and running:
        return None
    return next((part for part in queue if has_room[part.pace]), None)


def estimated_seconds(parts: Sequence[Part], costs: Mapping[str, Cost], capacity: Capacity) -> float:
    alone = sum(costs[part.name].seconds for part in parts if part.pace is Pace.ALONE)
    together = [costs[part.name] for part in parts if part.pace is not Pace.ALONE]
    waiting = [costs[part.name] for part in parts if part.pace is Pace.WAITING]
    loaded = sum(costs[part.name].seconds for part in parts if part.pace is Pace.LOADED)
    loaded /= min(capacity.cores, capacity.jobs)
    return alone + max(
        sum(cost.cpu_seconds for cost in together) / capacity.cores,
        loaded + sum(cost.seconds for cost in waiting) / capacity.jobs,
        loaded + max((cost.seconds for cost in waiting), default=0),
    )
