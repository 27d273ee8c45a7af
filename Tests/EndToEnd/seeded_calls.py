"""Makes seeded calls of every kind at real nodes, and compares what each caller got with the audit records."""

import json
import random
from collections import Counter, defaultdict
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from grpc_calls import Answer, Connection, Record, issue_identity, methods, search, stored_records
from seeded_requests import KEYS, STRANGER, Requests

from local_federation import Federation, wait_for
from local_federation.federation import OPERATOR

# `eu` is changed at will, `safe` has an approver, and the node d holds neither.
TOPOLOGY = """\
cluster: {name: outcomes}
trustDomain: claviger.local
operators: [spiffe://claviger.local/operator/admin]
regions:
  a: {cloud: aws, jurisdictions: [EU]}
  b: {cloud: gcp, jurisdictions: [EU]}
  c: {cloud: azure, jurisdictions: [EU]}
  d: {cloud: aws, jurisdictions: [US]}
nodes:
  - {name: a, number: 1, region: a, host: 127.0.0.1, peerPort: 7401, apiPort: 7501, metricsPort: 7601}
  - {name: b, number: 2, region: b, host: 127.0.0.1, peerPort: 7402, apiPort: 7502, metricsPort: 7602}
  - {name: c, number: 3, region: c, host: 127.0.0.1, peerPort: 7403, apiPort: 7503, metricsPort: 7603}
  - {name: d, number: 4, region: d, host: 127.0.0.1, peerPort: 7404, apiPort: 7504, metricsPort: 7604}
directory: {voters: [a, b, c]}
placements:
  eu: {jurisdictions: [EU]}
  safe: {jurisdictions: [EU]}
"""
HOLDERS = ("a", "b", "c")
NODES = (*HOLDERS, "d")
BATCHES = {"EncryptBatch": "items", "DecryptBatch": "items", "CreateKeys": "results"}
VERDICTS = {"Verify": "invalidSignature", "VerifyMac": "invalidMac"}
APPROVER_KEY = "eu/fixed/approver"


@dataclass(frozen=True)
class Call:
    """`outcomes` has one outcome, or one for each item of a batch that was answered."""

    id: str
    method: str
    node: str
    outcomes: tuple[str, ...]
    is_batch: bool


class Caller:
    """Makes the calls, and keeps what each one got."""

    def __init__(self, federation: Federation, seed: int) -> None:
        self.calls: list[Call] = []
        self.random = random.Random(seed)
        self.requests = Requests(self.random)
        identities = {principal: issue_identity(federation, principal) for principal in (OPERATOR, STRANGER)}
        self._connections = {
            (principal, node): Connection(federation, node, identity)
            for principal, identity in identities.items()
            for node in NODES
        }
        self._approver = b""

    def close(self) -> None:
        for connection in self._connections.values():
            connection.close()

    def call(self, method: str, request: dict[str, Any] | bytes, principal: str = OPERATOR, node: str = "c") -> Answer:
        request_id = f"seeded-{len(self.calls)}"
        answer = self._connections[principal, node].call(method, request_id, request)
        is_batch = answer.outcome == "ok" and method in BATCHES
        outcomes: tuple[str, ...] = (answer.outcome,)
        if is_batch:
            outcomes = tuple(item.status.reason or "ok" for item in getattr(answer.reply, BATCHES[method]))
        elif answer.outcome == "ok" and method in VERDICTS and not answer.reply.valid:
            outcomes = (VERDICTS[method],)
        self.calls.append(Call(request_id, method, node, outcomes, is_batch))
        if answer.outcome == "ok" and not isinstance(request, bytes):
            self.requests.learn(method, request, answer.reply)
        return answer

    def must(self, method: str, **request: Any) -> Any:
        answer = self.call(method, request)
        assert answer.outcome == "ok", f"{method}: {answer.message}"
        return answer.reply

    def prepare(self) -> None:
        actions = ["use", "manage", "destroy", "read", "exportKey", "compromiseKey", "createGrant", "revokeGrant"]
        actions.append("setCachePolicy")
        statement = {"id": "all", "effect": "allow", "principals": [OPERATOR], "actions": actions}
        for placement in ("eu", "safe"):
            self.must("PutPolicy", placement=placement, name="all", document=json.dumps({"statements": [statement]}))
        for name, fields in KEYS.items():
            self.must("CreateKey", name=name, **fields)
        self.must("SetLimit", placement="eu", limit={"scope": "tenant", "subject": "slow", "rate": 1, "burst": 1})
        self.requests.recipient = self.must("GetPublicKey", name="safe/fixed/import").public_key
        self.requests.peer = self.must("GetPublicKey", name="eu/fixed/agree").public_key
        # The approver's key is in the federation, so that the test needs no cryptography of its own.
        self.must("CreateKey", name=APPROVER_KEY, algorithm="ecdsa-p256")
        self._approver = self.must("GetPublicKey", name=APPROVER_KEY).public_key[-65:]
        approver = {"principal": "spiffe://claviger.local/approver", "public_key": self._approver}
        self.requests.approver = approver
        self.must("SetApprovers", placement="safe", approvers=[approver], threshold=1)

    def step(self, method: str) -> None:
        principal = STRANGER if self.random.random() < 0.1 else OPERATOR
        node = "d" if self.random.random() < 0.04 else self.random.choice(HOLDERS)
        request = self.requests.make(method)
        answer = self.call(method, request, principal, node)
        if answer.outcome == "approvalRequired":
            self._vote(bytes.fromhex(answer.message.split()[1]), approves=self.random.random() < 0.8)
            self.call(method, request, principal, node)

    def _vote(self, request: bytes, *, approves: bool) -> None:
        text = f"claviger-approval-v1 {'approve' if approves else 'reject'} {request.hex()}"
        der = self.must("Sign", key={"name": APPROVER_KEY}, message=text.encode()).output
        first, second = der[4 : 4 + der[3]], der[6 + der[3] :]
        signature = b"".join(int.from_bytes(number).to_bytes(32) for number in (first, second))
        self.must(
            "Vote", placement="safe", id=request, approves=approves, public_key=self._approver, signature=signature
        )


