"""An audit record says what changed, loses nothing, and stays readable for the released command lines."""

import hashlib
import json
import re
from pathlib import Path
from typing import Any

import pytest
from releases import released, since

from local_federation import Federation, wait_for

Record = dict[str, Any]
APP = "spiffe://claviger.local/workload/app"
MANY_TAGS = [f"tag{number:02}={'a b' * 80}" for number in range(50)]


def search(federation: Federation, *arguments: str) -> list[Record]:
    lines = federation.claviger("audit", "search", *arguments, "--format", "json").text.splitlines()
    return [json.loads(line) for line in lines]


def rows(federation: Federation, action: str, containing: str = "", *conditions: str) -> list[Record]:
    """Waits until each holder has its row of a change that succeeded, and returns the last row of each."""

    def found() -> list[Record] | None:
        records = search(federation, "eu", "--action", action, "--outcome", "ok", *conditions)
        last = {r["log"]: r for r in records if r.get("change", {}).get("term") and containing in r["effect"]}
        return list(last.values()) if len(last) == 3 else None

    return wait_for(f"all holders have a row of {action} with '{containing}'", found)


def effect(federation: Federation, action: str, key: str) -> str:
    _, tenant, name = key.split("/")
    (text,) = {row["effect"] for row in rows(federation, action, "", "--tenant", tenant, "--key", name)}
    return str(text)


def write_policy(path: Path, *, action: str = "decrypt", comments: int = 0) -> str:
    """Writes a policy as an editor of Windows would, and returns what `sha256sum` says of the file."""
    lines = [f"\ufeff# {path}", *["# Größe, part 1 of 1: e\u0301 🔑"] * comments, "statements:"]
    lines.append(f"  - {{id: s, effect: allow, principals: [{APP}], actions: [{action}]}}")
    path.write_bytes("\r\n".join([*lines, ""]).encode())
    return hashlib.sha256(path.read_bytes()).hexdigest()


def test_a_ciphertext_of_another_key_is_recorded_as_rejected(shared_federation, tenant):
    for name in "ab":
        shared_federation.claviger("key", "create", f"{tenant}/{name}")
    ciphertext = shared_federation.claviger("encrypt", f"{tenant}/a", stdin=b"text").stdout
    assert shared_federation.claviger("decrypt", f"{tenant}/b", stdin=ciphertext, check=False).code == 1
    records = search(shared_federation, "eu", "--action", "decrypt", "--tenant", tenant.split("/")[1])
    told = {(r["keyName"], r["outcome"], r["bytesOut"], r["effect"]) for r in records}
    assert told == {("a", "ciphertextRejected", 0, "the caller expected a ciphertext of another key")}


def test_records_name_the_values_of_a_keys_changes(shared_federation, tenant):
    federation, key = shared_federation, f"{tenant}/k"
    federation.claviger("key", "create", key, "--algorithm", "ed25519", "--exportable", "a=b")
    assert effect(federation, "createKey", key) == "algorithm ed25519, purpose sign, exportable; tags [a=b]"
    federation.claviger("key", "tag", key, "tier=gold", 'note=x"]; y')
    assert effect(federation, "tagKey", key).endswith(r'note="x\"]; y", tier=gold]')
    grant = ("--principal", APP, "--action", "sign", "--context", "job=nightly", "--until", "2999-05-01")
    federation.claviger("grant", "create", key, *grant)
    said = f" to {APP}: sign; until 2999-05-01T00:00:00.000Z; context at least [job=nightly]"
    assert effect(federation, "createGrant", key).endswith(said)
    federation.claviger("key", "schedule-destroy", key, "--days", "12", "--reason", "a; reason: b")
    assert effect(federation, "scheduleDestruction", key) == "destruction after 12 days; reason: a; reason: b"


def test_every_holder_records_all_of_a_long_effect(shared_federation, tenant):
    key = f"{tenant}/k"
    shared_federation.claviger("key", "create", key)
    shared_federation.claviger("key", "tag", key, *MANY_TAGS)
    assert effect(shared_federation, "tagKey", key).endswith(" [continued in audit.detail]")
    parts = [r for r in search(shared_federation, "eu", "--tenant", tenant[3:]) if r["action"] == "audit.detail"]
    for node in shared_federation.endpoints():
        whole = "".join(part["effect"].split(": ", 1)[1] for part in parts if part["log"] == node)
        assert whole.replace('"', "") == f"tags [{', '.join(MANY_TAGS)}]"


