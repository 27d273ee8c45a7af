"""Nodes that start at other addresses find each other, also those that have missed the moves."""

import re

import pytest
from disasters import CENTRAL, KEY, NORTH, WEST, at, create_key, insist, start_with_spare
from releases import released

from local_federation import ROOT, Federation, wait_for

# The release of one node; None stands for the programs under test.
RELEASES = pytest.mark.parametrize("release", [None, "0.3"])


@pytest.fixture
def start(start_federation, start_at_released_level, release):
    """A node of a release cannot run at today's feature level."""
    return start_at_released_level if release else start_federation


def with_other_port(federation: Federation, text: str, node: str) -> str:
    """Returns the topology with a new port for the node's peers."""
    moved, count = re.subn(rf"(name: {node},.*peerPort: )\d+", rf"\g<1>{federation.ports.reserve()}", text)
    assert count == 1
    return moved


def launch_with(federation: Federation, text: str, node: str, release: str | None = None) -> None:
    """Starts a node with a file of its own, and does not wait until it is ready."""
    file = federation.folder / f"{node}.yaml"
    file.write_text(text, encoding="utf-8")
    options = ["--daemon", str(released(release).folder / "clavigerd")] if release else []
    federation.claviger("local", "start", node, "--topology", str(file), "--timeout", "1", *options, check=False)


def await_registration(federation: Federation, node: str) -> None:
    """Waits until the directory has the addresses of the node's file."""

    def is_registered() -> bool:
        plan = federation.claviger("topology", "plan", f"{node}.yaml", check=False)
        return plan.code == 0 and "endpoint" not in plan.text

    wait_for(f"the directory knows where {node} is", is_registered)


@RELEASES
def test_a_node_that_has_missed_the_moves_of_all_others_is_told_where_they_are(start, release):
    federation = start(ROOT / "topology/three.yaml")
    create_key(federation)
    original = text = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    federation.kill(NORTH)
    for node in (WEST, CENTRAL):
        text = with_other_port(federation, text, node)
        federation.kill(node)
        launch_with(federation, text, node)
        await_registration(federation, node)
    insist(federation, "key", "create", f"{KEY}-later")
    sealed = insist(federation, "encrypt", f"{KEY}-later", stdin=b"later").stdout

    launch_with(federation, original, NORTH, release)

    assert insist(federation, "decrypt", *at(federation, NORTH), stdin=sealed).stdout == b"later"


@RELEASES
def test_two_voters_that_move_at_once_find_each_other_through_a_node_without_a_vote(start, tmp_path, release):
    federation = start_with_spare(start, tmp_path)
    original = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    federation.kill(WEST, CENTRAL, NORTH)

    launch_with(federation, with_other_port(federation, original, WEST), WEST, release)
    launch_with(federation, with_other_port(federation, original, CENTRAL), CENTRAL)

    insist(federation, "key", "create", f"{KEY}-later", *at(federation, WEST))
