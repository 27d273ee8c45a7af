"""Decides whether what a command has reported may stand in the manual."""

import json
from dataclasses import dataclass
from typing import Any

from figures.errors import FiguresError

# Every program exits with this code if it misses a bound.
_MISSED = 1


@dataclass(frozen=True)
class Outcome:
    """Sound figures. The manual states them even if they miss a bound, and then says so."""

    # The command's own JSON.
    results: Any
    missed_bounds: list[str]


def of_benchmark(exit_code: int, output: str) -> Outcome:
    """Reads the JSON of a benchmark. Raises FiguresError unless its figures are sound."""
    report = _document(exit_code, output, required="results")
    verdict = report.get("verdict", {})
    if failures := verdict.get("failures") or _failed_calls(report["results"]):
        raise FiguresError("; ".join(failures))
    return _outcome(exit_code, report["results"], verdict.get("missedBounds", []))


def of_scenario(exit_code: int, report_text: str) -> Outcome:
    """Reads the report of one chaos scenario. The results are the worst figure of each measure."""
    report = _document(exit_code, report_text, required="scenarios")
    (scenario,) = report["scenarios"]
    if scenario["verdict"] == "skipped":
        raise FiguresError(f"it was skipped: {scenario['skipped']}")
    failures = [f"left behind: {line}" for line in report["leftBehind"]]
    for run in scenario["runs"]:
        failures += run["mishaps"] + [finding["text"] for finding in run["findings"]]
    missed = [row for row in scenario["rows"] if row.get("passed") is False]
    failures += [f"{row['measure']} was not measured" for row in missed if row["missing"]]
    if failures:
        raise FiguresError("; ".join(failures[:3]))
    figures = {row["measure"]: row["worst"] for row in scenario["rows"] if "worst" in row}
    return _outcome(exit_code, figures, [f"`{row['measure']}` in `{scenario['name']}`" for row in missed])


def _document(exit_code: int, text: str, required: str) -> dict[str, Any]:
    try:
        document = json.loads(text)
    except ValueError:
        document = None
    if not isinstance(document, dict) or required not in document:
        raise FiguresError(f"it exited with {exit_code}, and reported no figures")
    return document


def _failed_calls(results: Any) -> list[str]:
    """Some benchmarks exit with 0 although calls have failed. Rates with failed calls compare with nothing."""
    measurements = results.get("measurements", []) if isinstance(results, dict) else []
    failed = [one for one in measurements if one["errors"] or not one["calls"]]
    return [f"calls of {one['operation']} {one['shape']} have failed at {one['subject']}" for one in failed]


def _outcome(exit_code: int, results: Any, missed_bounds: list[str]) -> Outcome:
    if exit_code != (_MISSED if missed_bounds else 0):
        raise FiguresError(f"it exited with {exit_code}")
    return Outcome(results, missed_bounds)
