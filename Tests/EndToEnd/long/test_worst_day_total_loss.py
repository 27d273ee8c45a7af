"""Total losses that once cost keys or brought revoked rights back. The operator only runs `claviger recover`.

`scene.recover()` ends with the disaster driver's oracle, so it also checks every write that a test does not name.
"""

import json
import shutil

from disasters import APP, issue

from disaster_driver.oracle import Sight
from disaster_driver.recovery_run import DONE, WAITS
from disaster_driver.scene import ORDERS, POLICY
from disaster_driver.world import BACKUPS, CUSTODIANS, SHARES, STORE, Fate


def lose_everything(scene) -> None:
    scene.applications.settle()
    scene.world.strike(**dict.fromkeys("abc", Fate.DISK_DESTROYED))
    scene.world.set_up()


def run_with_formalities(scene, *order):
    """Gives shares and the answer about the original, and returns the first outcome that asks for neither."""
    for _ in range(4):
        outcome = scene.operator.run(*order)
        if not outcome.of_kind("shares") and not outcome.of_kind("copy-or-original"):
            return outcome
        scene.operator.give(outcome)
    raise AssertionError(outcome.story)


def test_a_policy_that_was_deleted_after_the_backup_serves_nobody_until_a_person_decides(scene):
    federation = scene.world.federation
    (orders,) = scene.world.ledger.writes
    issue(federation, APP, "app")
    as_app = ["decrypt", "--identity", "app", "--timeout", "3"]
    federation.claviger(*as_app, stdin=orders.ciphertext)
    scene.applications.delete_policy("eu", POLICY)
    lose_everything(scene)

    outcome = run_with_formalities(scene)

    assert (outcome.code, [need.kind for need in outcome.needs]) == (WAITS, ["open"])
    assert federation.claviger(*as_app, stdin=orders.ciphertext, check=False).code != 0
    assert not scene.inspection.passes_doctor()
    scene.applications.delete_policy("eu", POLICY)
    scene.recover()
    assert "permissionDenied" in federation.claviger(*as_app, stdin=orders.ciphertext, check=False).stderr


def test_a_key_that_an_application_created_before_the_restore_stays_beside_the_old_one(scene):
    (old,) = scene.world.ledger.writes
    lose_everything(scene)
    new = scene.applications.create_key("eu", ORDERS)
    scene.applications.settle()

    (choice,) = scene.operator.run().of_kind("base")
    run_with_formalities(scene, "eu", "--from", choice.sources[0])
    scene.recover()

    assert [scene.inspection.sight(write) for write in (old, new)] == [Sight.SERVES] * 2
    assert scene.world.ask("key", "show", f"eu/acme/{ORDERS}")["id"] == old.key_id
    scene.prove_service()


def test_the_backup_of_a_rehearsal_neither_stops_nor_replaces_those_of_the_original(scene, new_scene):
    original = scene.world.federation
    rehearsal = new_scene("eu")
    spare = rehearsal.world.federation
    shutil.copytree(original.directory / "ca", spare.directory / "ca")
    for name in (STORE, *(f"{custodian}.key" for custodian in CUSTODIANS)):
        (spare.folder / name).symlink_to(original.folder / name)
    rehearsal.world.backups = list(scene.world.backups)
    rehearsal.world.set_up()
    rehearsal.operator.succession = "--as-copy"
    rehearsal.operator.finish()
    rehearsed = rehearsal.applications.create_key("eu", "rehearsed")
    locations = ["--to", str(original.folder / BACKUPS), "--shares", str(original.folder / SHARES)]
    spare.claviger("backup", "create", "eu", *locations)
    rehearsal.machines.stop("a", "b", "c")

    later = scene.applications.create_key("eu")
    scene.applications.back_up("eu")
    assert scene.operator.run().code == DONE
    lose_everything(scene)
    scene.recover()

    assert [scene.inspection.sight(write) for write in (later, rehearsed)] == [Sight.SERVES, Sight.MISSING]


def test_the_doctor_fails_until_every_placement_is_restored(new_scene):
    scene = new_scene("eu", "pay")
    scene.begin()
    orders, cards = scene.world.ledger.writes
    lose_everything(scene)

    run_with_formalities(scene, "eu")

    assert [scene.inspection.sight(write) for write in (orders, cards)] == [Sight.SERVES, Sight.MISSING]
    findings = json.loads(scene.world.attempt("doctor", "--output", "json").stdout)["findings"]
    assert any(it["severity"] == "failure" and "pay" in (it["subject"], it.get("placement")) for it in findings)
    scene.recover()
    assert scene.inspection.sight(cards) is Sight.SERVES


def test_a_policy_of_the_federation_that_was_deleted_after_the_backup_stays_deleted(scene):
    world, federation = scene.world, scene.world.federation
    for name in ("former", "present"):
        principal = f"spiffe://{federation.trust_domain}/operator/{name}"
        statement = {"id": name, "effect": "allow", "principals": [principal], "actions": ["manageNodes"]}
        (federation.folder / "rights.json").write_text(json.dumps({"statements": [statement]}), encoding="utf-8")
        federation.claviger("federation", "policy", "put", name, "rights.json")
    # A write reaches all nodes after the policies have, so the backup has those.
    scene.applications.create_key("eu")
    scene.applications.settle()
    scene.applications.back_up("eu")
    federation.claviger("federation", "policy", "delete", "former")
    for node in "abc":
        scene.applications.export(node)
    lose_everything(scene)

    scene.recover()

    world.insist("federation", "policy", "get", "present")
    assert "keyNotFound" in world.attempt("federation", "policy", "get", "former").stderr
    assert any(action == "putPolicy" for outcome in scene.operator.outcomes for _, action, _ in outcome.lost)
