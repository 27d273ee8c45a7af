"""Words what a run is going to do, and why."""

import math
from collections.abc import Iterator, Sequence

from verify.part import Part, Step
from verify.schedule import Capacity, estimated_seconds
from verify.survey import Survey

_NAMED_PARTS = 4


def plan(survey: Survey, steps: Sequence[Step], capacity: Capacity, *, names_all: bool) -> str:
    due = survey.due(steps)
    total = len({part.name for step in steps for part in survey.parts_of(step)})
    lines = []
    unnamed = {part.name for part in due}
    for step in steps:
        parts = [part for part in survey.parts_of(step) if part.name in unnamed]
        unnamed -= {part.name for part in parts}
        if parts:
            lines.append(f"{step.name}: {len(parts)} of {len(survey.parts_of(step))}")
            lines += _reasons(survey, parts, names_all)
    if not due:
        return f"verify: none of {total} parts is due"
    seconds = estimated_seconds(due, {part.name: survey.cost(part) for part in due}, capacity)
    closing = f"verify: {len(due)} of {total} parts are due, about {math.ceil(seconds / 60)} min without the build"
    return "\n".join([*lines, closing])


def _reasons(survey: Survey, parts: Sequence[Part], names_all: bool) -> Iterator[str]:
    groups: dict[str, list[str]] = {}
    for part in parts:
        groups.setdefault(survey.standing(part).reason, []).append(part.name)
    for reason, names in groups.items():
        yield f"   because {reason}"
        named = names if names_all or len(names) <= _NAMED_PARTS else names[: _NAMED_PARTS - 1]
        yield from (f"      {name}" for name in named)
        if len(named) < len(names):
            yield f"      and {len(names) - len(named)} more"
