"""Runs one stage and turns whatever happens into results."""

import os
import re
import shlex
import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

from test_runner.events import EventReader
from test_runner.processes import Ending, Supervisor
from test_runner.pytest_events import PytestEvents
from test_runner.results import Result, Verdict
from test_runner.stages import PytestStage, Stage, SwiftStage
from test_runner.swift_events import STREAM_VERSION, SwiftEvents

SWIFT_TESTS = "clavigerPackageTests.xctest"
PYTHON = ".build/python/bin/python"
CANCELLED_SECONDS = 120
TOOLS = Path(__file__).resolve().parent.parent

_SWIFT_FOUND_NO_TESTS = 69
_PYTEST_FOUND_NO_TESTS = 5
_MOST_NAMES = 30
_MOST_OUTPUT_LINES = 40
_CRASH = re.compile(r"^.*(?:Fatal error|Precondition failed|Fatal Python error|\*\*\* Signal \d+)", re.MULTILINE)


@dataclass(frozen=True)
class Settings:
    build: Path
    log: Path
    # An empty filter selects all tests.
    filter: str
    # Without a limit here, each stage has its own.
    limit_seconds: float | None
    # A test that has exceeded its own time limit may clean up for so long.
    cancelled_seconds: float = CANCELLED_SECONDS
    # So many Swift tests that start a federation run at a time.
    federations: int = 1
    # So many files of Python tests run at a time, each with its own federations.
    python_files: int = 1


def run_stage(stage: Stage, settings: Settings, supervisor: Supervisor) -> list[Result]:
    if isinstance(stage, PytestStage) and not Path(PYTHON).exists():
        comment = f"SKIPPED: there is no {PYTHON}; make deps-python"
        return [Result(stage.name, f"stage {stage.name}", Verdict.SKIPPED, detail=comment, is_test=False)]
    # The path is short, because that of a socket has at most 107 bytes.
    scratch = Path(tempfile.mkdtemp(prefix="claviger-", dir="/tmp"))
    scratch.chmod(0o755)
    results = _run(stage, settings, supervisor, scratch)
    has_failure = any(result.is_test and result.verdict is Verdict.FAILED for result in results)
    # A failed test may have kept its files for a look. An interrupted one could not remove them.
    if not has_failure or not any(scratch.iterdir()):
        shutil.rmtree(scratch, ignore_errors=True)
    return results


def _run(stage: Stage, settings: Settings, supervisor: Supervisor, scratch: Path) -> list[Result]:
    with tempfile.TemporaryDirectory(prefix="claviger-events-") as folder:
        path = Path(folder, "events.jsonl")
        events: EventReader
        if isinstance(stage, SwiftStage):
            events = SwiftEvents(stage.name, path)
            command = _swift_command(stage, settings, path)
            environment = {"TMPDIR": str(scratch)}
        else:
            events = PytestEvents(stage.name, path)
            command = _pytest_command(stage, settings, path)
            environment = _pytest_environment(settings)
        _append(settings.log, f"== {stage.name}: {shlex.join(command)}")
        offset = settings.log.stat().st_size
        announced: set[str] = set()
        ending = supervisor.run(
            command,
            log=settings.log,
            limit_seconds=settings.limit_seconds or stage.limit_seconds,
            environment=environment,
            watch=lambda: _announce_failures(events, announced),
            is_stuck=lambda: events.is_stuck(settings.cancelled_seconds),
        )
        events.read()
    output = settings.log.read_bytes()[offset:].decode(errors="replace")
    if isinstance(events, SwiftEvents):
        events.add_arguments(output)
    results = list(events.results.values())
    cause = "was interrupted" if supervisor.stop_signal else _stage_fault(stage, settings, events, ending)
    if cause:
        _append(settings.log, "\n".join(f"still running: {name}" for name in events.running))
        detail = _describe(cause, events, output="" if supervisor.stop_signal else output)
        results.append(Result(stage.name, f"stage {stage.name}", Verdict.FAILED, detail=detail, is_test=False))
    return results


