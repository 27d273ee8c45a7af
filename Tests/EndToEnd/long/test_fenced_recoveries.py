"""`placement recover --from-fenced`, and the disks of the history that it abandons."""

import shutil

import pytest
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
    create_key,
    data_of,
    give_up_west_and_central,
    insist,
    launch,
    log_of,
    lose,
    name_custodians,
    rejoin_with_stores,
    release,
    replace_disk,
    start_with_learners,
    start_with_spare,
)

from local_federation import wait_for


@pytest.fixture
def four(start_federation, tmp_path):
    return start_with_spare(start_federation, tmp_path)


@pytest.fixture
def ciphertext(federation):
    """Of a key that every node has."""
    sealed = create_key(federation)
    insist(federation, "decrypt", *at(federation, NORTH), stdin=sealed)
    return sealed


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


def recover_from_west(federation, *others):
    """Lets eu-west learn of its fence, stops the other nodes, and returns the plan of the recovery from it."""
    launch(federation, WEST)
    await_fence(federation, WEST)
    federation.kill(*others)
    command = ["placement", "recover", "--directory", "--from-fenced", WEST, "--yes", *at(federation, WEST)]
    return insist(federation, *command).stderr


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


def grow_back(federation, tmp_path):
    """Recovers from eu-north, and gives the other two new disks. The first one of eu-west is set aside."""
    give_up_west_and_central(federation)
    shutil.move(data_of(federation, WEST), tmp_path / "first")
    shutil.rmtree(data_of(federation, CENTRAL))
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "eu")


def put_first_disk_back(federation, tmp_path):
    lose(federation, WEST)
    shutil.move(tmp_path / "first", data_of(federation, WEST))


def bring_back(federation, *nodes):
    launch(federation, *nodes)
    for node in nodes:
        await_fence(federation, node)
        insist(federation, "node", "rejoin", node, "--keep-stores", *at(federation, WEST)[:-1])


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
    [group] = [row["group"] for row in federation.json("cluster", "status")["groups"] if row["name"] == "pay"]
    put_first_disk_back(federation, tmp_path)
    recover_from_west(federation, NORTH, CENTRAL)
    insist(federation, "placement", "recover", "eu", "--yes")
    shutil.rmtree(data_of(federation, CENTRAL))
    launch(federation, CENTRAL)
    bring_back(federation, NORTH)
    await_voters(federation, "eu")
    return f'kept for a recovery" raft.group={group}'


def restart_north(federation):
    """Returns a function that reads what the node has logged since."""
    federation.kill(NORTH)
    written = len(log_of(federation, NORTH))
    launch(federation, NORTH)
    return lambda: log_of(federation, NORTH)[written:]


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
def test_a_forgotten_replica_outlasts_changes_of_a_new_placement_with_its_name(federation, tmp_path):
    kept = forget_a_placement(federation, tmp_path)
    add_placement(federation, "pay", "--wait", "5", check=False)
    wait_for("the replica is kept", lambda: "keeps a replica of pay" in log_of(federation, NORTH))

    federation.kill(NORTH)
    rejoin_with_stores(federation, NORTH)
    insist(federation, "encrypt", KEY, *at(federation, NORTH), stdin=b"back")
    await_voters(federation, "eu")

    log = restart_north(federation)
    wait_for("it is still kept", lambda: "keeps a replica of pay" in log())
    assert kept in log()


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
