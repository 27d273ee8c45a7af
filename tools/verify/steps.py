"""The steps of a proof, in the order of the table. Another judge is one more entry."""

import re
from dataclasses import replace
from functools import partial

from test_runner.stage_run import PYTHON, SWIFT_TESTS
from test_runner.stages import LONGEST_STAGES, STAGES, Stage
from verify import benchmarks, checks, disasters, packages, scenarios, simulated, simulation, suites
from verify.folders import BUILD
from verify.inputs import BUILD_TARGET, Inputs
from verify.part import Pace, Part, Step

BUILD_PART = "build"


def _build(inputs: Inputs) -> list[Part]:
    check = partial(checks.build, target=BUILD_TARGET, tests=SWIFT_TESTS)
    modules = tuple(inputs.package.targets)
    return [Part(BUILD_PART, check, Pace.ALONE, modules=modules, is_watched=False, limit_minutes=240)]


def _closures(inputs: Inputs) -> list[Part]:
    return [
        Part(f"closures of {name}", partial(checks.closures, module=name), Pace.COMPUTING, modules=(name,))
        for name, target in inputs.package.targets.items()
        if target.is_test
    ]


def _stage(stage: Stage) -> Step:
    return Step(stage.name, partial(suites.parts_of_stage, stage=stage.name))


def _single(part: Part) -> Step:
    return Step(part.name, lambda _: [part])


def _make(name: str, target: str, needs: str) -> Step:
    return _single(Part(name, partial(checks.make, target=target), needs=(needs,)))


def _benchmark(name: str, pace: Pace, command: list[str], needs: tuple[str, ...] = ()) -> Step:
    return _single(Part(name, partial(benchmarks.benchmark, command=command), pace, needs, limit_minutes=30))


def _chaos(name: str, *names: str) -> Step:
    return Step(name, partial(scenarios.named, names=names), unit="scenarios")


_BENCH = str(BUILD / "claviger-bench")
_LEASES = [PYTHON, "Tests/EndToEnd/databases/bench_leases.py"]
_COSTS = [PYTHON, "-m", "call_costs", str(BUILD), "--profiles", ".build/call-costs"]

STEPS: tuple[Step, ...] = (
    Step(BUILD_PART, _build),
    Step("closures", _closures, unit="modules"),
    *(_stage(stage) for stage in STAGES if stage not in LONGEST_STAGES),
    Step("conformance", simulated.conformance),
    _make("monitoring", "test-monitoring", needs="deps-monitoring"),
    _make("chart", "test-kubernetes", needs="deps-chart"),
    _single(Part("demo-kubernetes", partial(checks.kubernetes_demo), needs=("deps-kubernetes",))),
    _benchmark("bench-leases", Pace.ALONE, _LEASES, needs=("deps-databases",)),
    _benchmark("bench-costs", Pace.ALONE, _COSTS, needs=("deps-costs",)),
    _benchmark("bench-audit", Pace.ALONE, [_BENCH, "audit"]),
    _benchmark("bench-balance", Pace.ALONE, [_BENCH, "balance"]),
    _benchmark("bench-cache", Pace.LOADED, [_BENCH, "cache"]),
    Step("seeds", simulated.seeds),
    Step("disasters", disasters.parts, unit="seeds"),
    Step("chaos-short", scenarios.short_set, unit="scenarios"),
    # The short set has no time left for these.
    _chaos("chaos-clouds", "cloud-loss", "kms-away", "audit-rpo", "drill-hard"),
    _chaos("chaos-non-voters", "non-voters-lost"),
    _chaos("chaos-upgrades", "rolling-upgrade-from-second"),
    _chaos("chaos-caches", "cache-churn"),
    _chaos("chaos-partners", "partner-destruction", "partner-cut"),
    _single(Part("packages", partial(packages.packages), needs=("deps-package",))),
)

# `make verify-all` adds these.
LONG_STEPS: tuple[Step, ...] = (
    _single(Part("seeds-2000", partial(simulation.seeds_in_two_processes, count=2000), Pace.ALONE, limit_minutes=180)),
    _single(Part("witness-model", partial(simulation.witness_model), limit_minutes=60)),
    Step("chaos-full", scenarios.full_set, unit="scenarios"),
    Step("mutants", simulated.seeded_bugs, unit="groups"),
    Step("fuzz", simulated.fuzzing),
    *map(_stage, LONGEST_STAGES),
    _single(Part("demo-clusters", partial(checks.clusters_demo), Pace.ALONE, needs=("deps-cluster",))),
    _single(Part("install", partial(packages.installation), Pace.ALONE, needs_internet=True, limit_minutes=90)),
)

ALL_STEPS = STEPS + LONG_STEPS


def narrowed(step: Step, pattern: str) -> Step:
    """Returns the step with only those parts whose names match."""
    return replace(step, parts=lambda inputs: [part for part in step.parts(inputs) if re.search(pattern, part.name)])
