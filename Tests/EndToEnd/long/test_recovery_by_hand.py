"""Plays the single commands of recovery-by-hand.md and restore.md as they are written."""

import shutil

import pytest
from disasters import (
    APP,
    CENTRAL,
    KEY,
    NORTH,
    WEST,
    at,
    await_fence,
    await_refusal,
    await_voters,
    back_up,
    create_key,
    insist,
    launch,
    lose,
    name_custodians,
    release,
)
from recovery_pages import LATE, THIEF, commands, export_audit, is_refused, keep_beforehand, play, set_up

from local_federation import ROOT, wait_for


@pytest.fixture
def ciphertext(federation):
    return set_up(federation)


def test_a_total_loss_brings_back_keys_revocations_and_the_federations_policies(federation, ciphertext):
    late = create_key(federation, LATE)
    statement = f"{{id: watch, effect: allow, principals: [{APP}], actions: [readCluster]}}"
    (federation.folder / "watch.yaml").write_text(f"statements: [{statement}]\n")
    federation.claviger("federation", "policy", "put", "watch", "watch.yaml")
    federation.claviger("ca", "revoke", "--cert", "thief/cert.pem")
    keep_beforehand(federation)
    federation.claviger("key", "disable", LATE)
    federation.claviger("ca", "revoke", "--cert", "app/cert.pem")
    export_audit(federation, WEST, CENTRAL, NORTH)
    insist(federation, "audit", "export", "eu", "--jurisdiction", "EU", "--file", "eu.jsonl", "--cursor", "eu.cursor")
    federation.kill(WEST, CENTRAL, NORTH)
    west = federation.directory / "nodes" / WEST / "data"
    west.rename(federation.folder / "old-disk")
    for node in (CENTRAL, NORTH):
        shutil.rmtree(federation.directory / "nodes" / node / "data")
    federation.claviger("local", "up")

    by_ann, restore = commands("restore", "Restoring a whole placement")
    said = play(federation, [by_ann, by_ann.replace("ann.", "bob."), restore]).stderr

    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()
    await_refusal(federation, "disabled", "decrypt", stdin=late)
    assert is_refused(federation, "thief", ciphertext)
    assert is_refused(federation, "app", ciphertext)
    assert "readCluster" in said
    assert "readCluster" in federation.claviger("federation", "policy", "get", "watch").text
    (topology,) = federation.folder.glob("topology-*.yaml")
    assert federation.json("topology", "plan", str(topology))["diff"] == []

    federation.kill(WEST)
    shutil.rmtree(west)
    (federation.folder / "old-disk").rename(west)
    launch(federation, WEST)
    await_fence(federation, WEST)


def test_the_topology_of_a_backup_does_not_bring_a_withdrawn_policy_back(start_federation, tmp_path):
    policy = f"statements: [{{id: all, effect: allow, principals: [{THIEF}], actions: [use]}}]"
    three = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    (tmp_path / "first.yaml").write_text(three.replace("survive: region", f'survive: region, policy: "{policy}"'))
    federation = start_federation(tmp_path / "first.yaml")
    federation.claviger("policy", "delete", "eu", "topology")
    name_custodians(federation)
    back_up(federation)

    federation.claviger(*release(federation, WEST), "--dry-run", "--topology-out", "restored.yaml")

    assert THIEF not in (federation.folder / "restored.yaml").read_text(encoding="utf-8")
    federation.claviger("topology", "apply", "restored.yaml")
    assert federation.claviger("policy", "get", "eu", "topology", check=False).code != 0


def test_a_recovery_repeats_what_its_survivor_missed(federation, ciphertext):
    late = create_key(federation, LATE)
    insist(federation, "decrypt", *at(federation, NORTH), stdin=late)
    keep_beforehand(federation)
    federation.kill(NORTH)
    insist(federation, "key", "disable", LATE)
    insist(federation, "ca", "revoke", "--cert", "thief/cert.pem")
    export_audit(federation, WEST, CENTRAL)
    lose(federation, WEST, CENTRAL)
    launch(federation, NORTH)
    wait_for("the survivor answers", lambda: federation.claviger("federation", "status", check=False).stdout)

    said = play(federation, commands("recovery-by-hand", "A lost majority")).stderr

    assert "revoke sha256" in said
    assert insist(federation, "decrypt", "--identity", "app", stdin=ciphertext).stdout == KEY.encode()
    await_refusal(federation, "disabled", "decrypt", stdin=late)
    assert is_refused(federation, "thief", ciphertext)


@pytest.mark.usefixtures("ciphertext")
def test_a_backup_that_is_ahead_replaces_the_survivor(federation):
    keep_beforehand(federation)
    federation.kill(NORTH)
    insist(federation, "key", "create", LATE)
    late = insist(federation, "encrypt", LATE, stdin=b"late").stdout
    play(federation, commands("recovery", "What to keep beforehand")[:1])
    lose(federation, WEST, CENTRAL)
    launch(federation, NORTH)
    insist(federation, "placement", "recover", "--directory", "--yes")
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "directory")
    await_refusal(federation, "the backup is ahead", *release(federation, WEST), "--dry-run")
    recover, restore = commands("recovery-by-hand", "A backup that is ahead")

    assert "AHEAD" in play(federation, [recover]).stderr
    release(federation, NORTH)
    play(federation, [restore.replace(".shares", f".{NORTH}")])

    assert insist(federation, "decrypt", stdin=late).stdout == b"late"
