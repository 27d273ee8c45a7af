"""All benchmarks, and the names by which they are selected."""

from collections.abc import Sequence

from figures.benchmarks import calls, comparisons, failures, promises, scale, tools
from figures.definitions import README, Benchmark
from figures.errors import FiguresError

_SHORT_MINUTES = 4

_PERFORMANCE = [*calls.ALL, *comparisons.ALL, *tools.ALL, *failures.ALL, *scale.ALL]
# The short ones come first, so that an interrupted run has renewed most of the manual.
ALL = sorted([*_PERFORMANCE, *promises.ALL], key=lambda benchmark: benchmark.minutes)

GROUPS = {
    "short": [benchmark for benchmark in _PERFORMANCE if benchmark.minutes <= _SHORT_MINUTES],
    "headlines": [benchmark for benchmark in ALL if any(passage.page == README for passage in benchmark.passages)],
    "performance": _PERFORMANCE,
    "promises": promises.ALL,
}


def select(names: Sequence[str]) -> list[Benchmark]:
    """The benchmarks that these names or groups mean, in the order of a run. No name means all."""
    known = {**GROUPS, **{benchmark.name: [benchmark] for benchmark in ALL}}
    if unknown := [name for name in names if name not in known]:
        raise FiguresError(f"there is no benchmark '{unknown[0]}'; known are {', '.join(sorted(known))}")
    chosen = {benchmark.name for name in names for benchmark in known[name]}
    return [benchmark for benchmark in ALL if not names or benchmark.name in chosen]
