"""The check of one chaos scenario."""

from collections.abc import Iterator, Mapping
from typing import Any

from verify.context import Context, Figure, PartFailed
from verify.folders import BUILD, FOLDER


def play(context: Context, name: str, with_bounds: bool) -> Figure:
    folder = FOLDER / "chaos" / (name if with_bounds else f"{name}-without-bounds")
    report = folder / "report.json"
    # The report of an earlier run must not speak for this one.
    report.unlink(missing_ok=True)
    options = ["--report", str(folder), "--commit", context.commit, *([] if with_bounds else ["--without-bounds"])]
    output = context.run([BUILD / "claviger-chaos", "run", name, *options])
    [scenario] = output.result(report)["scenarios"]
    if scenario["verdict"] == "skipped":
        raise PartFailed(f"skipped: {scenario['skipped']}")
    troubles = ", ".join(dict.fromkeys(_troubles(scenario)))
    return output.conclude(Figure(troubles), is_good=scenario["verdict"] == "passed")


def _troubles(scenario: Mapping[str, Any]) -> Iterator[str]:
    for run in scenario["runs"]:
        yield from (finding["kind"] for finding in run["findings"])
        yield from ("mishap" for _ in run["mishaps"])
    yield from (row["measure"] for row in scenario["rows"] if row.get("passed") is False)
