"""Lets one run work in a folder at a time. A second would replace its programs, and spoil its bounds on time."""

import fcntl
from collections.abc import Iterator
from contextlib import contextmanager

from verify.errors import Refused
from verify.folders import FOLDER


@contextmanager
def sole_run() -> Iterator[None]:
    FOLDER.mkdir(parents=True, exist_ok=True)
    # The kernel gives the lock up however this process ends, so none is ever left over.
    with (FOLDER / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            busy = "another run of `make verify` or `make explore` works in this folder"
            raise Refused(f"{busy}; wait for it, or interrupt it") from error
        yield
