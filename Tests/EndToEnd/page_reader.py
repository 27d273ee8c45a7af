"""Types the commands of the manual's pages into one shell, as their reader does."""

import contextlib
import os
import re
import select
import shlex
import signal
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from page_blocks import Step, assert_shown, missing_lines, steps

from local_federation import Federation, RunError, wait_for
from local_federation.commands import COMMAND_SECONDS
from local_federation.topology import PORT_FIELD

# The trap notes each command that fails, and the shell goes on as a reader's would. `source` repeats the code of its
# last command, so the trap leaves that one out.
_PREPARATION = """
set -o pipefail
trap 'code=$?; [ "${#BASH_SOURCE[@]}" = 0 ] || exit_codes+=("$code")' ERR
"""


@dataclass(frozen=True)
class Typed:
    """What a block of commands printed on both streams, and the codes of the commands that failed."""

    printed: str
    exit_codes: list[int]


class Shell:
    """The bash that `command` starts. Variables and background jobs last until its `with` block ends.

    `replacements` maps text of the pages to that of the test, in commands and in output. `varying` has further patterns
    for `missing_lines`. A block of commands may take `seconds`.
    """

    def __init__(
        self, command: Sequence[str], *, folder: Path, environment: Mapping[str, str], seconds: float = COMMAND_SECONDS
    ) -> None:
        self.replacements: dict[str, object] = {}
        self.varying: list[str] = []
        self._seconds = seconds
        self._scratch = tempfile.TemporaryDirectory(prefix="reader-")
        self._count = 0
        self._shell = subprocess.Popen(
            command,
            cwd=folder,
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )
        self._send(_PREPARATION)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        with self._scratch, self._shell, contextlib.suppress(ProcessLookupError):
            os.killpg(self._shell.pid, signal.SIGKILL)

    def play(self, page: str, *headings: str, repeating: Sequence[str] = ()) -> str:
        """Plays the `sh` blocks of a page, or those below the headings, and returns what they printed.

        A block that contains one of `repeating` is typed again until it prints what the page shows, as by a reader who
        waits for something.
        """
        return "".join(
            self.play_step(step, is_repeated=any(text in step.commands for text in repeating))
            for step in steps(page, *headings)
        )

    def play_step(self, step: Step, *, is_repeated: bool = False) -> str:
        commands, shown = self._replaced(step.commands), self._replaced(step.shown)
        attempts: list[Typed] = []

        def has_succeeded() -> bool:
            attempts.append(self._type(commands))
            is_shown = not missing_lines(shown, attempts[-1].printed, self.varying)
            return is_shown and attempts[-1].exit_codes == step.exit_codes

        # The assertions below say more than the error of a wait.
        if not has_succeeded() and is_repeated:
            with contextlib.suppress(RunError):
                wait_for("the commands print what the page shows", has_succeeded, seconds=90)
        typed = attempts[-1]
        print(f"$ {commands}{typed.printed}")
        assert typed.exit_codes == step.exit_codes, f"{commands}printed:\n{typed.printed}"
        assert_shown(shown, typed.printed, self.varying)
        return typed.printed

    def run(self, commands: str) -> str:
        """Types commands of the test's own, which must succeed, and returns what they printed."""
        return self.play_step(Step(heading="", commands=commands + "\n"))

    def _replaced(self, text: str) -> str:
        if not self.replacements:
            return text
        # One pass keeps a replacement from being replaced again, and a port is not a part of a longer number.
        longest_first = sorted(self.replacements, key=len, reverse=True)
        olds = (rf"\b{old}\b" if old.isdigit() else re.escape(old) for old in longest_first)
        return re.sub("|".join(olds), lambda found: str(self.replacements[found[0]]), text)

    def _type(self, commands: str) -> Typed:
        self._count += 1
        script, output = (Path(self._scratch.name) / f"{self._count}.{suffix}" for suffix in ("sh", "out"))
        script.write_text(commands, encoding="utf-8")
        source = f"source {shlex.quote(str(script))} </dev/null &>{shlex.quote(str(output))}"
        self._send(f'exit_codes=(); {source}; echo "${{exit_codes[*]}}"\n')
        assert self._shell.stdout
        has_ended, _, _ = select.select([self._shell.stdout], [], [], self._seconds)
        answer = self._shell.stdout.readline() if has_ended else ""
        printed = output.read_text(encoding="utf-8", errors="replace")
        assert answer, f"These commands hang, or have ended the shell:\n{commands}printed:\n{printed}"
        return Typed(printed, [int(code) for code in answer.split()])

    def _send(self, text: str) -> None:
        assert self._shell.stdin
        self._shell.stdin.write(text)
        self._shell.stdin.flush()


class Reader(Shell):
    """A shell in a federation's folder.

    Its replacements begin with the ports of `topology`, the file from which the federation was started.
    """

    def __init__(
        self, federation: Federation, topology: Path | None = None, environment: Mapping[str, str] | None = None
    ) -> None:
        moved_ports = _moved_ports(topology, federation) if topology else {}
        environment = environment or federation.programs.environment()
        super().__init__(["bash"], folder=federation.folder, environment=environment)
        self.federation = federation
        self.replacements |= moved_ports


def _moved_ports(topology: Path, federation: Federation) -> dict[str, str]:
    def ports(file: Path) -> list[str]:
        return [field[0].rpartition(" ")[2] for field in PORT_FIELD.finditer(file.read_text(encoding="utf-8"))]

    return dict(zip(ports(topology), ports(federation.folder / "topology.yaml"), strict=True))
