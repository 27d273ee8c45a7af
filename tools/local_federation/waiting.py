"""Waits for an outcome, so that nobody has to guess how long it takes."""

import resource
import time
from collections.abc import Callable
from typing import TypeVar

from local_federation.errors import RunError

Outcome = TypeVar("Outcome")

# This bound only ends a run that hangs. An unoptimized build on a busy machine stays far below it.
PATIENCE_SECONDS = 180
SHORTEST_PAUSE_SECONDS = 0.25
LONGEST_PAUSE_SECONDS = 1.0


def wait_for(
    description: str, probe: Callable[[], Outcome | None], *, seconds: float = PATIENCE_SECONDS, steady: bool = False
) -> Outcome:
    """Returns the first true value of `probe`. `description` completes the sentence "Waited in vain until …".

    A probe that runs a program is asked less often as the wait grows, since four runs a second take a sixth of a core.
    `steady` keeps the pace, for a probe that checks something on its way or has to catch a moment.
    """
    began = time.monotonic()
    while True:
        used = _processor_seconds_of_children()
        outcome = probe()
        if outcome:
            return outcome
        waited = time.monotonic() - began
        if waited > seconds:
            raise RunError(f"Waited {seconds:.0f} s in vain until {description}. Look for the cause in the logs.")
        has_run_program = _processor_seconds_of_children() > used
        time.sleep(_growing_pause(waited) if has_run_program and not steady else SHORTEST_PAUSE_SECONDS)


def _growing_pause(waited: float) -> float:
    return min(max(waited / 5, SHORTEST_PAUSE_SECONDS), LONGEST_PAUSE_SECONDS)


def _processor_seconds_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime
