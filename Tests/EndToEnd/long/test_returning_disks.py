"""What becomes of the stores of fenced nodes, and of clients that meet them."""

import os
import shutil
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from disasters import (
    CENTRAL,
    KEY,
    NORTH,
    SPARE,
    WEST,
    at,
    await_fence,
    await_refusal,
    await_voters,
    create_key,
    data_of,
    give_up_west_and_central,
    insist,
    launch,
    log_of,
    lose,
)

from local_federation import ROOT, wait_for
from local_federation.nodes import running_pid
from local_federation.waiting import PATIENCE_SECONDS

LATE = "eu/acme/late"


@pytest.mark.usefixtures("ciphertext")
def test_a_placement_is_recovered_from_the_store_of_a_fenced_node_that_is_ahead(federation):
    federation.kill(NORTH)
    insist(federation, "key", "create", LATE)
    late = insist(federation, "encrypt", LATE, *at(federation, WEST), stdin=b"late").stdout
    federation.kill(WEST)
    lose(federation, CENTRAL)
    launch(federation, NORTH)
    insist(federation, "placement", "recover", "--directory", "--yes")
    launch(federation, WEST)
    await_fence(federation, WEST)
    await_refusal(federation, f"rejoin {WEST} --keep-stores", "placement", "recover", "eu", "--dry-run")

    federation.claviger("node", "rejoin", WEST, "--keep-stores")
    insist(federation, "placement", "recover", "eu", "--yes")

    assert insist(federation, "decrypt", stdin=late).stdout == b"late"
    launch(federation, CENTRAL)
    await_voters(federation, "eu")
    for node in (CENTRAL, NORTH):
        assert insist(federation, "decrypt", *at(federation, node), stdin=late).stdout == b"late"


# Only eu-north has met the disk before.
@pytest.mark.parametrize("asked", [NORTH, CENTRAL])
@pytest.mark.usefixtures("ciphertext")
def test_a_disk_returns_after_its_node_has_run_on_an_empty_one(federation, asked):
    federation.kill(NORTH)
    insist(federation, "key", "create", LATE)
    late = insist(federation, "encrypt", LATE, *at(federation, WEST), stdin=b"late").stdout
    federation.kill(WEST)
    disk = data_of(federation, WEST).rename(federation.folder / "set-aside")
    lose(federation, CENTRAL)
    launch(federation, NORTH)
    insist(federation, "placement", "recover", "--directory", "--yes")
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "directory")
    lose(federation, WEST)
    disk.rename(data_of(federation, WEST))
    launch(federation, WEST)
    await_fence(federation, WEST)

    federation.claviger("node", "rejoin", WEST, "--keep-stores", *at(federation, asked))
    insist(federation, "placement", "recover", "eu", "--yes")

    assert insist(federation, "decrypt", stdin=late).stdout == b"late"


@pytest.mark.usefixtures("ciphertext")
def test_an_empty_holder_does_not_deny_what_a_survivor_has(federation):
    lose(federation, WEST, CENTRAL)
    insist(federation, "placement", "recover", "--directory", "--yes")
    launch(federation, WEST, CENTRAL)

    for command in (["list", "eu/acme"], ["create", LATE]):
        await_refusal(federation, "placement eu is being set up", "key", *command, *at(federation, WEST))
    assert "orders" in federation.claviger("key", "list", "eu/acme").text


@pytest.mark.usefixtures("ciphertext")
def test_a_recovery_gives_up_only_the_former_incarnation_of_a_node_that_is_back(federation):
    lose(federation, WEST, CENTRAL)
    insist(federation, "placement", "recover", "--directory", "--yes")
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "directory")

    plan = insist(federation, "placement", "recover", "eu", "--dry-run")

    assert f"the former {WEST}, the former {CENTRAL} are given up" in plan.text + plan.stderr


def test_a_placement_is_recovered_while_a_survivor_has_a_new_disk_without_a_vote(federation, ciphertext):
    lose(federation, CENTRAL)
    earlier = len(log_of(federation, CENTRAL))
    west = running_pid(federation.directory / "nodes" / WEST)
    launch(federation, CENTRAL)

    # The new disk gets its vote milliseconds after its rows, so neither `wait_for` nor a command is quick enough.
    with ThreadPoolExecutor() as pool:
        pool.submit(federation.claviger, "node", "rejoin", CENTRAL, check=False)
        deadline = time.monotonic() + PATIENCE_SECONDS
        while "snapshot installed raft.group=2" not in log_of(federation, CENTRAL)[earlier:]:
            assert time.monotonic() < deadline, f"{CENTRAL} has not got the rows"
            time.sleep(0.002)
        os.kill(west, signal.SIGKILL)

    def can_write() -> bool:
        federation.claviger("recover", "--yes", check=False)
        return federation.claviger("key", "rotate", KEY, "--timeout", "3", check=False).code == 0

    wait_for("the placement takes writes again", can_write)
    insist(federation, "decrypt", *at(federation, CENTRAL), stdin=ciphertext)


