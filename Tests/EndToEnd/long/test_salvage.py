"""A disk turns up after its node has got another one."""

import hashlib
from pathlib import Path

import pytest
from disasters import (
    CENTRAL,
    LEARNERS,
    NORTH,
    WEST,
    at,
    await_fence,
    await_voters,
    data_of,
    insist,
    launch,
    log_of,
    lose,
    recover,
)
from restore_site import RestoreSite

from local_federation import ROOT, wait_for


def contents(folder: Path):
    files = (path for path in folder.rglob("*") if path.is_file())
    return {path: (hashlib.sha256(path.read_bytes()).digest(), path.stat().st_mtime_ns) for path in files}


def remnants(federation, node=WEST):
    return sorted(path.name for path in data_of(federation, node).glob("remnants/*/*") if path.is_dir())


def set_aside(federation, node, name="old"):
    federation.kill(node)
    return data_of(federation, node).rename(federation.folder / name)


def salvage(federation, node, disk):
    """Returns what the start says."""
    result = federation.claviger("local", "start", node, "--salvage", str(disk), check=False)
    return result.code, result.stderr


@pytest.fixture
def site(federation):
    """Only the disk of WEST has the key `late`. NORTH has gone on alone, and the other two are down."""
    site = RestoreSite(federation)
    site.create("orders")
    site.expect_opens("orders", " ".join(at(federation, NORTH)))
    federation.kill(NORTH)
    site.insist("key create eu/acme/late")
    site.seal("late")
    lose(federation, CENTRAL)
    federation.kill(WEST)
    launch(federation, NORTH)
    recover(federation, "eu")
    return site


def define_seal(federation, node, of):
    """Takes the step that a refused salvage names."""
    nodes = federation.directory / "nodes"
    text = f"seals: {{old: {{passphraseFile: {nodes / of / 'seal.passphrase'}}}}}\n"
    (nodes / node / "seals.yaml").write_text(text, encoding="utf-8")


def test_a_replica_is_salvaged_once_and_its_disk_stays_as_it_is(site):
    federation = site.federation
    disk = data_of(federation, WEST).rename(site.folder / "old")
    before = contents(disk)
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "eu")

    federation.kill(CENTRAL)
    refusal = salvage(federation, CENTRAL, disk)[1]
    assert f"Define a seal of node {WEST} under any name in a file for --seals" in refusal
    define_seal(federation, CENTRAL, of=WEST)
    launch(federation, CENTRAL)

    for _ in range(2):
        federation.kill(CENTRAL)
        assert salvage(federation, CENTRAL, disk)[0] == 0
        assert len(remnants(federation, CENTRAL)) == 1
    site.claviger("recover --yes")

    site.expect_opens("late")
    assert contents(disk) == before
    assert not (data_of(federation, CENTRAL) / "salvage").exists()
    wait_for("the remnant is erased", lambda: not remnants(federation, CENTRAL))


def test_a_remnant_is_salvaged_under_its_name(site):
    federation = site.federation
    launch(federation, WEST, CENTRAL)
    await_fence(federation, WEST)
    site.claviger(f"node rejoin {WEST} --keep-stores")
    await_voters(federation, "eu")
    (name,) = remnants(federation)
    site.claviger(f"seal rotate --data {data_of(federation, WEST)}")
    disk = set_aside(federation, WEST)

    federation.claviger("local", "start", WEST, "--salvage", str(disk), "--timeout", "1", check=False)
    wait_for("the remnant is salvaged", lambda: name in remnants(federation))
    site.claviger("recover --yes")

    site.expect_opens("late")
    wait_for("the remnants are erased", lambda: not remnants(federation))
    insist(federation, "doctor")


def test_a_salvaged_disk_is_restored_after_all_others_are_lost(federation):
    site = RestoreSite(federation)
    site.create("orders")
    disk = set_aside(federation, WEST)
    lose(federation, CENTRAL, NORTH)
    launch(federation, CENTRAL, NORTH)

    assert salvage(federation, WEST, disk)[0] == 0
    site.claviger("topology apply topology.yaml")
    site.claviger("recover --original-is-lost --yes")

    site.expect_opens("orders", "--identity app")
    wait_for("the remnant is erased", lambda: not remnants(federation))


def test_a_disk_that_cannot_be_salvaged_stops_the_start(six, start_federation, tmp_path):
    outsider = LEARNERS[0]
    assert "salvages only at its start" in salvage(six, outsider, tmp_path)[1]
    six.kill(outsider)
    assert "not the data directory of a node" in salvage(six, outsider, tmp_path)[1]
    assert "the node's own data directory" in salvage(six, outsider, data_of(six, outsider))[1]
    assert "a node is running on this directory" in salvage(six, outsider, data_of(six, WEST))[1]
    six.kill(WEST)
    assert "no seal of this node opens" in salvage(six, outsider, data_of(six, WEST))[1]

    define_seal(six, outsider, of=WEST)
    assert "region us may not hold it" in salvage(six, outsider, data_of(six, WEST))[1]
    assert not remnants(six, outsider)
    assert not (data_of(six, outsider) / "salvage").exists()

    six.kill(CENTRAL, NORTH, *LEARNERS[1:])
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    (tmp_path / "other.yaml").write_text(text.replace("name: three", "name: other"), encoding="utf-8")
    other = start_federation(tmp_path / "other.yaml")
    lose(other, WEST)
    assert salvage(other, WEST, data_of(six, WEST))[0] != 0
    assert "belongs to another federation" in log_of(other, WEST)
