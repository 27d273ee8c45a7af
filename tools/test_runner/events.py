"""Follows a file of JSON lines in which a test framework tells what happens."""

import json
import time
from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any

from test_runner.results import Result


class EventReader(ABC):
    """What a stage has told so far."""

    def __init__(self, stage: str, path: Path) -> None:
        self.stage = stage
        self.path = path
        # The names of the tests that are to run, and the start times of those that have not ended.
        self.planned: set[str] = set()
        self.running: dict[str, float] = {}
        self.results: dict[str, Result] = {}
        # When the tests that have exceeded their own time limit were heard of, by `time.monotonic`.
        self.timed_out: dict[str, float] = {}
        self.has_ended = False
        self.unreadable_lines = 0
        self._offset = 0

    def read(self) -> bool:
        """Takes in the lines that were completed since the last call, and returns whether there were any."""
        if not self.path.exists() or self.path.stat().st_size == self._offset:
            return False
        with self.path.open("rb") as file:
            file.seek(self._offset)
            *lines, unfinished = file.read().split(b"\n")
            self._offset = file.tell() - len(unfinished)
        for line in lines:
            try:
                self.take(json.loads(line.decode(errors="replace")))
            except (ValueError, LookupError, TypeError):
                self.unreadable_lines += 1
        return bool(lines)

    def is_stuck(self, grace_seconds: float) -> bool:
        """Returns whether a test still runs long after its time limit. A limit cancels it, which it may not notice."""
        now = time.monotonic()
        return any(test in self.running and now - since > grace_seconds for test, since in self.timed_out.items())

    @abstractmethod
    def take(self, record: dict[str, Any]) -> None:
        """Takes in one line."""
