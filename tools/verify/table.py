"""Words the table of results."""

from collections.abc import Mapping, Sequence

from test_runner.processes import duration
from verify.sources import Sources
from verify.state import State
from verify.step import Step


def table(steps: Sequence[Step], sources: Sources, state: State, notes: Mapping[str, str]) -> str:
    """Has a row for each step. `notes` says by the step's name why it did not run."""
    rows = [("step", "result", "time", "commit", "figure")]
    for step in steps:
        record = state.find(step.name, sources.fingerprints[step.scope])
        if record is None:
            rows.append((step.name, "not run", "-", "-", notes.get(step.name, "-")))
        else:
            # The result holds for today's commit, since that has the same sources as the one on which it was found.
            result = "passed" if record.has_passed else "FAILED"
            rows.append((step.name, result, duration(record.seconds), sources.commit, record.figure))
    widths = [max(len(cell) for cell in column) for column in zip(*rows, strict=True)]
    lines = ["  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)) for row in rows]
    return "\n".join(line.rstrip() for line in lines)
