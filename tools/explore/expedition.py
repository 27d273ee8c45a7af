"""One run of `make explore`: the open findings first, and then each kind in turn until the time is up."""

import time
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from explore.explorers import EXPLORERS, Explorer
from explore.progress import Progress, write_progress
from test_runner.processes import duration
from verify.context import Context, Interrupted, Output, PartFailed
from verify.inputs import Inputs


@dataclass(frozen=True)
class _ContextUntil(Context):
    """A command that the deadline ends has neither passed nor failed."""

    deadline: float = 0

    def run(self, *arguments: Any, **options: Any) -> Output:
        output = super().run(*arguments, **options)
        if output.ending.is_overdue and time.monotonic() >= self.deadline:
            raise Interrupted
        return output


class Expedition:
    def __init__(self, progress: Progress, inputs: Inputs, context: Context, kinds: Sequence[str]) -> None:
        """The limit of the context is that of the whole run."""
        self._progress = progress
        self._context = context
        self._deadline = time.monotonic() + context.limit_minutes * 60
        self._explorers: Mapping[str, Explorer] = {
            each.kind: each(progress, inputs, self._context_for) for each in EXPLORERS if each.kind in kinds
        }
        self._built: set[str] = set()
        self.tried: Counter[str] = Counter({explorer.unit: 0 for explorer in self._explorers.values()})
        self.was_broken_off = False
        # This says by kind why it could not go on.
        self.obstacles: dict[str, str] = {}

    def run(self) -> None:
        progress = self._progress
        progress.level(self._explorers)
        unrepeated = list(dict.fromkeys((each.kind, each.item) for each in progress.findings))
        kinds = list(self._explorers)
        while kinds:
            unrepeated = [(kind, item) for kind, item in unrepeated if kind in kinds]
            kind, item = unrepeated.pop(0) if unrepeated else (progress.next_kind(kinds), None)
            began = time.monotonic()
            try:
                if not self._turn(self._explorers[kind], item):
                    print(f"   {kind}: nothing is left to try on these sources", flush=True)
                    kinds.remove(kind)
            except PartFailed as failure:
                self.obstacles[kind] = str(failure)
                kinds.remove(kind)
            except Interrupted:
                self.was_broken_off = True
                return
            finally:
                progress.seconds[kind] += time.monotonic() - began
                write_progress(progress)

    def _turn(self, explorer: Explorer, repeated: str | None) -> bool:
        """Returns False if the kind had nothing to try."""
        if explorer.target not in self._built:
            print(f"   make {explorer.target}", flush=True)
            self._context_for(240).succeed(["make", explorer.target])
            self._built.add(explorer.target)
        items = explorer.next_items() if repeated is None else [repeated]
        if not items:
            return False
        began = time.monotonic()
        found = explorer.attempt(items)
        self._progress.settle(explorer.kind, items, found)
        if repeated is None:
            explorer.advance(items)
        self.tried[explorer.unit] += len(items)
        named = f"{items[0]} to {items[-1]}" if len(items) > 10 else ", ".join(items)
        print(f"   {explorer.kind} {named}: {len(found)} findings in {duration(time.monotonic() - began)}", flush=True)
        return True

    def _context_for(self, minutes: float) -> Context:
        left = (self._deadline - time.monotonic()) / 60
        if left <= 0:
            raise Interrupted
        base = self._context
        return _ContextUntil(base.supervisor, base.log, base.scratch, base.commit, min(minutes, left), self._deadline)
