"""Plays the guides to restores: of a placement, of one key or tenant, and into a copy."""

import shutil

import pytest
from disasters import await_voters, back_up, create_key, name_custodians
from page_blocks import steps
from recovery_pages import make_operator, operator_of

from local_federation import ROOT

RESTORE = "guides/restore.md"
ONE_KEY = "guides/restore-key.md"
REHEARSAL = "guides/restore-rehearsal.md"


@pytest.fixture
def backed_up(reader):
    make_operator(reader)
    reader.play(RESTORE, "Make a backup to practise with")
    return reader


@pytest.fixture
def emptied(backed_up):
    backed_up.play(RESTORE, "Lose the disks", "Start empty holders", repeating=["claviger doctor"])
    await_voters(backed_up.federation, "directory", 5)
    backed_up.play(RESTORE, "Release the shares")
    return backed_up


def test_a_placement_is_restored(emptied):
    emptied.play(RESTORE, "Restore the placement", "Check the result", "Clean up", repeating=["claviger decrypt"])


def test_a_restore_is_refused_abandoned_and_held(emptied):
    too_few_shares, abandon = steps(RESTORE, "If the restore fails")
    hold, correct_and_open = steps(RESTORE, "Holding a placement")

    for step in (too_few_shares, hold, abandon):
        emptied.play_step(step)
    emptied.run(hold.commands)
    emptied.play_step(correct_and_open)

    emptied.play(RESTORE, "Check the result", repeating=["claviger decrypt"])


def test_a_destroyed_key_is_brought_back(backed_up):
    backed_up.play(ONE_KEY, repeating=["claviger decrypt < order.clv\n", "--key eu/acme/orders --dry-run"])


def test_a_copy_is_restored_beside_its_original(federation, start_federation):
    create_key(federation)
    sealed = federation.claviger("encrypt", "eu/acme/orders", stdin=b"order 7\n").stdout
    name_custodians(federation)
    back_up(federation)
    copy = start_federation(ROOT / "topology/three.yaml")
    shutil.copytree(federation.folder / "srv", copy.folder / "srv")
    for name in ("ann.key", "bob.key"):
        shutil.copy(federation.folder / name, copy.folder)
    (copy.folder / "order.clv").write_bytes(sealed)
    release, restore = steps(REHEARSAL, "Restore the copy")

    with operator_of(copy) as operator:
        operator.play_step(release)
        operator.play(REHEARSAL, "If you leave the option out")
        operator.play_step(restore)
        operator.play(REHEARSAL, "Check the result", repeating=["claviger decrypt"])

    assert federation.claviger("decrypt", stdin=sealed).text == "order 7\n"
