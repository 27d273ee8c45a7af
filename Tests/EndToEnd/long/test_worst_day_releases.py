"""`claviger recover` beside nodes of a release, and with its backups. The way back to that release must stay open."""

import json
import shutil
import tarfile

import pytest
from disasters import insist
from releases import FOLDERS, released

from disaster_driver.oracle import Sight
from disaster_driver.recovery_run import DONE, RecoveryRun
from disaster_driver.scene import ORDERS
from disaster_driver.world import Fate
from local_federation import ROOT, wait_for

# A ciphertext of each release's stored backup.
CIPHERTEXTS = {"0.2": "eu-plain", "0.3": "alias-before"}


@pytest.fixture
def old_scene(new_scene, programs):
    """A federation that 0.3 has founded and backed up. Commands are today's, and so are nodes from their next start."""
    scene = new_scene("eu")
    scene.world.federation.programs = released("0.3")
    scene.begin()
    scene.world.federation.programs = programs
    return scene


def keep_old(scene, *nodes: str) -> None:
    scene.machines.programs.update(dict.fromkeys(nodes, released("0.3").folder))


@pytest.mark.parametrize("old", ["c", "a"], ids=["the survivor", "a node that rejoins"])
def test_a_recovery_beside_a_node_of_0_3_allows_a_downgrade(old_scene, old):
    scene = old_scene
    keep_old(scene, old)
    kept = scene.applications.create_key("eu")
    scene.applications.settle()
    scene.machines.stop("c")
    disabling = scene.applications.disable("eu", ORDERS)
    scene.applications.create_key("eu")
    scene.applications.settle()
    scene.world.strike(a=Fate.DISK_DESTROYED, b=Fate.DISK_DESTROYED)
    scene.machines.start("c")

    scene.recover()

    scene.machines.stop("a", "b", "c")
    scene.world.federation.programs = released("0.3")
    scene.machines.start("a", "b", "c")
    scene.inspection.await_health()
    assert [scene.inspection.sight(write) for write in (kept, disabling)] == [Sight.SERVES, Sight.DISABLED]
    scene.prove_service()


def test_a_fenced_node_of_0_3_is_upgraded_before_it_gives_its_keys_up(old_scene):
    scene = old_scene
    keep_old(scene, "a")
    scene.machines.stop("c")
    late = scene.applications.create_key("eu")
    scene.applications.settle()
    scene.world.strike(a=Fate.POWER_CUT, b=Fate.DISK_DESTROYED)
    scene.machines.start("c")

    scene.recover()

    assert scene.operator.was_asked_for("upgrade-node") and scene.operator.was_asked_for("upgrade")
    assert scene.inspection.sight(late) is Sight.SERVES


@pytest.mark.parametrize("version", CIPHERTEXTS)
@pytest.mark.parametrize("is_upgraded", [False, True], ids=["at the level of 0.3", "at today's level"])
def test_the_stored_backup_of_a_release_is_restored(new_federation, programs, version, is_upgraded):
    federation = new_federation()
    with tarfile.open(ROOT / "Tests/Fixtures/released" / FOLDERS[version] / "stored.tar.xz") as stored:
        stored.extractall(federation.folder)
    fixture = federation.folder / "fixture"
    shutil.copytree(fixture / "fed/ca", federation.directory / "ca")
    federation.programs = programs if is_upgraded else released("0.3")
    federation.up(fixture / "topology.yaml")
    if not is_upgraded:
        restart(federation, programs)
    options = ["eu", "--backups", "fixture/backup/backups", "--original-is-lost"]

    (need,) = RecoveryRun(federation, options).outcome().of_kind("shares")
    for name in ("ann", "bob"):
        key = ["--key", f"fixture/people/{name}.custodian", "--node", need.node, "--out", f"{name}.shares"]
        federation.claviger("custodian", "release", "eu", "--shares", "fixture/backup/shares", *key)
        options += ["--share", f"{name}.shares"]
    outcome = RecoveryRun(federation, options).outcome()

    assert outcome.code == DONE and "restore" in outcome.done, outcome.story
    if not is_upgraded:
        restart(federation, released("0.3"))
        wait_for("all nodes serve again", lambda: is_healthy(federation))
    name = CIPHERTEXTS[version]
    assert insist(federation, "decrypt", stdin=(fixture / f"ct/{name}.clv").read_bytes()).text == f"plain text {name}\n"


def restart(federation, programs) -> None:
    nodes = list(federation.endpoints())
    federation.claviger("local", "down")
    federation.programs = programs
    federation.start(*nodes)


def is_healthy(federation) -> bool:
    status = federation.claviger("cluster", "status", "--output", "json", check=False)
    return status.code == 0 and all(node["health"] == "good" for node in json.loads(status.stdout)["nodes"])
