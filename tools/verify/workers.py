"""Starts the processes that run parts, and collects their outcomes."""

import pickle
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from test_runner.processes import Ending, end_with_parent
from verify.worker import ORDER, OUTCOME, Order, Outcome


class Worker:
    def __init__(self, order: Order) -> None:
        self.log = order.log
        # The log of the attempt before stays, since a failure may not come again.
        self.log.parent.mkdir(parents=True, exist_ok=True)
        if self.log.exists():
            self.log.replace(self.log.with_suffix(".previous.log"))
        self._folder = Path(tempfile.mkdtemp(prefix="claviger-part-"))
        (self._folder / ORDER).write_bytes(pickle.dumps(order))
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                [sys.executable, "-m", "verify.worker", str(self._folder)],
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
