"""One sound request for every method. A new method needs an entry here, and then gets every fault that fits it.

A sample must leave the federation fit for all later calls. Where only a disruptive request can succeed, the sample is
one that is refused late, and `stories` or `disasters` has the call that succeeds.
"""

import json
from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto

from recorded_calls.api import Fields
from recorded_calls.callers import TENANT, Caller
from recorded_calls.cryptography_of_callers import vote
from recorded_calls.scene import Scene
from recorded_calls.site import CONTEXT, MESSAGE, State

YEAR_2999 = 32_472_144_000_000
DAY = 86_400_000
NOBODY = "spiffe://claviger.local/workload/nobody"
DOCUMENT = json.dumps({"statements": [{"id": "s", "effect": "allow", "principals": [NOBODY], "actions": ["verify"]}]})
_UNKNOWN_SESSION = bytes(16)
_VALUE = b'{"password": "first"}'
_APP_ROLE = json.dumps({"type": "approle", "roles": [{"name": "web"}]})


class Names(Enum):
    """What a request names, which decides the faults that fit it."""

    NOTHING = auto()
    PLACEMENT = auto()
    NEW_KEY = auto()
    KEY = auto()
    KEY_WITH_PURPOSE = auto()


@dataclass(frozen=True)
class Sample:
    """`flaw` has the fields that turn the request into one with a malformed argument."""

    names: Names
    request: Callable[[Scene], Fields]
    flaw: Fields | None = None
    placement: str = "eu"
    # The request would disturb later calls, so it is only made with faults that prevent changes.
    is_disruptive: bool = False


def _use(kind: str, *, flaw: Fields | None = None, output_in: str = "", **fields: object) -> Sample:
    """Returns the sample of a request with a KeyReference. The key's earlier output goes into `output_in`."""

    def request(scene: Scene) -> Fields:
        key = scene.key(kind)
        output = {output_in: key.output} if output_in else {}
        return {"key": {"name": key.name, "context": CONTEXT}, **output, **fields}

    return Sample(Names.KEY_WITH_PURPOSE, request, flaw or {"key": {"context": CONTEXT * 2}})


def _reference(kind: str) -> Sample:
    return Sample(Names.KEY_WITH_PURPOSE, lambda s: {"name": s.key(kind).name}, {"context": CONTEXT * 2})


def _change(state: State = State.ACTIVE, *, flaw: Fields | None = None, home: str = "eu", **fields: object) -> Sample:
    return Sample(Names.KEY, lambda s: {"name": s.own_key(state), **fields}, flaw, placement=home)


def _of_placement(*, flaw: Fields | None = None, **fields: object) -> Sample:
    return Sample(Names.PLACEMENT, lambda s: {"placement": s.placement, **fields}, flaw)


def _fixed(*, flaw: Fields | None = None, **fields: object) -> Sample:
    return Sample(Names.NOTHING, lambda _: fields, flaw)


def _encryption(scene: Scene) -> Fields:
    return {"key": scene.key("aes").name, "plaintext": MESSAGE, "context": CONTEXT}


def _decryption(scene: Scene) -> Fields:
    return {"ciphertext": scene.ciphertext(), "context": CONTEXT}


def _import(scene: Scene) -> Fields:
    inbound = scene.key("import")
    return {
        "key": {"name": scene.new_name()},
        "wrapping_key": {"name": inbound.name},
        "wrapped_material": inbound.output,
    }


def _imported_version(scene: Scene) -> Fields:
    inbound = scene.site.keys[scene.home, "import", State.ACTIVE]
    name = scene.own_key(is_imported=True)
    return {
        "name": name,
        "wrapping_key": {"name": inbound.name},
        "wrapped_material": scene.site.next_material[scene.home],
    }


def _export(scene: Scene) -> Fields:
    return {"key": {"name": scene.key("export").name}, "recipient": scene.site.recipient}


