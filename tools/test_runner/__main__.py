"""Runs the tests of a finished build in stages, from the project's folder."""

import argparse
import os
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from test_runner import options
from test_runner.overlap import run_overlapping
from test_runner.processes import Supervisor, duration
from test_runner.report import account
from test_runner.results import Result, Verdict, closing_line
from test_runner.skips import ALLOWED_SKIPS, is_ci, read_allowed_skips, refuse_skip
from test_runner.stage_run import CANCELLED_SECONDS, SWIFT_TESTS, Settings, run_stage
from test_runner.stages import LONG_STAGES, LONGEST_STAGES, STAGES, Stage, SwiftStage

_LOGS = Path(".build/test-logs")
_KEPT_LOGS = 30
_USAGE_ERROR = 2


def _parser() -> argparse.ArgumentParser:
    names = [stage.name for stage in STAGES]
    parser = argparse.ArgumentParser(prog="test_runner", description=__doc__, allow_abbrev=False)
    parser.add_argument("--build", type=Path, required=True, metavar="FOLDER", help="the built tests and programs")
    parser.add_argument(
        "--filter",
        type=options.regular_expression,
        default="",
        metavar="REGEX",
        help="run the tests whose identifier matches, as Target.Suite/function or path.py::function",
    )
    parser.add_argument("--only", type=options.names_among(names), metavar="STAGE,...", help=", ".join(names))
    parser.add_argument("--strict", action="store_true", help="fail for skips that are not allowed, as with CI set")
    parser.add_argument("--limit", type=options.time_limit, metavar="SECONDS", help="another time limit for each stage")
    parser.add_argument(
        "--cancelled",
        type=options.time_limit,
        default=CANCELLED_SECONDS,
        metavar="SECONDS",
        help="end a stage when a test still runs so long after its own time limit (default: %(default)s)",
    )
    parser.add_argument(
        "--federations",
        type=int,
        choices=range(1, 5),
        default=1,
        help="how many integration tests run at a time (default: %(default)s)",
    )
    parser.add_argument(
        "--python-files",
        type=int,
        choices=range(1, 5),
        default=1,
        help="how many files of Python tests run at a time (default: %(default)s)",
    )
    parser.add_argument("--overlap", action="store_true", help="run the Swift stages side by side, since most wait")
    return parser


def _new_log() -> Path:
    """Each run has a log of its own, so that a repeated test does not erase what its first failure printed."""
    _LOGS.mkdir(parents=True, exist_ok=True)
    for old in sorted(_LOGS.glob("*.log"))[:-_KEPT_LOGS]:
        old.unlink(missing_ok=True)
    log = _LOGS / f"{time.strftime('%Y%m%d-%H%M%S', time.gmtime())}-{os.getpid()}.log"
    log.touch()
    return log


def _run_stages(
    stages: Sequence[Stage], settings: Settings, supervisor: Supervisor, overlap: bool
) -> Iterator[tuple[list[Result], float]]:
    """Yields the results and the seconds of each stage, below its heading."""
    together = [stage for stage in stages if overlap and isinstance(stage, SwiftStage)]
    if together:
        print(f"These stages run side by side: {', '.join(stage.name for stage in together)}", flush=True)
    for ended, results, seconds in run_overlapping(together, settings, supervisor):
        print(f"== {ended.name}")
        yield results, seconds
    for stage in stages:
        if stage not in together and not supervisor.stop_signal:
            print(f"== {stage.name}", flush=True)
            began = time.monotonic()
            yield run_stage(stage, settings, supervisor), time.monotonic() - began


def main() -> int:
    parser = _parser()
    arguments = parser.parse_args()
    is_long_stage_left_out = not arguments.only and not arguments.filter
    stages = [stage for stage in STAGES if not arguments.only or stage.name in arguments.only]
    if is_long_stage_left_out:
        stages = [stage for stage in stages if stage not in LONG_STAGES]
    needs_swift = any(isinstance(stage, SwiftStage) for stage in stages)
    if needs_swift and not (arguments.build / SWIFT_TESTS).is_file():
        parser.error(f"there is no {arguments.build / SWIFT_TESTS}; 'make test' and 'make build-tests' build the tests")
    try:
        allowed = read_allowed_skips(ALLOWED_SKIPS, root=Path.cwd())
    except ValueError as error:
        parser.error(str(error))
    is_strict = arguments.strict or is_ci(os.environ)
    settings = Settings(
        build=arguments.build,
        log=_new_log(),
        filter=arguments.filter,
        limit_seconds=arguments.limit,
        cancelled_seconds=arguments.cancelled,
        federations=arguments.federations,
        python_files=arguments.python_files,
    )
    supervisor = Supervisor()

    print(f"Testing {settings.build}, with the log in {settings.log}")
    results: list[Result] = []
    for found, seconds in _run_stages(stages, settings, supervisor, arguments.overlap):
        if is_strict:
            found = [refuse_skip(result, allowed) for result in found]
        print(f"   {closing_line(found) if found else 'no test matches'} in {duration(seconds)}", flush=True)
        results += found

    has_failure = any(result.verdict is Verdict.FAILED for result in results)
    is_filter_idle = bool(settings.filter) and not has_failure and not any(result.is_test for result in results)
    lines = list(account(results, settings))
    if is_filter_idle:
        lines.append(f"error: no test matches '{settings.filter}'; name a target, a suite, a function or a Python file")
    if is_long_stage_left_out:
        names = ", ".join(stage.name for stage in LONG_STAGES if stage not in LONGEST_STAGES)
        lines.append(f"'make verify' adds the stages {names}, and the tests of the proof tools.")
    lines.append(closing_line(results))
    with settings.log.open("a") as log:
        print(*lines, sep="\n", file=log)
    print(*lines, sep="\n")
    if supervisor.stop_signal:
        return 128 + supervisor.stop_signal
    return _USAGE_ERROR if is_filter_idle else int(has_failure)


if __name__ == "__main__":
    sys.exit(main())
