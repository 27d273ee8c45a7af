"""A placement is recovered from a log that does not know some of its holders."""

import json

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
    data_of,
    insist,
    launch,
    log_of,
    lose,
    replace_disk,
    start_with_learners,
)

from local_federation import wait_for

KEY = "us/acme/orders"
BEFORE = "servePlaintextAt: [EU], regions: [eu-west, eu-central, eu-north]"
AFTER = "regions: [eu-north, us]"
IN_THE_US = "servePlaintextAt: [US], regions: [us]"
PLACEMENT = f"  us: {{jurisdictions: [EU, US], survive: node, {BEFORE}}}\n"


@pytest.fixture
def six(start_federation, tmp_path):
    federation = start_with_learners(start_federation, tmp_path, PLACEMENT)
    federation.allow(placement="us", tenant="acme", actions=["use", "manage", "destroy", "read"])
    insist(federation, "key", "create", KEY)
    return federation


def move(six, rule, *options, check=True):
    text = (six.folder / "topology.yaml").read_text(encoding="utf-8")
    (six.folder / "moved.yaml").write_text(text.replace(BEFORE, rule), encoding="utf-8")
    arguments = ["topology", "apply", "moved.yaml", "--yes", *options]
    return insist(six, *arguments) if check else six.claviger(*arguments, check=False)


def members(six, *options):
    groups = json.loads(insist(six, "cluster", "status", "--output", "json", *options).stdout)["groups"]
    return [replica["node"] for row in groups if row["name"] == "us" for replica in row["replicas"]]


def move_without_north(six):
    """Replaces the two other holders while eu-north is away. Returns their successors, which are down by then."""
    six.kill(NORTH)
    move(six, AFTER)
    successors = [node for node in members(six) if node in LEARNERS]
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


def test_a_wipe_by_a_new_disk_is_not_reported_for_the_earlier_one(six):
    replace_disk(six, WEST)
    move(six, AFTER)

    lines = six.claviger("placement", "verify").text.splitlines()

    assert f"us: {CENTRAL} has left, and confirmed its wipe" in lines
    assert any(line.startswith(f"us: {WEST} has left") and "for its earlier disks" in line for line in lines)


def expect_holders_to_take_over(six, sealed):
    launch(six, *LEARNERS)
    wait_for("the survivor has wiped", lambda: "epoch keys wiped" in log_of(six, NORTH))
    for node in LEARNERS:
        assert insist(six, "decrypt", *at(six, node), stdin=sealed).stdout == b"order"


def recover_from_north_after_a_move(six):
    six.kill(NORTH)
    move(six, IN_THE_US, "--wait", "5", check=False)
    wait_for("the others have wiped", lambda: all("epoch keys wiped" in log_of(six, node) for node in (WEST, CENTRAL)))
    lose(six, *LEARNERS)
    advice = six.claviger("doctor", check=False).text
    assert f"start {NORTH} with its disk: it held us earlier" in advice
    launch(six, NORTH)
    insist(six, "placement", "recover", "us", "--yes")


def test_a_former_holder_with_the_only_replica_recovers_the_placement_and_leaves(six):
    sealed = insist(six, "encrypt", KEY, *at(six, NORTH), stdin=b"order").stdout

    recover_from_north_after_a_move(six)

    expect_holders_to_take_over(six, sealed)


def test_a_former_holder_whose_log_ends_after_its_removal_recovers_the_placement(six):
    sealed = insist(six, "encrypt", KEY, *at(six, NORTH), stdin=b"order").stdout
    move(six, AFTER)
    holders = [node for node in members(six) if node in LEARNERS]
    (newcomer,) = set(LEARNERS) - set(holders)
    # The next move waits for the newcomer's epoch key until the directory can no longer release eu-north.
    secrets = data_of(six, newcomer) / "secrets"
    aside = secrets.rename(six.folder / "secrets")
    move(six, IN_THE_US, "--wait", "5", check=False)
    wait_for("the move has begun", lambda: newcomer in members(six))
    six.kill(WEST, CENTRAL)
    aside.rename(secrets)
    wait_for("eu-north has left the members", lambda: sorted(members(six, *at(six, holders[0]))) == sorted(LEARNERS))
    lose(six, *LEARNERS)
    six.start(WEST, CENTRAL)

    insist(six, "placement", "recover", "us", "--yes")

    expect_holders_to_take_over(six, sealed)


def test_a_former_holder_serves_and_hands_on_a_placement_whose_holders_never_return(six):
    sealed = insist(six, "encrypt", KEY, *at(six, NORTH), stdin=b"order").stdout
    recover_from_north_after_a_move(six)

    assert insist(six, "decrypt", stdin=sealed).stdout == b"order"
    abandoned = [word for node in LEARNERS for word in ("--abandon", node)]
    lines = (six.folder / "topology.yaml").read_text(encoding="utf-8").splitlines(keepends=True)
    (six.folder / "back.yaml").write_text("".join(line for line in lines if "name: us-" not in line), encoding="utf-8")
    six.claviger("topology", "apply", "back.yaml", "--yes", *abandoned)
    assert insist(six, "decrypt", *at(six, WEST), stdin=sealed).stdout == b"order"
