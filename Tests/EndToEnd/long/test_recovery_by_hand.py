"""Plays docs/guides/recovery.md as it is written. What the page says in prose, the tests do themselves."""

import re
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
    issue,
    launch,
    lose,
    name_custodians,
    release,
)

from local_federation import ROOT, wait_for
from local_federation.federation import TRUST_DOMAIN

LATE = "eu/acme/late"
THIEF = f"spiffe://{TRUST_DOMAIN}/workload/thief"
# A person answers the question, and waits the five seconds that a recovery asks for.
OPERATOR = """
claviger() {
    case "$1 $2" in
    "placement recover" | "restore eu") set -- "$@" --yes ;;
    esac
    for try in $(seq 60); do
        command claviger "$@" 2> said && { cat said >&2; return; }
        grep -q 'retry in\\|has its majority' said || break
        sleep 1
    done
    cat said >&2
    return 1
}
"""


def commands(heading: str) -> list[str]:
    """The lines of the first block under a heading."""
    page = (ROOT / "docs/guides/recovery.md").read_text(encoding="utf-8")
    block = re.search(rf"^#+ {heading}\n.*?^```\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)
    assert block, f"docs/guides/recovery.md has no commands under '{heading}'"
    return block[1].replace("/srv/claviger", "srv").splitlines()


def play(federation, lines, **variables):
    settings = [f"{name}={value}" for name, value in variables.items()]
    return federation.run("env", *settings, "bash", "-euo", "pipefail", "-c", OPERATOR + "\n".join(lines))


def export_audit(federation, *nodes):
    for node in nodes:
        options = ["--jurisdiction", "EU", "--file", f"{node}.jsonl", "--cursor", f"{node}.cursor"]
        insist(federation, "audit", "export", "--node", node, *options)


def expire(federation, identity, authority):
    """Gives an identity a certificate for the same name and key that ends at once."""
    old = ["-in", str(identity / "cert.pem"), "-key", str(identity / "key.pem")]
    request = federation.run("openssl", "x509", "-x509toreq", *old, "-copy_extensions", "copy").stdout
    signer = ["-CA", str(authority / "ca.pem"), "-CAkey", str(authority / "ca-key.pem")]
    issued = federation.run("openssl", "x509", "-req", *signer, "-copy_extensions", "copy", "-days", "0", stdin=request)
    (identity / "cert.pem").write_bytes(issued.stdout)


def is_refused(federation, identity, ciphertext):
    return federation.claviger("decrypt", "--identity", identity, stdin=ciphertext, check=False).code != 0


@pytest.fixture
def ciphertext(federation):
    """Of a key that an application and a thief may use."""
    sealed = create_key(federation)
    for principal, folder in ((APP, "app"), (THIEF, "thief")):
        issue(federation, principal, folder)
        federation.allow(placement="eu", tenant="acme", actions=["use"], principal=principal)
        insist(federation, "decrypt", "--identity", folder, stdin=sealed)
    name_custodians(federation)
    return sealed


def test_a_total_loss_brings_back_keys_revocations_and_the_federations_policies(federation, ciphertext):
    late = create_key(federation, LATE)
    statement = f"{{id: watch, effect: allow, principals: [{APP}], actions: [readCluster]}}"
    (federation.folder / "watch.yaml").write_text(f"statements: [{statement}]\n")
    federation.claviger("federation", "policy", "put", "watch", "watch.yaml")
    federation.claviger("ca", "revoke", "--cert", "thief/cert.pem")
    play(federation, commands("What to keep beforehand"))
    federation.claviger("key", "disable", LATE)
    federation.claviger("ca", "revoke", "--cert", "app/cert.pem")
    export_audit(federation, WEST, CENTRAL, NORTH)
    federation.kill(WEST, CENTRAL, NORTH)
    west = federation.directory / "nodes" / WEST / "data"
    west.rename(federation.folder / "old-disk")
    for node in (CENTRAL, NORTH):
        shutil.rmtree(federation.directory / "nodes" / node / "data")
    federation.claviger("local", "up")

    said = play(federation, commands("Everything is lost")).stderr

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
    play(federation, commands("What to keep beforehand"))
    federation.kill(NORTH)
    insist(federation, "key", "disable", LATE)
    insist(federation, "ca", "revoke", "--cert", "thief/cert.pem")
    export_audit(federation, WEST, CENTRAL)
    lose(federation, WEST, CENTRAL)
    launch(federation, NORTH)
    wait_for("the survivor answers", lambda: federation.claviger("federation", "status", check=False).stdout)

    said = play(federation, commands("A lost majority")).stderr

    assert "revoke sha256" in said
    assert insist(federation, "decrypt", "--identity", "app", stdin=ciphertext).stdout == KEY.encode()
    await_refusal(federation, "disabled", "decrypt", stdin=late)
    assert is_refused(federation, "thief", ciphertext)


@pytest.mark.usefixtures("ciphertext")
def test_a_backup_that_is_ahead_replaces_the_survivor(federation):
    play(federation, commands("What to keep beforehand"))
    federation.kill(NORTH)
    insist(federation, "key", "create", LATE)
    late = insist(federation, "encrypt", LATE, stdin=b"late").stdout
    play(federation, commands("What to keep beforehand")[:1])
    lose(federation, WEST, CENTRAL)
    launch(federation, NORTH)
    insist(federation, "placement", "recover", "--directory", "--yes")
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "directory")
    await_refusal(federation, "the backup is ahead", *release(federation, WEST), "--dry-run")
    recover, restore = commands("A backup that is ahead")

    assert "AHEAD" in play(federation, [recover]).stderr
    release(federation, NORTH)
    play(federation, [restore.replace(".shares", f".{NORTH}")])

    assert insist(federation, "decrypt", stdin=late).stdout == b"late"


def stop_and_expire(federation):
    """Returns the directory of the authority, and those of all identities."""
    federation.kill(WEST, CENTRAL, NORTH)
    authority = federation.directory / "ca"
    identities = [file.parent for file in federation.directory.rglob("cert.pem") if file.parent != authority]
    for identity in identities:
        expire(federation, identity, authority)
    wait_for("the certificates have expired", lambda: "expired" in federation.claviger("doctor", check=False).text)
    return authority, identities


def test_expired_certificates_are_renewed(federation):
    ciphertext = create_key(federation)
    authority, identities = stop_and_expire(federation)

    play(federation, commands("Expired certificates"), AUTHORITY=authority, IDENTITIES=" ".join(map(str, identities)))

    federation.start(WEST, CENTRAL, NORTH)
    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()


def test_expired_certificates_are_replaced_by_those_of_a_new_authority(federation):
    ciphertext = create_key(federation)
    authority, identities = stop_and_expire(federation)
    shutil.rmtree(authority)
    federation.claviger("ca", "init", "--dir", str(authority), "--trust-domain", TRUST_DOMAIN)

    for identity in identities:
        names = federation.run("openssl", "x509", "-in", str(identity / "cert.pem"), "-noout", "-ext", "subjectAltName")
        (name,) = re.findall(r"spiffe://[^\s,]+", names.text)
        play(federation, commands("Without the authority"), AUTHORITY=authority, IDENTITY=identity, NAME=name)

    federation.start(WEST, CENTRAL, NORTH)
    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()
