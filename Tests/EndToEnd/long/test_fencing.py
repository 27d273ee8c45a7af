"""Nodes that a recovery gave up come back with their old disks."""

from disasters import CENTRAL, KEY, NORTH, WEST, at, await_fence, await_refusal, create_key, insist, launch


def test_fenced_nodes_serve_nothing_even_after_a_restart_without_the_survivor(federation):
    ciphertext = create_key(federation)
    insist(federation, "decrypt", *at(federation, NORTH), stdin=ciphertext)
    federation.kill(WEST, CENTRAL)
    insist(federation, "placement", "recover", "--directory", "--yes")
    insist(federation, "placement", "recover", "eu", "--yes")
    insist(federation, "key", "disable", KEY)

    launch(federation, WEST, CENTRAL)

    for node in (WEST, CENTRAL):
        await_refusal(federation, "fenced", "decrypt", *at(federation, node), stdin=ciphertext)
        await_fence(federation, node)
    federation.kill(WEST, CENTRAL, NORTH)
    launch(federation, WEST, CENTRAL)
    await_refusal(federation, "fenced", "decrypt", *at(federation, WEST), stdin=ciphertext)
    await_refusal(federation, "fenced", "key", "create", "eu/acme/ghost", *at(federation, CENTRAL))
