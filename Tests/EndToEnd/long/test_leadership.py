"""`claviger leadership transfer` reports what became of the hand-over."""

import os
import signal

from local_federation import wait_for

NODES = ["eu-west", "eu-central", "eu-north"]


def a_follower(federation):
    leader = wait_for("the directory has a leader", lambda: federation.leader("directory"))
    return next(node for node in NODES if node != leader)


def transfer_to(federation, node):
    return federation.claviger("leadership", "transfer", "directory", "--to", node, check=False)


def test_the_successor_leads_when_the_command_says_done(federation):
    follower = a_follower(federation)
    # A leader refuses a successor that has not answered it yet.
    wait_for("the transfer is done", lambda: transfer_to(federation, follower).stdout == b"done\n")
    assert federation.leader("directory") == follower


def test_a_transfer_to_a_node_that_stands_still_fails(federation):
    follower = a_follower(federation)
    pid = next(node["pid"] for node in federation.json("local", "status") if node["node"] == follower)
    os.kill(pid, signal.SIGSTOP)
    try:
        result = transfer_to(federation, follower)
    finally:
        os.kill(pid, signal.SIGCONT)
    assert result.code == 1
    assert result.stdout == b""
