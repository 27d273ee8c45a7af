"""What becomes of the stores of fenced nodes, and of clients that meet them."""

import shutil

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
    replace_disk,
    start_with_spare,
)

from local_federation import ROOT, wait_for

LATE = "eu/acme/late"


@pytest.fixture
def four(start_federation, tmp_path):
    return start_with_spare(start_federation, tmp_path)


@pytest.fixture
def ciphertext(federation):
    """Of a key that every node has."""
    sealed = create_key(federation)
    insist(federation, "decrypt", *at(federation, NORTH), stdin=sealed)
    return sealed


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

    insist(federation, "node", "rejoin", WEST)
    insist(federation, "node", "rejoin", WEST, "--keep-stores", *at(federation, asked))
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


def set_up_again(federation, node, kept):
    """Loses all disks but that of one node, which is set aside. Returns a ciphertext of the new federation."""
    federation.kill(node)
    shutil.move(data_of(federation, node), kept)
    lose(federation, *(other for other in federation.states() if other != node))
    federation.claviger("local", "up", "--topology", "topology.yaml")
    return create_key(federation)


def check_that_only_the_earlier_disk_is_refused(federation, earlier):
    """Sets the federation up again, and starts eu-north with its disk from before."""
    others = [node for node in federation.states() if node != NORTH]
    sealed = set_up_again(federation, NORTH, earlier)
    lose(federation, NORTH)
    shutil.move(earlier, data_of(federation, NORTH))
    written = {node: len(log_of(federation, node)) for node in others}

    launch(federation, NORTH)

    def turned_away(asked):
        lines = federation.claviger("doctor", *at(federation, asked)[:-1], check=False).text.splitlines()
        if any("is fenced" in line for line in lines):
            return None
        return [line.split()[2] for line in lines if "but is turned away" in line]

    for node in others:
        wait_for(f"{node} is refused", lambda node=node: "Refused by" in log_of(federation, node)[written[node] :])
    wait_for("only the earlier disk is blamed", lambda: turned_away(WEST) == turned_away(NORTH) == [NORTH])
    assert [node for node, state in federation.states().items() if state == "running"] == others

    federation.kill(*others)
    federation.start(*others)
    assert insist(federation, "decrypt", *at(federation, CENTRAL), stdin=sealed).stdout == KEY.encode()
    replace_disk(federation, NORTH)


@pytest.mark.usefixtures("ciphertext")
@pytest.mark.parametrize("replaced", [(), (NORTH,), (WEST, CENTRAL, NORTH)], ids=["none", "own", "all"])
def test_a_disk_of_an_earlier_federation_does_not_discredit_the_other_nodes(federation, tmp_path, replaced):
    for node in replaced:
        replace_disk(federation, node)
    check_that_only_the_earlier_disk_is_refused(federation, tmp_path / "earlier")


def test_a_removal_fences_the_removed_disk_and_no_node_of_a_later_federation(four, tmp_path):
    four.kill(SPARE)
    insist(four, "node", "remove", SPARE)

    launch(four, SPARE)

    await_fence(four, SPARE)
    check_that_only_the_earlier_disk_is_refused(four, tmp_path / "earlier")


def test_an_empty_disk_that_met_an_earlier_federation_joins_and_fences_nobody(four, tmp_path):
    for node in (CENTRAL, SPARE):
        replace_disk(four, node)
    sealed = set_up_again(four, SPARE, tmp_path / "earlier")
    four.kill(SPARE)
    shutil.move(data_of(four, SPARE), tmp_path / "present")
    shutil.move(tmp_path / "earlier", data_of(four, SPARE))
    launch(four, SPARE)
    lose(four, CENTRAL)
    written = len(log_of(four, CENTRAL))
    launch(four, CENTRAL)
    insist(four, "node", "rejoin", CENTRAL)

    def has_met_the_earlier_disk():
        lines = log_of(four, CENTRAL)[written:].partition("rejoining as the next")[2].splitlines()
        return any("Refused by" in line and SPARE in line for line in lines)

    wait_for("the next incarnation meets the earlier disk", has_met_the_earlier_disk)
    lose(four, SPARE)

    assert insist(four, "decrypt", *at(four, CENTRAL), stdin=sealed).stdout == KEY.encode()
    shutil.move(tmp_path / "present", data_of(four, SPARE))
    four.start(SPARE)
    insist(four, "doctor")


def test_a_learner_whose_directory_halts_comes_back_as_the_doctor_advises(four):
    four.kill(NORTH)
    for number in range(30):
        insist(four, "ca", "revoke", "--uri", f"spiffe://claviger.local/operator/gone{number}", *at(four, SPARE))
    four.kill(WEST, CENTRAL, SPARE)
    launch(four, NORTH)
    insist(four, "placement", "recover", "--directory", "--yes")
    launch(four, SPARE)
    advice = f"'claviger node rejoin {SPARE} --keep-stores', and start it"
    wait_for("the halt is found", lambda: advice in " ".join(four.claviger("doctor", check=False).text.split()))

    four.kill(SPARE)
    insist(four, "node", "rejoin", SPARE)
    insist(four, "node", "rejoin", SPARE, "--keep-stores")
    launch(four, SPARE)

    insist(four, "ca", "revoke", "--uri", "spiffe://claviger.local/operator/gone0", *at(four, SPARE))
