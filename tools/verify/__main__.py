"""Proves the sources in the current folder on the optimized build. A step that passed on them is not repeated."""

import argparse
import fcntl
import sys
from pathlib import Path

from test_runner.options import names_among
from test_runner.processes import Supervisor
from verify.proof import LOGS, SUMMARY, Proof
from verify.state import FOLDER, State
from verify.steps import ALL_STEPS, STEPS

# This is longer than the test runner's own grace, so that it can end its stage first.
_GRACE_SECONDS = 30
_REFUSED = 2


def _parser() -> argparse.ArgumentParser:
    names = [step.name for step in ALL_STEPS]
    parser = argparse.ArgumentParser(prog="verify", description=__doc__, allow_abbrev=False)
    parser.add_argument("--all", action="store_true", help="add the steps that take hours")
    parser.add_argument("--only", type=names_among(names), metavar="STEP,...", help=", ".join(names))
    parser.add_argument("--again", action="store_true", help="repeat the steps even where they have passed")
    return parser


def main() -> int:
    parser = _parser()
    arguments = parser.parse_args()
    if not Path("Package.swift").is_file():
        parser.error("there is no Package.swift here; run `make verify` in the project's folder")
    steps = ALL_STEPS if arguments.all else STEPS
    if arguments.only:
        steps = tuple(step for step in ALL_STEPS if step.name in arguments.only)

    LOGS.mkdir(parents=True, exist_ok=True)
    # The kernel gives the lock up however this process ends, so none is ever left over.
    with (FOLDER / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print(f"verify: another run works in this folder; wait for it, and watch {SUMMARY}", file=sys.stderr)
            return _REFUSED
        supervisor = Supervisor(grace_seconds=_GRACE_SECONDS)
        state = State(FOLDER / "state.json")
        if state.was_damaged:
            print("verify: the record of earlier results is damaged, so all steps are repeated")
        proof = Proof(state, supervisor)
        if arguments.again:
            proof.forget(steps)
        proof.run(steps)
        unproved = [step.name for step in proof.unproved(steps, proof.write_table())]
        print(f"\n{SUMMARY.read_text()}")

    verdict = f"verify: {len(steps) - len(unproved)} of {len(steps)} steps passed"
    print(f"{verdict}; the same command goes on with {', '.join(unproved)}" if unproved else verdict)
    return 128 + supervisor.stop_signal if supervisor.stop_signal else int(bool(unproved))


if __name__ == "__main__":
    sys.exit(main())
