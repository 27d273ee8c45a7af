"""`placement recover --from-fenced`, and the disks of the history that it abandons."""

import shutil

import pytest
from abandoned_histories import bring_back, grow_back, put_first_disk_back, recover_from_west, restart_north
from disasters import (
    CENTRAL,
    KEY,
    LEARNERS,
    NORTH,
    SPARE,
    US,
    WEST,
    at,
    await_fence,
    await_refusal,
    await_voters,
    back_up,
    data_of,
    give_up_west_and_central,
    insist,
    launch,
    lose,
    name_custodians,
    release,
    start_with_learners,
)


def test_a_fenced_node_goes_on_only_when_the_survivor_is_gone_too(federation, ciphertext):
    give_up_west_and_central(federation)
    launch(federation, WEST)
    await_fence(federation, WEST)
    from_west = ["placement", "recover", "--directory", "--from-fenced", WEST, "--yes", *at(federation, WEST)]
    await_refusal(federation, f"node {NORTH} is running", *from_west)

    lose(federation, NORTH)
    plan = insist(federation, *from_west).stderr
    insist(federation, "placement", "recover", "eu", "--yes")

    assert "destroy the unused disks of all nodes" in plan
    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()


def test_a_node_that_saw_the_first_recovery_yields_to_the_second_and_fences_nobody(four):
    sealed = four.claviger("encrypt", KEY, stdin=b"kept").stdout
    give_up_west_and_central(four)
    # A plan reads the directory at a quorum, so the spare node knows of the fences afterwards.
    insist(four, "topology", "plan", "topology.yaml", *at(four, SPARE))
    recover_from_west(four, NORTH, SPARE)
    insist(four, "placement", "recover", "eu", "--yes")

    launch(four, SPARE)

    await_fence(four, SPARE)
    launch(four, NORTH)
    await_fence(four, NORTH)
    assert insist(four, "decrypt", *at(four, WEST), stdin=sealed).stdout == b"kept"


def test_a_learner_that_led_the_abandoned_directory_is_fenced(four):
    four.kill(WEST, CENTRAL, NORTH)
    insist(four, "placement", "recover", "--directory", "--yes")
    recover_from_west(four, SPARE)

    launch(four, SPARE)

    await_fence(four, SPARE)


def test_a_disk_that_joined_the_abandoned_history_is_fenced_and_fences_nobody(federation, ciphertext, tmp_path):
    grow_back(federation, tmp_path)
    put_first_disk_back(federation, tmp_path)
    assert "destroy the unused disks of all nodes" in recover_from_west(federation, NORTH, CENTRAL)
    insist(federation, "placement", "recover", "eu", "--yes")

    launch(federation, CENTRAL)

    await_fence(federation, CENTRAL)
    assert insist(federation, "decrypt", *at(federation, WEST), stdin=ciphertext).stdout == KEY.encode()


def test_a_placement_on_learners_alone_outlives_a_recovery_from_a_fenced_node(start_federation, tmp_path):
    federation = start_with_learners(start_federation, tmp_path, US)
    federation.allow(placement="us", tenant="acme", actions=["use", "manage"])
    federation.kill(WEST, CENTRAL)
    insist(federation, "placement", "recover", "--directory", "--yes")
    insist(federation, "key", "create", "us/acme/late")
    sealed = insist(federation, "encrypt", "us/acme/late", stdin=b"late").stdout
    recover_from_west(federation, NORTH, *LEARNERS)

    bring_back(federation, *LEARNERS)
    insist(federation, "placement", "recover", "us", "--yes")

    await_voters(federation, "us")
    assert insist(federation, "decrypt", stdin=sealed).stdout == b"late"


@pytest.mark.usefixtures("ciphertext")
def test_a_restore_takes_the_backup_of_the_present_history_over_a_longer_abandoned_one(federation):
    name_custodians(federation)
    insist(federation, "key", "create", "eu/acme/known", *at(federation, WEST))
    give_up_west_and_central(federation)
    for _ in range(3):
        # Each start of the only voter raises the term.
        restart_north(federation)
        insist(federation, "key", "rotate", KEY)
    back_up(federation)
    recover_from_west(federation, NORTH)
    insist(federation, "placement", "recover", "eu", "--yes")
    insist(federation, "key", "create", "eu/acme/late")
    late = insist(federation, "encrypt", "eu/acme/late", stdin=b"late").stdout
    back_up(federation)

    federation.kill(WEST)
    for node in (WEST, CENTRAL, NORTH):
        shutil.rmtree(data_of(federation, node))
    launch(federation, WEST, CENTRAL, NORTH)
    insist(federation, "topology", "apply", "topology.yaml")
    insist(federation, *release(federation, WEST), "--yes")

    assert insist(federation, "decrypt", stdin=late).stdout == b"late"


def test_a_kept_replica_that_is_behind_hands_over_the_only_copy_of_an_epoch_key(federation, ciphertext, tmp_path):
    secrets = data_of(federation, NORTH) / "secrets"
    shutil.copytree(secrets, tmp_path / "earlier")
    insist(federation, "placement", "turnover", "eu", "--wait")
    federation.kill(WEST)
    insist(federation, "key", "create", "eu/acme/late", *at(federation, NORTH))
    federation.kill(CENTRAL, NORTH)
    # This stands for a holder that could not store the new key.
    shutil.copytree(tmp_path / "earlier", secrets, dirs_exist_ok=True)
    launch(federation, NORTH)
    insist(federation, "placement", "recover", "--directory", "--yes")
    await_refusal(federation, "no survivor has the key", "placement", "recover", "eu", "--yes")
    launch(federation, WEST)
    await_fence(federation, WEST)
    insist(federation, "node", "rejoin", WEST, "--keep-stores")

    insist(federation, "placement", "recover", "eu", "--yes")

    assert insist(federation, "decrypt", *at(federation, NORTH), stdin=ciphertext).stdout == KEY.encode()
