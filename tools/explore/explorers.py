"""The three kinds of exploration. Each tries a few items at a time, so that little is lost when the time is up."""

import os
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from functools import cached_property
from pathlib import Path

from explore.progress import Finding, Progress, longest_waiting
from verify import simulated, simulation
from verify.context import Context, PartFailed
from verify.inputs import Input, Inputs, Kind, digest_of

_CORES = len(os.sched_getaffinity(0))


class Explorer(ABC):
    kind: str
    # This is what the items are called in the account.
    unit: str
    # This make target builds what the kind runs.
    target: str

    def __init__(self, progress: Progress, inputs: Inputs, context: Callable[[float], Context]) -> None:
        """`context` gives a context whose commands end after so many minutes, and at the latest when the time is up."""
        self._progress = progress
        self._inputs = inputs
        self._context = context

    @abstractmethod
    def next_items(self) -> list[str]:
        """Returns nothing if there is nothing left to try on these sources."""

    @abstractmethod
    def attempt(self, items: Sequence[str]) -> list[Finding]:
        """Raises PartFailed if the items could not be tried."""

    @abstractmethod
    def advance(self, items: Sequence[str]) -> None:
        """Notes that the items from `next_items` were tried."""


class Seeds(Explorer):
    kind = "seeds"
    unit = "seeds"
    target = "build"
    _AT_A_TIME = 25 * _CORES
    # A seed takes seconds, so one that reaches this limit never ends.
    _LIMIT_MINUTES = 15

    def next_items(self) -> list[str]:
        return [str(self._progress.next_seed + offset) for offset in range(self._AT_A_TIME)]

    def attempt(self, items: Sequence[str]) -> list[Finding]:
        try:
            failed = simulation.play_seeds(self._context(self._LIMIT_MINUTES), int(items[0]), len(items), _CORES)
        except PartFailed as failure:
            if len(items) == 1:
                return [self._finding(items[0], str(failure))]
            # A trap or a hang has ended the simulator, and one seed at a time shows where.
            return [finding for seed in items for finding in self.attempt([seed])] or [
                self._finding(items[0], f"{failure}, although each of these seeds passes by itself")
            ]
        return [self._finding(str(seed), violation) for seed, violation in failed.items()]

    def advance(self, items: Sequence[str]) -> None:
        self._progress.next_seed += len(items)

    def _finding(self, seed: str, what: str) -> Finding:
        return Finding(self.kind, seed, what, f"{simulation.SIMULATOR} replay --seed {seed}")


class Fuzzers(Explorer):
    kind = "fuzz"
    unit = "decoders"
    target = "fuzzer"
    _PROGRAM = Path(".build/fuzz/release/claviger-fuzz")
    _OUTPUT = Path(".build/fuzzing")
    _ENVIRONMENT = (("ASAN_OPTIONS", "detect_leaks=0"),)
    _SECONDS = 20

    @cached_property
    def _decoders(self) -> list[str]:
        listing = self._context(5).succeed([self._PROGRAM, "list"], dict(self._ENVIRONMENT))
        names = [line.split()[0] for line in listing.text.splitlines() if line.strip()]
        if not names:
            raise PartFailed(f"`{listing.command}` named no decoder")
        return names

    def next_items(self) -> list[str]:
        return longest_waiting(self._decoders, self._progress.fuzzed)[:_CORES]

    def attempt(self, items: Sequence[str]) -> list[Finding]:
        # A decoder that was removed has taken its fault along.
        decoders = [decoder for decoder in items if decoder in self._decoders]
        options = ["--seconds", str(self._SECONDS), "--jobs", str(_CORES), "--output", str(self._OUTPUT)]
        command = [str(self._PROGRAM), "run", *options, *decoders]
        if not decoders or self._context(30).run(command, dict(self._ENVIRONMENT)).ending.is_success:
            return []
        found = [finding for decoder in decoders for finding in self._keep_failures(decoder)]
        if not found:
            raise PartFailed(f"`{' '.join(command)}` failed without an input that shows why")
        return found

    def advance(self, items: Sequence[str]) -> None:
        self._progress.fuzzed = [*(decoder for decoder in self._progress.fuzzed if decoder not in items), *items]

    def _keep_failures(self, decoder: str) -> list[Finding]:
        """Moves failed inputs into the corpus, so that each later run of the decoder begins with them."""
        folder = self._OUTPUT / decoder
        failed = [file for file in folder.glob("failures/*") if not file.name.startswith("slow-unit-")]
        kept = [file.replace(folder / "corpus" / file.name) for file in sorted(failed)]
        what = f"an input fails; see {folder / 'log'}"
        return [Finding(self.kind, decoder, what, f"{self._PROGRAM} replay {decoder} {file}") for file in kept]


class SeededBugs(Explorer):
    kind = "bugs"
    unit = "bugs"
    target = "build"
    # Each attempt begins with a run of all checks without a bug.
    _AT_A_TIME = 10

    @cached_property
    def _sources(self) -> str:
        modules = [Input(Kind.MODULE, name) for name in sorted(self._inputs.package.closure(simulated.LAYERS))]
        return digest_of(map(self._inputs.value, [*modules, *simulated.inputs_of_bugs(self._inputs)]))

    @cached_property
    def _numbers(self) -> list[str]:
        return [str(number) for number in simulated.bug_numbers(self._inputs)]

    def next_items(self) -> list[str]:
        tried = self._progress.tried_bugs
        due = [number for number in self._numbers if tried.get(number) != self._sources]
        return longest_waiting(due, tried)[: self._AT_A_TIME]

    def attempt(self, items: Sequence[str]) -> list[Finding]:
        numbers = [int(item) for item in items if item in self._numbers]
        if not numbers:
            return []
        tried = simulation.try_bugs(self._context(240), numbers)
        for number in tried.slow:
            print(f"   bug {number} only makes a run slow, and no check catches it", flush=True)
        command = f"{simulation.SIMULATOR} mutants --only"
        return [Finding(self.kind, str(bug), "no check notices it", f"{command} {bug}") for bug in tried.missed]

    def advance(self, items: Sequence[str]) -> None:
        others = {number: sources for number, sources in self._progress.tried_bugs.items() if number not in items}
        self._progress.tried_bugs = others | dict.fromkeys(items, self._sources)


EXPLORERS = (Seeds, Fuzzers, SeededBugs)
