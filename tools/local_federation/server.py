"""Runs a program in the background."""

import os
import signal
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from local_federation.errors import RunError
from local_federation.waiting import wait_for


class Server:
    """A child process that can be killed and started again. All its runs append to one log."""

    def __init__(
        self, command: Sequence[str], *, log: Path, environment: Mapping[str, str], has_children: bool = False
    ) -> None:
        """`has_children` is for a program whose own processes would outlive it. They are killed with it."""
        self._has_children = has_children
        self.log = log
        self._command = command
        self._environment = environment
        self._process: subprocess.Popen[bytes] | None = None

    def start(self, *, is_ready: Callable[[], bool]) -> None:
        """Starts the program and waits until it is ready."""
        name = Path(self._command[0]).name
        if self._process is not None:
            raise RunError(f"{name} was started already. Kill it before you start it again.")
        with self.log.open("ab") as log:
            # In a session of its own the program misses the terminal's Ctrl-C, so its owner decides when it ends.
            process = subprocess.Popen(
                self._command,
                cwd=self.log.parent,
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
            self._process = process

        def probe() -> bool:
            if process.poll() is not None:
                raise RunError(f"{name} exited with {process.returncode} before it was ready. See {self.log.name}.")
            return is_ready()

        wait_for(f"{name} is ready", probe)

    def peak_memory(self) -> int:
        """Returns the most bytes that the running program has had in memory."""
        if self._process is None:
            raise RunError(f"{Path(self._command[0]).name} does not run.")
        status = Path(f"/proc/{self._process.pid}/status").read_text()
        return int(status.partition("VmHWM:")[2].split()[0]) << 10

    def send_signal(self, number: int) -> None:
        """Nothing happens if the program does not run."""
        if self._process is not None:
            self._process.send_signal(number)

    def kill(self) -> None:
        """Ends the program as a crash would. Nothing happens if it does not run."""
        if self._process is not None:
            # Until the process has been waited for, its id names its own group and no other.
            if self._has_children and self._process.returncode is None:
                os.killpg(self._process.pid, signal.SIGKILL)
            self._process.kill()
            self._process.wait()
            self._process = None
