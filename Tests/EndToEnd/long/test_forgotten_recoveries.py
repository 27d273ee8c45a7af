"""The directory is recovered from a node that has missed an earlier recovery or a rejoin."""

import pytest
from disasters import (
    APP,
    CENTRAL,
    KEY,
    LEARNERS,
    NORTH,
    SPARE,
    WEST,
    at,
    await_fence,
    await_refusal,
    await_voters,
    create_key,
    data_of,
    insist,
    issue,
    launch,
    log_of,
    lose,
    recover,
    replace_disk,
    start_with_spare,
)

from local_federation import ROOT, Federation, Programs, wait_for


def recover_without_north(federation):
    """Loses eu-central too, and lets it return with an empty disk."""
    federation.kill(NORTH)
    lose(federation, CENTRAL)
    recover(federation, "eu")
    launch(federation, CENTRAL)
    insist(federation, "encrypt", KEY, *at(federation, CENTRAL), stdin=b"back")


def test_the_later_recovery_fences_the_nodes_of_the_earlier_one(start_federation):
    three = start_federation(ROOT / "topology/three.yaml")
    sealed = create_key(three)
    insist(three, "decrypt", *at(three, NORTH), stdin=sealed)
    recover_without_north(three)
    three.kill(WEST, CENTRAL)
    launch(three, NORTH)
    recover(three, "eu")
    insist(three, "key", "disable", KEY)

    launch(three, CENTRAL, WEST)

    for node in (CENTRAL, WEST):
        await_fence(three, node)
        await_refusal(three, "fenced", "decrypt", *at(three, node), stdin=sealed)
    assert "this node is fenced" not in log_of(three, NORTH)
    lose(three, WEST, CENTRAL)
    launch(three, WEST, CENTRAL)
    await_voters(three, "eu")
    await_refusal(three, "disabled", "decrypt", *at(three, CENTRAL), stdin=sealed)


def test_learners_of_the_earlier_recovery_rejoin_with_their_keys_and_learn_of_revocations(six):
    recover_without_north(six)
    six.allow(placement="us", tenant="acme", actions=["use", "manage"])
    insist(six, "key", "create", "us/acme/late")
    sealed = insist(six, "encrypt", "us/acme/late", stdin=b"late").stdout
    expect_revocation(six, "early")
    six.kill(*LEARNERS)
    lose(six, WEST, CENTRAL)
    launch(six, NORTH)
    recover(six, "eu")
    launch(six, WEST, CENTRAL)
    await_voters(six, "directory")

    launch(six, *LEARNERS)
    for node in LEARNERS:
        await_fence(six, node)
        insist(six, "node", "rejoin", node, "--keep-stores", *at(six, NORTH))
    insist(six, "placement", "recover", "us", "--yes")

    await_voters(six, "us")
    assert insist(six, "decrypt", stdin=sealed).stdout == b"late"
    six.kill(NORTH)
    expect_revocation(six, "late")


def expect_revocation(six, name):
    issue(six, f"{APP}-{name}", name)
    insist(six, "ca", "revoke", "--uri", f"{APP}-{name}")
    for node in LEARNERS:
        caller = ["--endpoint", six.endpoints()[node], "--identity", name, "--only"]
        await_refusal(six, "revoked", "encrypt", "us/acme/late", *caller, stdin=b"late")


def test_a_disk_whose_rejoin_was_forgotten_is_fenced(six):
    survivor, *others = LEARNERS
    six.kill(survivor)
    replace_disk(six, CENTRAL)
    six.kill(WEST, CENTRAL, NORTH, *others)
    launch(six, survivor)
    recover(six)

    launch(six, CENTRAL)

    await_fence(six, CENTRAL)


@pytest.fixture
def released_four(tmp_path):
    """Runs the programs of 0.2, whose recoveries leave no lineage."""
    with Federation(Programs(ROOT / ".build/released/b57767f/bin")) as federation:

        def start(topology):
            federation.up(topology)
            return federation

        yield start_with_spare(start, tmp_path)


