"""Runs a command to its end."""

import contextlib
import os
import shlex
import signal
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from local_federation.errors import RunError
from local_federation.waiting import PATIENCE_SECONDS

# The command's own time limit comes first, because its message names the cause.
COMMAND_SECONDS = 2 * PATIENCE_SECONDS


@dataclass(frozen=True)
class Result:
    """The exit code of a command, and what it wrote."""

    code: int
    stdout: bytes
    stderr: str

    @property
    def text(self) -> str:
        return self.stdout.decode(errors="replace")


def run_command(
    command: Sequence[str],
    *,
    folder: Path,
    environment: Mapping[str, str],
    stdin: bytes,
    check: bool,
    seconds: float = COMMAND_SECONDS,
) -> Result:
    """Runs the command in `folder` for at most `seconds`. With `check`, an exit code other than 0 is an error."""
    pipe = subprocess.PIPE
    try:
        process = subprocess.Popen(
            command, cwd=folder, env=environment, stdin=pipe, stdout=pipe, stderr=pipe, start_new_session=True
        )
    except OSError as error:
        raise RunError(f"{command[0]} cannot be started: {error.strerror}. Install it, or put it on PATH.") from error
    with process:
        try:
            stdout, stderr = process.communicate(stdin, timeout=seconds)
        except subprocess.TimeoutExpired as error:
            raise RunError(f"`{shlex.join(command)}` hangs. Look for the cause in the logs.") from error
        finally:
            _abandon(process)
    result = Result(code=process.returncode, stdout=stdout, stderr=stderr.decode(errors="replace"))
    if check and result.code != 0:
        raise RunError(f"`{shlex.join(command)}` exited with {result.code}:\n{result.text}{result.stderr}")
    return result


def _abandon(process: subprocess.Popen[bytes]) -> None:
    """Kills a command that still runs, and its children."""
    # An interrupted `claviger local up` needs a moment to write down the pid of the node that it has just started.
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(timeout=2)
    if process.returncode is None:
        os.killpg(process.pid, signal.SIGKILL)
