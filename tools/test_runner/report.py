"""Words the account at the end of a run."""

import re
import shlex
import textwrap
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from test_runner.processes import duration
from test_runner.results import Result, Verdict
from test_runner.skips import cause_and_remedy
from test_runner.stage_run import Settings

_QUICK_BUILD = Path(".build/debug")
_SLOWEST_COUNT = 5
_SLOW_SECONDS = 1


def account(results: Sequence[Result], settings: Settings) -> Iterator[str]:
    """Failures come last, where the reader's eye is when the run ends."""
    yield from _slowest(results)
    yield from _skips(results)
    yield from _failures(results, settings)
    yield f"\nThe whole log is {settings.log}"


def repeat_command(result: Result, settings: Settings) -> str:
    pattern = _pattern(result.name) if result.is_test else settings.filter
    if result.is_test and settings.build == _QUICK_BUILD:
        return f"make test FILTER={shlex.quote(pattern)}"
    command = ["python3", "-m", "test_runner", "--build", str(settings.build), "--only", result.stage]
    if pattern:
        command += ["--filter", pattern]
    return f"PYTHONPATH=tools {shlex.join(command)}"


def _pattern(name: str) -> str:
    # Dots stand for the characters that make, the shell or a regular expression would read as their own.
    function = re.sub(r"\([\w:]*\)$", "", name)
    pattern = re.sub(r"[^\w/:-]", ".", function)
    return rf"{pattern}\b" if pattern[-1:].isalnum() else pattern


def _label(result: Result) -> str:
    return f'{result.name} "{result.title}"' if result.title else result.name


def _by_detail(results: Iterable[Result], verdict: Verdict) -> dict[str, list[Result]]:
    groups: dict[str, list[Result]] = {}
    for result in sorted(results, key=lambda result: result.name):
        if result.verdict is verdict:
            groups.setdefault(result.detail, []).append(result)
    return groups


def _slowest(results: Sequence[Result]) -> Iterator[str]:
    slow = [result for result in results if result.seconds >= _SLOW_SECONDS]
    if slow:
        yield "\n== slowest (in a parallel stage the time includes waiting for a core)"
    for result in sorted(slow, key=lambda result: -result.seconds)[:_SLOWEST_COUNT]:
        yield f"{duration(result.seconds):>14}  {result.name} ({result.stage})"


def _skips(results: Sequence[Result]) -> Iterator[str]:
    groups = _by_detail(results, Verdict.SKIPPED)
    if groups:
        yield "\n== skipped"
    for comment, skipped in groups.items():
        cause, remedy = cause_and_remedy(comment)
        yield f"SKIPPED: {cause}"
        yield from (f"   {result.name}" for result in skipped)
        if remedy:
            yield f"   remedy: {remedy}"


def _failures(results: Sequence[Result], settings: Settings) -> Iterator[str]:
    groups = _by_detail(results, Verdict.FAILED)
    if groups:
        yield "\n== failed"
    for detail, failed in groups.items():
        yield from (f"FAILED: {_label(result)}" for result in failed)
        yield textwrap.indent(detail.rstrip(), "   ")
        yield from (f"   repeat: {repeat_command(result, settings)}" for result in failed)
