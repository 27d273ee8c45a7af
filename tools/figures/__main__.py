"""Runs benchmarks, and rewrites their figures in the manual. A run that was interrupted or has failed resumes."""

import argparse
import shutil
import subprocess
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from figures import catalog, manual, origin
from figures.definitions import Benchmark
from figures.errors import FiguresError
from figures.execution import execute
from figures.journal import Journal
from figures.run import Run
from local_federation.programs import ROOT
from local_federation.signals import interrupt_on_signals

_PROGRAMS = ROOT / ".build/release"
_FAILED = 1
_REFUSED = 2
_INTERRUPTED = 130


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="figures", description=__doc__, allow_abbrev=False)
    parser.add_argument("names", nargs="*", metavar="NAME", help="benchmarks or groups of them (default: all)")
    parser.add_argument("--list", action="store_true", help="print their commands and durations, and run nothing")
    parser.add_argument(
        "--trial",
        type=Path,
        metavar="FOLDER",
        help="try the commands at tiny sizes and without a build, and rewrite copies of the pages in this folder",
    )
    return parser


def _list(benchmarks: Sequence[Benchmark]) -> None:
    for benchmark in benchmarks:
        print(f"{benchmark.name}, about {benchmark.minutes:g} min")
        for command in benchmark.commands:
            words = (word.format(bin=".build/release", scratch="FOLDER") for word in command.words(is_trial=False))
            print(f"    {' '.join(words)}")
    print(f"in all about {sum(benchmark.minutes for benchmark in benchmarks):.0f} min")


def _real_run(benchmarks: Sequence[Benchmark]) -> Run:
    """Builds the programs itself, because nothing else shows that they are those of the commit."""
    commit = origin.commit_of_sources(ROOT)

    def confirm_commit() -> None:
        if origin.commit_of_sources(ROOT) != commit:
            raise FiguresError(f"the sources are no longer those of {commit}; run `make figures` again")

    def prepare() -> None:
        confirm_commit()
        origin.wait_until_idle()

    targets = ["build", *sorted({target for benchmark in benchmarks for target in benchmark.needs})]
    if subprocess.run(["make", "--no-print-directory", *targets], cwd=ROOT, check=False).returncode != 0:
        raise FiguresError(f"`make {' '.join(targets)}` has failed")
    journal = Journal(ROOT / ".build/figures", f"Measured at commit `{commit}` on {origin.hardware()}.")
    measure = partial(execute, root=ROOT, programs=_PROGRAMS, is_trial=False)
    return Run(ROOT, journal, measure, prepare, confirm_commit)


def _trial(benchmarks: Sequence[Benchmark], folder: Path) -> Run:
    if folder.resolve() == ROOT:
        raise FiguresError("the figures of a trial do not belong into the manual; name another folder")
    for page in {passage.page for benchmark in benchmarks for passage in benchmark.passages}:
        if not (folder / page).exists():
            (folder / page).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(ROOT / page, folder / page)
    journal = Journal(folder, f"A trial of no commit, on {origin.hardware()}.")
    measure = partial(execute, root=ROOT, programs=_PROGRAMS, is_trial=True)
    return Run(folder, journal, measure, prepare=lambda: None, confirm=lambda: None)


def _measure(benchmarks: Sequence[Benchmark], trial: Path | None) -> int:
    # A missing marker would otherwise show only after the measurement.
    if problems := manual.disagreements(ROOT, catalog.ALL):
        raise FiguresError("\n".join(problems))
    run = _trial(benchmarks, trial) if trial else _real_run(benchmarks)
    origin.require_optimized(_PROGRAMS)
    failed = run.complete(benchmarks)
    print(f"{len(benchmarks) - len(failed)} of {len(benchmarks)} benchmarks have new figures. {run.journal.origin}")
    if failed:
        print(f"These have failed, and keep their old figures: {' '.join(failed)}. The same command repeats only them.")
    return _FAILED if failed else 0


def main() -> int:
    arguments = _parser().parse_args()
    interrupt_on_signals()
    try:
        benchmarks = catalog.select(arguments.names)
        if arguments.list:
            _list(benchmarks)
            return 0
        return _measure(benchmarks, arguments.trial)
    except (FiguresError, OSError) as error:
        print(f"figures: {error}", file=sys.stderr)
        return _REFUSED
    except KeyboardInterrupt:
        print("figures: interrupted; the same command goes on where this one was", file=sys.stderr)
        return _INTERRUPTED


if __name__ == "__main__":
    sys.exit(main())
