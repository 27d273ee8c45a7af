"""Starts the processes that run parts, and collects their outcomes."""

import fcntl
import pickle
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import TextIO

from test_runner.processes import Ending, end_with_parent
from verify.worker import ORDER, OUTCOME, Order, Outcome

_PREFIX = "claviger-part-"
# A run locks this file in each of its workers' folders. The kernel gives the lock up however the run ends.
_LOCK = "lock"


def remove_abandoned_folders() -> None:
    """Removes what killed runs have left."""
    for folder in Path(tempfile.gettempdir()).glob(f"{_PREFIX}*"):
        with suppress(OSError), (folder / _LOCK).open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            shutil.rmtree(folder)


def _claim(folder: Path) -> TextIO:
    # The file gets its name last, so that no other run finds it unlocked.
    unnamed = folder / f"{_LOCK}.new"
    lock = unnamed.open("w")
    fcntl.flock(lock, fcntl.LOCK_EX)
    unnamed.rename(folder / _LOCK)
    return lock


class Worker:
    def __init__(self, order: Order, environment: Mapping[str, str] | None = None) -> None:
        """Without `environment`, the worker has all variables of this process."""
        self.log = order.log
        # The log of the attempt before stays, since a failure may not come again.
        self.log.parent.mkdir(parents=True, exist_ok=True)
        if self.log.exists():
            self.log.replace(self.log.with_suffix(".previous.log"))
        self._folder = Path(tempfile.mkdtemp(prefix=_PREFIX))
        self._lock = _claim(self._folder)
        (self._folder / ORDER).write_bytes(pickle.dumps(order))
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                [sys.executable, "-m", "verify.worker", str(self._folder)],
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                preexec_fn=end_with_parent,
            )

    @property
    def has_ended(self) -> bool:
        return self._process.poll() is not None

    def stop(self) -> None:
        self._process.terminate()

    def finish(self) -> Outcome | Ending:
        """Waits for the end. A worker that was stopped, or that broke, has no outcome."""
        status = self._process.wait()
        try:
            if status != 0 or not (self._folder / OUTCOME).exists():
                return Ending(status, seconds=0)
            outcome: Outcome = pickle.loads((self._folder / OUTCOME).read_bytes())
            return outcome
        finally:
            shutil.rmtree(self._folder, ignore_errors=True)
            self._lock.close()
