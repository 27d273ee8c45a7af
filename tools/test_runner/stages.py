"""The stages of a test run, in their order."""

import re
from dataclasses import dataclass

# These targets compute for minutes without a pause. They would keep every thread of the pool from tests that wait.
COMPUTING = ("SimulationTests", "RaftTests", "KeyCryptoTests")
# Each of these tests computes for ten seconds or more when it is not optimized, and has no smaller form.
LONG_COMPUTATIONS = (
    r"SimulationTests\.KeyHistoryTests/mutations\(\)",
    r"SimulationTests\.LinearizabilityTests/long\(withRevisions:\)",
    r"SimulationTests\.ReplayTests/sameRun\(seed:\)",
    r"SimulationTests\.SimulatedFederationTests/(?:forgetful|rareEvents)\(\)",
)
# These targets hold real connections to deadlines. They run one test after another, so that none starves the others.
TIMED = (
    "FederationHarnessTests",
    "KubernetesKMSTests",
    "PeeringTests",
    "UnaryGRPCTests",
    "TransportTests",
    "HTTPServerTests",
    "NodeEndpointsTests",
    "AdversaryTests",
    "AuditTests",
)
# These targets start programs. They run apart, because Swift Testing's watch over exit tests takes the first dead
# child of any kind for its own, and waits for ever behind one that is not. They run one test after another, because
# each blocks a thread of the pool while it waits for a child, and a test's time limit includes its wait for a thread.
SPAWNING = ("IdentityTests", "LocalDeploymentTests", "ChaosTests", "ObjectStorageTests", "SealingTests")
# This target starts a federation for nearly every test. One runs at a time, because unoptimized nodes need both cores.
FEDERATIONS = ("IntegrationTests",)
# These suites of that target take half a minute or more each, or put nodes under a load that the unoptimized programs
# cannot carry on slow cores. `make verify` runs them, and so does a filter that names them.
LONG_SUITES = tuple(
    rf"IntegrationTests\.{name}Tests"
    for name in (
        "Algorithm",
        "AuditCommand",
        "Backup",
        "Cause",
        "Certificate",
        "DestructionScan",
        "Drill",
        "Hostile",
        "NodeLimit",
        "Operator",
        "Program",
        "RateLimit",
        "Recovery",
        "Renewal",
        "ReportAndAnomaly",
        "Restart",
        "RollingRestart",
        "Seal",
        "TopologyChange",
        "UnwrappedMaterial",
        "Upgrade",
    )
)
# Other tests of these suites, or of the same releases, stay in `make test`.
LONG_SUITES += (
    r"IntegrationTests\.KeyClientTests/partner\(\)",
    r"IntegrationTests\.OperatingTests/released\(release:\)",
    r"IntegrationTests\.ReleasedProgramsTests/releasedNodes\(release:\)",
    r"IntegrationTests\.StoredFederationTests/(?:second|third)ReleaseInFull\(\)",
)


@dataclass(frozen=True)
class SwiftStage:
    """One start of the Swift tests' program. It runs every test whose identifier `excluded` does not match."""

    name: str
    excluded: str
    is_parallel: bool
    starts_federations: bool = False
    # Beside other stages, such a stage gets only the time that they leave.
    only_computes: bool = False
    limit_seconds: float = 1800


@dataclass(frozen=True)
class PytestStage:
    """One start of pytest."""

    name: str
    folders: tuple[str, ...]
    ignored: tuple[str, ...] = ()
    options: tuple[str, ...] = ()
    limit_seconds: float = 1800


Stage = SwiftStage | PytestStage


# Swift's regular expressions see no word boundary at a dot between letters.
_NAME_END = r"(?:[./]|$)"


def _inside(targets: tuple[str, ...]) -> str:
    return rf"^(?:{'|'.join(targets)}){_NAME_END}"


def _outside(names: tuple[str, ...]) -> str:
    # A skipped suite takes all its tests along, so the suite of a named test must not match either.
    suites = dict.fromkeys(rf"|{name.partition('/')[0]}$" for name in names if "/" in name)
    return rf"^(?!(?:{'|'.join(names)}){_NAME_END}{''.join(suites)})"


