"""The check that runs some tests."""

from collections.abc import Sequence
from pathlib import Path

from test_runner.report import account
from test_runner.results import Result, Verdict, closing_line
from test_runner.skips import ALLOWED_SKIPS, read_allowed_skips, refuse_skip
from test_runner.stage_run import Settings, run_stage
from test_runner.stages import STAGES, PytestStage, Stage
from verify.context import Context, Figure, PartFailed
from verify.folders import BUILD

_REMEDY = "remedy: "


def swift_tests(context: Context, stages: Sequence[str], selected: str) -> Figure:
    return _run(context, [stage for stage in STAGES if stage.name in stages], selected)


def python_tests(context: Context, stage: str, file: str, marks: str) -> Figure:
    # Without the cut, pytest looks at every folder at the project's top, and all would count as reached.
    options = ("-m", marks, "--confcutdir=Tests", "-p", "verify.pytest_lookups", f"--lookups={context.lookups}")
    return _run(context, [PytestStage(stage, folders=(file,), options=options)], selected="")


def _run(context: Context, stages: Sequence[Stage], selected: str) -> Figure:
    settings = Settings(build=BUILD, log=context.log, filter=selected, limit_seconds=context.limit_minutes * 60)
    allowed = read_allowed_skips(ALLOWED_SKIPS, root=Path.cwd())
    results: list[Result] = []
    for stage in stages:
        results += [refuse_skip(result, allowed) for result in run_stage(stage, settings, context.supervisor)]
        context.require_no_signal()
    context.note("\n".join([*account(results, settings), closing_line(results)]))

    counts = {verdict.value: sum(result.verdict is verdict for result in results) for verdict in Verdict}
    if not results:
        raise PartFailed(Figure("no test ran", counts))
    if failures := [result for result in results if result.verdict is Verdict.FAILED]:
        remedies = [line for result in failures for line in result.detail.splitlines() if line.startswith(_REMEDY)]
        raise PartFailed(Figure("; ".join(dict.fromkeys(remedies)), counts))
    return Figure(counts=counts)
