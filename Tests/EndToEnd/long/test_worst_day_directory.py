"""Writes of the directory that took access away, and of which a returning disk is the only evidence."""

import json

from disaster_driver.recovery_run import DONE, WAITS
from disaster_driver.world import Fate
from local_federation.waiting import wait_for


def uri(scene, name: str) -> str:
    return f"spiffe://{scene.world.federation.trust_domain}/workload/{name}"


def revoked(scene) -> set[str]:
    return {name for name in ("thief", "cleared") if uri(scene, name) in scene.world.insist("ca", "revoked").text}


def kept_files(scene, node: str) -> list:
    return list((scene.world.federation.directory / "nodes" / node / "data/directory-remnants").glob("*"))


def lose_a_revocation_and_a_deletion(scene, fate: Fate) -> None:
    """Only a and b know that `thief` is revoked, and that the policy `watch` is deleted. All know of `cleared`."""
    world = scene.world
    statement = {"id": "watch", "effect": "allow", "principals": [uri(scene, "watch")], "actions": ["readCluster"]}
    (world.federation.folder / "watch.json").write_text(json.dumps({"statements": [statement]}), encoding="utf-8")
    world.insist("federation", "policy", "put", "watch", "watch.json")
    world.insist("ca", "revoke", "--uri", uri(scene, "cleared"))
    world.insist("ca", "revoked", *scene.machines.only("c"))
    scene.machines.stop("c")
    world.insist("ca", "revoke", "--uri", uri(scene, "thief"))
    world.insist("federation", "policy", "delete", "watch")
    world.strike(a=fate, b=fate)
    world.mislay_exports()
    scene.machines.start("c")
    assert scene.operator.run().code == WAITS
    assert revoked(scene) == {"cleared"}
    world.insist("ca", "unrevoke", "--uri", uri(scene, "cleared"))


def repeat_and_acknowledge(scene) -> None:
    assert not scene.inspection.passes_doctor()
    outcome = scene.operator.run()
    assert [need.kind for need in outcome.needs] == ["open"]
    assert revoked(scene) == {"thief"}
    warnings = scene.world.insist("placement", "open", "eu", "--dry-run")
    assert (warnings.text + warnings.stderr).count("policy watch of the federation was") == 1
    scene.recover()
    wait_for("the nodes erase their files", lambda: not kept_files(scene, "a") and not kept_files(scene, "b"))


def test_nodes_that_were_readmitted_by_hand_and_killed_still_bring_a_revocation_back(scene):
    lose_a_revocation_and_a_deletion(scene, Fate.POWER_CUT)
    scene.machines.start("a", "b")
    for node in "ab":
        scene.world.insist("node", "rejoin", node, "--keep-stores")
    for node in "ab":
        scene.world.insist("ca", "revoked", *scene.machines.only(node))
    scene.machines.stop("a", "b")
    scene.machines.start("a", "b")
    wait_for("the doctor names the revocation", lambda: uri(scene, "thief") in scene.world.attempt("doctor").text)

    repeat_and_acknowledge(scene)


def test_a_salvaged_disk_brings_a_revocation_back_until_it_is_lifted(scene):
    world, machines = scene.world, scene.machines
    lose_a_revocation_and_a_deletion(scene, Fate.DISK_MISLAID)
    disks = {disk.node: disk for disk in world.mislaid_disks}
    scene.recover()
    machines.stop("a")
    machines.start("a", salvaging=disks["a"])
    wait_for("the doctor names the revocation", lambda: uri(scene, "thief") in world.attempt("doctor").text)

    (file,) = kept_files(scene, "a")
    contents = file.read_bytes()
    file.write_bytes(contents[:-1])
    damaged = scene.operator.run()
    assert [(need.kind, need.node) for need in damaged.needs] == [("broken-remnant", "a")]
    file.write_bytes(contents)

    repeat_and_acknowledge(scene)

    world.insist("ca", "unrevoke", "--uri", uri(scene, "thief"))
    machines.stop("b")
    machines.start("b", salvaging=disks["b"])
    assert scene.operator.run().code == DONE
    assert revoked(scene) == set()
