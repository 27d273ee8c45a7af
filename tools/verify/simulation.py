"""The checks of the simulator, the seeded bugs and the fuzzer. `make explore` runs them too."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from verify.context import Context, Figure, Output, PartFailed
from verify.folders import BUILD

SIMULATOR = BUILD / "claviger-sim"

_NAMED_SEEDS = 5


@dataclass(frozen=True)
class TriedBugs:
    caught: list[int]
    # No check noticed these, but they made a run slow.
    slow: list[int]
    missed: list[int]


def conformance(context: Context, folders: Sequence[str]) -> Figure:
    options = [word for folder in folders for word in ("--dir", folder)]
    context.succeed([SIMULATOR, "conformance", *options])
    return Figure(f"the scenarios in {' and '.join(folders)}")


def play_seeds(context: Context, first: int, count: int, jobs: int) -> dict[int, str]:
    """Returns the violation of each seed that failed."""
    file = _new_result(context)
    options = ["--first", str(first), "--seeds", str(count), "--jobs", str(jobs), "--commit", context.commit]
    output = context.run([SIMULATOR, "run", *options, "--json", file])
    result = output.result(file)
    if (result["first"], result["seeds"]) != (first, count):
        raise PartFailed(f"{result['seeds']} seeds from {result['first']} were played, not {count} from {first}")
    failed = {int(entry["seed"]): str(entry["violation"]) for entry in result["failed"]}
    _require_agreement(output, has_finding=bool(failed))
    return failed


def seeds(context: Context, first: int, count: int) -> Figure:
    failed = play_seeds(context, first, count, jobs=1)
    counts = {"seeds": count, "failed": len(failed)}
    if failed:
        raise PartFailed(Figure(f"seed {', '.join(map(str, list(failed)[:_NAMED_SEEDS]))}", counts))
    return Figure(counts=counts)


def seeds_in_two_processes(context: Context, count: int) -> Figure:
    """Runs the seeds that the manual's figures are of."""
    variables = [f"SEEDS={count}", "FIRST=1", f"COMMIT=echo {context.commit}"]
    output = context.run(["make", "--assume-old=build", "sim", *variables])
    played, failed = map(int, output.require(r"(\d+) seeds, (\d+) failed, ").groups())
    same = "every trace is the same in two processes"
    text = same if same in output.text else "the traces were not found equal"
    figure = Figure(text, counts={"seeds": played, "failed": failed})
    return output.conclude(figure, is_good=played == count and failed == 0 and text == same)


def witness_model(context: Context) -> Figure:
    file = _new_result(context)
    output = context.run([SIMULATOR, "model", "--json", file])
    result = output.result(file)
    counts = {"states": result["states"], "violations": result["violations"], "mistakes missed": result["missed"]}
    return output.conclude(Figure(counts=counts), is_good=result["violations"] + result["missed"] == 0)


def try_bugs(context: Context, numbers: Sequence[int]) -> TriedBugs:
    file = _new_result(context)
    # One layer that notices a bug is enough, so the further layers are not asked.
    output = context.run([SIMULATOR, "mutants", "--quick", "--only", ",".join(map(str, numbers)), "--json", file])
    result = output.result(file)
    tried = TriedBugs(caught=result["caught"], slow=result["slow"], missed=result["missed"])
    if untried := set(numbers) - {*tried.caught, *tried.slow, *tried.missed}:
        raise PartFailed(f"not tried: {', '.join(map(str, sorted(untried)))}")
    _require_agreement(output, has_finding=bool(tried.missed))
    return tried


def seeded_bugs(context: Context, numbers: Sequence[int]) -> Figure:
    tried = try_bugs(context, numbers)
    named = {"only slow": tried.slow, "missed": tried.missed}
    text = "; ".join(f"{how}: {', '.join(map(str, bugs))}" for how, bugs in named.items() if bugs)
    figure = Figure(text, {"bugs caught": len(tried.caught), "only slow": len(tried.slow), "missed": len(tried.missed)})
    if tried.missed:
        raise PartFailed(figure)
    return figure


def fuzzing(context: Context, seconds: int) -> Figure:
    output = context.run(["make", "fuzz", f"SECONDS={seconds}", "DECODER="])
    totals = output.require(r"(\d+) decoders, (\d+) executions, (\d+) failures$")
    failed = re.findall(r"^(\S+)(?: .* FAILED$| could not be run: )", output.text, re.MULTILINE)
    figure = f"{totals[0]}: {', '.join(failed)}" if failed else totals[0]
    return output.conclude(Figure(figure), is_good=int(totals[2]) > 0 and int(totals[3]) == 0)


def _new_result(context: Context) -> Path:
    file = context.scratch / "result.json"
    file.unlink(missing_ok=True)
    return file


def _require_agreement(output: Output, has_finding: bool) -> None:
    if not has_finding and not output.ending.is_success:
        raise PartFailed(f"`{output.command}` found nothing, but {output.ending}")