def _policy_to_delete(scene: Scene) -> Fields:
    scene.prepare("PutPolicy", placement=scene.home, name=scene.word, document=DOCUMENT)
    return {"placement": scene.placement, "name": scene.word}


def _grant(key: str) -> Fields:
    return {"key": key, "grant": {"principal": NOBODY, "actions": ["encrypt"], "expires": YEAR_2999}}


def _grant_to_revoke(scene: Scene) -> Fields:
    key = scene.own_key()
    created = scene.prepare("CreateGrant", **_grant(key))
    return {"key": key, "id": created.grants[0].id if created else "0" * 32}


def _alias(scene: Scene) -> Fields:
    return {"name": scene.new_name(), "key": scene.spare_key()}


def _alias_to_remove(scene: Scene) -> Fields:
    scene.prepare("SetAlias", **_alias(scene))
    return {"name": scene.new_name()}


def _cluster(scene: Scene) -> Fields:
    described = scene.prepare("DescribeKey", name=scene.spare_key())
    key_id = described.key.id if described else bytes(16)
    return {"placement": scene.placement, "key_id": key_id, "cluster": scene.word}


def _cluster_record(scene: Scene) -> Fields:
    """The record needs only a version that no key has, so that it refuses no later call."""
    return {**_cluster(scene), "began": 1, "counts": [{"resource": "secrets", "version": 999, "objects": 1}]}


def _cluster_to_forget(scene: Scene) -> Fields:
    recorded = scene.prepare("RecordCluster", **_cluster_record(scene))
    return {**_cluster(scene), "expected_revision": recorded.record.revision if recorded else 1}


def _transit_key(scene: Scene) -> Fields:
    return {"name": {"tenant": f"{scene.placement}/{TENANT}", "mount": "transit", "name": scene.word}}


def _tenant(scene: Scene) -> str:
    """The rights on secrets and mounts are in a policy of their own, because an earlier release refuses their words."""
    principals = [Caller.OWNER.principal, Caller.TENANT.principal]
    statement = {"id": "s", "effect": "allow", "principals": principals, "actions": ["secrets", "manageMounts"]}
    scene.prepare("PutPolicy", placement=scene.home, name="secrets", document=json.dumps({"statements": [statement]}))
    return f"{scene.placement}/{TENANT}"


def _of_tenant(field: str, below: str = "", *, flaw: Fields | None = None, **fields: object) -> Sample:
    return Sample(Names.PLACEMENT, lambda s: {field: _tenant(s) + below, **fields}, flaw)


def _of_secret(*, flaw: Fields | None = None, is_destroyed: bool = False, **fields: object) -> Sample:
    """Returns the sample of a request about a secret that has one version."""

    def request(scene: Scene) -> Fields:
        name = f"{_tenant(scene)}/secret/{scene.word}"
        scene.prepare("PutSecret", name=name, value=_VALUE)
        if is_destroyed:
            scene.prepare("ChangeSecretVersions", name=name, change="CHANGE_DESTROY", versions=[1])
        return {"name": name, **fields}

    return Sample(Names.PLACEMENT, request, flaw or {"name": "no name"})


def _of_login_method(*, flaw: Fields | None = None, **fields: object) -> Sample:
    def request(scene: Scene) -> Fields:
        method = {"scope": f"{scene.placement}/{TENANT}", "name": scene.word}
        scene.prepare("PutLoginMethod", **method, document=_APP_ROLE)
        return {**method, **fields}

    return Sample(Names.PLACEMENT, request, flaw or {"name": "no name"})


def _user(scene: Scene) -> Fields:
    return {"scope": f"{scene.placement}/{TENANT}", "user": "shop"}


def _limit(scene: Scene) -> Fields:
    return {"placement": scene.placement, "limit": {"scope": "tenant", "subject": TENANT, "rate": 9999, "burst": 9999}}


def _limit_to_remove(scene: Scene) -> Fields:
    scene.prepare("SetLimit", **_limit(scene))
    return _limit(scene)


