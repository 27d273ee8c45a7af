"""A disk returns from an earlier federation that had the same topology."""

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
    create_key,
    data_of,
    insist,
    launch,
    log_of,
    lose,
    replace_disk,
)

from local_federation import wait_for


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
