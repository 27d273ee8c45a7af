"""`placement adopt`, after the directory was recovered from a node that had missed a placement or a move."""

import pytest
from disasters import (
    APP,
    CENTRAL,
    LEARNERS,
    NORTH,
    US,
    WEST,
    at,
    await_refusal,
    await_voters,
    insist,
    issue,
    launch,
    log_of,
    lose,
    rejoin_with_stores,
    start_with_learners,
)
from recovery_pages import consult_doctor, operator_of

from local_federation import wait_for

ANYWHERE = "jurisdictions: [EU, US], survive: node"
IN_EUROPE = f"  us: {{{ANYWHERE}, servePlaintextAt: [EU], regions: [eu-west, eu-central, eu-north]}}\n"
IN_AMERICA = f"  us: {{{ANYWHERE}, servePlaintextAt: [US], regions: [us]}}\n"


@pytest.fixture
def six(start_federation, tmp_path):
    return start_with_learners(start_federation, tmp_path, "")


def apply(six, placement, *options, check=True):
    text = (six.folder / "topology.yaml").read_text(encoding="utf-8")
    (six.folder / "more.yaml").write_text(text + placement, encoding="utf-8")
    return six.claviger("topology", "apply", "more.yaml", *options, check=check)


def forget(six, placement):
    """Applies the placement while eu-north is away, and recovers from that node. Returns a ciphertext."""
    six.kill(NORTH)

    def is_applied():
        result = apply(six, placement, "--yes", "--wait", "5", check=False)
        return result.code == 0 or "wipe the replica" in result.stderr

    wait_for("nothing is left to do but wipes", is_applied)
    six.allow(placement="us", tenant="acme", actions=["use", "manage"])
    insist(six, "key", "create", "us/acme/late")
    sealed = insist(six, "encrypt", "us/acme/late", stdin=b"late").stdout
    expect_served(six, sealed)
    six.kill(*LEARNERS)
    lose(six, WEST, CENTRAL)
    launch(six, NORTH)
    insist(six, "placement", "recover", "--directory", "--yes")
    insist(six, "placement", "recover", "eu", "--yes")
    launch(six, WEST, CENTRAL)
    await_voters(six, "directory")
    await_voters(six, "eu")
    return sealed


def expect_served(six, sealed):
    for node in LEARNERS:
        assert insist(six, "decrypt", *at(six, node), stdin=sealed).stdout == b"late"


def adopt_and_recover(six, sealed):
    insist(six, "placement", "adopt", "us", "--yes")
    insist(six, "placement", "recover", "us", "--yes")
    await_voters(six, "us")
    expect_served(six, sealed)


def test_a_forgotten_placement_serves_again(six):
    sealed = forget(six, US)
    rejoin_with_stores(six, *LEARNERS, asking=NORTH)
    step = "the plan is to tell the directory of us"
    wait_for("the doctor has the step", lambda: step in six.claviger("doctor", check=False).text)
    await_refusal(six, "placement adopt", "placement", "recover", "us", "--yes")
    assert "the voters are us-4, us-5, us-6" in insist(six, "placement", "adopt", "us", "--dry-run").stderr
    issue(six, APP, "app")
    tenant = ["--endpoint", six.endpoints()[LEARNERS[0]], "--identity", "app"]
    assert six.claviger("placement", "adopt", "us", "--yes", *tenant, check=False).code != 0

    with operator_of(six) as operator:
        (adopt,) = consult_doctor(operator, "Forgotten placements and moves")
        operator.play_step(adopt)

    await_voters(six, "us")
    expect_served(six, sealed)
    apply(six, US)
    insist(six, "placement", "verify")


def test_one_command_adopts_and_recovers_a_forgotten_placement(six):
    sealed = forget(six, US)
    launch(six, *LEARNERS)
    wait_for("the doctor has a plan", lambda: "the plan is to" in six.claviger("doctor", check=False).text)

    insist(six, "recover", "--yes")

    expect_served(six, sealed)


def test_a_forgotten_placement_displaces_a_new_one_that_never_worked(six):
    sealed = forget(six, US)
    apply(six, US, "--wait", "3", check=False)
    rejoin_with_stores(six, *LEARNERS, asking=NORTH)
    assert "never worked" in insist(six, "placement", "adopt", "us", "--dry-run").stderr

    adopt_and_recover(six, sealed)


def test_a_new_placement_that_works_has_to_be_removed_first(six):
    sealed = forget(six, US)
    apply(six, IN_EUROPE)
    rejoin_with_stores(six, *LEARNERS, asking=NORTH)
    await_refusal(six, "has begun to work", "placement", "adopt", "us", "--yes")

    apply(six, "", "--yes")

    adopt_and_recover(six, sealed)


def test_a_node_with_a_forgotten_replica_confirms_no_wipe_in_the_new_placement(six):
    forget(six, US)
    rejoin_with_stores(six, *LEARNERS, asking=NORTH)
    apply(six, IN_EUROPE)
    apply(six, IN_EUROPE.replace("north]}", "north, us], nonVoters: [us-4]}"), "--yes", "--wait", "5", check=False)
    wait_for("the replica is kept", lambda: "keeps a replica of us" in log_of(six, "us-4"))

    def waits_for_the_wipe():
        result = apply(six, IN_EUROPE, "--yes", "--wait", "10", check=False)
        assert result.code != 0
        return "wipe the replica at us-4" in result.stderr

    wait_for("the change waits for the wipe", waits_for_the_wipe)
    assert "epoch keys wiped" not in log_of(six, "us-4")


def test_a_forgotten_move_is_adopted_and_the_former_holder_wipes(six):
    apply(six, IN_EUROPE)
    sealed = forget(six, IN_AMERICA)
    rejoin_with_stores(six, *LEARNERS, asking=NORTH)
    for node in LEARNERS:
        wait_for(f"{node} is back", lambda node=node: "keeps a replica of us" in log_of(six, node))
    await_refusal(six, "`claviger placement adopt us` first", "placement", "recover", "us", "--yes")

    adopt_and_recover(six, sealed)

    wait_for("the former holder has wiped", lambda: "epoch keys wiped" in log_of(six, NORTH))
    insist(six, "placement", "verify")


def test_forgotten_holders_do_not_overwrite_a_placement_that_went_on_without_them(six):
    apply(six, IN_EUROPE)
    six.allow(placement="us", tenant="acme", actions=["use", "manage"])
    insist(six, "key", "create", "us/acme/early", *at(six, NORTH))
    forget(six, IN_AMERICA)
    insist(six, "placement", "recover", "us", "--yes")
    await_voters(six, "us")
    insist(six, "key", "create", "us/acme/post")
    sealed = insist(six, "encrypt", "us/acme/post", stdin=b"late").stdout
    # With a longer directory most forgotten holders follow it. At the others it halts.
    for number in range(40):
        insist(six, "ca", "revoke", "--uri", f"{APP}{number}")

    launch(six, *LEARNERS)

    def verdict(node):
        return next((words for words in ("kept for a recovery", "lacks entries") if words in log_of(six, node)), None)

    verdicts = {node: wait_for(f"{node} stops a replica", lambda node=node: verdict(node)) for node in LEARNERS}
    await_refusal(six, "there is nothing to adopt", "placement", "adopt", "us", "--yes")
    for node in (node for node in LEARNERS if verdicts[node] == "lacks entries"):
        six.kill(node)
        rejoin_with_stores(six, node, asking=NORTH)
    apply(six, IN_AMERICA, "--yes")
    expect_served(six, sealed)
