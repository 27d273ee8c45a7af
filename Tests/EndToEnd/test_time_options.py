"""Every option for a time or a duration reads the same forms."""

import re
from collections.abc import Iterator

import pytest

from local_federation import Federation, Programs
from local_federation.federation import OPERATOR


@pytest.fixture
def nowhere(programs: Programs) -> Iterator[Federation]:
    """A folder without a federation."""
    with Federation(programs) as federation:
        yield federation


def test_an_end_keeps_its_offset(shared_federation: Federation, tenant: str) -> None:
    shared_federation.claviger("key", "create", f"{tenant}/k")
    grant = ["grant", "create", f"{tenant}/k", "--principal", OPERATOR, "--action", "decrypt", "--until"]
    assert "2099-01-31T17:30:00Z" in shared_federation.claviger(*grant, "2099-01-31 18:30:00.25+01:00").text
    result = shared_federation.claviger(*grant, "2099-02-29T00:00:00Z", check=False)
    assert result.code == 2
    assert "this date does not exist" in result.stderr


def test_a_printed_duration_is_taken_back(shared_federation: Federation, tenant: str) -> None:
    key = f"{tenant}/k"
    shared_federation.claviger("key", "create", key, "--timeout", "2m30s")
    for age in ("90d", "36h30m", "86401s"):
        rotation = shared_federation.json("key", "auto-rotate", key, "--age", age)
        shown = re.search(r"rotation +after (.*)", shared_federation.claviger("key", "show", key).text)
        assert shown
        for printed in (rotation["age"], shown[1]):
            assert shared_federation.json("key", "auto-rotate", key, "--age", printed) == rotation


def test_days_are_a_number_or_a_duration(nowhere: Federation) -> None:
    nowhere.claviger("ca", "init", "--dir", "ca", "--trust-domain", "claviger.local")
    issue = ["ca", "issue", "--ca", "ca", "--uri", OPERATOR]
    for place, days in enumerate(("14", "14d", "2w", "14 days")):
        assert "valid for 14 days" in nowhere.claviger(*issue, "--out", f"{place}", "--days", days).text
    assert "whole days" in nowhere.claviger(*issue, "--out", "half", "--days", "36h", check=False).stderr


def test_pruning_takes_a_date_but_not_a_future_one(nowhere: Federation) -> None:
    prune = ["audit", "prune", "eu", "--older-than"]
    assert "no local federation" in nowhere.claviger(*prune, "2020-01-01T00:00:00+01:00", check=False).stderr
    assert "in the future" in nowhere.claviger(*prune, "2999-01-01", check=False).stderr
