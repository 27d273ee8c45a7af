"""What the command line shows when nodes die and come back."""

from local_federation import wait_for


def test_a_restarted_leader_serves_a_key_that_was_created_while_it_was_dead(federation):
    federation.allow(placement="eu", tenant="acme", actions=["use", "manage"])
    leader = wait_for("the placement has a leader", lambda: federation.leader("eu"))
    federation.kill(leader)
    assert federation.states()[leader] == "dead"
    wait_for("another node leads", lambda: federation.leader("eu") not in (None, leader))
    federation.claviger("key", "create", "eu/acme/orders")
    ciphertext = federation.claviger("encrypt", "eu/acme/orders", stdin=b"order 7").stdout

    federation.start(leader)

    identity = federation.directory / "identities/admin"
    at_that_node = ["--endpoint", federation.endpoints()[leader], "--identity", str(identity), "--only"]
    assert federation.claviger("decrypt", *at_that_node, stdin=ciphertext).stdout == b"order 7"
