"""Disks, replicas and moves that the directory has forgotten in a recovery from a fenced node."""

import shutil

import pytest
from abandoned_histories import bring_back, grow_back, put_first_disk_back, recover_from_west, restart_north
from disasters import (
    CENTRAL,
    NORTH,
    SPARE,
    WEST,
    at,
    await_fence,
    await_refusal,
    await_voters,
    data_of,
    insist,
    launch,
    log_of,
    rejoin_with_stores,
    replace_disk,
)

from local_federation import wait_for


@pytest.mark.usefixtures("ciphertext")
def test_a_placement_goes_on_from_disks_that_the_directory_has_forgotten(federation, tmp_path):
    grow_back(federation, tmp_path)
    for _ in range(3):
        replace_disk(federation, CENTRAL)
    insist(federation, "key", "create", "eu/acme/late")
    late = insist(federation, "encrypt", "eu/acme/late", stdin=b"late").stdout
    put_first_disk_back(federation, tmp_path)
    recover_from_west(federation, NORTH, CENTRAL)
    unasked = insist(federation, "placement", "recover", "eu", "--dry-run", *at(federation, WEST))
    assert "the other nodes were not asked" in unasked.stderr + unasked.text
    bring_back(federation, NORTH, CENTRAL)
    await_voters(federation, "directory")
    await_refusal(federation, f"rejoin {WEST} --keep-stores`, and start it", "placement", "recover", "eu", "--yes")

    federation.kill(WEST)
    rejoin_with_stores(federation, WEST)
    insist(federation, "placement", "recover", "eu", "--yes")

    await_voters(federation, "eu")
    for node in (WEST, CENTRAL, NORTH):
        assert insist(federation, "decrypt", *at(federation, node), stdin=late).stdout == b"late"


def add_placement(federation, name, *options, check=True):
    text = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    (federation.folder / "more.yaml").write_text(f"{text}  {name}: {{jurisdictions: [EU]}}\n", encoding="utf-8")
    federation.claviger("topology", "apply", "more.yaml", *options, check=check)


def forget_a_placement(federation, tmp_path):
    """Leaves eu-north with the only replica of the placement pay. Returns what it logs of that at a start."""
    grow_back(federation, tmp_path)
    add_placement(federation, "pay")
    federation.allow(placement="pay", tenant="acme", actions=["use", "manage", "read"])
    insist(federation, "key", "create", "pay/acme/card", *at(federation, NORTH))
    [group] = [row["group"] for row in federation.json("cluster", "status")["groups"] if row["name"] == "pay"]
    put_first_disk_back(federation, tmp_path)
    recover_from_west(federation, NORTH, CENTRAL)
    insist(federation, "placement", "recover", "eu", "--yes")
    shutil.rmtree(data_of(federation, CENTRAL))
    launch(federation, CENTRAL)
    bring_back(federation, NORTH)
    await_voters(federation, "eu")
    return f'kept for a recovery" raft.group={group}'


@pytest.mark.usefixtures("ciphertext")
def test_a_new_placement_works_beside_the_kept_replica_of_a_forgotten_one(federation, tmp_path):
    kept = forget_a_placement(federation, tmp_path)

    add_placement(federation, "web")

    federation.allow(placement="web", tenant="acme", actions=["use", "manage"])
    insist(federation, "key", "create", "web/acme/new")
    insist(federation, "encrypt", "web/acme/new", *at(federation, NORTH), stdin=b"new")
    log = restart_north(federation)
    wait_for("the replica is still stored", lambda: kept in log())


@pytest.mark.usefixtures("ciphertext")
def test_a_forgotten_replica_is_restored_into_a_new_placement_with_its_name(federation, tmp_path):
    forget_a_placement(federation, tmp_path)

    add_placement(federation, "pay")

    wait_for("the replica is a remnant", lambda: list(data_of(federation, NORTH).glob("remnants/pay/*/manifest")))
    federation.claviger("recover", "--yes")
    assert "card" in insist(federation, "key", "list", "pay/acme", *at(federation, NORTH)).text


def forget_a_move_to_the_spare_node(four, tmp_path):
    """Returns a ciphertext of a key that only the spare node's disk has."""
    grow_back(four, tmp_path)
    insist(four, "node", "replace", CENTRAL, "--with", SPARE)
    insist(four, "key", "create", "eu/acme/late")
    late = insist(four, "encrypt", "eu/acme/late", *at(four, SPARE), stdin=b"late").stdout
    put_first_disk_back(four, tmp_path)
    recover_from_west(four, NORTH, SPARE)
    return late


def test_a_forgotten_holder_is_neither_overlooked_nor_wiped(four, tmp_path):
    late = forget_a_move_to_the_spare_node(four, tmp_path)

    bring_back(four, SPARE)

    wait_for("the replica is kept", lambda: "keeps a replica of eu" in log_of(four, SPARE))
    await_refusal(four, "`claviger placement adopt eu` first", "placement", "recover", "eu", "--yes")
    assert SPARE in four.json("placement", "adopt", "eu", "--yes")["voters"]
    await_refusal(four, "there is nothing to adopt", "placement", "adopt", "eu", "--yes")
    shutil.rmtree(data_of(four, CENTRAL))
    shutil.rmtree(data_of(four, NORTH))
    launch(four, CENTRAL, NORTH)
    await_voters(four, "directory")
    four.kill(WEST)
    rejoin_with_stores(four, WEST)
    insist(four, "placement", "recover", "eu", "--yes")
    await_voters(four, "eu")
    assert insist(four, "decrypt", *at(four, WEST), stdin=late).stdout == b"late"


def test_the_federation_goes_on_from_a_forgotten_holder(four, tmp_path):
    late = forget_a_move_to_the_spare_node(four, tmp_path)
    launch(four, SPARE)
    await_fence(four, SPARE)
    four.kill(WEST)

    insist(four, "placement", "recover", "--directory", "--from-fenced", SPARE, "--yes", *at(four, SPARE))
    insist(four, "placement", "recover", "eu", "--yes")

    assert insist(four, "decrypt", stdin=late).stdout == b"late"
