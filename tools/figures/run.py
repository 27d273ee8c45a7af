"""Measures benchmarks one after the other, and rewrites the passages of each as soon as it is done."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from figures import manual
from figures.definitions import Benchmark, Command
from figures.errors import FiguresError
from figures.journal import Journal
from figures.outcomes import Outcome


@dataclass(frozen=True)
class Run:
    # The folder with the pages that are rewritten.
    pages: Path
    journal: Journal
    measure: Callable[[Command], Outcome]
    # Called before and after each measurement. What they raise ends the run, since it would spoil every figure.
    prepare: Callable[[], None]
    confirm: Callable[[], None]

    def complete(self, benchmarks: Sequence[Benchmark]) -> list[str]:
        """Returns the names of the benchmarks that have failed. Their passages stay as they were."""
        failed: list[str] = []
        for place, benchmark in enumerate(benchmarks, start=1):
            print(f"[{place}/{len(benchmarks)}] {benchmark.name}", flush=True)
            problems = self._update(benchmark)
            for problem in problems:
                print(f"   FAILED: {problem}", flush=True)
            if problems:
                failed.append(benchmark.name)
        if not failed:
            self.journal.close(command for benchmark in benchmarks for command in benchmark.commands)
        return failed

    def _update(self, benchmark: Benchmark) -> list[str]:
        outcomes: dict[str, Outcome] = {}
        problems: list[str] = []
        for command in benchmark.commands:
            match self._outcome(command):
                case Outcome() as outcome:
                    outcomes[command.name] = outcome
                case FiguresError() as error:
                    problems.append(str(error))
        if problems:
            return problems
        try:
            manual.rewrite(self.pages, manual.passages(benchmark, outcomes, self.journal.origin))
        except FiguresError as error:
            return [str(error)]
        for bound in manual.missed_bounds(benchmark, outcomes):
            print(f"   missed bound: {bound}", flush=True)
        return []

    def _outcome(self, command: Command) -> Outcome | FiguresError:
        if earlier := self.journal.recall(command):
            print(f"   {command.name}: measured already", flush=True)
            return earlier
        self.prepare()
        try:
            outcome = self.measure(command)
        except FiguresError as error:
            return error
        self.confirm()
        self.journal.note(command, outcome)
        return outcome
