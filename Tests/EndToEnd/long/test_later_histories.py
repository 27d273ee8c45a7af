"""A holder keeps a later history of a placement than the one that the other holders serve."""

import pytest
from disasters import (
    CENTRAL,
    LEARNERS,
    NORTH,
    US,
    WEST,
    at,
    await_fence,
    await_refusal,
    await_voters,
    insist,
    launch,
    log_of,
    lose,
    recover,
    start_with_learners,
)
from recovery_pages import consult_doctor, operator_of

from local_federation import wait_for


@pytest.fixture
def unmarked(start_at_released_level, tmp_path):
    """At the feature level of 0.3 nothing can merge a remnant."""
    return start_with_learners(start_at_released_level, tmp_path, US)


def divide(six):
    """Leaves the first learner fenced, with a later history than the others serve. Returns ciphertexts of two keys."""
    six.allow(placement="us", tenant="acme", actions=["use", "manage"])
    insist(six, "key", "create", "us/acme/old")
    ahead, *behind = LEARNERS
    old = [insist(six, "encrypt", "us/acme/old", *at(six, node), stdin=b"old").stdout for node in LEARNERS]
    six.kill(CENTRAL, NORTH, *behind)
    recover(six, "us")
    insist(six, "key", "create", "us/acme/late")
    late = insist(six, "encrypt", "us/acme/late", stdin=b"late").stdout
    insist(six, "key", "disable", "us/acme/old")
    six.kill(WEST, ahead)
    launch(six, NORTH)
    recover(six)
    launch(six, *behind)
    insist(six, "key", "rotate", "us/acme/old")
    launch(six, ahead)
    await_fence(six, ahead)
    return old[0], late


def keep_later_history(six):
    ciphertexts = divide(six)
    ahead = LEARNERS[0]
    wait_for("the doctor says so", lambda: f"{ahead} has a later history" in six.claviger("doctor", check=False).text)

    insist(six, "node", "rejoin", ahead, "--keep-stores", *at(six, NORTH))

    wait_for("the node keeps its replica", lambda: "keeps a later history of us" in log_of(six, ahead))
    await_refusal(six, f"{ahead} keeps a later history", "placement", "recover", "us", "--dry-run")
    return ciphertexts


def test_a_later_history_is_merged(six):
    old, late = divide(six)
    with operator_of(six) as operator:
        consult_doctor(operator, "Two histories of a placement")
    launch(six, WEST, CENTRAL)

    six.claviger("recover", "--yes")

    assert insist(six, "decrypt", stdin=late).stdout == b"late"
    await_refusal(six, "disabled", "decrypt", stdin=old)
    await_voters(six, "us")


def test_a_later_history_is_continued_and_the_holders_that_missed_it_are_fenced(unmarked):
    six = unmarked
    old, late = keep_later_history(six)
    _, *behind = LEARNERS
    six.kill(*behind)

    insist(six, "placement", "recover", "us", "--yes")

    assert insist(six, "decrypt", stdin=late).stdout == b"late"
    await_refusal(six, "disabled", "decrypt", stdin=old)
    launch(six, *behind)
    for node in behind:
        await_fence(six, node)
    lose(six, *behind)
    launch(six, *behind)
    await_voters(six, "us")


def test_a_holder_of_the_earlier_history_that_runs_on_gets_no_vote(unmarked):
    six = unmarked
    keep_later_history(six)
    ahead, running, stopped = LEARNERS
    # A replica halts only if its log is the longer one.
    for number in range(12):
        insist(six, "key", "create", f"us/acme/early-{number}", *at(six, running))
    lose(six, stopped)

    insist(six, "placement", "recover", "us", "--yes")

    wait_for("the replica halts", lambda: "acknowledged writes are gone" in log_of(six, running))
    launch(six, stopped)
    wait_for("the empty node has its copy", lambda: six.states()[stopped] == "running")
    insist(six, "key", "create", "us/acme/later", *at(six, ahead))
    lose(six, running)
    launch(six, running)
    insist(six, "node", "rejoin", running)
    await_voters(six, "us")


def test_a_later_history_is_given_up_with_its_disk(unmarked):
    six = unmarked
    old, _ = keep_later_history(six)
    ahead = LEARNERS[0]

    lose(six, ahead)
    launch(six, ahead)
    insist(six, "node", "rejoin", ahead)

    assert insist(six, "decrypt", *at(six, ahead), stdin=old).stdout == b"old"