LONG_COMPUTING_STAGE = SwiftStage(
    "computing-long", excluded=_outside(LONG_COMPUTATIONS), is_parallel=True, only_computes=True
)
LONG_STAGE = SwiftStage(
    "integration-long", excluded=_outside(LONG_SUITES), is_parallel=False, starts_federations=True, limit_seconds=3600
)
_LONG_FOLDER = "Tests/EndToEnd/long"
LONG_PYTEST_STAGE = PytestStage("pytest-long", folders=(_LONG_FOLDER,), limit_seconds=3600)
PROMISES_STAGE = PytestStage("promises", folders=("Tests/EndToEnd/promises",))
# The tests in these folders need gigabytes of foreign clients.
_AWS_FOLDER = "Tests/EndToEnd/aws_clients"
AWS_STAGE = PytestStage("aws-clients", folders=(_AWS_FOLDER,))
_VAULT_FOLDER = "Tests/EndToEnd/vault_clients"
VAULT_STAGE = PytestStage("vault-clients", folders=(_VAULT_FOLDER,))
_KMIP_FOLDER = "Tests/EndToEnd/kmip_clients"
KMIP_STAGE = PytestStage("kmip-clients", folders=(_KMIP_FOLDER,))
_PKCS11_FOLDER = "Tests/EndToEnd/pkcs11_clients"
PKCS11_STAGE = PytestStage("pkcs11-clients", folders=(_PKCS11_FOLDER,))
_KUBERNETES_FOLDER = "Tests/EndToEnd/kubernetes_clusters"
KUBERNETES_STAGE = PytestStage("kubernetes", folders=(_KUBERNETES_FOLDER,))
_DATABASES_FOLDER = "Tests/EndToEnd/databases"
DATABASES_STAGE = PytestStage("databases", folders=(_DATABASES_FOLDER,))
# The tests in these two folders run real kubelets, and require root.
CLUSTER_STAGE = PytestStage("cluster", folders=("Tests/EndToEnd/one_cluster",), limit_seconds=3600)
CLUSTERS_STAGE = PytestStage("clusters", folders=("Tests/EndToEnd/several_clusters",), limit_seconds=7200)
# `make verify` leaves these long stages to `make verify-all`.
LONGEST_STAGES = (CLUSTERS_STAGE,)
LONG_STAGES = (
    LONG_COMPUTING_STAGE,
    LONG_STAGE,
    LONG_PYTEST_STAGE,
    PROMISES_STAGE,
    AWS_STAGE,
    VAULT_STAGE,
    KUBERNETES_STAGE,
    PKCS11_STAGE,
    KMIP_STAGE,
    DATABASES_STAGE,
    CLUSTER_STAGE,
    CLUSTERS_STAGE,
)

# A stage is defined by what it leaves out. A second --filter would add to the user's filter instead of narrowing it.
STAGES: tuple[Stage, ...] = (
    SwiftStage("units", excluded=_inside(COMPUTING + TIMED + SPAWNING + FEDERATIONS), is_parallel=True),
    SwiftStage(
        "computing",
        excluded=f"{_outside(COMPUTING)}|{_inside(LONG_COMPUTATIONS)}",
        is_parallel=True,
        only_computes=True,
    ),
    LONG_COMPUTING_STAGE,
    SwiftStage("timed", excluded=_outside(TIMED), is_parallel=False),
    SwiftStage("spawning", excluded=_outside(SPAWNING), is_parallel=False),
    SwiftStage(
        "integration",
        excluded=f"{_outside(FEDERATIONS)}|{_inside(LONG_SUITES)}",
        is_parallel=False,
        starts_federations=True,
    ),
    LONG_STAGE,
    PytestStage(
        "pytest",
        folders=("Tests/EndToEnd", "Tests/Tools"),
        ignored=tuple(folder for stage in LONG_STAGES if isinstance(stage, PytestStage) for folder in stage.folders),
    ),
    LONG_PYTEST_STAGE,
    PROMISES_STAGE,
    AWS_STAGE,
    VAULT_STAGE,
    KUBERNETES_STAGE,
    PKCS11_STAGE,
    KMIP_STAGE,
    DATABASES_STAGE,
    CLUSTER_STAGE,
    CLUSTERS_STAGE,
)


def stages_of_target(target: str) -> tuple[str, ...]:
    """Returns the names of the stages that can have tests of a Swift target, the quick one first."""
    if target in COMPUTING:
        return ("computing", LONG_COMPUTING_STAGE.name)
    if target in FEDERATIONS:
        return ("integration", LONG_STAGE.name)
    return ("timed",) if target in TIMED else ("spawning",) if target in SPAWNING else ("units",)


def stages_of_suite(target: str, suite: str) -> tuple[str, ...]:
    """Returns those stages of the target that have tests of the suite."""
    names = stages_of_target(target)
    own = [
        test for test in LONG_COMPUTATIONS + LONG_SUITES if re.fullmatch(test.partition("/")[0], f"{target}.{suite}")
    ]
    if not own:
        return names[:1]
    return names if all("/" in test for test in own) else names[1:]


def stage_of_python_file(path: str) -> str | None:
    def is_inside(folders: tuple[str, ...]) -> bool:
        return any(f"{path}/".startswith(f"{folder}/") for folder in folders)

    python_stages = (stage for stage in STAGES if isinstance(stage, PytestStage))
    return next((it.name for it in python_stages if is_inside(it.folders) and not is_inside(it.ignored)), None)