def test_fenced_nodes_that_keep_their_stores_take_the_recovered_history(federation, ciphertext):
    give_up_west_and_central(federation)
    insist(federation, "key", "disable", KEY)
    launch(federation, WEST, CENTRAL)

    for node in (WEST, CENTRAL):
        federation.claviger("node", "rejoin", node, "--keep-stores")

    for node in (WEST, CENTRAL):
        await_refusal(federation, "disabled", "decrypt", *at(federation, node), stdin=ciphertext)
    await_voters(federation, "eu")
    await_voters(federation, "directory")


def test_fenced_nodes_come_back_one_by_one_when_their_stores_are_removed(federation, ciphertext):
    give_up_west_and_central(federation)
    launch(federation, WEST, CENTRAL)
    for node in (WEST, CENTRAL):
        await_fence(federation, node)

    for count, node in enumerate((WEST, CENTRAL), start=2):
        federation.kill(node)
        shutil.rmtree(federation.directory / "nodes" / node / "data/store")
        launch(federation, node)
        await_voters(federation, "directory", count)

    await_voters(federation, "eu")
    assert insist(federation, "decrypt", *at(federation, WEST), stdin=ciphertext).stdout == KEY.encode()


def test_a_second_survivor_follows_the_recovery_while_the_lost_nodes_stay_away(start_federation):
    federation = start_federation(ROOT / "topology/five.yaml")
    sealed = create_key(federation)
    survivors = ("eu-south", "eu-east")
    for node in survivors:
        insist(federation, "decrypt", *at(federation, node), stdin=sealed)
    federation.kill(WEST, CENTRAL, NORTH)
    insist(federation, "placement", "recover", "--directory", "--yes")
    insist(federation, "placement", "recover", "eu", "--yes")
    insist(federation, "key", "disable", KEY)

    def says_disabled(node):
        return "disabled" in federation.claviger("decrypt", *at(federation, node), stdin=sealed, check=False).stderr

    wait_for("both survivors know of the disabling", lambda: all(map(says_disabled, survivors)))
    assert "no majority" not in federation.claviger("federation", "status", check=False).text


@pytest.mark.usefixtures("ciphertext")
def test_a_wiped_epoch_key_that_returns_with_an_old_copy_of_a_disk_is_a_violation(federation, tmp_path):
    data = federation.directory / "nodes" / NORTH / "data"
    federation.kill(NORTH)
    shutil.copytree(data, tmp_path / "copy", ignore=shutil.ignore_patterns("*.sock"))
    federation.start(NORTH)
    insist(federation, "placement", "turnover", "eu", "--wait")
    federation.claviger("placement", "verify")

    lose(federation, NORTH)
    shutil.copytree(tmp_path / "copy", data)
    launch(federation, NORTH)

    def is_found():
        result = federation.claviger("placement", "verify", "--allow-unreachable", check=False)
        return result.code == 1 and f"{NORTH} holds epoch keys of 'eu' that count as wiped (1)" in result.text

    wait_for("the epoch key is found", is_found)

    lose(federation, NORTH)
    launch(federation, NORTH)
    insist(federation, "node", "rejoin", NORTH)
    await_voters(federation, "eu")
    insist(federation, "placement", "verify")


@pytest.mark.parametrize("by_hand", [False, True])
def test_a_learner_whose_directory_halts_comes_back(four, by_hand):
    four.kill(NORTH)
    for number in range(30):
        insist(four, "ca", "revoke", "--uri", f"spiffe://claviger.local/operator/gone{number}", *at(four, SPARE))
    four.kill(WEST, CENTRAL, SPARE)
    launch(four, NORTH)
    insist(four, "placement", "recover", "--directory", "--yes")
    launch(four, SPARE)
    advice = f"keep the disk of {SPARE}, and run 'claviger recover'"
    wait_for("the halt is found", lambda: advice in " ".join(four.claviger("doctor", check=False).text.split()))

    if by_hand:
        four.kill(SPARE)
        insist(four, "node", "rejoin", SPARE)
        insist(four, "node", "rejoin", SPARE, "--keep-stores")
        launch(four, SPARE)
    else:
        # The command goes on waiting for the two nodes that are down.
        assert four.claviger("recover", "--yes", check=False).code == 3

    insist(four, "ca", "revoke", "--uri", "spiffe://claviger.local/operator/gone0", *at(four, SPARE))
