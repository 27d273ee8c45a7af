"""Runs the steps that have not passed on these sources, and keeps the table true meanwhile."""

import time
from collections.abc import Sequence
from pathlib import Path

from test_runner.processes import Supervisor, duration
from verify.sources import Scope, Sources, read_sources
from verify.state import FOLDER, Record, State, write_atomically
from verify.step import Context, Interrupted, SourcesChanged, Step, StepFailed
from verify.steps import ALL_STEPS, BUILD_STEP
from verify.table import table

SUMMARY = FOLDER / "summary.txt"
LOGS = FOLDER / "logs"

_SHOWN_LOG_LINES = 25
# Getting the released programs may mean building them.
_NEEDS_LIMIT_MINUTES = 240


class Proof:
    def __init__(self, state: State, supervisor: Supervisor) -> None:
        self._state = state
        self._supervisor = supervisor
        self._notes: dict[str, str] = {}
        self._fetched: set[str] = set()

    def forget(self, steps: Sequence[Step]) -> None:
        sources = read_sources(Path.cwd())
        for step in steps:
            self._state.forget(step.name, sources.fingerprints[step.scope])
            if step.parts:
                self._state.forget_parts(step.parts, sources.fingerprints[step.scope])

    def unproved(self, steps: Sequence[Step], sources: Sources) -> list[Step]:
        return [step for step in steps if not self._state.has_passed(step.name, sources.fingerprints[step.scope])]

    def write_table(self) -> Sources:
        """Returns the sources that the table is about."""
        sources = read_sources(Path.cwd())
        write_atomically(SUMMARY, table(ALL_STEPS, sources, self._state, self._notes))
        return sources

    def run(self, steps: Sequence[Step]) -> None:
        sources = self.write_table()
        # This is the stamp of the sources that this run has built. What an earlier run built may be gone or replaced.
        built = ""
        for step in steps:
            if not self.unproved([step], sources):
                print(f"== {step.name}: passed before on these sources", flush=True)
                continue
            if step is not BUILD_STEP and built != sources.stamps[Scope.CODE]:
                if not self._run_step(BUILD_STEP, sources):
                    return
                built = sources.stamps[Scope.CODE]
            has_passed = self._run_step(step, sources)
            if self._supervisor.stop_signal or (step is BUILD_STEP and not has_passed):
                return
            if step is BUILD_STEP:
                built = sources.stamps[Scope.CODE]
            sources = read_sources(Path.cwd())

    def _run_step(self, step: Step, sources: Sources) -> bool:
        log = LOGS / f"{step.name}.log"
        # The log of the attempt before stays, since a failure may not come again.
        if log.exists():
            log.replace(log.with_suffix(".previous.log"))
        log.touch()
        context = Context(step=step, sources=sources, state=self._state, supervisor=self._supervisor, log=log)
        print(f"== {step.name}, with the log in {log}", flush=True)
        # Should this process be killed, the step must not show the result of an earlier attempt.
        self._state.forget(step.name, context.fingerprint)
        self._notes[step.name] = "begun and not finished"
        self.write_table()
        try:
            record = self._attempt(context)
        except (Interrupted, SourcesChanged) as stop:
            is_interrupt = isinstance(stop, Interrupted)
            self._notes[step.name] = "interrupted" if is_interrupt else "the sources changed while it ran"
            self.write_table()
            print(f"   not run: {self._notes[step.name]}", flush=True)
            return False
        del self._notes[step.name]
        self._state.add(record)
        self.write_table()
        if not record.has_passed:
            for line in log.read_text(errors="replace").splitlines()[-_SHOWN_LOG_LINES:]:
                print(f"   | {line}")
        result = "passed" if record.has_passed else "FAILED"
        print(f"   {result} in {duration(record.seconds)}: {record.figure}", flush=True)
        return record.has_passed

    def _attempt(self, context: Context) -> Record:
        self._fetch_needs(context)
        began = time.monotonic()
        has_passed = False
        try:
            figure = context.step.check(context)
            has_passed = True
        except (StepFailed, OSError) as failure:
            figure = str(failure)
        context.require_same_sources()
        return Record(
            name=context.step.name,
            fingerprint=context.fingerprint,
            has_passed=has_passed,
            figure=" ".join(figure.split()),
            seconds=time.monotonic() - began + context.earlier_seconds,
        )

    def _fetch_needs(self, context: Context) -> None:
        for target in context.step.needs:
            if target in self._fetched:
                continue
            self._fetched.add(target)
            print(f"   make {target}, which installs what is missing", flush=True)
            output = context.run(["make", target], limit_minutes=_NEEDS_LIMIT_MINUTES)
            # The step still runs. What it then has to skip keeps it from passing, and names the remedy.
            if not output.ending.is_success:
                print(f"   `{output.command}` {output.ending}; run it by itself to see why", flush=True)
