"""What becomes of the stores of fenced nodes, and of clients that meet them."""

import shutil

import pytest
from disasters import (
    CENTRAL,
    KEY,
    NORTH,
    WEST,
    at,
    await_fence,
    await_refusal,
    await_voters,
    create_key,
    insist,
    launch,
    log_of,
    lose,
)

from local_federation import ROOT, wait_for

LATE = "eu/acme/late"
SPARE = "spare"


@pytest.fixture
def four(start_federation, tmp_path):
    """Three holders with a key, and a spare node that has no vote."""
    spare = f"  - {{name: {SPARE}, number: 4, region: eu-west, host: 127.0.0.1, "
    spare += "peerPort: 7404, apiPort: 7504, metricsPort: 7604}\n"
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    (tmp_path / "four.yaml").write_text(text.replace("\ndirectory:", f"{spare}\ndirectory:"), encoding="utf-8")
    federation = start_federation(tmp_path / "four.yaml")
    insist(federation, "decrypt", *at(federation, NORTH), stdin=create_key(federation))
    return federation


@pytest.fixture
def ciphertext(federation):
    """Of a key that every node has."""
    sealed = create_key(federation)
    insist(federation, "decrypt", *at(federation, NORTH), stdin=sealed)
    return sealed


def give_up_west_and_central(federation):
    federation.kill(WEST, CENTRAL)
    insist(federation, "placement", "recover", "--directory", "--yes")
    insist(federation, "placement", "recover", "eu", "--yes")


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


def test_a_fenced_node_goes_on_only_when_the_survivor_is_gone_too(federation, ciphertext):
    give_up_west_and_central(federation)
    launch(federation, WEST)
    await_fence(federation, WEST)
    from_west = ["placement", "recover", "--directory", "--from-fenced", WEST, "--yes", *at(federation, WEST)]
    await_refusal(federation, f"node {NORTH} is running", *from_west)

    lose(federation, NORTH)
    insist(federation, *from_west)
    insist(federation, "placement", "recover", "eu", "--yes")

    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()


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


def replace_disk(federation, node):
    lose(federation, node)
    launch(federation, node)
    insist(federation, "node", "rejoin", node)
    wait_for(f"{node} is ready", lambda: federation.states()[node] == "running")
    await_voters(federation, "directory")
    await_voters(federation, "eu")


def data_of(federation, node):
    return federation.directory / "nodes" / node / "data"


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


def test_a_disk_that_joined_the_abandoned_history_is_fenced_and_fences_nobody(federation, ciphertext, tmp_path):
    give_up_west_and_central(federation)
    shutil.move(data_of(federation, WEST), tmp_path / "first")
    shutil.rmtree(data_of(federation, CENTRAL))
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "eu")
    lose(federation, WEST)
    shutil.move(tmp_path / "first", data_of(federation, WEST))
    assert "destroy such disks" in recover_from_west(federation, NORTH, CENTRAL)
    insist(federation, "placement", "recover", "eu", "--yes")

    launch(federation, CENTRAL)

    await_fence(federation, CENTRAL)
    assert insist(federation, "decrypt", *at(federation, WEST), stdin=ciphertext).stdout == KEY.encode()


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


def test_a_placement_on_learners_alone_outlives_a_recovery_from_a_fenced_node(start_federation, tmp_path):
    learners = ["us-4", "us-5", "us-6"]
    nodes = "".join(
        f"  - {{name: us-{n}, number: {n}, region: us, host: 127.0.0.1, "
        f"peerPort: 740{n}, apiPort: 750{n}, metricsPort: 760{n}}}\n"
        for n in (4, 5, 6)
    )
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    text = text.replace("regions:\n", "regions:\n  us: {cloud: aws, jurisdictions: [US]}\n")
    text = text.replace("\ndirectory:", f"{nodes}\ndirectory:")
    text += "  us: {jurisdictions: [US], replicas: 3, survive: node}\n"
    (tmp_path / "six.yaml").write_text(text, encoding="utf-8")
    federation = start_federation(tmp_path / "six.yaml")
    federation.allow(placement="us", tenant="acme", actions=["use", "manage"])
    federation.kill(WEST, CENTRAL)
    insist(federation, "placement", "recover", "--directory", "--yes")
    insist(federation, "key", "create", "us/acme/late")
    sealed = insist(federation, "encrypt", "us/acme/late", stdin=b"late").stdout
    recover_from_west(federation, NORTH, *learners)
    launch(federation, *learners)

    for node in learners:
        await_fence(federation, node)
        insist(federation, "node", "rejoin", node, "--keep-stores")
    insist(federation, "placement", "recover", "us", "--yes")

    await_voters(federation, "us")
    assert insist(federation, "decrypt", stdin=sealed).stdout == b"late"
