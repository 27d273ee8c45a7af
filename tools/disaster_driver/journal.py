"""Tells what happens in a run, and counts it."""

import time
from collections import Counter


class Journal:
    def __init__(self) -> None:
        self.counts: Counter[str] = Counter()
        self._began = time.monotonic()

    def note(self, text: str) -> None:
        print(f"{time.monotonic() - self._began:6.1f}  {text.rstrip()}".replace("\n", "\n          "), flush=True)

    def count(self, event: str, detail: str = "") -> None:
        self.counts[event] += 1
        self.note(f"{event}: {detail}" if detail else event)
