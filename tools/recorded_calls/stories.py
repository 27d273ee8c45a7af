"""Calls that build on each other, and requests of a second form, which one sample for each method cannot show."""

import json
import re
from dataclasses import replace
from typing import Any

from local_federation import wait_for
from recorded_calls import faults
from recorded_calls.api import Fields
from recorded_calls.callers import TENANT, Caller
from recorded_calls.cryptography_of_callers import vote
from recorded_calls.recorder import LEADER, OUTSIDER, Call, Recorder, milliseconds
from recorded_calls.samples.sample import DAY, DOCUMENT, YEAR_2999
from recorded_calls.site import CONTEXT, MESSAGE, PLACEMENTS, Site, State
from recorded_calls.sweeps import sweep

_OTHER_CALLERS = (faults.NO_RIGHTS, faults.OWN_TENANT, faults.FOREIGN_AUTHORITY, faults.AT_OUTSIDER)


def play_as_all(recorder: Recorder, label: str, method: str, request: Fields, *, node: str = LEADER) -> Call:
    """Plays a request as callers with fewer rights, and then as the operator, whose call it returns."""
    for fault in _OTHER_CALLERS:
        if fault.node in recorder.running:
            called = node if fault.node == LEADER else fault.node
            recorder.play(f"{label}, {fault.name}", Call(method, request, caller=fault.caller, node=called))
    return recorder.play(label, Call(method, request, node=node))


def second_forms(site: Site) -> None:
    """Requests about the federation, a placement or a tenant, where the sample is about something narrower."""
    aes = site.keys["eu", "aes", State.ACTIVE]
    policy = {"of_federation": True, "name": "two"}
    explanation = {"identity": Caller.TENANT.principal, "action": "readAudit"}
    sound = {"key": aes.name, "plaintext": MESSAGE}
    sealed = {"ciphertext": aes.output, "context": CONTEXT}
    others = [f"eu/{TENANT}/missing", f"eu/{TENANT}/aes-disabled", "eu/other/x", "Bad Name"]
    forms: list[tuple[str, str, Fields]] = [
        ("PutPolicy", "of the federation", {**policy, "document": DOCUMENT.replace("verify", "readCluster")}),
        ("GetPolicy", "of the federation", policy),
        ("ListPolicies", "of the federation", {"of_federation": True}),
        ("DeletePolicy", "of the federation", policy),
        ("GetPolicy", "unknown policy", {"placement": "eu", "name": "missing"}),
        ("DeletePolicy", "unknown policy", {"placement": "eu", "name": "missing"}),
        ("ExplainPolicy", "of the federation", {"of_federation": True, **explanation}),
        ("ExplainPolicy", "of a placement", {"key": "eu", **explanation}),
        ("ReadAudit", "of no placement", {"limit": 1, "conditions": {"action": "putPolicy"}}),
        ("ReadAudit", "to another jurisdiction", {"placement": "eu", "limit": 1, "jurisdictions": ["US"]}),
        ("AuditHeads", "as known", {"placement": "eu"}),
        ("Recover", "of the directory", {}),
        ("ListKeys", "of a placement", {"prefix": "eu/", "page_size": 1}),
        ("ListGrants", "of a tenant", {"key": f"safe/{TENANT}"}),
        ("ListGrants", "of a placement", {"key": "safe"}),
        ("GenerateRandom", "of a placement", {"scope": "eu", "length": 8}),
        ("GenerateRandom", "of a tenant", {"scope": f"eu/{TENANT}", "length": 8}),
        ("SetAutoRotation", "of a tenant", {"name": f"eu/{TENANT}", "rotation": {"age_ms": 90 * DAY}}),
        ("GetAutoRotation", "of a tenant", {"name": f"eu/{TENANT}"}),
        ("DescribeKey", "confirmed", {"name": aes.name, "confirmed": True}),
        ("CreateKey", "existing key", {"name": aes.name}),
        ("CreateKeys", "mixed items", {"items": [{"name": name} for name in (f"eu/{TENANT}/item", *others[1:])]}),
        ("EncryptBatch", "mixed items", {"items": [sound, *({**sound, "key": name} for name in others)]}),
        ("EncryptBatch", "two placements", {"items": [sound, {**sound, "key": f"safe/{TENANT}/spare"}]}),
        ("DecryptBatch", "mixed items", {"items": [sealed, {"ciphertext": aes.output}, {"ciphertext": b"junk"}]}),
        ("Decrypt", "wrong context", {"ciphertext": aes.output}),
        ("Decrypt", "another key expected", {**sealed, "key": f"eu/{TENANT}/spare"}),
        ("Encrypt", "unknown version", {**sound, "key_version": 9}),
        ("ReEncrypt", "into another placement", {"key": {"name": f"safe/{TENANT}/spare"}, "source": sealed}),
        ("Verify", "wrong signature", {"key": {"name": f"eu/{TENANT}/sign-active"}, "signature": bytes(64)}),
        ("VerifyMac", "wrong MAC", {"key": {"name": f"eu/{TENANT}/mac-active"}, "mac": bytes(32)}),
        ("GenerateDataKey", "without plaintext", {"key": {"name": aes.name}, "without_plaintext": True}),
        ("SetKeyFloor", "dry run", {"name": f"eu/{TENANT}/spare", "version": 1, "dry_run": True}),
        ("ScheduleDestruction", "key in use", {"name": f"eu/{TENANT}/mac-active"}),
        ("GetKeyUsage", "key in use", {"name": f"safe/{TENANT}/mac-active"}),
        ("GetReceipt", "active key", {"name": aes.name}),
        ("DeclareBackupInterval", "withdrawn", {"placement": "eu"}),
        ("UpgradeCluster", "dry run", {"dry_run": True}),
    ]
    for method, label, request in forms:
        play_as_all(site.recorder, label, method, request)
    compromised = site.keys["eu", "aes", State.COMPROMISED].output
    request = {"ciphertext": compromised, "context": CONTEXT, "allow_compromised": True}
    play_as_all(site.recorder, "compromised key allowed", "Decrypt", request)


