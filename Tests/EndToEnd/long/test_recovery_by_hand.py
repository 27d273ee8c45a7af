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
from page_blocks import steps
from recovery_pages import (
    LATE,
    THIEF,
    commands,
    consult_doctor,
    export_audit,
    is_refused,
    keep_beforehand,
    operator_of,
    play,
    set_up,
)

from local_federation import ROOT, wait_for
from local_federation.federation import TRUST_DOMAIN

PAGE = "guides/recovery-by-hand.md"


@pytest.fixture
def operator(federation):
    with operator_of(federation) as reader:
        yield reader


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
    federation.kill(WEST, CENTRAL, NORTH)
    west = federation.directory / "nodes" / WEST / "data"
    west.rename(federation.folder / "old-disk")
    for node in (CENTRAL, NORTH):
        shutil.rmtree(federation.directory / "nodes" / node / "data")
    federation.claviger("local", "up")

    play(federation, commands("restore", "Release the shares"))
    said = play(federation, commands("restore", "Restore the placement")).stderr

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


def test_a_recovery_repeats_what_its_survivor_missed(federation, operator, ciphertext):
    late = create_key(federation, LATE)
    insist(federation, "decrypt", *at(federation, NORTH), stdin=late)
    keep_beforehand(federation)
    federation.kill(NORTH)
    insist(federation, "key", "disable", LATE)
    insist(federation, "ca", "revoke", "--cert", "thief/cert.pem")
    export_audit(federation, WEST, CENTRAL)
    federation.kill(WEST)
    lose(federation, CENTRAL)
    launch(federation, NORTH)
    wait_for("the survivor answers", lambda: federation.claviger("federation", "status", check=False).stdout)

    (recover,) = consult_doctor(operator, "A lost majority")
    said = operator.play_step(recover)

    assert "revoke sha256" in said
    assert insist(federation, "decrypt", "--identity", "app", stdin=ciphertext).stdout == KEY.encode()
    await_refusal(federation, "disabled", "decrypt", stdin=late)
    assert is_refused(federation, "thief", ciphertext)

    launch(federation, WEST)
    await_fence(federation, WEST)
    (rejoin,) = consult_doctor(operator, "Bringing a fenced node back")
    operator.play_step(rejoin)

    assert insist(federation, "decrypt", *at(federation, WEST), stdin=ciphertext).stdout == KEY.encode()


def test_approvers_sign_files_and_a_fenced_node_goes_on_when_the_survivor_is_lost_too(federation, operator):
    sealed = create_key(federation)
    insist(federation, "decrypt", *at(federation, WEST), stdin=sealed)
    approvers = []
    for name in ("bob", "cleo"):
        federation.claviger("approval", "keygen", f"{name}.key")
        approvers += ["--approver", f"spiffe://{TRUST_DOMAIN}/operator/{name}={name}.key.pub"]
    federation.claviger("approval", "configure", "eu", "--required", "2", *approvers)
    wait_for(
        "the survivor has them",
        lambda: "cleo" in insist(federation, "approval", "approvers", "eu", *at(federation, NORTH)).text,
    )
    federation.kill(WEST, CENTRAL)
    insist(federation, "placement", "recover", "--directory", "--yes")

    operator.play(PAGE, "With approvers")

    insist(federation, "key", "create", LATE)
    launch(federation, WEST)
    await_fence(federation, WEST)
    lose(federation, NORTH)

    (from_fenced,) = consult_doctor(operator, "Continuing from a fenced node")
    operator.play_step(from_fenced)

    await_voters(federation, "directory", 1)


@pytest.mark.usefixtures("ciphertext")
def test_a_backup_that_is_ahead_replaces_the_survivor(federation, operator):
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
    recover, restore = steps(PAGE, "A backup that is ahead")

    assert "AHEAD" in operator.play_step(recover)
    release(federation, NORTH)
    operator.replacements[".shares"] = f".{NORTH}"
    operator.play_step(restore)

    assert insist(federation, "decrypt", stdin=late).stdout == b"late"