def _report(scene: Scene) -> Fields:
    return {"placement": scene.placement, "kind": "residency", "format": "json", "tenant": TENANT}


def _report_to_read(scene: Scene) -> Fields:
    created = scene.prepare("CreateReport", **_report(scene))
    if created:
        scene.read_report(created.id, as_owner=True)
    return {"placement": scene.placement, "id": created.id if created else bytes(16)}


def _audit_query(scene: Scene) -> Fields:
    conditions = {"action": "encrypt", "tenant": TENANT, "key_name": "aes-active"}
    return {"placement": scene.placement, "limit": 1, "conditions": conditions, "jurisdictions": ["EU"]}


def _backup(scene: Scene) -> Fields:
    places = {"location": f"{scene.site.location}/backups", "shares_location": f"{scene.site.location}/shares"}
    return {"placement": scene.placement, "manifest_format": 2, **places}


def _rehearsal(**fields: object) -> Sample:
    return Sample(
        Names.PLACEMENT, lambda s: {"manifest": s.manifest(), "rehearsal": True, **fields}, {"shares": [b"?"]}
    )


_BAD_TAGS: Fields = {"tags": {"": "no name"}}
_LONG_REASON: Fields = {"reason": "r" * 200}
_BAD_HASH: Fields = {"options": {"hash": "md5"}}

_USES = {
    "Encrypt": Sample(Names.KEY_WITH_PURPOSE, _encryption, {"plaintext": b""}),
    "Decrypt": Sample(Names.KEY, _decryption, {"context": CONTEXT * 2}),
    "EncryptBatch": Sample(Names.KEY_WITH_PURPOSE, lambda s: {"items": [_encryption(s)] * 2}, {"items": []}),
    "DecryptBatch": Sample(Names.KEY, lambda s: {"items": [_decryption(s)] * 2}, {"items": []}),
    "GetPublicKey": _reference("sign"),
    "ListPublicKeys": _reference("sign"),
    "Sign": _use("sign", message=MESSAGE, flaw=_BAD_HASH),
    "Verify": _use("sign", message=MESSAGE, output_in="signature", flaw=_BAD_HASH),
    "GenerateMac": _use("mac", input=MESSAGE),
    "VerifyMac": _use("mac", message=MESSAGE, output_in="mac"),
    "AsymmetricEncrypt": _use("rsa", input=MESSAGE, flaw={"hash": "md5"}),
    "AsymmetricDecrypt": _use("rsa", output_in="input", flaw={"hash": "md5"}),
    "DeriveSharedSecret": _use("agree", output_in="input", flaw={"input": b"junk"}),
    "Encapsulate": _reference("kem"),
    "Decapsulate": _use("kem", output_in="input", flaw={"input": b"junk"}),
    "GenerateDataKey": _use("aes", flaw={"length": 3}),
    "GenerateDataKeyPair": _use("aes", algorithm="ed25519", flaw={"algorithm": "rot13"}),
    "GenerateRandom": Sample(Names.KEY, lambda s: {"scope": s.spare_key(), "length": 16}, {"length": 0}),
    "ReEncrypt": Sample(
        Names.KEY_WITH_PURPOSE,
        lambda s: {"key": {"name": s.key("aes").name}, "source": _decryption(s)},
        {"source": {"ciphertext": b"junk"}},
    ),
    "ImportKey": Sample(Names.KEY_WITH_PURPOSE, _import, {"wrapped_material": b"junk"}),
    "ImportKeyVersion": Sample(Names.KEY, _imported_version, {"wrapped_material": b"junk"}),
    "ExportKey": Sample(Names.KEY_WITH_PURPOSE, _export, {"recipient": b"junk"}),
}

