"""Runs stages side by side. Each has a process of its own, because a supervisor ends all children of its process."""

import multiprocessing
import os
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from multiprocessing.connection import Connection, wait
from multiprocessing.process import BaseProcess
from pathlib import Path

from test_runner.processes import LOW_PRIORITY, Supervisor, end_with_parent
from test_runner.results import Result, Verdict
from test_runner.stage_run import Settings, run_stage
from test_runner.stages import SwiftStage

_POLL_SECONDS = 0.1


@dataclass(frozen=True)
class _Lane:
    stage: SwiftStage
    process: BaseProcess
    results: Connection
    log: Path


def run_overlapping(
    stages: Sequence[SwiftStage], settings: Settings, supervisor: Supervisor
) -> Iterator[tuple[SwiftStage, list[Result], float]]:
    """Yields each stage when it ends, with its results and its seconds."""
    began = time.monotonic()
    lanes = [_start(stage, settings) for stage in stages]
    while lanes:
        if supervisor.stop_signal:
            for lane in lanes:
                lane.process.terminate()
        ready = wait([lane.results for lane in lanes], timeout=_POLL_SECONDS)
        for lane in [lane for lane in lanes if lane.results in ready]:
            lanes.remove(lane)
            yield lane.stage, _finish(lane, settings), time.monotonic() - began


def _start(stage: SwiftStage, settings: Settings) -> _Lane:
    # A stage reads back what it has printed, so no other may write between its lines.
    log = settings.log.with_suffix(f".{stage.name}.log")
    log.touch()
    receiver, sender = multiprocessing.Pipe(duplex=False)
    process = multiprocessing.get_context("fork").Process(target=_run, args=(stage, replace(settings, log=log), sender))
    process.start()
    sender.close()
    return _Lane(stage, process, receiver, log)


def _run(stage: SwiftStage, settings: Settings, sender: Connection) -> None:
    end_with_parent()
    if stage.only_computes:
        os.nice(LOW_PRIORITY)
    sender.send(run_stage(stage, settings, Supervisor()))


def _finish(lane: _Lane, settings: Settings) -> list[Result]:
    name = lane.stage.name
    try:
        results: list[Result] = lane.results.recv()
    except EOFError:
        detail = "The process that ran the stage has ended without results."
        results = [Result(name, f"stage {name}", Verdict.FAILED, detail=detail, is_test=False)]
    lane.process.join()
    with settings.log.open("ab") as log:
        log.write(lane.log.read_bytes())
    lane.log.unlink()
    return results
