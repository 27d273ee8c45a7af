"""Runs one command at a time, so that nothing that it started outlives it."""

import contextlib
import ctypes
import os
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import FrameType

LOW_PRIORITY = 15

# A command that is asked to stop has so long to remove its folders and network namespaces.
_GRACE_SECONDS = 20
_PR_SET_PDEATHSIG = 1
_PR_SET_CHILD_SUBREAPER = 36
_POLL_SECONDS = 0.05
_KILL_SECONDS = 5


@dataclass(frozen=True)
class Ending:
    """How a command ended. A negative status is the number of the signal that ended it."""

    status: int
    seconds: float
    is_overdue: bool = False

    @property
    def is_success(self) -> bool:
        return self.status == 0 and not self.is_overdue

    def __str__(self) -> str:
        if self.is_overdue:
            return f"was ended at a time limit, after {duration(self.seconds)}"
        if self.status < 0:
            return f"died of signal {-self.status} ({signal.strsignal(-self.status)})"
        return f"ended with status {self.status}"


def duration(seconds: float) -> str:
    if seconds < 60:
        return f"{seconds:.1f} s"
    minutes, rest = divmod(round(seconds), 60)
    return f"{minutes} min {rest:02} s"


class StopSignals:
    """Takes over this process's signals to stop."""

    def __init__(self) -> None:
        # The signal that asked this process to stop, or 0.
        self.received = 0
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, self._note)
        # Under nohup the run shall outlive its terminal.
        if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:
            signal.signal(signal.SIGHUP, self._note)

    def _note(self, number: int, _frame: FrameType | None) -> None:
        # An exception from here could break off the cleaning up, as after a second Ctrl-C.
        self.received = number


class Supervisor:
    """Takes over this process's children and its signals to stop. A program has one, and starts nothing beside it."""

    def __init__(self) -> None:
        self._signals = StopSignals()
        # Nodes detach from whoever started them. As their reaper this process can still find them.
        ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)

    @property
    def stop_signal(self) -> int:
        return self._signals.received

    def run(
        self,
        command: Sequence[str],
        log: Path,
        limit_seconds: float,
        environment: Mapping[str, str],
        watch: Callable[[], None] = lambda: None,
        is_stuck: Callable[[], bool] = lambda: False,
    ) -> Ending:
        """Appends the command's output to the log, and calls `watch` often while it runs.

        The command is overdue after `limit_seconds`, or as soon as `is_stuck` says so.
        """
        began = time.monotonic()
        with log.open("ab", buffering=0) as output:
            try:
                process = subprocess.Popen(
                    command,
                    stdin=subprocess.DEVNULL,
                    stdout=output,
                    stderr=output,
                    env={**os.environ, **environment},
                    start_new_session=True,
                    preexec_fn=_prepare_child,
                )
            except OSError as error:
                output.write(f"{command[0]} cannot be started: {error.strerror}\n".encode())
                return Ending(status=127, seconds=0)
        is_overdue = False
        try:
            while process.returncode is None and not self.stop_signal and not is_overdue:
                time.sleep(_POLL_SECONDS)
                _reap(process)
                watch()
                is_overdue = process.returncode is None and (time.monotonic() - began > limit_seconds or is_stuck())
        finally:
            self._end_all(process)
        status = -signal.SIGKILL if process.returncode is None else process.returncode
        return Ending(status=status, seconds=time.monotonic() - began, is_overdue=is_overdue)

    def _end_all(self, process: "subprocess.Popen[bytes]") -> None:
        # The group is asked first, so that it can remove its folders and network namespaces.
        deadline = time.monotonic() + _GRACE_SECONDS
        is_group_alive = process.returncode is None and _signal_group(process.pid, signal.SIGTERM)
        while is_group_alive and time.monotonic() < deadline:
            time.sleep(_POLL_SECONDS)
            _reap(process)
            is_group_alive = _signal_group(process.pid, 0)
        # The children of a killed child become children of this process, so the loop reaches all descendants.
        deadline = time.monotonic() + _KILL_SECONDS
        while _reap(process) and time.monotonic() < deadline:
            for child in _children():
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.kill(child, signal.SIGKILL)
            time.sleep(_POLL_SECONDS)


def _prepare_child() -> None:
    end_with_parent()
    # Linux can share the processor between sessions first. A new session then needs its own niceness.
    if niceness := os.nice(0):
        with contextlib.suppress(OSError):
            Path("/proc/self/autogroup").write_text(str(niceness))


def end_with_parent() -> None:
    """Runs in the child. After a SIGKILL of the supervisor, the next run must not find this command still at work."""
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGTERM, 0, 0, 0)


def _signal_group(group: int, number: int) -> bool:
    try:
        os.killpg(group, number)
    except (ProcessLookupError, PermissionError):
        return False
    return True


def _reap(process: "subprocess.Popen[bytes]") -> bool:
    """Collects all dead children, since tests would take a zombie for a living node. Returns whether any lives."""
    while True:
        try:
            child, status = os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            return False
        if child == 0:
            return True
        if child == process.pid:
            process.returncode = os.waitstatus_to_exitcode(status)


def _children() -> list[int]:
    children = []
    for entry in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, IndexError):
            # The program's name stands in parentheses and may itself contain them.
            fields = Path("/proc", entry, "stat").read_bytes().rpartition(b")")[2].split()
            if int(fields[1]) == os.getpid():
                children.append(int(entry))
    return children
