"""Lost majorities that once cost keys or brought revoked ones back. The operator only runs `claviger recover`.

`scene.recover()` ends with the disaster driver's oracle, so it also checks every write that a test does not name.
"""

import pytest

from disaster_driver.oracle import Failed, Fault, Sight
from disaster_driver.recovery_run import WAITS
from disaster_driver.scene import ORDERS, POLICY
from disaster_driver.world import Fate


def leave_only_c(scene, *, a: Fate, b: Fate, exports: bool = True) -> None:
    """c has missed the writes since it was stopped."""
    scene.applications.settle(exports=exports)
    scene.world.strike(a=a, b=b)
    scene.machines.start("c")


def steps(scene) -> set[str]:
    return {kind for outcome in scene.operator.outcomes for kind in outcome.done}


def test_a_node_that_returns_for_one_placement_keeps_the_keys_of_the_other(new_scene):
    scene = new_scene("eu", "pay")
    scene.begin(backs_up=False)
    scene.machines.stop("c")
    late = [scene.applications.create_key(placement) for placement in ("eu", "pay")]
    leave_only_c(scene, a=Fate.POWER_CUT, b=Fate.DISK_DESTROYED)
    assert scene.operator.run("eu").code == WAITS
    assert scene.inspection.sight(late[0]) is Sight.MISSING
    scene.machines.start("a", "b")
    assert not scene.inspection.passes_doctor()

    scene.recover()

    assert [scene.inspection.sight(write) for write in late] == [Sight.SERVES] * 2


def test_a_version_whose_number_was_given_out_again_returns_from_a_backup(scene):
    scene.machines.stop("c")
    before = scene.applications.rotate("eu", ORDERS)
    scene.applications.back_up("eu")
    leave_only_c(scene, a=Fate.DISK_DESTROYED, b=Fate.DISK_DESTROYED)
    scene.world.mislay_store()
    scene.recover()
    assert scene.inspection.sight(before) is Sight.MISSING
    after = scene.applications.rotate("eu", ORDERS)
    scene.world.find_all()

    scene.recover()

    assert [scene.inspection.sight(write) for write in (before, after)] == [Sight.SERVES] * 2
    assert "merge" in steps(scene)
    scene.prove_service()


def test_an_export_that_comes_late_is_still_repeated(scene):
    scene.machines.stop("c")
    disabling = scene.applications.disable("eu", ORDERS)
    leave_only_c(scene, a=Fate.DISK_DESTROYED, b=Fate.DISK_DESTROYED)
    scene.world.mislay_exports()
    scene.recover()
    assert scene.inspection.sight(disabling) is Sight.SERVES
    scene.world.find_all()

    scene.recover()

    assert scene.inspection.sight(disabling) is Sight.DISABLED


def test_fenced_nodes_give_their_writes_to_a_placement_that_has_gone_on(scene):
    scene.machines.stop("c")
    late = scene.applications.create_key("eu")
    disabling = scene.applications.disable("eu", ORDERS)
    leave_only_c(scene, a=Fate.POWER_CUT, b=Fate.POWER_CUT, exports=False)
    scene.operator.run()
    new = scene.applications.create_key("eu")
    scene.applications.settle()
    scene.machines.start("a", "b")
    assert not scene.inspection.passes_doctor()

    scene.recover()

    assert [scene.inspection.sight(write) for write in (late, new)] == [Sight.SERVES] * 2
    assert scene.inspection.sight(disabling) is Sight.DISABLED


def test_two_nodes_that_are_gone_for_good_are_replaced(scene):
    scene.world.strike(a=Fate.GONE, b=Fate.GONE)

    scene.recover()

    assert "replace-nodes" in steps(scene)
    assert sorted(scene.world.ask("placement", "show", "eu")["holders"]) == ["c", "d", "e"]
    scene.prove_service()


def test_a_survivor_and_a_backup_of_another_history_both_keep_their_writes(scene):
    scene.machines.stop("c")
    late = scene.applications.create_key("eu")
    disabling = scene.applications.disable("eu", ORDERS)
    leave_only_c(scene, a=Fate.POWER_CUT, b=Fate.DISK_DESTROYED)
    scene.operator.run()
    new = [scene.applications.create_key("eu") for _ in range(3)]
    scene.applications.back_up("eu")
    scene.applications.settle()
    scene.world.strike(c=Fate.DISK_DESTROYED)
    scene.machines.start("a")
    assert not scene.inspection.passes_doctor()

    scene.recover()

    assert [scene.inspection.sight(write) for write in (late, *new)] == [Sight.SERVES] * 4
    assert scene.inspection.sight(disabling) is Sight.DISABLED
    scene.prove_service()


def test_the_oracle_notices_an_operator_who_keeps_the_evidence(new_scene):
    scene = new_scene("eu", gives_evidence=False)
    scene.begin(backs_up=False)
    scene.machines.stop("c")
    on_a_disk = scene.applications.create_key("eu")
    deletion = scene.applications.delete_policy("eu", POLICY)
    scene.applications.settle()
    disk = scene.machines.snapshot("a")
    scene.world.ledger.copy(*scene.machines.disks(["a"]), to=disk.name)
    scene.world.found_disks.append(disk)
    only_exported = scene.applications.create_key("eu")
    disabling = scene.applications.disable("eu", ORDERS)
    leave_only_c(scene, a=Fate.DISK_DESTROYED, b=Fate.DISK_DESTROYED)

    with pytest.raises(Failed) as failure:
        scene.recover()

    expected = {
        on_a_disk: Fault.STRANDED,
        deletion: Fault.REVIVAL,
        only_exported: Fault.SILENT_LOSS,
        disabling: Fault.REVIVAL,
    }
    assert [finding.fault for finding in failure.value.findings] == list(expected.values())
    assert all(str(write) in finding.text for write, finding in zip(expected, failure.value.findings, strict=True))