@pytest.mark.parametrize("comments", [0, 600, 1500], ids=["short", "long", "too-long-for-the-placement"])
def test_the_text_of_a_deleted_policy_can_be_had(shared_federation, tmp_path, comments):
    federation, name, file = shared_federation, f"gone-{comments}", tmp_path / "policy.yaml"
    digest = write_policy(file, comments=comments)
    for _ in range(2):
        federation.claviger("policy", "put", "eu", name, str(file))
    federation.claviger("policy", "delete", "eu", name)
    rows(federation, "putPolicy", f"policy {name}; SHA-256 {digest}; generation 2")
    rows(federation, "putPolicy", f"generation 2; policy {name} deleted")
    assert federation.claviger("audit", "policy", "eu", "--sha256", digest).stdout == file.read_bytes()
    export = tmp_path / "export.jsonl"
    federation.claviger("audit", "export", "eu", "--jurisdiction", "EU", "--file", str(export))
    assert federation.claviger("audit", "policy", "--file", str(export), "--sha256", digest).stdout == file.read_bytes()
    export.write_text(export.read_text().replace("workload/app", "workload/eve"))
    assert federation.claviger("audit", "policy", "--file", str(export), "--sha256", digest, check=False).code == 1


def test_the_text_of_a_deleted_policy_of_the_federation_can_be_had(shared_federation, tmp_path):
    federation, file = shared_federation, tmp_path / "policy.yaml"
    digest = write_policy(file, action="readCluster", comments=100)
    federation.claviger("federation", "policy", "put", "gone", str(file))
    federation.claviger("federation", "policy", "delete", "gone")
    records = [
        r for node in federation.endpoints() for r in search(federation, "--node", node, "--action", "putPolicy")
    ]
    assert f"policy gone; SHA-256 {digest}; generation 1" in [record["effect"] for record in records]
    assert federation.claviger("audit", "policy", "--sha256", digest).stdout == file.read_bytes()


def test_a_record_names_the_approval_that_was_used(federation, tmp_path):
    ann = "spiffe://claviger.local/operator/ann"
    federation.claviger("approval", "keygen", "ann.key")
    federation.claviger("approval", "configure", "eu", "--required", "1", "--approver", f"{ann}=ann.key.pub")
    rows(federation, "setApprovers", f"{ann} has fingerprint ")
    write_policy(tmp_path / "policy.yaml")
    for action, command in [
        ("putPolicy", ("policy", "put", "eu", "p", str(tmp_path / "policy.yaml"))),
        ("putPolicy", ("policy", "delete", "eu", "p")),
        ("setApprovers", ("approval", "configure", "eu", "--off")),
    ]:
        (request,) = set(re.findall("[0-9a-f]{64}", federation.claviger(*command, check=False).stderr))
        federation.claviger("approval", "approve", "eu", request, "--key", "ann.key", "--yes")
        federation.claviger(*command)
        rows(federation, action, f"approved in request {request} by [{ann}]")


@pytest.mark.parametrize("version", since("0.2"))
def test_the_released_command_line_reads_and_verifies_todays_records(shared_federation, tenant, tmp_path, version):
    federation, old = shared_federation, str(released(version).folder / "claviger")
    name = f"old-{version.replace('.', '-')}"
    deleted = f"policy {name} deleted"
    federation.claviger("key", "create", f"{tenant}/k", *MANY_TAGS)
    write_policy(tmp_path / "policy.yaml", comments=100)
    federation.claviger("policy", "put", "eu", name, str(tmp_path / "policy.yaml"))
    federation.claviger("policy", "delete", "eu", name)
    rows(federation, "putPolicy", deleted)
    federation.run(old, "audit", "verify", "eu")
    for form in ("text", "json", "syslog", "ocsf"):
        assert deleted in federation.run(old, "audit", "search", "eu", "--format", form).text
    events = federation.claviger("audit", "search", "eu", "--action", "putPolicy", "--format", "ocsf").text.splitlines()
    assert {json.loads(event)["activity_name"] for event in events if deleted in event} == {"Delete"}
    heads, keys, export = (tmp_path / name for name in ("heads.json", "keys.json", "export.jsonl"))
    heads.write_bytes(federation.claviger("audit", "heads", "eu", "--fresh").stdout)
    keys.write_bytes(federation.claviger("audit", "keys", "eu").stdout)
    # Today's exporter writes marks as fields, which a release knows as little as 0.2 knows traces.
    for exporter, verifiers in ((old, (old, "claviger")), ("claviger", ("claviger",))):
        export.unlink(missing_ok=True)
        federation.run(exporter, "audit", "export", "eu", "--jurisdiction", "EU", "--file", str(export))
        assert deleted in export.read_text(encoding="utf-8")
        for program in verifiers:
            federation.run(
                program, "audit", "verify", "--file", str(export), "--keys", str(keys), "--heads", str(heads)
            )
