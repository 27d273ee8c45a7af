"""Words the table of results."""

from collections import Counter
from collections.abc import Mapping, Sequence

from test_runner.processes import duration
from verify.context import Figure
from verify.part import Step
from verify.survey import Survey

_NAMED_PARTS = 5


def table(survey: Survey, commit: str, notes: Mapping[str, str]) -> str:
    """Has a row for each step. `notes` says by a part's name why it has no result."""
    rows = [
        ("step", "result", "time", "commit", "figure"),
        *(_row(step, survey, commit, notes) for step in survey.steps),
    ]
    widths = [max(len(cell) for cell in column) for column in zip(*rows, strict=True)]
    lines = ["  ".join(cell.ljust(width) for cell, width in zip(row, widths, strict=True)) for row in rows]
    return "\n".join(line.rstrip() for line in lines)


def in_words(figure: Figure) -> str:
    counts = ", ".join(f"{count} {label}" for label, count in figure.counts.items())
    return " ".join("; ".join(filter(None, [counts, figure.text])).split())


def _row(step: Step, survey: Survey, commit: str, notes: Mapping[str, str]) -> tuple[str, str, str, str, str]:
    standings = {part.name: survey.standing(part) for part in survey.parts_of(step)}
    if not standings:
        return (step.name, "FAILED", "-", commit, f"there are no {step.unit}")
    records = {name: standing.record for name, standing in standings.items() if standing.record}
    failed = [name for name, record in records.items() if not record.has_passed]
    remarks = list(dict.fromkeys(notes[name] for name in standings if name in notes))
    if not records:
        return (step.name, "not run", "-", "-", "; ".join(remarks) or "-")

    if len(standings) == 1:
        figures = [in_words(record.figure) for record in records.values()]
    else:
        counts: Counter[str] = Counter()
        for record in records.values():
            counts.update(record.figure.counts)
        figures = [f"{len(records) - len(failed)} of {len(standings)} {step.unit}", in_words(Figure(counts=counts))]
        texts = {name: in_words(Figure(record.figure.text)) for name, record in records.items()}
        figures += _listed("failed", [f"{name} ({texts[name]})" if texts[name] else name for name in failed])
        figures += dict.fromkeys(text for name, text in texts.items() if name not in failed)
    figures += _listed("failed before on the same inputs", [name for name, it in standings.items() if it.is_flaky])
    result = "FAILED" if failed else "passed" if len(records) == len(standings) else "not run"
    seconds = sum(record.seconds for record in records.values())
    # The results hold for today's commit, since each part has the same inputs there as where it ran.
    return (step.name, result, duration(seconds), commit, "; ".join(filter(None, [*figures, *remarks])) or "-")


def _listed(title: str, names: Sequence[str]) -> list[str]:
    further = f", and {len(names) - _NAMED_PARTS} more" if len(names) > _NAMED_PARTS else ""
    return [f"{title}: {', '.join(names[:_NAMED_PARTS])}{further}"] if names else []
