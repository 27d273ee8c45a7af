"""What becomes of the stores of fenced nodes, and of clients that meet them."""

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
    lose,
)

LATE = "eu/acme/late"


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


def test_a_fenced_node_goes_on_only_when_the_survivor_is_gone_too(federation, ciphertext):
    give_up_west_and_central(federation)
    launch(federation, WEST)
    await_fence(federation, WEST)
    from_west = ["placement", "recover", "--directory", "--from-fenced", WEST, "--yes", *at(federation, WEST)]
    await_refusal(federation, f"node {NORTH} runs", *from_west)

    lose(federation, NORTH)
    insist(federation, *from_west)
    insist(federation, "placement", "recover", "eu", "--yes")

    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()