def grants(site: Site) -> None:
    recorder = site.recorder
    key = f"eu/{TENANT}/granted"
    use = Call("Encrypt", {"key": key, "plaintext": MESSAGE}, caller=Caller.STRANGER)
    grant = {"principal": Caller.STRANGER.principal, "actions": ["encrypt"], "expires": YEAR_2999}
    recorder.require("for a grant", Call("CreateKey", {"name": key}))
    created = recorder.require("to a stranger", Call("CreateGrant", {"key": key, "grant": grant}))
    recorder.play("by a grant", replace(use))
    play_as_all(recorder, "with a grant", "ListGrants", {"key": key})
    recorder.require("of a stranger", Call("RevokeGrant", {"key": key, "id": created.grants[0].id}))
    recorder.play("by a revoked grant", replace(use))


def approvals(site: Site) -> None:
    recorder = site.recorder
    export = {"key": {"name": f"safe/{TENANT}/export-active"}, "recipient": site.recipient}
    with_approval(recorder, Call("ExportKey", export))
    recorder.play("approval used up", Call("ExportKey", export))

    policy = Call("PutPolicy", {"placement": "safe", "name": "rejected", "document": DOCUMENT})
    for request in _requests(recorder.play("to be rejected", replace(policy))):
        play_as_all(recorder, "one request", "ListApprovals", {"placement": "safe", "id": request})
        recorder.play("forged", Call("Vote", {**vote("safe", request), "signature": bytes(range(64))}))
        play_as_all(recorder, "rejection", "Vote", vote("safe", request, approves=False))
    recorder.play("rejected", replace(policy))

    recorder.topology = recorder.topology.replace("maxStaleness: 60s", "maxStaleness: 90s")
    play_as_all(recorder, "looser rule", "ApplyTopology", {"topology": recorder.topology, "dry_run": True})
    recorder.require("looser rule applied", Call("ApplyTopology", {"topology": recorder.topology}))
    held_back = Call("ListApprovals", {"placement": "safe"})
    with recorder.uncounted():
        wait_for("the rule is held back", lambda: recorder.succeeds(held_back) and held_back.reply.rule_held_back)
    with_approval(recorder, Call("AdoptRule", {"placement": "safe"}))
    sweep(site, faults.Fault("placement with approvers", placement="safe"))
    # The sweep leaves as many requests open as one requester may have.
    for request in recorder.send(Call("ListApprovals", {"placement": "safe"})).reply.requests:
        recorder.send(Call("Vote", vote("safe", request.id, approves=False)))


def with_approval(recorder: Recorder, call: Call, prefix: str = "") -> Call:
    """Plays a call, approves the request that it opens, and plays it again. `prefix` goes before the labels."""
    for request in _requests(recorder.play(f"{prefix}asks for approval", replace(call))):
        recorder.play(f"{prefix}approval pending", replace(call))
        recorder.play(f"{prefix}approves {call.method}", Call("Vote", vote("safe", request)))
    return recorder.play(f"{prefix}approved", call)


