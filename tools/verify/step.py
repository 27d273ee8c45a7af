"""What a step is, and what it may use while it runs."""

import re
import shlex
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from test_runner.processes import Ending, Supervisor
from verify.sources import Scope, Sources, read_sources
from verify.state import Record, State

BUILD = Path(".build/release")


class StepFailed(Exception):
    """Ends a step that did not pass. Its text becomes the figure in the table."""


class SourcesChanged(Exception):
    """Ends a step whose result would be of no one state of the sources."""


class Interrupted(Exception):
    """Ends a step after a signal to stop."""


@dataclass(frozen=True)
class Step:
    name: str
    # The check returns the figure of a pass, or raises StepFailed.
    check: Callable[["Context"], str]
    scope: Scope
    # Each command of the step has this limit. It is there to end a hang, and is no bound on speed.
    limit_minutes: float = 90
    # These make targets fetch what the step needs.
    needs: tuple[str, ...] = ()
    # Parts that passed are remembered under names with this beginning. Steps may share them.
    parts: str = ""


@dataclass(frozen=True)
class Output:
    command: str
    ending: Ending
    text: str

    def last(self, pattern: str) -> re.Match[str] | None:
        """Returns the last place where a line begins with the pattern."""
        matches = list(re.finditer(f"^{pattern}", self.text, re.MULTILINE))
        return matches[-1] if matches else None

    def require(self, pattern: str) -> re.Match[str]:
        """Returns the line with the figures. Without it a command has proved nothing, whatever its status."""
        match = self.last(pattern)
        if match is None:
            raise StepFailed(f"`{self.command}` {self.ending} and printed no result")
        return match

    def conclude(self, figure: str, is_good: bool) -> str:
        if not is_good:
            raise StepFailed(figure)
        if not self.ending.is_success:
            raise StepFailed(f"{figure}, but `{self.command}` {self.ending}")
        return figure


@dataclass
class Context:
    step: Step
    # These are the sources from which the programs were built.
    sources: Sources
    state: State
    supervisor: Supervisor
    log: Path
    # This is the time that the step's remembered parts took in earlier runs.
    earlier_seconds: float = 0

    @property
    def fingerprint(self) -> str:
        return self.sources.fingerprints[self.step.scope]

    def run(self, command: Sequence[str | Path], limit_minutes: float | None = None) -> Output:
        words = [str(word) for word in command]
        self.note(f"$ {shlex.join(words)}")
        offset = self.log.stat().st_size
        self._require_no_signal()
        limit_seconds = (limit_minutes or self.step.limit_minutes) * 60
        ending = self.supervisor.run(words, self.log, limit_seconds=limit_seconds, environment={})
        self._require_no_signal()
        text = self.log.read_bytes()[offset:].decode(errors="replace")
        return Output(command=shlex.join(words), ending=ending, text=text)

    def succeed(self, command: Sequence[str | Path]) -> Output:
        output = self.run(command)
        if not output.ending.is_success:
            raise StepFailed(f"`{output.command}` {output.ending}")
        return output

    def recall_part(self, name: str) -> bool:
        """Returns whether this part of the step has passed on these sources, and counts its time if so."""
        record = self.state.find(self.step.parts + name, self.fingerprint)
        if record is None or not record.has_passed:
            return False
        self.earlier_seconds += record.seconds
        self.note(f"{name} passed before on these sources")
        return True

    def run_part(self, name: str, check: Callable[[], str]) -> Record:
        """Runs one part of the step and remembers its result. The check is like that of a step."""
        began = time.monotonic()
        has_passed = False
        try:
            figure = check()
            has_passed = True
        except StepFailed as failure:
            figure = str(failure)
        self.require_same_sources()
        record = Record(
            name=self.step.parts + name,
            fingerprint=self.fingerprint,
            has_passed=has_passed,
            figure=figure,
            seconds=time.monotonic() - began,
        )
        self.state.add(record)
        return record

    def note(self, line: str) -> None:
        with self.log.open("a") as file:
            print(line, file=file)

    def require_same_sources(self) -> None:
        if read_sources(Path.cwd()).stamps[self.step.scope] != self.sources.stamps[self.step.scope]:
            raise SourcesChanged

    def _require_no_signal(self) -> None:
        if self.supervisor.stop_signal:
            raise Interrupted