def launch_until(federation, node, words):
    """Starts a node, and waits for a new line with these words in its log."""
    earlier = log_of(federation, node).count(words)
    launch(federation, node)
    wait_for(f"{node} logs '{words}'", lambda: log_of(federation, node).count(words) > earlier)


def rejoin_in_turn(four):
    """The new disk of eu-north meets no disk of the first incarnation of eu-west."""
    launch_until(four, WEST, "rejoining as the next incarnation")
    launch(four, NORTH)


def rejoin_after_meeting(four):
    """The new disk of eu-north takes the empty disk of eu-west for that of the first incarnation.

    A node forgets whom it has met when it takes its next incarnation, so the meeting has to come after that, and before
    it has a directory. A missing passphrase stops it between the two.
    """
    passphrase = four.directory / "nodes" / NORTH / "seal.passphrase"
    four.kill(CENTRAL, SPARE)
    launch_until(four, NORTH, "node started")
    hidden = passphrase.rename(four.folder / "passphrase")
    launch(four, CENTRAL, SPARE)
    wait_for(f"{NORTH} has its next incarnation", (data_of(four, NORTH) / "seat").exists)
    wait_for(f"{NORTH} stops without its passphrase", lambda: four.states()[NORTH] == "dead")
    four.kill(CENTRAL, SPARE)
    hidden.rename(passphrase)
    launch(four, WEST)
    launch_until(four, NORTH, f"Peer connected peer.id={WEST}")
    launch(four, CENTRAL, SPARE)


@pytest.mark.parametrize(("rejoin", "reason"), [(rejoin_in_turn, "fenced"), (rejoin_after_meeting, "replaced-disk")])
def test_the_latest_keys_return_after_two_survivors_have_fenced_each_other(released_four, programs, rejoin, reason):
    four = released_four
    four.kill(NORTH)
    lose(four, CENTRAL)
    recover(four, "eu")
    launch(four, CENTRAL)
    await_voters(four, "directory", 2)
    insist(four, "key", "create", "eu/acme/late")
    late = insist(four, "encrypt", "eu/acme/late", stdin=b"late").stdout
    four.kill(WEST, CENTRAL, SPARE)
    four.programs = programs
    launch(four, NORTH)
    recover(four)
    launch(four, WEST)
    await_fence(four, WEST)
    launch(four, CENTRAL, SPARE)
    await_fence(four, NORTH)

    recover(four)
    four.kill(WEST)
    disk = data_of(four, WEST).rename(four.folder / "set-aside")
    lose(four, NORTH)
    rejoin(four)
    await_voters(four, "directory")
    insist(four, "federation", "upgrade")
    lose(four, WEST)
    disk.rename(data_of(four, WEST))
    launch_until(four, WEST, f'peer.id={NORTH} reason="{reason}')
    insist(four, "node", "rejoin", WEST)
    await_refusal(four, "ask an older node", "node", "rejoin", WEST, "--keep-stores", *at(four, NORTH))
    insist(four, "node", "rejoin", WEST, "--keep-stores", *at(four, SPARE))
    insist(four, "placement", "recover", "eu", "--yes")

    assert insist(four, "decrypt", stdin=late).stdout == b"late"


def test_a_node_that_only_an_abandoned_recovery_has_fenced_returns_with_its_stores(six):
    absent = LEARNERS[0]
    six.kill(CENTRAL, NORTH, absent, LEARNERS[1])
    recover(six, "us")
    six.kill(WEST, LEARNERS[2])
    launch(six, NORTH)
    recover(six)
    six.kill(NORTH)
    launch(six, WEST, absent)
    await_fence(six, absent)
    six.kill(WEST)
    launch(six, NORTH)

    await_refusal(
        six, "an abandoned recovery has fenced it", "node", "rejoin", absent, "--keep-stores", *at(six, NORTH)
    )
    insist(six, "node", "rejoin", absent, *at(six, NORTH))
    insist(six, "node", "rejoin", absent, "--keep-stores", *at(six, NORTH))

    insist(six, "placement", "recover", "us", "--yes")
    assert absent in six.json("placement", "show", "us")["leader"]
