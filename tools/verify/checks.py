"""The checks that run a program and read the figures that it prints."""

import os
import re
import sys
from pathlib import Path

from test_runner.stage_run import SWIFT_TESTS
from verify.step import BUILD, Context, StepFailed

DIST = Path(".build/dist")

# People try small seeds by hand, so new ones begin far above them. Twelve digits can still be typed.
_LOWEST_SEED = 10**11
_SEED_RANGE = 9 * 10**11 - 10**6


def build(context: Context) -> str:
    context.succeed(["make", "build-tests"])
    if not (BUILD / SWIFT_TESTS).is_file():
        raise StepFailed(f"`make build-tests` left no {BUILD / SWIFT_TESTS}")
    version = context.succeed([BUILD / "clavigerd", "--version"]).require(r"clavigerd \d.*")[0]
    if "unoptimized" in version:
        raise StepFailed(f"{BUILD} has {version}; remove that link and run `make build-tests`")
    return f"{version}, optimized, with tests"


def closures(context: Context) -> str:
    output = context.run([sys.executable, "-m", "closure_symbols", BUILD])
    counts = output.require(r"(\d+) closures, (\d+) shared symbols$")
    return output.conclude(counts[0], is_good=int(counts[1]) > 0 and int(counts[2]) == 0)


def tests(context: Context, stage: str) -> str:
    options = ["--only", stage, "--strict", "--federations", "2", "--python-files", "2"]
    output = context.run([sys.executable, "-m", "test_runner", "--build", BUILD, *options])
    counts = output.require(r"(\d+) passed, (\d+) failed, \d+ skipped$")
    failures = output.text.partition("\n== failed\n")[2]
    remedies = dict.fromkeys(re.findall(r"^   remedy: (.*)", failures, re.MULTILINE))
    figure = "; ".join([counts[0], *(f"remedy: {remedy}" for remedy in remedies)])
    return output.conclude(figure, is_good=int(counts[1]) > 0 and int(counts[2]) == 0)


def lease_ends(context: Context) -> str:
    # The programs are those of the step `build`.
    output = context.run(["make", "--assume-old=build", "bench-leases"])
    totals = output.require(r"(\d+) accounts, (\d+) later than .*")
    return output.conclude(totals[0], is_good=int(totals[1]) > 0 and int(totals[2]) == 0)


def call_costs(context: Context) -> str:
    output = context.run(["make", "--assume-old=build", "bench-costs"])
    totals = output.require(r"(\d+) kinds of calls, (\d+) above their limits")
    instructions, allocations = output.require(r"Encrypt +(\d+) +\d+ +(\S+)").groups()
    figure = f"an Encrypt takes {instructions} instructions and {allocations} allocations; {totals[0]}"
    return output.conclude(figure, is_good=int(totals[1]) > 0 and int(totals[2]) == 0)


def audit_search(context: Context) -> str:
    output = context.run([BUILD / "claviger-bench", "audit"])
    key = output.require(r"one key +\d+ +(\S+)")
    hour = output.require(r"one hour +\d+ +(\S+)")
    # The benchmark has the limit, and its exit status says whether it was kept.
    return output.conclude(f"in ten million records, one key {key[1]} s and one hour {hour[1]} s", is_good=True)


def balance(context: Context) -> str:
    output = context.run([BUILD / "claviger-bench", "balance"])
    even = output.require(r"region +- +(\S+) +(\S+) +(\S+)")
    slowed = output.require(r"region +(eu-\d) +(\S+) +(\S+) +(\S+)")
    figure = f"shares {', '.join(even.groups())}; with {slowed[1]} slowed {', '.join(slowed.groups()[1:])}"
    # The benchmark has the limits, and its exit status says whether they were kept.
    return output.conclude(figure, is_good=True)


def cache(context: Context) -> str:
    output = context.run([BUILD / "claviger-bench", "cache"])
    messages, calls, rate = output.require(r"5m,1000000 +(\d+) +(\d+) +(\d+)").groups()
    # The benchmark has the limit, and its exit status says whether that was kept.
    return output.conclude(f"{messages} messages in {calls} calls of nodes, {rate} a second", is_good=True)


def first_seed(fingerprint: str) -> int:
    return _LOWEST_SEED + int(fingerprint, 16) % _SEED_RANGE


def new_seeds(context: Context, count: int) -> str:
    first = first_seed(context.fingerprint)
    jobs = len(os.sched_getaffinity(0))
    options = ["--first", str(first), "--seeds", str(count), "--jobs", str(jobs), "--commit", context.sources.commit]
    return _seeds(context, [BUILD / "claviger-sim", "run", *options], count=count, first=first)


def fixed_seeds(context: Context, count: int) -> str:
    """Runs the seeds that the manual's figures are of. `make sim` also compares the traces of two processes."""
    command: list[str | Path] = ["make", "sim", f"SEEDS={count}", "FIRST=1"]
    return _seeds(context, command, count=count, first=1, also="every trace is the same in two processes")


def _seeds(context: Context, command: list[str | Path], count: int, first: int, also: str = "") -> str:
    output = context.run(command)
    totals = output.last(r"(\d+) seeds, (\d+) failed, ")
    if totals is None:
        raise StepFailed(f"the seeds from {first} gave no result: the simulator {output.ending}")
    figure = f"{totals[1]} seeds from {first}, {totals[2]} failed"
    if failed := re.findall(r"^seed (\d+), ", output.text, re.MULTILINE):
        figure += f": {', '.join(failed[:5])}{', ...' if len(failed) > 5 else ''}"
    has_also = also in output.text
    if also:
        figure += f"; {also}" if has_also else "; the traces were not found equal"
    return output.conclude(figure, is_good=int(totals[1]) == count and int(totals[2]) == 0 and has_also)


def fuzzing(context: Context, seconds: int) -> str:
    output = context.run(["make", "fuzz", f"SECONDS={seconds}", "DECODER="])
    totals = output.require(r"(\d+) decoders, (\d+) executions, (\d+) failures$")
    failed = re.findall(r"^(\S+)(?: .* FAILED$| could not be run: )", output.text, re.MULTILINE)
    figure = f"{totals[0]}: {', '.join(failed)}" if failed else totals[0]
    return output.conclude(figure, is_good=int(totals[2]) > 0 and int(totals[3]) == 0)


def installation(context: Context) -> str:
    if os.geteuid() != 0:
        raise StepFailed("it needs root; run `make verify-all` as root")
    # The packages in the folder may be of other sources, even where their step has passed.
    context.succeed(["make", "package", f"DIST={DIST}"])
    output = context.run(["make", "test-package", f"DIST={DIST}"])
    passes = re.findall(r"^PASS ", output.text, re.MULTILINE)
    figure = f"{len(passes)} checks passed"
    if failure := output.last(r"FAIL (.*)"):
        raise StepFailed(f"{figure}; failed: {failure[1]}")
    output.require("PASS the installed packages run claviger demo")
    return output.conclude(figure, is_good=True)
