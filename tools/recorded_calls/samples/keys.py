"""The samples of the methods that use and manage keys."""

import json

from recorded_calls.api import Fields
from recorded_calls.callers import TENANT, Caller
from recorded_calls.cryptography_of_callers import certificate
from recorded_calls.samples.sample import DAY, Names, Sample, of_placement
from recorded_calls.scene import Scene
from recorded_calls.site import CONTEXT, MESSAGE, State

_BAD_TAGS: Fields = {"tags": {"": "no name"}}
_LONG_REASON: Fields = {"reason": "r" * 200}
_BAD_HASH: Fields = {"options": {"hash": "md5"}}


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


def _receipt(scene: Scene) -> Fields:
    scene.renew_shares()
    return {"name": scene.own_key(State.SCHEDULED)}


def _cache_policy(scene: Scene) -> Fields:
    """The right is in a policy of its own, because an earlier release refuses its word."""
    principals = [Caller.OWNER.principal, Caller.TENANT.principal]
    statement = {"id": "s", "effect": "allow", "principals": principals, "actions": ["setCachePolicy"]}
    scene.prepare("PutPolicy", placement=scene.home, name="caching", document=json.dumps({"statements": [statement]}))
    return {"name": scene.own_key(), "policy": {"max_age_ms": 60_000}}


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


def _certificate(scene: Scene) -> Fields:
    name = scene.key("sign").name
    found = scene.prepare("GetPublicKey", name=name)
    return {"name": name, "certificate": certificate(found.public_key if found else scene.site.recipient)}


def _certificate_to_remove(scene: Scene) -> Fields:
    scene.prepare("SetKeyCertificate", **_certificate(scene))
    return {"name": scene.key("sign").name}


def _pair_to_change(scene: Scene) -> Fields:
    name = scene.new_name()
    scene.prepare("CreateKeyPair", key={"name": name, "algorithm": "ed25519"})
    return {"name": name, "label": name.encode()}


def _new_issuer(scene: Scene, name: str) -> Fields:
    return {"issuer": {"name": name, "certificate": certificate(scene.site.recipient)}}


def _stored_issuer(scene: Scene) -> Fields:
    name = scene.new_name()
    scene.prepare("AddIssuerCertificate", **_new_issuer(scene, name))
    return {"name": name}


USES = {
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

KEYS = {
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
    "CreateKeyPair": Sample(
        Names.NEW_KEY,
        lambda s: {"key": {"name": s.new_name(), "algorithm": "ed25519"}, "object_id": b"\1"},
        {"object_id": bytes(256)},
    ),
    "ListKeyPairs": Sample(
        Names.PLACEMENT, lambda s: {"prefix": f"{s.placement}/{TENANT}/", "page_size": 2}, {"page_token": "junk"}
    ),
    "SetKeyCertificate": Sample(Names.KEY_WITH_PURPOSE, _certificate, {"certificate": b"junk"}),
    "RemoveKeyCertificate": Sample(Names.KEY, _certificate_to_remove, {"expected_sha256": b"junk"}),
    "CreateLabelledKeyPair": Sample(
        Names.NEW_KEY,
        lambda s: {"key": {"name": s.new_name(), "algorithm": "ed25519"}, "attributes": {"unmodifiable": True}},
        {"attributes": {"label": bytes(1025)}},
    ),
    "FindKeyPair": Sample(
        Names.PLACEMENT, lambda s: {"tenant": f"{s.placement}/{TENANT}", "label": b"Web"}, {"label": bytes(2000)}
    ),
    "ChangeKeyPair": Sample(Names.KEY, _pair_to_change, {"object_id": bytes(256)}),
    "AddIssuerCertificate": Sample(
        Names.NEW_KEY, lambda s: _new_issuer(s, s.new_name()), {"issuer": {"certificate": b"junk"}}
    ),
    "ChangeIssuerCertificate": Sample(Names.KEY, _stored_issuer, {"label": bytes(1025)}),
    "RemoveIssuerCertificate": Sample(Names.KEY, _stored_issuer),
    "ListIssuerCertificates": Sample(
        Names.PLACEMENT, lambda s: {"prefix": f"{s.placement}/{TENANT}/", "page_size": 2}, {"page_token": "junk"}
    ),
    "DeactivateKey": _change(reason="retired", flaw=_LONG_REASON),
    "CompromiseKey": _change(reason="leaked", flaw=_LONG_REASON),
    "ScheduleDestruction": _change(days=10, flaw={"days": 3}),
    "CancelDestruction": _change(State.SCHEDULED, flaw=_LONG_REASON),
    "DestroyKey": _change(State.SCHEDULED, flaw=_LONG_REASON, home="ends"),
    "GetReceipt": Sample(Names.KEY, _receipt),
    "SignReceipt": Sample(Names.KEY, lambda s: {**_receipt(s), "format": "json"}, {"format": "x"}),
    "GetKeyUsage": Sample(Names.KEY, lambda s: {"name": s.own_key()}),
    "SetKeyFloor": _change(version=1, flaw={"version": 0}),
    "SetAutoRotation": _change(rotation={"uses": 1 << 30}, flaw={"rotation": {"inherited": True}}),
    "GetAutoRotation": Sample(Names.KEY, lambda s: {"name": s.spare_key()}),
    "SetCachePolicy": Sample(Names.KEY, _cache_policy, {"policy": {"max_age_ms": 5}}),
    "GetCachePolicy": Sample(Names.KEY, lambda s: {"name": s.spare_key()}),
    "DescribeEpochs": of_placement(),
    "RequestTurnover": Sample(Names.PLACEMENT, lambda s: {"placement": s.placement}, is_disruptive=True),
    "ConfigureTurnover": of_placement(epoch_period_ms=2 * DAY, flaw={"epoch_period_ms": -1}),
    "AttestWipe": of_placement(node="b", incarnation=1, flaw={"node": "Bad Name"}),
}
