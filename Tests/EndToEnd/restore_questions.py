"""Runs a restore at a terminal, so that a test can act between its rehearsal and its work."""

import os
import pty
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from restore_site import RestoreSite

from local_federation.waiting import PATIENCE_SECONDS


class Question:
    """A command that has finished its rehearsal and asks at a terminal."""

    def __init__(self, process: subprocess.Popen[bytes], terminal: int) -> None:
        self.process = process
        self.terminal = terminal

    def agree(self) -> None:
        os.write(self.terminal, b"y\n")

    def expect(self, words: str) -> None:
        """Reads on until the command has said the words."""
        said = b""
        while words.encode() not in said:
            more = os.read(self.process.stdout.fileno(), 65536)
            assert more, said.decode()
            said += more

    def outcome(self) -> tuple[int, str]:
        output, _ = self.process.communicate(timeout=PATIENCE_SECONDS)
        return self.process.returncode, output.decode()


@contextmanager
def asking(site: RestoreSite, line: str) -> Iterator[Question]:
    terminal, stdin = pty.openpty()
    environment = site.federation.programs.environment()
    output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(["claviger", *line.split()], cwd=site.folder, env=environment, stdin=stdin, **output) as run:
        try:
            question = Question(run, terminal)
            question.expect("[y/N]")
            yield question
        finally:
            run.kill()
            os.close(terminal)
            os.close(stdin)
