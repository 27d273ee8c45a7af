"""A search says which records it cannot have seen."""

import re

import pytest
from audit_searches import records

from local_federation import ROOT, Federation, Programs, wait_for

RELEASED = ROOT / ".build/released/b57767f/bin"
NODE = "eu-west"
TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736"


def notes(federation: Federation, line: str) -> str:
    """Returns the standard error of an `audit` command that succeeds."""
    return federation.claviger("audit", *line.split()).stderr


def test_a_search_says_where_a_pruned_log_begins(federation):
    federation.allow(placement="eu", tenant="acme", actions=["use", "manage"])
    federation.claviger("key", "create", "eu/acme/orders")
    search = f"search eu --node {NODE} --key orders"
    wait_for("the node has the record", lambda: records(federation, search))
    assert notes(federation, f"{search} --trace-id {TRACE_ID}") == ""

    def is_pruned() -> bool:
        federation.claviger("audit", "prune", "eu", "--older-than", "0m")
        return not records(federation, search)

    wait_for("the record is pruned", is_pruned)

    note = rf"claviger: node {NODE} has no records before \d{{4}}-.*; older ones were pruned or moved away\n"
    for line in (search, f"{search} --since 1h", f"{search} --events", f"tail eu --node {NODE} --key orders"):
        assert re.fullmatch(note, notes(federation, line)), line
    assert "has no records" not in notes(federation, f"{search} --since 2999-01-01")
    federation.claviger("key", "create", "eu/acme/later")
    federation.claviger("encrypt", "eu/acme/later", "--only", "--endpoint", federation.endpoints()[NODE], stdin=b"x")
    assert notes(federation, f"tail eu --node {NODE} --action encrypt -n 1") == ""


def test_a_search_names_the_former_holders(start_federation):
    federation = start_federation(ROOT / "chaos/topologies/clouds.yaml")
    assert notes(federation, "search eu") == ""

    topology = federation.folder / "topology.yaml"
    preference = "leaderPreference: [eu-west, eu-south, eu-central]"
    topology.write_text(topology.read_text().replace(preference, "regions: [eu-south, eu-central, eu-north]"))
    federation.claviger("topology", "apply", str(topology), "--yes")

    assert f"former holders of placement eu are not searched: {NODE}\n" in notes(federation, "search eu")
    assert notes(federation, "search eu --node eu-north") == ""


@pytest.mark.skipif(not RELEASED.exists(), reason="SKIPPED: the programs of version 0.2 are missing; make released")
def test_a_search_for_a_trace_says_that_the_feature_level_records_none(programs):
    with Federation(Programs(RELEASED)) as federation:
        federation.up()
        federation.programs = programs
        federation.kill(NODE)
        federation.start(NODE)

        for node in (NODE, "eu-north"):
            search = f"search eu --node {node}"
            assert "no traces below feature level 5" in notes(federation, f"{search} --trace-id {TRACE_ID}")
            assert notes(federation, search) == ""
