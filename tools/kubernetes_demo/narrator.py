"""Tells what happens, and keeps the score of the claims."""

import time


class Narrator:
    def __init__(self) -> None:
        self._started = time.monotonic()
        self._verdicts: list[bool] = []

    @property
    def all_hold(self) -> bool:
        return all(self._verdicts)

    def chapter(self, title: str) -> None:
        print(f"\n[{time.monotonic() - self._started:3.0f} s] {title}", flush=True)

    def say(self, text: str) -> None:
        print(f"        {text}", flush=True)

    def claim(self, text: str, *, holds: bool) -> None:
        self._verdicts.append(holds)
        print(f"{'ok' if holds else 'FAILED':>6}  {text}", flush=True)

    def conclude(self) -> None:
        verdict = "Passed" if self.all_hold else "FAILED"
        self.chapter(f"{verdict}: {sum(self._verdicts)} of {len(self._verdicts)} claims hold.")