def mismatch(call: Call, records: list[Record]) -> str | None:
    """Says how the records of a call differ from what its caller got."""
    # An entry that a turnover has overtaken has its own row, and the node then proposes the change again.
    told = [r for r in records if not (r["outcome"] == "stale" and r.get("change", {}).get("term"))]
    served = [r["outcome"] for r in told if r["log"] == call.node and r["action"] != "audit.detail"]
    is_complete = Counter(served) == Counter(call.outcomes) if call.is_batch else bool(served)
    if is_complete and {record["outcome"] for record in told} == set(call.outcomes):
        return None
    return f"{call}: {[(r['log'], r['action'], r['outcome']) for r in records]}"


def mismatches(federation: Federation, calls: list[Call]) -> list[str]:
    """Waits until every holder has the rows of the changes, which follow their replies, and compares."""

    def records() -> list[Record] | None:
        found = [record for node in NODES for record in search(federation, "--node", node)]
        ends = [record for record in found if record["keyName"] == "last" and record.get("change", {}).get("term")]
        return found if len(ends) == 2 * len(HOLDERS) else None

    given_out = wait_for("all holders have written the last change", records)
    # No call gives out a record of a placement that the node does not hold, or that does not exist.
    kept = [
        record
        for node in NODES
        for record in stored_records(federation, node)
        if record["placement"] not in (("", "eu", "safe") if node in HOLDERS else ("",))
    ]
    assert not any(record["tenant"] or record["keyName"] for record in kept)
    by_call = defaultdict(list)
    for record in given_out + kept:
        by_call[record["requestID"]].append(record)
    return [problem for call in calls if (problem := mismatch(call, by_call[call.id]))]


def check_outcomes(start: Callable[[Path], Federation], folder: Path, *, count: int, seed: int) -> list[Call]:
    """Makes at least `count` calls, of all methods in turn, and fails unless each is recorded with its outcome."""
    topology = folder / "outcomes.yaml"
    topology.write_text(TOPOLOGY, encoding="utf-8")
    federation = start(topology)
    with closing(Caller(federation, seed)) as caller:
        caller.prepare()
        while len(caller.calls) < count:
            for method in caller.random.sample(sorted(methods()), len(methods())):
                caller.step(method)
        for placement in ("eu", "safe"):
            caller.must("CreateKey", name=f"{placement}/end/last")
    problems = mismatches(federation, caller.calls)
    outcomes = Counter(outcome for call in caller.calls for outcome in call.outcomes)
    print(f"seed {seed}: {len(caller.calls)} calls of {len(methods())} methods, {len(problems)} mismatches; {outcomes}")
    assert not problems, f"seed {seed}: {len(problems)} calls, as\n" + "\n".join(problems[:20])
    return caller.calls
