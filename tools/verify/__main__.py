"""Proves the sources in the current folder on the optimized build. A part runs only if its own inputs have changed."""

import argparse
import os
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from test_runner.options import count, names_among, regular_expression
from test_runner.processes import StopSignals, duration
from verify.errors import Refused
from verify.folders import FINDINGS, FOLDER, PLAN, SUMMARY, write_atomically
from verify.inputs import Inputs
from verify.lock import sole_run
from verify.part import Step
from verify.plan import plan
from verify.proof import Proof
from verify.records import Records
from verify.schedule import Capacity
from verify.steps import ALL_STEPS, STEPS, narrowed
from verify.survey import Survey
from verify.swift_package import read_package
from verify.table import table
from verify.tree import commit, read_tree

_REFUSED = 2
_NAMED_RECORDS = 5
_CORES = len(os.sched_getaffinity(0))


def _parser() -> argparse.ArgumentParser:
    names = [step.name for step in ALL_STEPS]
    parser = argparse.ArgumentParser(prog="verify", description=__doc__, allow_abbrev=False)
    parser.add_argument("--all", action="store_true", help="add the steps that take hours")
    parser.add_argument("--only", type=names_among(names), metavar="STEP,...", help=", ".join(names))
    parser.add_argument("--parts", type=regular_expression, metavar="REGEX", help="only the parts whose names match")
    parser.add_argument(
        "--jobs",
        type=count,
        default=min(3 * _CORES, 16),
        help="how many parts that wait run at a time (default: %(default)s)",
    )
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--again", action="store_true", help="repeat the parts even where they have passed")
    action.add_argument("--dry-run", action="store_true", help="say what is due and why, and run nothing")
    return parser


def _survey(records: Records) -> Survey:
    return Survey(ALL_STEPS, Inputs(read_tree(Path.cwd()), read_package()), records)


def _chosen_steps(arguments: argparse.Namespace, survey: Survey) -> Sequence[Step]:
    steps: Sequence[Step] = ALL_STEPS if arguments.all else STEPS
    if arguments.only:
        steps = [step for step in ALL_STEPS if step.name in arguments.only]
    if arguments.parts:
        steps = [narrowed(step, arguments.parts) for step in steps]
        steps = [step for step in steps if survey.parts_of(step)]
    if not steps:
        raise Refused(
            f"no part matches '{arguments.parts}' in the chosen steps; name a test file, a Swift target or a scenario"
        )
    return steps


def _prove(arguments: argparse.Namespace, records: Records, capacity: Capacity) -> int:
    began = time.monotonic()
    survey = _survey(records)
    steps = _chosen_steps(arguments, survey)
    signals = StopSignals()
    if arguments.again:
        for step in steps:
            for part in survey.parts_of(step):
                survey.forget_passes(part)
    write_atomically(PLAN, plan(survey, steps, capacity, names_all=True))
    print(plan(survey, steps, capacity, names_all=False), flush=True)
    if records.damaged:
        further = len(records.damaged) - _NAMED_RECORDS
        names = ", ".join(records.damaged[:_NAMED_RECORDS]) + (f", and {further} more" if further > 0 else "")
        print(f"verify: these records are damaged, so their parts are repeated: {names}")

    proof = Proof(survey, records, capacity, signals)
    if due := survey.due(steps):
        proof.run(due)
        # The verdict is about the files as they are now.
        survey = _survey(records)
    write_atomically(SUMMARY, table(survey, commit(Path.cwd()), proof.notes))
    print(f"\n{SUMMARY.read_text()}")

    unproved = [step.name for step in steps if not survey.has_passed(step)]
    subject = f"steps passed in their parts that match '{arguments.parts}'" if arguments.parts else "steps passed"
    verdict = f"verify: {len(steps) - len(unproved)} of {len(steps)} {subject}"
    if FINDINGS.exists():
        print(f"`make explore` has found faults, which are to be fixed next; see {FINDINGS}")
    print(f"The run took {duration(time.monotonic() - began)}.")
    print(f"{verdict}; the same command goes on with {', '.join(unproved)}" if unproved else verdict)
    return 128 + signals.received if signals.received else int(bool(unproved))


def _run(arguments: argparse.Namespace) -> int:
    records = Records(FOLDER / "records")
    capacity = Capacity(cores=_CORES, jobs=arguments.jobs)
    if arguments.dry_run:
        survey = _survey(records)
        print(plan(survey, _chosen_steps(arguments, survey), capacity, names_all=True))
        return 0
    with sole_run():
        return _prove(arguments, records, capacity)


def main() -> int:
    parser = _parser()
    arguments = parser.parse_args()
    if not Path("Package.swift").is_file():
        parser.error("there is no Package.swift here; run `make verify` in the project's folder")
    try:
        return _run(arguments)
    except Refused as error:
        print(f"verify: {error}", file=sys.stderr)
        return _REFUSED


if __name__ == "__main__":
    sys.exit(main())
