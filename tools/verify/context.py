"""What the check of a part may use while it runs, and what it gives back."""

import json
import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from test_runner.processes import Ending, Supervisor


@dataclass(frozen=True)
class Figure:
    """What the table says about a part. It adds up the counts of a step's parts."""

    text: str = ""
    counts: Mapping[str, int] = field(default_factory=dict)


class PartFailed(Exception):
    """Ends a part that did not pass."""

    def __init__(self, figure: str | Figure) -> None:
        self.figure = Figure(figure) if isinstance(figure, str) else figure
        super().__init__(self.figure.text)


class Interrupted(Exception):
    """Ends a part after a signal to stop."""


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
            raise PartFailed(f"`{self.command}` {self.ending} and printed no result")
        return match

    def result(self, file: Path) -> Any:
        """Returns the JSON that the command has written. Without it the command has proved nothing either."""
        try:
            return json.loads(file.read_bytes())
        except (OSError, ValueError) as error:
            raise PartFailed(f"`{self.command}` {self.ending} and wrote no result") from error

    def conclude(self, figure: Figure, is_good: bool) -> Figure:
        if not is_good:
            raise PartFailed(figure)
        if not self.ending.is_success:
            texts = filter(None, [figure.text, f"`{self.command}` {self.ending}"])
            raise PartFailed(Figure(", but ".join(texts), figure.counts))
        return figure


@dataclass(frozen=True)
class Context:
    supervisor: Supervisor
    log: Path
    # This folder is empty at the start.
    scratch: Path
    commit: str
    limit_minutes: float

    @property
    def lookups(self) -> Path:
        """A command can append to this file the paths that it looks for, each followed by a zero byte.

        A path that ends in `/.` stands for all names in that folder.
        """
        return self.scratch / "lookups"

    def run(
        self, command: Sequence[str | Path], environment: Mapping[str, str] | None = None, stdout: Path | None = None
    ) -> Output:
        """What the command prints goes to the log, unless `stdout` names another file for its standard output."""
        words = [str(word) for word in command]
        redirection = ["sh", "-c", 'exec "$@" >"$0"', str(stdout)] if stdout else []
        self.note(f"$ {shlex.join(words)}")
        offset = self.log.stat().st_size
        self.require_no_signal()
        ending = self.supervisor.run(redirection + words, self.log, self.limit_minutes * 60, environment or {})
        self.require_no_signal()
        text = self.log.read_bytes()[offset:].decode(errors="replace")
        return Output(command=shlex.join(words), ending=ending, text=text)

    def succeed(self, command: Sequence[str | Path], environment: Mapping[str, str] | None = None) -> Output:
        output = self.run(command, environment)
        if not output.ending.is_success:
            raise PartFailed(f"`{output.command}` {output.ending}")
        return output

    def note(self, line: str) -> None:
        with self.log.open("a") as file:
            print(line, file=file)

    def require_no_signal(self) -> None:
        if self.supervisor.stop_signal:
            raise Interrupted