def _swift_command(stage: SwiftStage, settings: Settings, events: Path) -> list[str]:
    command = [str(settings.build.absolute() / SWIFT_TESTS), "--testing-library", "swift-testing"]
    command += ["--event-stream-output-path", str(events), "--event-stream-version", STREAM_VERSION]
    command += ["--skip", stage.excluded]
    if settings.filter:
        command += ["--filter", settings.filter]
    if stage.starts_federations and settings.federations > 1:
        command += ["--experimental-maximum-parallelization-width", str(settings.federations)]
    elif stage.is_parallel:
        # The pool has one thread for each core. Further tests would wait for one while their time limits run.
        command += ["--experimental-maximum-parallelization-width", str(len(os.sched_getaffinity(0)))]
    else:
        command.append("--no-parallel")
    return command


def _pytest_command(stage: PytestStage, settings: Settings, events: Path) -> list[str]:
    command = [PYTHON, "-m", "pytest", *stage.folders, "--verbose", "--rootdir=.", "--continue-on-collection-errors"]
    command += [*stage.options, *(f"--ignore={folder}" for folder in stage.ignored)]
    command += ["-p", "test_runner.pytest_plugin", f"--runner-events={events}", f"--runner-filter={settings.filter}"]
    if settings.python_files > 1:
        command += [f"--numprocesses={settings.python_files}", "--dist=loadfile", "--max-worker-restart=0"]
    return command


def _pytest_environment(settings: Settings) -> dict[str, str]:
    search_path = filter(None, [str(TOOLS), os.environ.get("PYTHONPATH")])
    return {"CLAVIGER_BIN": str(settings.build.absolute()), "PYTHONPATH": os.pathsep.join(search_path)}


def _append(log: Path, text: str) -> None:
    with log.open("a") as file:
        print(text, file=file)


def _announce_failures(events: EventReader, announced: set[str]) -> None:
    """Names a failing test at once, because its stage may go on for many minutes."""
    if not events.read():
        return
    for test, result in events.results.items():
        if result.verdict is Verdict.FAILED and test not in announced:
            announced.add(test)
            print(f"   failing: {result.name}", flush=True)


def _stage_fault(stage: Stage, settings: Settings, events: EventReader, ending: Ending) -> str:
    """Says what went wrong that no failed test accounts for, or returns an empty text."""
    if ending.is_overdue or ending.status < 0:
        return str(ending)
    if events.unreadable_lines:
        return f"wrote {events.unreadable_lines} events that cannot be read"
    if not events.has_ended or events.running or events.planned - events.results.keys():
        return f"{ending} before its tests were done"
    found_no_tests = _SWIFT_FOUND_NO_TESTS if isinstance(stage, SwiftStage) else _PYTEST_FOUND_NO_TESTS
    if not events.planned and ending.status in (0, found_no_tests):
        return "" if settings.filter or events.results else "found no tests"
    has_failure = any(result.verdict is Verdict.FAILED for result in events.results.values())
    if ending.status != 0 and not has_failure:
        return f"{ending} although no test failed"
    return ""


def _describe(cause: str, events: EventReader, output: str) -> str:
    lines = [f"The stage {cause}."]
    running = list(events.running)
    lines += [f"still running: {name}" for name in running[:_MOST_NAMES]]
    if len(running) > _MOST_NAMES:
        lines.append(f"The log names {len(running) - _MOST_NAMES} more that were running.")
    if unstarted := events.planned - events.results.keys() - events.running.keys():
        lines.append(f"{len(unstarted)} of its {len(events.planned)} tests did not start.")
    # A crash report ends with registers and libraries, so its beginning tells more than its end.
    if crash := _CRASH.search(output):
        excerpt = output[crash.start() :].splitlines()[:_MOST_OUTPUT_LINES]
    else:
        excerpt = output.splitlines()[-_MOST_OUTPUT_LINES // 2 :]
    return "\n".join(lines + [f"| {line}" for line in excerpt])
