"""Runs one command of a benchmark."""

import os
import subprocess
import tempfile
from pathlib import Path

from figures import outcomes
from figures.definitions import Command, Reporting
from figures.errors import FiguresError
from figures.outcomes import Outcome

# Large files go to a disk, and /tmp may be memory.
_SCRATCH_PARENT = "/var/tmp"


def execute(command: Command, root: Path, programs: Path, is_trial: bool) -> Outcome:
    """The command's standard error stays the user's. Raises FiguresError unless it reports sound figures."""
    environment = {**os.environ, "CLAVIGER_BIN": str(programs), "PYTHONPATH": "tools:Tests/EndToEnd"}
    with tempfile.TemporaryDirectory(prefix="claviger-figures.", dir=_SCRATCH_PARENT) as scratch:
        words = [word.format(bin=programs, scratch=scratch) for word in command.words(is_trial)]
        try:
            exit_code, output = _run(words, root, environment)
            if command.reporting != Reporting.SCENARIO:
                return outcomes.of_benchmark(exit_code, output)
            report = Path(scratch, "report.json")
            return outcomes.of_scenario(exit_code, report.read_text("utf-8") if report.exists() else "")
        except (FiguresError, OSError) as error:
            raise FiguresError(f"`{' '.join(words)}`: {error}") from error


def _run(words: list[str], root: Path, environment: dict[str, str]) -> tuple[int, str]:
    process = subprocess.Popen(
        words, cwd=root, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True
    )
    try:
        output, _ = process.communicate()
    except KeyboardInterrupt:
        # A benchmark that is killed leaves its nodes running. One that is asked to end stops them.
        process.terminate()
        process.communicate()
        raise
    return process.returncode, output