def _requests(call: Call) -> list[bytes]:
    """Returns the request that a refused call has opened. Releases before 0.4 name it only in the message."""
    text = call.trailers.get("claviger-approval", call.message)
    found = re.search(r"\b[0-9a-f]{64}\b", text) if call.outcome == "approvalRequired" else None
    return [bytes.fromhex(found[0])] if found else []


def hard_drill(site: Site) -> None:
    """The outsider falls silent, because no group needs it."""
    recorder = site.recorder
    drill = {"drill": bytes(range(16))}
    prepare = {**drill, "node": OUTSIDER, "milliseconds": 60_000}
    recorder.play("no group needs the node", Call("PrepareSilence", prepare, node=OUTSIDER))
    recorder.play("prepared", Call("BeginSilence", drill, node=OUTSIDER))
    recorder.play("silent", Call("EndSilence", drill, node=OUTSIDER))


def backups(site: Site) -> None:
    """Makes a backup, and uses the first one for a drill and for the restore of a key."""
    recorder = site.recorder
    backup = recorder.require("whole backup", Call("BeginBackup", {"placement": "eu", **site.backup_places()}))
    count = len(json.loads(backup.manifest.splitlines()[0])["chunks"])
    play_as_all(recorder, "chunk 0", "ReadChunk", {"session": backup.session})
    # The random IDs of resources decide where chunks end, and so how many there are.
    with recorder.uncounted():
        for number in range(1, count):
            recorder.send(Call("ReadChunk", {"session": backup.session, "number": number}))
    play_as_all(recorder, "beyond the last chunk", "ReadChunk", {"session": backup.session, "number": count})
    play_as_all(recorder, "whole backup", "FinishBackup", {"session": backup.session})

    report = {"placement": "eu", "present_shares": [site.check_value]}
    wipe = {"placement": "eu", "check_value": site.check_value}
    recorder.play("by a custodian", Call("DescribeBackups", {"placement": "eu"}, caller=Caller.ANN))
    recorder.play("by a custodian", Call("ReportShares", report, caller=Caller.ANN))
    recorder.play("by a custodian", Call("ConfirmShareWipe", wipe, caller=Caller.ANN))
    play_as_all(recorder, "attested", "ConfirmShareWipe", {**wipe, "custodian": Caller.BOB.principal})

    drill = recorder.require("drill", Call("BeginRestore", {"manifest": site.manifest, "rehearsal": True}))
    play_as_all(recorder, "drill, chunks missing", "FinishRestore", {"session": drill.session})
    play_as_all(recorder, "drill, damaged chunk", "WriteChunk", {"session": drill.session, "chunk": b"junk"})
    write_chunks(site, "drill", "WriteChunk", drill.session)
    play_as_all(recorder, "drill", "FinishRestore", {"session": drill.session})

    one_key = {"manifest": site.manifest, "tenant": TENANT, "key": "spare"}
    partial = recorder.require("one key", Call("StartPartialRestore", one_key))
    write_chunks(site, "one key", "WritePartialChunk", partial.session)


def write_chunks(site: Site, label: str, method: str, session: bytes) -> None:
    for number, chunk in enumerate(site.chunks):
        request = {"session": session, "number": number, "chunk": chunk}
        play_as_all(site.recorder, f"{label}, chunk {number}", method, request)


def turnover(site: Site) -> None:
    recorder = site.recorder
    recorder.require("operator", Call("RequestTurnover", {"placement": "eu", "tenant_keys": True}))
    epochs_at_rest(recorder, "after a turnover")


def epochs_at_rest(recorder: Recorder, label: str) -> Any:
    """Waits until no turnover is under way, and returns the placement's epochs."""
    epochs = Call("DescribeEpochs", {"placement": "eu"})
    with recorder.uncounted():
        wait_for("the turnover is complete", lambda: recorder.succeeds(epochs) and epochs.reply.complete)
    return recorder.require(label, replace(epochs))


def pruning(site: Site) -> None:
    """Removes the leader's audit file, after reading it."""
    recorder = site.recorder
    request: Fields = {"before": milliseconds() + DAY, "older_than_ms": 0}
    for approval in _requests(recorder.play("asks for approval", Call("PruneAudit", request))):
        recorder.play("approves PruneAudit", Call("Vote", vote("safe", approval)))
    recorder.read_audit(PLACEMENTS)
    recorder.play("approved", Call("PruneAudit", request))
    recorder.play("of a node without placements", Call("PruneAudit", request, node=OUTSIDER))
