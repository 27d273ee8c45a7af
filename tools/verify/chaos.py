"""Plays a set of chaos scenarios one by one, so that an interrupted set goes on where it was."""

from collections.abc import Sequence
from functools import partial

from test_runner.processes import duration
from verify.state import FOLDER
from verify.step import BUILD, Context, StepFailed

_PROGRAM = BUILD / "claviger-chaos"


def play(context: Context, set_name: str) -> str:
    listing = context.succeed([_PROGRAM, "list", "--set", set_name])
    names = [line.split()[0] for line in listing.text.splitlines() if line.strip()]
    if not names:
        raise StepFailed(f"`{listing.command}` named no scenario")
    return play_named(context, names)


def play_named(context: Context, names: Sequence[str]) -> str:
    troubles: dict[str, list[str]] = {}
    for number, name in enumerate(names, start=1):
        if context.recall_part(name):
            continue
        record = context.run_part(name, partial(_play_one, context, name))
        print(f"   [{number}/{len(names)}] {name}: {record.figure}, {duration(record.seconds)}", flush=True)
        if not record.has_passed:
            troubles.setdefault(record.figure, []).append(name)
    passed = len(names) - sum(len(troubled) for troubled in troubles.values())
    figure = f"{passed} of {len(names)} scenarios"
    if troubles:
        raise StepFailed("; ".join([figure, *(f"{how}: {', '.join(which)}" for how, which in troubles.items())]))
    return figure


def _play_one(context: Context, name: str) -> str:
    report = FOLDER / "chaos" / name
    output = context.run([_PROGRAM, "run", name, "--report", report, "--commit", context.sources.commit])
    if output.ending.is_success and output.last("PASS: 1 of 1 scenarios, "):
        return "passed"
    skip = output.last(r"\S+: skipped: (.*)")
    raise StepFailed(f"skipped ({skip[1]})" if skip else "failed")
