"""Waits for an outcome, so that nobody has to guess how long it takes."""

import time
from collections.abc import Callable
from typing import TypeVar

from local_federation.errors import RunError

Outcome = TypeVar("Outcome")

# This bound only ends a run that hangs. An unoptimized build on a busy machine stays far below it.
PATIENCE_SECONDS = 180


def wait_for(description: str, probe: Callable[[], Outcome | None], *, seconds: float = PATIENCE_SECONDS) -> Outcome:
    """Returns the first true value of `probe`. `description` completes the sentence "Waited in vain until …"."""
    deadline = time.monotonic() + seconds
    while True:
        outcome = probe()
        if outcome:
            return outcome
        if time.monotonic() > deadline:
            raise RunError(f"Waited {seconds:.0f} s in vain until {description}. Look for the cause in the logs.")
        time.sleep(0.25)
