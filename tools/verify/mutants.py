"""Tries the seeded bugs in groups, so that an interrupted step goes on where it was."""

import re
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from test_runner.processes import duration
from verify.step import BUILD, Context, StepFailed

_BUGS = Path("Tests/Proof/SeededBugs")
# Each group begins with a run of all checks without a bug, so much smaller groups would cost more than they save.
_GROUP_SIZE = 20


def seeded_bugs(context: Context) -> str:
    numbers = sorted(int(file.name.partition("-")[0]) for file in _BUGS.glob("[0-9]*-*.bug"))
    if not numbers:
        raise StepFailed(f"{_BUGS} has no bugs")
    troubles = []
    for start in range(0, len(numbers), _GROUP_SIZE):
        group = numbers[start : start + _GROUP_SIZE]
        name = f"bugs {group[0]} to {group[-1]}"
        if context.recall_part(name):
            continue
        record = context.run_part(name, partial(_try_group, context, group))
        print(f"   {name}: {record.figure}, {duration(record.seconds)}", flush=True)
        if not record.has_passed:
            troubles.append(f"{name}: {record.figure}")
    if troubles:
        raise StepFailed("; ".join(troubles))
    return f"{len(numbers)} of {len(numbers)} bugs caught"


def _try_group(context: Context, group: Sequence[int]) -> str:
    # One layer that notices a bug is enough to pass, so the further layers are not asked.
    output = context.run([BUILD / "claviger-sim", "mutants", "--quick", "--only", ",".join(map(str, group))])
    caught = output.require(r"(\d+) of (\d+) bugs caught$")
    missed = re.findall(r"^caught by nothing: (\d+)", output.text, re.MULTILINE)
    figure = f"{caught[0]}, missed: {', '.join(missed)}" if missed else caught[0]
    return output.conclude(figure, is_good=int(caught[1]) == int(caught[2]) == len(group))
