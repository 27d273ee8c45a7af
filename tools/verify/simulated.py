"""Divides the simulator's seeds, the seeded bugs and the fuzzing into parts."""

import re
from functools import partial

from verify import simulation
from verify.inputs import Input, Inputs, Kind, digest_of
from verify.part import Pace, Part

# People try small seeds by hand, so new ones begin far above them. Twelve digits can still be typed.
LOWEST_SEED = 10**11
SEED_RANGE = 9 * 10**11 - 10**9

_SEEDS = 500
_SEEDS_IN_A_PART = 125
_OWN_SCENARIOS = "Tests/Units/RaftTests/scenarios"
_ETCD_SCENARIOS = "../shared/conformance/etcd-raft"
_BUGS = "Tests/Proof/SeededBugs"
# Each group begins with a run of all checks without a bug, so much smaller groups would cost more than they save.
_BUGS_IN_A_GROUP = 20
# The layers of `claviger-sim mutants` run these targets.
LAYERS = (
    *("claviger-sim", "RaftTests", "WireTests", "StorageTests", "ClusterTests"),
    *("KeyModelTests", "KeyReplicationTests", "FederationOperationsTests", "KeyOperationsTests"),
)
_CORPUS = "Tests/Units/FuzzingTests/Corpus"


def first_seed(inputs: Inputs) -> int:
    """The seeds change only with the simulated code, so that no other edit can bring up a failure of its own."""
    folders = [inputs.package.targets[name].folder for name in inputs.package.closure(["Simulation"])]
    files = sorted(file for folder in folders for file in inputs.below(folder))
    return LOWEST_SEED + int(digest_of(inputs.tree[file].digest for file in files), 16) % SEED_RANGE


def seeds(inputs: Inputs) -> list[Part]:
    first = first_seed(inputs)
    return [
        Part(
            f"seeds {start + 1} to {start + _SEEDS_IN_A_PART} of {_SEEDS}",
            partial(simulation.seeds, first=first + start, count=_SEEDS_IN_A_PART),
            Pace.COMPUTING,
            limit_minutes=180,
        )
        for start in range(0, _SEEDS, _SEEDS_IN_A_PART)
    ]


def conformance(inputs: Inputs) -> list[Part]:
    folders = [_OWN_SCENARIOS, *([_ETCD_SCENARIOS] if _ETCD_SCENARIOS in inputs.folders else [])]
    return [Part("conformance", partial(simulation.conformance, folders=folders))]


def bug_numbers(inputs: Inputs) -> list[int]:
    matches = [re.fullmatch(r"(\d+)-.*\.bug", name) for name in inputs.folders.get(_BUGS, ())]
    return sorted(int(match[1]) for match in matches if match)


def inputs_of_bugs(inputs: Inputs) -> tuple[Input, ...]:
    """The tests of the layers read scenarios and topologies."""
    return _folders(inputs, _BUGS, _ETCD_SCENARIOS, "topology")


def seeded_bugs(inputs: Inputs) -> list[Part]:
    numbers = bug_numbers(inputs)
    groups = [numbers[start : start + _BUGS_IN_A_GROUP] for start in range(0, len(numbers), _BUGS_IN_A_GROUP)]
    return [
        Part(
            f"bugs {group[0]} to {group[-1]}",
            partial(simulation.seeded_bugs, numbers=group),
            Pace.ALONE,
            modules=LAYERS,
            declared=inputs_of_bugs(inputs),
            is_watched=False,
            limit_minutes=240,
        )
        for group in groups
    ]


def fuzzing(inputs: Inputs) -> list[Part]:
    part = Part(
        "fuzz",
        partial(simulation.fuzzing, seconds=10),
        Pace.ALONE,
        modules=("claviger-fuzz",),
        declared=(Input(Kind.FILE, "Makefile"), *_folders(inputs, _CORPUS)),
        is_watched=False,
        limit_minutes=240,
    )
    return [part]


def _folders(inputs: Inputs, *folders: str) -> tuple[Input, ...]:
    return tuple(Input(Kind.FILE, file) for folder in folders for file in inputs.below(folder))
