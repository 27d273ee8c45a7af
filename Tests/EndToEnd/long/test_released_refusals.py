"""Provokes the refusals by which clients decide, at nodes of each release and of today.

Today's nodes send the reason. The releases send the sentences in `ReleasedRefusals.swift`, from which a Swift test
reads the same reasons.
"""

import json
import re
from contextlib import closing
from pathlib import Path

from grpc_calls import Answer, Connection
from releases import FOLDERS, released, since

from local_federation import ROOT, Federation, Programs, wait_for

PROTOS = tuple(f"{name}_service.proto" for name in ("key", "federation", "kmip"))
EXCLUDED = "eu-west"
# A policy with a later word has no reason, because today's nodes accept it.
LATER_WORD = "none"

Refusals = list[tuple[str, Answer]]


def recorded_lines() -> set[str]:
    text = (ROOT / "Tests/Units/NodeEndpointsTests/ReleasedRefusals.swift").read_text(encoding="utf-8")
    joined = re.sub(r"\\\n *", "", text.split('"""')[1])
    return {line.strip() for line in joined.strip().splitlines()}


def line(reason: str, answer: Answer) -> str:
    code = "unsupported" if answer.outcome == "StatusCode.UNIMPLEMENTED" else answer.outcome
    return f"{reason} | {code} | {re.sub('[0-9a-f]{64}', '0a1b', answer.message)}"


def excluding_topology(folder: Path) -> Path:
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    text = text.replace("eu-west: {cloud: aws, jurisdictions: [EU]}", "eu-west: {cloud: aws, jurisdictions: [CH]}")
    text = text.replace("eu: {jurisdictions: [EU],", "eu: {jurisdictions: [EU, CH], servePlaintextAt: [EU],")
    (folder / "excluded.yaml").write_text(text, encoding="utf-8")
    return folder / "excluded.yaml"


def policy(federation: Federation, **fields: object) -> dict[str, str]:
    statement = {"id": "a", "effect": "allow", "principals": [federation.operator], "actions": ["read"]}
    document = {"statements": [statement | {"keys": {"tenant": "acme"}} | fields]}
    return {"placement": "eu", "name": "more", "document": json.dumps(document)}


def refusals_of_every_release(node: Connection) -> Refusals:
    return [
        ("plaintextServedAt", node.call("Encrypt", "a", {"key": "eu/acme/orders", "plaintext": b"x"})),
        ("notFound.placement", node.call("Encrypt", "b", {"key": "mars/acme/orders", "plaintext": b"x"})),
        ("refused.malformedKeyName", node.call("DescribeKey", "c", {"name": "eu/acme"})),
        ("topologyUnreadable", node.call("ApplyTopology", "d", {"topology": "[]", "dry_run": True})),
        ("unknownMethod", node.call_unknown_method()),
    ]


def second_binding(federation: Federation, node: Connection) -> Answer:
    binding = {"placement": "eu", "name": "disks", "principal": f"spiffe://{federation.trust_domain}/workload/disks"}
    wait_for("the caller is bound", lambda: node.call("BindKmipCaller", "e", binding | {"tenant": "a"}).outcome == "ok")
    return node.call("BindKmipCaller", "f", binding | {"tenant": "b"})


def unapproved_change(federation: Federation, node: Connection) -> Answer:
    federation.claviger("approval", "keygen", "dora.key")
    dora = f"spiffe://{federation.trust_domain}/operator/dora=dora.key.pub"
    federation.claviger("approval", "configure", "eu", "--required", "1", "--approver", dora)
    return node.call("PutPolicy", "g", policy(federation))


def provoke(programs: Programs, folder: Path, release: str | None) -> Refusals:
    """`release` is None for today's programs."""
    with Federation(programs) as federation:
        federation.up(excluding_topology(folder))
        federation.allow(placement="eu", tenant="acme", actions=["use", "manage", "read"])
        federation.claviger("key", "create", "eu/acme/orders")
        with closing(Connection(federation, EXCLUDED, federation.directory / "identities/admin", PROTOS)) as node:
            wait_for("the node has the key", lambda: node.call("DescribeKey", "h", {"name": "eu/acme/orders"}).reply)
            refusals = refusals_of_every_release(node)
            if release == "0.2":
                refusals.append((LATER_WORD, node.call("PutPolicy", "i", policy(federation, actions=["secrets"]))))
                refusals.append((LATER_WORD, node.call("PutPolicy", "j", policy(federation, secrets={"tenant": "a"}))))
            if release in [*since("0.3"), None]:
                refusals.append(("differentBindingExists", second_binding(federation, node)))
            if release in [*since("0.2"), None]:
                refusals.append(("approvalPending", unapproved_change(federation, node)))
            return refusals


def test_nodes_of_today_send_the_reasons(programs, tmp_path):
    refusals = dict(provoke(programs, tmp_path, None))

    assert [answer.reason for answer in refusals.values()] == list(refusals)
    waiting = refusals["approvalPending"]
    placement, request = waiting.trailers["claviger-approval"].split("/")
    assert f"`claviger approval approve {placement} {request} --key FILE`" in waiting.message


def test_the_releases_send_exactly_the_recorded_sentences(tmp_path):
    refusals = [refusal for release in FOLDERS for refusal in provoke(released(release), tmp_path, release)]

    assert {line(*refusal) for refusal in refusals} == recorded_lines()
