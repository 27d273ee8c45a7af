"""Runs the parts that are due, records each by its inputs, and keeps the table true meanwhile."""

import os
import re
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from test_runner.processes import LOW_PRIORITY, Ending, StopSignals, duration
from verify import checks, dependence
from verify.context import Figure
from verify.folders import BUILD, LOGS, SUMMARY, write_atomically
from verify.inputs import Input, Inputs
from verify.part import Pace, Part
from verify.records import Record, Records
from verify.schedule import Capacity, in_order, next_to_start
from verify.steps import BUILD_PART
from verify.survey import Survey
from verify.table import in_words, table
from verify.tree import SHARED, commit, not_in_tree, read_tree
from verify.worker import Order, Outcome, do_nothing
from verify.workers import Worker, remove_abandoned_folders

_POLL_SECONDS = 0.05
_SHOWN_LOG_LINES = 25
# Getting the released programs may mean building them.
_NEEDS_LIMIT_MINUTES = 240


@dataclass(frozen=True)
class _Running:
    part: Part
    worker: Worker
    inputs_at_start: Inputs


@dataclass(frozen=True)
class _Build:
    before: Inputs
    after: Inputs
    # These are the times at which the programs were written.
    stamps: dict[str, int]


class Proof:
    def __init__(self, survey: Survey, records: Records, capacity: Capacity, signals: StopSignals) -> None:
        self._survey = survey
        self._records = records
        self._capacity = capacity
        self._signals = signals
        self._inputs = survey.inputs
        self._commit = commit(Path.cwd())
        self._can_isolate = False
        self._build: _Build | None = None
        self._ended = 0
        self._total = 0
        # This says by a part's name why the part has no result.
        self.notes: dict[str, str] = {}

    def run(self, due: Sequence[Part]) -> None:
        remove_abandoned_folders()
        others = [part for part in due if part.name != BUILD_PART]
        self._total = len(others) + 1
        # What an earlier run has built may be gone or replaced, so the build comes first even if it is not due.
        self._run_all([self._survey.parts[BUILD_PART]])
        if self._build is None or not others:
            return
        for target in dict.fromkeys(target for part in others for target in part.needs):
            self._install(target)
        self._try_isolation()
        self._run_all(in_order(others, {part.name: self._survey.cost(part) for part in others}))

    def _run_all(self, queue: list[Part]) -> None:
        running: list[_Running] = []
        try:
            while (queue or running) and not self._signals.received:
                while part := next_to_start(queue, [each.part for each in running], self._capacity):
                    queue.remove(part)
                    running.append(self._start(part))
                time.sleep(_POLL_SECONDS)
                for each in [each for each in running if each.worker.has_ended]:
                    running.remove(each)
                    self._finish(each)
        finally:
            for each in running:
                each.worker.stop()
            for each in running:
                self._finish(each)

    def _start(self, part: Part) -> _Running:
        inputs = self._look()
        is_isolated = self._can_isolate and part.is_watched
        order = Order(
            check=part.check,
            log=log_of(part.name),
            commit=self._commit,
            limit_minutes=part.limit_minutes,
            niceness=LOW_PRIORITY if part.pace is Pace.COMPUTING else 0,
            has_own_network=is_isolated and not part.needs_internet,
            watched=(Path(SHARED),) if is_isolated else None,
            hidden=tuple(not_in_tree(Path.cwd(), inputs.tree)),
            folders=tuple(inputs.folders),
        )
        if part.pace is Pace.ALONE:
            print(f"   {part.name} runs alone, with the log in {order.log}", flush=True)
        self.notes[part.name] = "begun and not finished"
        self._write_table()
        # Builds and installations need the machine's proxies and certificates.
        is_closed = part.is_watched and not part.needs_internet
        worker = Worker(order, dependence.environment_of_parts(os.environ) if is_closed else None)
        return _Running(part, worker, inputs)

    def _finish(self, running: _Running) -> None:
        part, outcome = running.part, running.worker.finish()
        self._ended += 1
        heading = f"[{self._ended}/{self._total}] {part.name}"
        if isinstance(outcome, Ending) and self._signals.received:
            self.notes[part.name] = "interrupted"
            return
        if isinstance(outcome, Ending):
            figure = Figure(f"the process that ran it {outcome}")
            outcome = Outcome(False, figure, seconds=0, cpu_seconds=0)
        if not outcome.has_passed:
            for line in running.worker.log.read_text(errors="replace").splitlines()[-_SHOWN_LOG_LINES:]:
                print(f"   | {line}")
            print(f"   The whole log is {running.worker.log}")
        result = f"{'passed' if outcome.has_passed else 'FAILED'} in {duration(outcome.seconds)}"
        if self._record(running, outcome):
            del self.notes[part.name]
        else:
            self.notes[part.name] = "inputs changed during the run"
            result += ", which does not count because its inputs changed meanwhile"
        print(": ".join(filter(None, [heading, result, in_words(outcome.figure)])), flush=True)
        self._write_table()

    def _record(self, running: _Running, outcome: Outcome) -> bool:
        """Returns False if the result is of no one state of the inputs."""
        part, start, end = running.part, running.inputs_at_start, self._look()
        build = self._build or _Build(before=self._survey.inputs, after=end, stamps=_program_stamps())
        if part.name == BUILD_PART and outcome.has_passed:
            self._build = build
        if _program_stamps() != build.stamps:
            return False
        values = {}
        for each in self._inputs_of(running, outcome):
            first, last = (build.before, build.after) if each.is_compiled else (start, end)
            if first.was_touched(each, last):
                return False
            values[each] = last.value(each)
        record = Record(
            part.definition, values, outcome.has_passed, outcome.figure, outcome.seconds, outcome.cpu_seconds
        )
        self._records.add(part.name, record)
        self._survey.reconsider(part)
        return True

    def _inputs_of(self, running: _Running, outcome: Outcome) -> set[Input]:
        part, inputs = running.part, running.inputs_at_start
        observed = dependence.observed(part, outcome.opened | outcome.reached, outcome.looked_up, inputs)
        found = self._survey.declared(part) | observed
        if part.is_watched and not self._can_isolate:
            found |= dependence.of_whole_tree(inputs)
        return found

    def _look(self) -> Inputs:
        tree = read_tree(Path.cwd(), earlier=self._inputs.tree)
        if tree != self._inputs.tree:
            self._inputs = Inputs(tree, self._inputs.package)
        return self._inputs

    def _write_table(self) -> None:
        write_atomically(SUMMARY, table(self._survey, self._commit, self.notes))

    def _install(self, target: str) -> None:
        if self._signals.received:
            return
        print(f"   make {target}, which installs what is missing", flush=True)
        order = Order(partial(checks.make, target=target), log_of(target), self._commit, _NEEDS_LIMIT_MINUTES)
        # The parts still run. What they then have to skip keeps them from passing, and names the remedy.
        if not self._succeeds(order) and not self._signals.received:
            print(f"   `make {target}` failed; see {order.log}", flush=True)

    def _try_isolation(self) -> None:
        order = Order(do_nothing, log_of("isolation"), self._commit, limit_minutes=1)
        self._can_isolate = self._succeeds(replace(order, has_own_network=True, watched=(Path(SHARED),)))
        if not self._can_isolate and not self._signals.received:
            self._capacity = replace(self._capacity, jobs=1)
            print(
                "verify: parts cannot have namespaces here, so one runs at a time, and any edit makes all of them due; "
                f"run as root, or see {order.log}",
                flush=True,
            )

    def _succeeds(self, order: Order) -> bool:
        worker = Worker(order)
        while not worker.has_ended and not self._signals.received:
            time.sleep(_POLL_SECONDS)
        worker.stop()
        outcome = worker.finish()
        return isinstance(outcome, Outcome) and outcome.has_passed


def log_of(part: str) -> Path:
    return LOGS / (re.sub(r"[^\w.+]+", "-", part.removeprefix("Tests/")).strip("-") + ".log")


def _program_stamps() -> dict[str, int]:
    """Another build can replace the programs while parts run."""
    entries = os.scandir(BUILD) if BUILD.is_dir() else ()
    return {entry.name: entry.stat().st_ctime_ns for entry in entries if entry.is_file() and os.access(entry, os.X_OK)}