_KEYS = {
    "CreateKey": Sample(Names.NEW_KEY, lambda s: {"name": s.new_name(), "tags": {"a": "b"}}, {"algorithm": "rot13"}),
    "CreateKeys": Sample(Names.NEW_KEY, lambda s: {"items": [{"name": s.new_name()}]}, {"items": []}),
    "DescribeKey": Sample(Names.KEY, lambda s: {"name": s.spare_key()}),
    "ListKeys": Sample(
        Names.PLACEMENT, lambda s: {"prefix": f"{s.placement}/{TENANT}/", "page_size": 2}, {"page_token": "junk"}
    ),
    "RotateKey": _change(),
    "DisableKey": _change(),
    "EnableKey": _change(State.DISABLED),
    "SetKeyTags": _change(tags={"tier": "gold"}, flaw=_BAD_TAGS),
    "ChangeKeyTags": _change(set={"tier": "gold"}, flaw={"remove": [""]}),
    "SetKeyDescription": _change(key_description="Orders", flaw={"key_description": "x" * 8193}),
    "DeactivateKey": _change(reason="retired", flaw=_LONG_REASON),
    "CompromiseKey": _change(reason="leaked", flaw=_LONG_REASON),
    "ScheduleDestruction": _change(days=10, flaw={"days": 3}),
    "CancelDestruction": _change(State.SCHEDULED, flaw=_LONG_REASON),
    "DestroyKey": _change(State.SCHEDULED, flaw=_LONG_REASON, home="ends"),
    "GetReceipt": Sample(Names.KEY, lambda s: {"name": s.own_key(State.SCHEDULED)}),
    "SignReceipt": Sample(Names.KEY, lambda s: {"name": s.own_key(State.SCHEDULED), "format": "json"}, {"format": "x"}),
    "GetKeyUsage": Sample(Names.KEY, lambda s: {"name": s.own_key()}),
    "SetKeyFloor": _change(version=1, flaw={"version": 0}),
    "SetAutoRotation": _change(rotation={"uses": 1 << 30}, flaw={"rotation": {"inherited": True}}),
    "GetAutoRotation": Sample(Names.KEY, lambda s: {"name": s.spare_key()}),
    "DescribeEpochs": _of_placement(),
    "RequestTurnover": Sample(Names.PLACEMENT, lambda s: {"placement": s.placement}, is_disruptive=True),
    "ConfigureTurnover": _of_placement(epoch_period_ms=2 * DAY, flaw={"epoch_period_ms": -1}),
    "AttestWipe": _of_placement(node="b", incarnation=1, flaw={"node": "Bad Name"}),
}

_ACCESS = {
    "PutPolicy": Sample(
        Names.PLACEMENT, lambda s: {"placement": s.placement, "name": "one", "document": DOCUMENT}, {"document": "a: ["}
    ),
    "GetPolicy": _of_placement(name="all", flaw={"name": "Bad Name"}),
    "ListPolicies": _of_placement(flaw={"of_federation": True}),
    "DeletePolicy": Sample(Names.PLACEMENT, _policy_to_delete, {"name": "Bad Name"}),
    "ExplainPolicy": Sample(
        Names.KEY,
        lambda s: {"key": s.spare_key(), "identity": Caller.TENANT.principal, "action": "encrypt"},
        {"action": "fly"},
    ),
    "CheckPolicy": _of_placement(name="one", document=DOCUMENT, flaw={"document": "a: ["}),
    "SetApprovers": _of_placement(flaw={"threshold": 2}),
    "ListApprovals": _of_placement(flaw={"id": b"junk"}),
    "Vote": Sample(Names.PLACEMENT, lambda s: vote(s.placement, bytes(32)), {"signature": b"junk"}),
    "AdoptRule": _of_placement(),
    "SetAlias": Sample(Names.KEY, _alias, {"key": "no name"}),
    "ListAliases": Sample(Names.PLACEMENT, lambda s: {"prefix": f"{s.placement}/{TENANT}/"}, {"key": "no name"}),
    "RemoveAlias": Sample(Names.NEW_KEY, _alias_to_remove, {"name": "no name"}),
    "RecordCluster": Sample(Names.PLACEMENT, _cluster_record, {"cluster": "no name"}),
    "ListClusterRecords": _of_placement(flaw={"page_token": b"short"}),
    "ForgetCluster": Sample(Names.PLACEMENT, _cluster_to_forget, {"cluster": "no name"}),
    "CreateCredential": Sample(Names.PLACEMENT, _user, {"user": "no name"}),
    "ListCredentials": Sample(Names.PLACEMENT, _user, {"user": "no name"}),
    "RevokeCredentials": Sample(Names.PLACEMENT, _user, {"user": "no name"}),
    "CreateGrant": Sample(Names.KEY, lambda s: _grant(s.own_key()), {"grant": {"actions": ["fly"]}}),
    "ListGrants": Sample(Names.KEY, lambda s: {"key": s.spare_key()}, {"page_token": b"junk"}),
    "RevokeGrant": Sample(Names.KEY, _grant_to_revoke, {"id": "Bad Name"}),
    "SetLimit": Sample(Names.PLACEMENT, _limit, {"limit": {"scope": "galaxy"}}),
    "ListLimits": _of_placement(),
    "RemoveLimit": Sample(Names.PLACEMENT, _limit_to_remove, {"limit": {"scope": "galaxy"}}),
}

