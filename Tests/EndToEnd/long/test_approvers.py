"""One operator alone neither erases the audit log of a placement with approvers, nor gets rid of them."""

import pytest
from guarded_site import GuardedSite

NODES = {"eu-west", "eu-central", "eu-north"}
PRUNE = "audit prune eu --older-than 0m"


@pytest.fixture
def site(federation) -> GuardedSite:
    return GuardedSite(federation)


def test_pruning_inside_the_minimum_needs_one_approval_for_all_holders(site):
    assert site.minimum() == "0d"
    site.claviger("placement configure eu --audit-retention 2d")
    assert "placement configure eu --audit-retention" in site.refusal(PRUNE)
    site.name_approvers()
    assert site.minimum() == "30d", "what one operator has chosen before gives way"
    site.leave_evidence("before")

    site.claviger("audit prune eu --older-than 30d")
    (request,) = {
        found for line in [PRUNE, PRUNE, "audit prune --node eu-north --older-than 0m"] for found in site.requests(line)
    }
    assert site.witnesses("before") == NODES
    assert "PRUNED before" not in site.claviger("audit verify eu").text
    assert "prune audit records older than 0d" in site.claviger(f"approval show eu {request[1]}").text

    site.sign(*request)
    assert all(row["files"] > 0 for row in site.json(PRUNE))
    assert site.witnesses("before") == set()
    assert site.claviger("audit verify eu").text.count("PRUNED before 20") == 3
    assert all(verdict["prunedBefore"] for verdict in site.json("audit verify eu"))

    site.leave_evidence("after")
    for _ in range(2):
        (request,) = site.requests(PRUNE)
    site.sign(*request, verdict="reject")
    assert "rejected" in site.refusal(PRUNE)
    assert site.json("approval list eu") == []
    assert site.witnesses("after") == NODES


def test_another_placement_is_no_way_around_approvers(site):
    site.claviger(f"topology apply {site.with_placements('bank')}")
    site.name_approvers("bank")
    site.leave_evidence("shared")
    for _ in range(2):
        assert [placement for placement, _ in site.requests(PRUNE)] == ["bank"]
    assert site.witnesses("shared") == NODES

    site.claviger("placement configure bank --audit-retention 400d")
    site.with_approval("placement configure bank --audit-retention 399d")
    assert "audit retention   399d" in site.claviger("placement epochs bank").text
    assert "36500 days" in site.refusal("placement configure bank --audit-retention 36501d")

    for command in ["topology plan", "topology apply", "local up --topology"]:
        assert "approval configure bank --off" in site.refusal(f"{command} topology.yaml")
    site.requests("policy put bank more more.yaml")
    site.with_approval("approval configure bank --off")
    site.claviger("topology apply topology.yaml")
    assert [placement["name"] for placement in site.json("placement list")] == ["eu"]
