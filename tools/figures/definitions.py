"""What defines a benchmark: the commands that measure, and the passages of the manual that state the results."""

import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any

PERFORMANCE = "docs/design/performance.md"
PROMISES = "docs/design/promises.md"
README = "README.md"

# The JSON of each command of a benchmark, by the command's name.
Results = Mapping[str, Any]


class Reporting(Enum):
    """Where a command's JSON is, and what counts of it."""

    # On standard output.
    BENCHMARK = auto()
    # The same, but about other programs than today's, so that today's bounds do not apply.
    REFERENCE = auto()
    # In `report.json` in the command's scratch folder.
    SCENARIO = auto()


@dataclass(frozen=True)
class Command:
    """A command line that runs in the checkout. `{bin}` is the folder of the programs, and `{scratch}` an empty one."""

    # Commands of the same name are the same, and run once.
    name: str
    line: str
    # Options that are added in a real run, and those that replace them in a trial.
    size: str = ""
    trial_size: str = ""
    reporting: Reporting = Reporting.BENCHMARK

    def words(self, is_trial: bool) -> list[str]:
        return shlex.split(f"{self.line} {self.trial_size if is_trial else self.size}")


@dataclass(frozen=True)
class Passage:
    """The text between two markers of a page."""

    name: str
    page: str
    render: Callable[[Results], str]
    # A phrase stands within a line, such as a table's cell. Any other passage ends with the commit and the hardware.
    is_phrase: bool = False


@dataclass(frozen=True)
class Benchmark:
    name: str
    # Roughly, on two cores of an AMD EPYC.
    minutes: float
    commands: Sequence[Command]
    passages: Sequence[Passage]
    # The make targets that install what the commands start.
    needs: Sequence[str] = ()


def bench(name: str, arguments: str, size: str = "", trial_size: str = "") -> Command:
    """A command of `claviger-bench`."""
    return Command(name, f"{{bin}}/claviger-bench {arguments} --output json", size, trial_size)


def _table_of(name: str, render: Callable[[Any], str]) -> Passage:
    """The passage of the page on performance that states the results of the command of the same name."""
    return Passage(name, PERFORMANCE, lambda results: render(results[name]))


def _headline_of(name: str, render: Callable[[Any], str]) -> Passage:
    """A cell of the README that repeats some results of the command of this name."""
    return Passage(f"{name}-headline", README, lambda results: render(results[name]), is_phrase=True)


def simple(
    command: Command,
    minutes: float,
    table: Callable[[Any], str],
    headline: Callable[[Any], str] | None = None,
    needs: Sequence[str] = (),
) -> Benchmark:
    """A benchmark of one command and one table, which all have the same name."""
    headlines = [_headline_of(command.name, headline)] if headline else []
    return Benchmark(command.name, minutes, [command], [_table_of(command.name, table), *headlines], needs)
