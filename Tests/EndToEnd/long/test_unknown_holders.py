"""A placement is recovered from a log that does not know some of its holders."""

import pytest
from disasters import (
    CENTRAL,
    LEARNERS,
    NORTH,
    WEST,
    at,
    await_fence,
    await_refusal,
    await_voters,
    insist,
    launch,
    log_of,
    lose,
    start_with_learners,
)

from local_federation import wait_for

KEY = "us/acme/orders"
BEFORE = "servePlaintextAt: [EU], regions: [eu-west, eu-central, eu-north]"
AFTER = "regions: [eu-north, us]"
PLACEMENT = f"  us: {{jurisdictions: [EU, US], survive: node, {BEFORE}}}\n"


@pytest.fixture
def six(start_federation, tmp_path):
    federation = start_with_learners(start_federation, tmp_path, PLACEMENT)
    federation.allow(placement="us", tenant="acme", actions=["use", "manage", "destroy", "read"])
    insist(federation, "key", "create", KEY)
    return federation


def move_without_north(six):
    """Replaces the two other holders while eu-north is away. Returns their successors, which are down by then."""
    six.kill(NORTH)
    text = (six.folder / "topology.yaml").read_text(encoding="utf-8")
    (six.folder / "moved.yaml").write_text(text.replace(BEFORE, AFTER), encoding="utf-8")
    insist(six, "topology", "apply", "moved.yaml", "--yes")
    group = next(row for row in six.json("cluster", "status")["groups"] if row["name"] == "us")
    successors = [replica["node"] for replica in group["replicas"] if replica["node"] in LEARNERS]
    assert len(successors) == 2
    six.kill(*successors)
    return successors


@pytest.mark.parametrize("former_holders_run", [True, False])
def test_a_voter_that_missed_a_move_has_the_new_holders_fenced(six, former_holders_run):
    sealed = insist(six, "encrypt", KEY, *at(six, NORTH), stdin=b"order").stdout
    successors = move_without_north(six)
    launch(six, NORTH)
    if former_holders_run:
        advice = f"bring back {', '.join(successors)} with their disks"
        wait_for("the doctor names the new holders", lambda: advice in six.claviger("doctor", check=False).text)
    else:
        six.kill(WEST, CENTRAL)
        insist(six, "placement", "recover", "--directory", "--yes")

    insist(six, "placement", "recover", "us", "--yes")

    assert insist(six, "decrypt", *at(six, NORTH), stdin=sealed).stdout == b"order"
    insist(six, "key", "disable", KEY, *at(six, NORTH))
    launch(six, *successors)
    for node in successors:
        await_fence(six, node)
    lose(six, *successors)
    launch(six, *successors)
    await_voters(six, "us")
    for node in successors:
        await_refusal(six, "disabled", "decrypt", *at(six, node), stdin=sealed)


def test_a_former_holder_with_the_only_replica_recovers_the_placement_and_leaves(six):
    sealed = insist(six, "encrypt", KEY, *at(six, NORTH), stdin=b"order").stdout
    six.kill(NORTH)
    text = (six.folder / "topology.yaml").read_text(encoding="utf-8")
    moved = text.replace(BEFORE, "servePlaintextAt: [US], regions: [us]")
    (six.folder / "moved.yaml").write_text(moved, encoding="utf-8")
    six.claviger("topology", "apply", "moved.yaml", "--yes", "--wait", "5", check=False)
    wait_for("the others have wiped", lambda: all("epoch keys wiped" in log_of(six, node) for node in (WEST, CENTRAL)))
    lose(six, *LEARNERS)
    launch(six, NORTH)

    insist(six, "placement", "recover", "us", "--yes")

    launch(six, *LEARNERS)
    wait_for("the survivor has wiped", lambda: "epoch keys wiped" in log_of(six, NORTH))
    for node in LEARNERS:
        assert insist(six, "decrypt", *at(six, node), stdin=sealed).stdout == b"order"