_VAULT = {
    "PutSecret": _of_secret(value=_VALUE, flaw={"value": b"junk"}),
    "GetSecret": _of_secret(),
    "DescribeSecret": _of_secret(),
    "ListSecrets": _of_tenant("folder", "/secret", page_size=2, flaw={"folder": "no name"}),
    "ChangeSecretVersions": _of_secret(change="CHANGE_DELETE", versions=[1]),
    "ConfigureSecret": _of_secret(settings={"max_versions": 5}, flaw={"settings": {"max_versions": 9999}}),
    "ImportSecret": _of_secret(expected_version=1, version={"number": 2}, value=_VALUE, flaw={"value": b"junk"}),
    "GetSecretDefaults": _of_tenant("mount", "/secret", flaw={"mount": "no name"}),
    "SetSecretDefaults": _of_tenant("mount", "/secret", settings={"max_versions": 10}, flaw={"mount": "no name"}),
    "ListSecretReceipts": _of_secret(is_destroyed=True),
    "SignSecretReceipt": _of_secret(is_destroyed=True, format="json", flaw={"format": "x"}),
    "DescribeTransitKey": Sample(Names.PLACEMENT, _transit_key, {"name": {"mount": "sys"}}),
    "ImportTransitKey": Sample(Names.PLACEMENT, _transit_key, {"algorithm": "rot13"}),
    "ListTransitKeys": _of_tenant("tenant", mount="transit", flaw={"mount": "sys"}),
    "AddMount": Sample(
        Names.PLACEMENT, lambda s: {"scope": _tenant(s), "path": s.word, "engine": "kv"}, {"engine": "pki"}
    ),
    "ListMounts": _of_tenant("scope", flaw={"scope": "no name"}),
    "PutLoginMethod": _of_login_method(document=_APP_ROLE, flaw={"document": "a: ["}),
    "GetLoginMethod": _of_login_method(),
    "ListLoginMethods": _of_tenant("scope", flaw={"scope": "no name"}),
    "RemoveLoginMethod": _of_login_method(),
    "SetLoginKeys": _of_login_method(jwks=b'{"keys": []}'),
}

_EVIDENCE = {
    "ReadAudit": Sample(Names.PLACEMENT, _audit_query, {"conditions": {"actions": ["fly"]}}),
    "AuditHeads": _of_placement(fresh=True),
    "PruneAudit": _fixed(before=1, older_than_ms=9000 * DAY),
    "CreateReport": Sample(Names.PLACEMENT, _report, {"kind": "gossip"}),
    "ReadReport": Sample(Names.PLACEMENT, _report_to_read, {"offset": 1 << 40}),
    "ListReportKeys": _of_placement(),
}

