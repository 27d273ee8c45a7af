"""Plays new seeds, fuzzes the decoders and tries the seeded bugs. The next run goes on where this one ends."""

import argparse
import secrets
import shutil
import sys
from pathlib import Path

from explore.expedition import Expedition
from explore.explorers import EXPLORERS
from explore.progress import PROGRESS, Progress, read_progress
from test_runner.options import names_among, time_limit
from test_runner.processes import Supervisor
from verify.context import Context
from verify.errors import Refused
from verify.folders import FINDINGS
from verify.inputs import Inputs
from verify.lock import sole_run
from verify.simulated import LOWEST_SEED, SEED_RANGE
from verify.swift_package import read_package
from verify.tree import commit, read_tree

_LOG = FINDINGS.with_name("explore.log")
_REFUSED = 2


def _parser() -> argparse.ArgumentParser:
    kinds = [explorer.kind for explorer in EXPLORERS]
    parser = argparse.ArgumentParser(prog="explore", description=__doc__, allow_abbrev=False)
    parser.add_argument("--minutes", type=time_limit, required=True, help="how long to go on, with the builds")
    parser.add_argument("--kinds", type=names_among(kinds), default=kinds, metavar="KIND,...", help=", ".join(kinds))
    return parser


def _explore(arguments: argparse.Namespace) -> int:
    # Each checkout begins at a seed of its own, so that two machines do not play the same ones.
    progress = read_progress() if PROGRESS.exists() else Progress(LOWEST_SEED + secrets.randbelow(SEED_RANGE))
    inputs = Inputs(read_tree(Path.cwd()), read_package())
    _LOG.parent.mkdir(parents=True, exist_ok=True)
    _LOG.write_text("")
    print(f"Exploring for {arguments.minutes:g} min, with the log in {_LOG}", flush=True)
    supervisor = Supervisor()
    scratch = _LOG.parent / "scratch"
    shutil.rmtree(scratch, ignore_errors=True)
    scratch.mkdir()
    context = Context(supervisor, _LOG, scratch, commit(Path.cwd()), arguments.minutes)
    expedition = Expedition(progress, inputs, context, arguments.kinds)
    expedition.run()

    for kind, obstacle in expedition.obstacles.items():
        print(f"explore: {kind} could not go on: {obstacle}; see {_LOG}")
    for finding in progress.findings:
        print(finding)
    tried = ", ".join(f"{count} {unit}" for unit, count in expedition.tried.items())
    print(f"explore: tried {tried}; {len(progress.findings)} findings are open")
    if supervisor.stop_signal:
        return 128 + supervisor.stop_signal
    has_done_nothing = expedition.was_broken_off and not expedition.tried.total()
    if has_done_nothing:
        print("explore: the time was up before anything was finished; give it more MINUTES")
    return int(bool(progress.findings or expedition.obstacles or has_done_nothing))


def main() -> int:
    parser = _parser()
    arguments = parser.parse_args()
    if not Path("Package.swift").is_file():
        parser.error("there is no Package.swift here; run `make explore` in the project's folder")
    try:
        with sole_run():
            return _explore(arguments)
    except Refused as error:
        print(f"explore: {error}", file=sys.stderr)
        return _REFUSED


if __name__ == "__main__":
    sys.exit(main())
