"""What tests of recoveries and restores do to a federation of topology/three.yaml."""

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

from local_federation import ROOT, Federation, Result, RunError, wait_for
from local_federation.federation import TRUST_DOMAIN

WEST = "eu-west"
CENTRAL = "eu-central"
NORTH = "eu-north"
SPARE = "spare"
LEARNERS = ("us-4", "us-5", "us-6")
US = "  us: {jurisdictions: [US], replicas: 3, survive: node}\n"
KEY = "eu/acme/orders"
APP = f"spiffe://{TRUST_DOMAIN}/workload/app"


def insist(federation: Federation, *arguments: str, stdin: bytes = b"") -> Result:
    """Repeats a command until it succeeds, as after a loss, when nodes need a moment to notice."""
    failures: list[str] = []

    def attempt() -> Result | None:
        result = federation.claviger(*arguments, stdin=stdin, check=False)
        failures.append(result.stderr)
        return result if result.code == 0 else None

    try:
        return wait_for(f"`claviger {' '.join(arguments)}` succeeds", attempt)
    except RunError as error:
        error.add_note(f"The last attempt said: {failures[-1] if failures else 'nothing'}")
        raise


def create_key(federation: Federation, key: str = KEY) -> bytes:
    """Makes a key of the tenant acme, and returns a ciphertext of its name."""
    federation.allow(placement="eu", tenant="acme", actions=["use", "manage", "destroy", "read"])
    federation.claviger("key", "create", key)
    return federation.claviger("encrypt", key, stdin=key.encode()).stdout


def issue(federation: Federation, uri: str, folder: str) -> None:
    federation.claviger("ca", "issue", "--ca", str(federation.directory / "ca"), "--uri", uri, "--out", folder)


def launch(federation: Federation, *nodes: str) -> None:
    """Starts nodes without waiting until they are ready."""
    federation.claviger("local", "start", *nodes, "--timeout", "1", check=False)


def lose(federation: Federation, *nodes: str) -> None:
    """Kills nodes and removes their disks."""
    federation.kill(*nodes)
    for node in nodes:
        shutil.rmtree(federation.directory / "nodes" / node / "data")


def at(federation: Federation, node: str) -> list[str]:
    """The options that send a call to one node only."""
    identity = federation.directory / "identities/admin"
    return ["--endpoint", federation.endpoints()[node], "--identity", str(identity), "--only"]


def log_of(federation: Federation, node: str) -> str:
    return (federation.directory / "nodes" / node / "log").read_text(encoding="utf-8", errors="replace")


def await_fence(federation: Federation, node: str) -> None:
    wait_for(f"{node} knows that it is fenced", lambda: "this node is fenced" in log_of(federation, node))


def await_refusal(federation: Federation, words: str, *arguments: str, stdin: bytes = b"") -> None:
    """Repeats a command until it fails with these words. It must never succeed meanwhile."""

    def is_refused() -> bool:
        result = federation.claviger(*arguments, "--timeout", "3", stdin=stdin, check=False)
        assert result.code != 0, result.stdout
        return words in result.stderr

    wait_for(f"`claviger {' '.join(arguments)}` is refused with '{words}'", is_refused, steady=True)


def await_voters(federation: Federation, group: str, count: int = 3) -> None:
    """Waits until the group has so many voters, each the present incarnation of its node."""

    def is_whole() -> bool:
        groups: list[dict[str, Any]] = federation.json("cluster", "status")["groups"]
        replicas = [replica for row in groups if row["name"] == group for replica in row["replicas"]]
        return sum(replica["isVoter"] and not replica["node"].startswith("replica-") for replica in replicas) == count

    wait_for(f"{group} has {count} voters", is_whole)


def name_custodians(federation: Federation, placement: str = "eu", jurisdiction: str = "EU") -> None:
    members = []
    for name in ("ann", "bob"):
        federation.claviger("custodian", "keygen", f"{name}.key")
        members += ["--custodian", f"spiffe://{TRUST_DOMAIN}/operator/{name}={name}.key.pub"]
    federation.claviger("backup", "custodians", placement, "--required", "2", *members)
    federation.claviger("backup", "destination", placement, "srv", "--jurisdiction", jurisdiction)


def back_up(federation: Federation, placement: str = "eu") -> None:
    insist(federation, "backup", "create", placement, "--to", "srv/backups", "--shares", "srv/shares")


def release(federation: Federation, node: str, placement: str = "eu") -> list[str]:
    """Has both custodians release their shares to a node. Returns the arguments of the restore there."""
    arguments = ["restore", placement, "--from", "srv/backups", "--node", node]
    for name in ("ann", "bob"):
        file = f"{name}.{node}"
        (federation.folder / file).unlink(missing_ok=True)
        options = ["--shares", "srv/shares", "--key", f"{name}.key", "--node", node, "--out", file]
        insist(federation, "custodian", "release", placement, *options)
        arguments += ["--share", file]
    return arguments


def data_of(federation: Federation, node: str) -> Path:
    return federation.directory / "nodes" / node / "data"


def recover(federation: Federation, *placements: str) -> None:
    """Recovers the directory, and then these placements."""
    for group in ("--directory", *placements):
        insist(federation, "placement", "recover", group, "--yes")


def give_up_west_and_central(federation: Federation) -> None:
    federation.kill(WEST, CENTRAL)
    recover(federation, "eu")


def start_with_spare(start_federation: Callable[[Path], Federation], tmp_path: Path) -> Federation:
    """Three holders with a key, and a spare node that has no vote."""
    spare = f"  - {{name: {SPARE}, number: 4, region: eu-central, host: 127.0.0.1, "
    spare += "peerPort: 7404, apiPort: 7504, metricsPort: 7604}\n"
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    (tmp_path / "four.yaml").write_text(text.replace("\ndirectory:", f"{spare}\ndirectory:"), encoding="utf-8")
    federation = start_federation(tmp_path / "four.yaml")
    insist(federation, "decrypt", *at(federation, NORTH), stdin=create_key(federation))
    return federation


def replace_disk(federation: Federation, node: str) -> None:
    lose(federation, node)
    launch(federation, node)
    insist(federation, "node", "rejoin", node)
    wait_for(f"{node} is ready", lambda: federation.states()[node] == "running")
    await_voters(federation, "directory")
    await_voters(federation, "eu")


def start_with_learners(start_federation: Callable[[Path], Federation], tmp_path: Path, placements: str) -> Federation:
    """Adds three nodes in the US, which have no vote in the directory, and these lines of placements."""
    nodes = "".join(
        f"  - {{name: us-{n}, number: {n}, region: us, host: 127.0.0.1, "
        f"peerPort: 740{n}, apiPort: 750{n}, metricsPort: 760{n}}}\n"
        for n in (4, 5, 6)
    )
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    text = text.replace("regions:\n", "regions:\n  us: {cloud: aws, jurisdictions: [US]}\n")
    text = text.replace("\ndirectory:", f"{nodes}\ndirectory:")
    (tmp_path / "six.yaml").write_text(text + placements, encoding="utf-8")
    return start_federation(tmp_path / "six.yaml")


def rejoin_with_stores(federation: Federation, *nodes: str, asking: str | None = None) -> None:
    """Fences stopped nodes, and starts them as a later incarnation. The node that is asked must know their disks."""
    options = at(federation, asking) if asking else []
    for node in nodes:
        insist(federation, "node", "rejoin", node)
        insist(federation, "node", "rejoin", node, "--keep-stores", *options)
    launch(federation, *nodes)