_BACKUPS = {
    "DescribeBackups": _of_placement(),
    "SetCustodians": Sample(
        Names.PLACEMENT,
        lambda s: {"placement": s.placement, "custodians": s.site.custodians, "threshold": 2},
        {"threshold": 9},
    ),
    "SetDestination": _of_placement(location="file:///elsewhere", jurisdictions=["EU"], flaw={"location": ""}),
    "ConfirmShareWipe": _of_placement(check_value=bytes(16), custodian=NOBODY, flaw={"check_value": b"junk"}),
    "ReportShares": _of_placement(present_shares=[bytes(16)], flaw={"present_shares": [b"junk"]}),
    "DeclareBackupInterval": _of_placement(interval_ms=DAY, flaw={"interval_ms": -1}),
    "DescribeBackupRetention": _of_placement(),
    "BeginBackup": Sample(Names.PLACEMENT, _backup, {"location": "file:///unsigned"}),
    "ReadChunk": _fixed(session=_UNKNOWN_SESSION),
    "FinishBackup": _fixed(session=_UNKNOWN_SESSION),
    "GetReleaseKey": _of_placement(),
    "BeginRestore": _rehearsal(),
    "StartRestore": _rehearsal(),
    "StartPartialRestore": _rehearsal(tenant=TENANT),
    "WriteChunk": _fixed(session=_UNKNOWN_SESSION),
    "WritePartialChunk": _fixed(session=_UNKNOWN_SESSION),
    "FinishRestore": _fixed(session=_UNKNOWN_SESSION),
    "DescribeRestore": _of_placement(),
    "AbandonRestore": _of_placement(attempt=1),
    "RepeatChanges": _of_placement(attempt=1, flaw={"changes": ["junk"]}),
    "FinishRedo": _of_placement(attempt=1),
    "OpenPlacement": _of_placement(attempt=1),
    "Recover": _of_placement(flaw={"fenced_node": "x"}),
}

_FEDERATION = {
    "Describe": _fixed(),
    "ApplyTopology": Sample(Names.NOTHING, lambda s: {"topology": s.site.recorder.topology}, {"topology": "a: ["}),
    "RemoveNode": _fixed(node="d", dry_run=True, flaw={"node": "x"}),
    "Inventory": _fixed(),
    "NodeStatus": _fixed(),
    "TransferLeadership": Sample(
        Names.NOTHING, lambda s: {"group": s.site.groups["eu"], "target_node": "a"}, {"target_node": "x"}
    ),
    "DrainNode": _fixed(node="x"),
    "RejoinNode": _fixed(node="b", flaw={"node": "x"}),
    "IsolateNode": _fixed(node="a", seconds=0, flaw={"seconds": 9999}),
    "PrepareSilence": _fixed(node="a", drill=bytes(16), nodes=["b", "c"], milliseconds=1000, flaw={"milliseconds": 0}),
    "BeginSilence": _fixed(drill=bytes(16)),
    "EndSilence": _fixed(),
    "SignDrillReport": _fixed(placement="eu", format="json", measurements=b"{}", flaw={"format": "x"}),
    "UpgradeCluster": _fixed(),
    "Revoke": _fixed(subject=NOBODY, reason="left", flaw={"subject": "junk"}),
    "Unrevoke": _fixed(subject=NOBODY, flaw={"subject": "junk"}),
    "ListRevocations": _fixed(),
    "CertificateStatus": _fixed(),
    "RehearseRevocations": _fixed(subjects=[NOBODY], flaw={"subjects": ["junk"]}),
    "Check": _fixed(flaw={"service": "junk"}),
    "Watch": _fixed(),
}

SAMPLES: dict[str, Sample] = _USES | _KEYS | _ACCESS | _VAULT | _EVIDENCE | _BACKUPS | _FEDERATION
