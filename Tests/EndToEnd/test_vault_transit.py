"""The transit engine, as hvac and plain HTTP use it."""

import base64
import hashlib
import os
from concurrent.futures import ThreadPoolExecutor

import pytest
from aws_site import refused
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, utils
from grpc_calls import search


def b64(data):
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def raw(text):
    return base64.b64decode(text.split(":")[2])


def encrypt(caller, name, plaintext="hello", mount="transit", **fields):
    return caller.post(f"{mount}/encrypt/{name}", {"plaintext": b64(plaintext), **fields}).data["ciphertext"]


def decrypt(caller, name, ciphertext, mount="transit", **fields):
    answer = caller.post(f"{mount}/decrypt/{name}", {"ciphertext": ciphertext, **fields})
    return base64.b64decode(answer.data["plaintext"])


def delete(caller, name, mount="transit"):
    caller.post(f"{mount}/keys/{name}/config", {"deletion_allowed": True}).ok()
    assert caller.delete(f"{mount}/keys/{name}").status == 204


def key_names(caller):
    return [key["name"].split("/")[2] for key in caller.site.json(f"key list {caller.scope}")]


def records(caller, action):
    return search(caller.site.federation, "eu", "--tenant", caller.tenant, "--action", action)


def test_hvac_takes_a_key_through_its_life(vault):
    transit = vault.hvac.secrets.transit
    transit.create_key("orders", auto_rotate_period="24h")
    first = transit.encrypt_data("orders", b64("one"))["data"]["ciphertext"]
    assert transit.rotate_key("orders")["data"]["latest_version"] == 2
    second = transit.rewrap_data("orders", first)["data"]["ciphertext"]
    assert second.startswith("vault:v2:")
    transit.update_key_configuration("orders", min_decryption_version=2)
    transit.update_key_configuration("orders", min_encryption_version=2)
    vault.post("transit/decrypt/orders", {"ciphertext": first}).refused(400, "disallowed by policy (too old)")
    transit.trim_key("orders", 2)
    shown = transit.read_key("orders")["data"]
    assert (list(shown["keys"]), shown["min_available_version"], shown["auto_rotate_period"]) == (["2"], 2, 86400)
    vault.post("transit/keys/orders/config", {"min_decryption_version": 1}).refused(400, "min available version")
    assert decrypt(vault.at("eu-north"), "orders", second) == b"one"
    native = vault.site.json(f"key show {vault.scope}/orders")
    assert [version["state"] for version in native["versions"]] == ["pending destruction", "active"]


def test_the_native_protocol_opens_what_transit_has_encrypted(vault):
    ciphertext = encrypt(vault, "orders", "both", context=b64("tenant"), associated_data=b64("row"))
    assert vault.get("transit/keys/orders").data["derived"] is True
    context = f"--context context={b64('tenant')} --context associated_data={b64('row')}"
    assert vault.site.claviger(f"decrypt {context}", stdin=raw(ciphertext)).stdout == b"both"
    vault.post("transit/decrypt/orders", {"ciphertext": ciphertext}).refused(400, "missing 'context'")


def test_a_plaintext_has_up_to_one_mebibyte(vault):
    for size in (0, 65537, 1 << 20):
        data = os.urandom(size)
        assert decrypt(vault, "sizes", encrypt(vault, "sizes", data)) == data
    vault.post("transit/encrypt/sizes", {"plaintext": b64(bytes((1 << 20) + 1))}).refused(400, "exceeds 1048576")


def test_a_ciphertext_must_name_its_own_version(vault):
    first = encrypt(vault, "orders")
    vault.post("transit/keys/orders/rotate").ok()
    vault.post("transit/decrypt/orders", {"ciphertext": first.replace(":v1:", ":v2:")}).refused(400, "authentication")
    for version in ("01", "0", "+1"):
        changed = first.replace(":v1:", f":v{version}:")
        vault.post("transit/decrypt/orders", {"ciphertext": changed}).refused(400, "could not be decoded")
    vault.post("transit/encrypt/orders", {"plaintext": "", "key_version": 1}).refused(400, "less than the minimum")
    vault.post("transit/encrypt/orders", {"plaintext": "", "key_version": 3}).refused(400, "higher than the latest")
    batch = {"batch_input": [{"ciphertext": first}], "key_version": 1}
    assert "less than the minimum" in vault.post("transit/rewrap/orders", batch).data["batch_results"][0]["error"]


def test_other_mounts_and_spellings_are_other_keys(vault):
    vault.post("sys/mounts/team/Pay", {"type": "transit"}).ok()
    places = [("transit", "orders"), ("transit", "Orders"), ("team/Pay", "orders")]
    sealed = [encrypt(vault, name, mount=mount) for mount, name in places]
    for mount, name in places[1:]:
        vault.post(f"{mount}/decrypt/{name}", {"ciphertext": sealed[0]}).refused(400, "authentication failed")
    assert vault.request("LIST", "transit/keys").data["keys"] == ["Orders", "orders"]
    assert vault.request("LIST", "team/Pay/keys").data["keys"] == ["orders"]
    digits = hashlib.sha256(b"team/Pay/orders").hexdigest()[:12]
    assert f"team-pay-orders-{digits}" in key_names(vault)
    vault.get(f"transit/keys/team-pay-orders-{digits}").refused(400, "another path")
    vault.post(f"transit/keys/team-pay-new-{hashlib.sha256(b'team/Pay/new').hexdigest()[:12]}").ok()
    vault.post("team/Pay/keys/new").refused(400, "another path")
    vault.delete("sys/mounts/team/Pay").refused(400)
    delete(vault, "orders", "team/Pay")
    vault.delete("sys/mounts/team/Pay").ok()


def test_a_deleted_key_gives_up_its_name_and_gets_it_back(vault):
    old = encrypt(vault, "orders", "old")
    delete(vault, "orders")
    assert vault.request("LIST", "transit/keys").status == 404
    (deleted,) = key_names(vault)
    assert deleted.startswith("orders~")
    assert vault.site.json(f"key show {vault.scope}/{deleted}")["state"] == "pending destruction"
    encrypt(vault, "orders")
    vault.post("transit/decrypt/orders", {"ciphertext": old}).refused(400)
    cancel = f"key cancel-destroy {vault.scope}/{deleted}"
    assert "belongs to another key" in vault.site.claviger(cancel, check=False).stderr
    delete(vault, "orders")
    vault.site.claviger(cancel)
    assert decrypt(vault, "orders", old) == b"old"


def test_policies_judge_a_deleted_key_by_its_name(vault):
    encrypt(vault, "orders")
    delete(vault, "orders")
    (deleted,) = key_names(vault)
    keys = {"tenant": vault.tenant, "name": "orders"}
    forbid = {"effect": "forbid", "principals": ["spiffe://claviger.local/operator/*"], "keys": keys}
    vault.site.put_policy([{**forbid, "actions": ["cancelDestruction"]}])
    refused = vault.site.claviger(f"key cancel-destroy {vault.scope}/{deleted}", check=False)
    assert "lacks the right cancelDestruction" in refused.stderr


def test_a_signature_in_another_form_is_malformed_and_not_wrong(vault):
    vault.post("transit/keys/release", {"type": "ecdsa-p256"}).ok()
    signed = vault.post("transit/sign/release", {"input": b64("message")}).data
    body = {"input": b64("message"), "signature": signed["signature"]}
    assert vault.post("transit/verify/release", body).data["valid"]
    for signature in ("vault:v1:", "vault:v1:AAAA", "vault:v1:" + b64("r" * 64)):
        vault.post("transit/verify/release", body | {"signature": signature}).refused(400, "marshaling_algorithm")


def test_a_repeated_removal_spares_a_later_mount(vault):
    def has_mount_after_removal(key):
        vault.delete("sys/mounts/again", headers={"Idempotency-Key": key}).ok()
        return "again/" in vault.get("sys/mounts").data

    vault.post("sys/mounts/again", {"type": "transit"}).ok()
    assert not has_mount_after_removal("first")
    vault.post("sys/mounts/again", {"type": "transit"}).ok()
    assert has_mount_after_removal("first")
    assert not has_mount_after_removal("second")


def test_the_preflight_and_the_capabilities_agree_with_the_rights(vault):
    user = vault.user("dice", ["generateRandom"])
    user.post("transit/random").ok()
    assert user.get("sys/internal/ui/mounts/transit").data["type"] == "transit"
    user.get("sys/auth").refused(403)
    assert user.post("sys/capabilities-self", {"path": "sys/auth"}).data["capabilities"] == ["deny"]


def test_a_repeated_write_has_one_effect(vault):
    vault.post("transit/keys/orders").ok()
    once = {"Idempotency-Key": "once"}
    for node in ("eu-west", "eu-north"):
        assert vault.at(node).post("transit/keys/orders/rotate", headers=once).data["latest_version"] == 2
    vault.post("transit/keys/orders/config", {"deletion_allowed": True}).ok()
    for node in ("eu-west", "eu-north"):
        assert vault.at(node).delete("transit/keys/orders", headers=once).status == 204
    vault.delete("transit/keys/orders", headers={"Idempotency-Key": "other"}).refused(400, "not found")
    vault.post("transit/keys/orders").ok()
    assert vault.delete("transit/keys/orders", headers=once).status == 204
    assert vault.get("transit/keys/orders").status == 200


def test_of_racing_rotations_exactly_the_acknowledged_ones_count(vault):
    vault.post("transit/keys/orders").ok()
    callers = [vault.at(node) for node in ("eu-west", "eu-central", "eu-north")] * 3
    with ThreadPoolExecutor(len(callers)) as pool:
        statuses = list(pool.map(lambda caller: caller.post("transit/keys/orders/rotate").status, callers))
    assert 200 in statuses
    assert set(statuses) <= {200, 503}
    assert len(vault.site.json(f"key show {vault.scope}/orders")["versions"]) == 1 + statuses.count(200)


def test_each_item_of_a_batch_has_its_result_and_its_record(vault):
    items = [{"plaintext": b64(str(number)), "reference": str(number)} for number in range(1000)]
    items[7] = {"plaintext": "!", "reference": "7"}
    answer = vault.post("transit/encrypt/orders", {"batch_input": items})
    results = answer.body["data"]["batch_results"]
    assert answer.status == 400
    assert [result["reference"] for result in results if "error" in result] == ["7"]
    assert decrypt(vault, "orders", results[999]["ciphertext"]) == b"999"
    outcomes = [record["outcome"] for record in records(vault, "encrypt")]
    assert (outcomes.count("ok"), outcomes.count("invalidRequest")) == (999, 1)
    vault.post("transit/encrypt/orders", {"batch_input": [*items, items[0]]}).refused(400, "more than 1000")


def test_a_batch_counts_against_the_rate_limit_item_by_item(vault):
    vault.post("transit/keys/orders").ok()
    vault.site.claviger(f"limit set eu key {vault.scope}/orders --rate 1")
    answer = vault.post("transit/encrypt/orders", {"batch_input": [{"plaintext": ""}] * 200})
    answer.refused(429, "limit")
    assert answer.headers["Retry-After"]
    assert {record["outcome"] for record in records(vault, "encrypt")} == {"quotaExceeded"}


def test_each_call_requires_its_own_rights(vault):
    old = encrypt(vault, "orders")
    vault.post("transit/keys/orders/rotate").ok()
    tagger = vault.user("tagger", ["tagKey", "reEncryptFrom", "encrypt"])
    tagger.post("transit/keys/orders/config", {"deletion_allowed": True, "min_decryption_version": 1}).ok()
    tagger.post("transit/keys/orders/config", {"min_decryption_version": 2}).refused(403, "setKeyFloor")
    tagger.post("transit/keys/orders/config", {"auto_rotate_period": "2h"}).refused(403, "setRotation")
    tagger.post("transit/rewrap/orders", {"ciphertext": old}).refused(403, "reEncryptTo")
    tagger.post("transit/encrypt/new", {"plaintext": ""}).refused(403, "createKey")
    tagger.post("transit/hmac/orders", {"input": ""}).refused(403, "generateMac")
    creator = vault.user("creator", ["createKey"])
    creator.post("transit/encrypt/new", {"plaintext": ""}).refused(403, "encrypt")
    assert creator.post("transit/keys/orders").body["data"] is None
    assert key_names(vault) == ["orders"]


def test_a_condition_of_a_policy_sees_the_context(vault):
    vault.post("transit/keys/orders", {"derived": True}).ok()
    shop = vault.user("shop")
    shop.allow(["encrypt"], when=[{"key": "context", "equals": b64("shop")}])
    encrypt(shop, "orders", context=b64("shop"))
    shop.post("transit/encrypt/orders", {"plaintext": "", "context": b64("bank")}).refused(403, "permission denied")


def ecdsa(key, signature, message):
    key.verify(signature, message, ec.ECDSA(hashes.SHA256()))


def jws(key, signature, message):
    numbers = (int.from_bytes(signature[:66]), int.from_bytes(signature[66:]))
    key.verify(utils.encode_dss_signature(*numbers), message, ec.ECDSA(hashes.SHA512()))


def pss(key, signature, message):
    key.verify(signature, message, padding.PSS(padding.MGF1(hashes.SHA256()), 32), hashes.SHA256())


def pkcs1(key, signature, message):
    key.verify(signature, message, padding.PKCS1v15(), hashes.SHA256())


@pytest.mark.parametrize(
    ("kind", "options", "check"),
    [
        ("ed25519", {}, lambda key, signature, message: key.verify(signature, message)),
        ("ecdsa-p384", {"signature_algorithm": "pkcs1v15"}, ecdsa),
        ("ecdsa-p521", {"marshaling_algorithm": "jws", "hash_algorithm": "sha2-512"}, jws),
        ("rsa-2048", {}, pss),
        ("rsa-2048", {"signature_algorithm": "pkcs1v15"}, pkcs1),
    ],
)
def test_cryptography_accepts_a_signature(vault, kind, options, check):
    transit = vault.hvac.secrets.transit
    transit.create_key("signer", key_type=kind)
    public = transit.read_key("signer")["data"]["keys"]["1"]["public_key"]
    if kind == "ed25519":
        key = ed25519.Ed25519PublicKey.from_public_bytes(base64.b64decode(public))
    else:
        key = serialization.load_pem_public_key(public.encode())
    text = transit.sign_data("signer", b64("message"), **options)["data"]["signature"]
    check(key, base64.urlsafe_b64decode(text.split(":")[2] + "=="), b"message")
    for message, is_valid in (("message", True), ("other", False)):
        assert (
            transit.verify_signed_data("signer", b64(message), signature=text, **options)["data"]["valid"] is is_valid
        )
    assert vault.get("transit/export/public-key/signer/latest").data["keys"] == {"1": public}


def test_an_rsa_key_either_signs_or_encrypts(vault):
    vault.site.claviger(f"key create {vault.scope}/sealer --algorithm rsa-2048 --purpose encrypt")
    shown = vault.get("transit/keys/sealer").data
    assert (shown["supports_encryption"], shown["supports_signing"]) == (True, False)
    public = serialization.load_pem_public_key(shown["keys"]["1"]["public_key"].encode())
    outside = public.encrypt(b"outside", padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None))
    assert decrypt(vault, "sealer", f"vault:v1:{b64(outside)}") == b"outside"
    assert decrypt(vault, "sealer", encrypt(vault, "sealer")) == b"hello"
    vault.post("transit/sign/sealer", {"input": ""}).refused(400, "does not support signing")
    vault.user("symmetric", ["encrypt"]).post("transit/encrypt/sealer", {"plaintext": "YQ=="}).refused(403)


@pytest.mark.parametrize("body", [{}, {"type": "ed25519"}, {"type": "hmac", "key_size": 64}, {"type": "mldsa-87"}])
def test_every_version_that_verifies_an_hmac_also_computes_it(vault, body):
    def hmac(**fields):
        return vault.post("transit/hmac/rows/sha3-384", {"input": b64("row"), **fields})

    vault.post("transit/keys/rows", body).ok()
    first = hmac().data["hmac"]
    assert len(raw(first)) == 48
    vault.post("transit/keys/rows/rotate").ok()
    assert raw(hmac().data["hmac"]) != raw(first)
    assert hmac(key_version=1).data["hmac"] == first
    assert vault.at("eu-north").post("transit/verify/rows/sha3-384", {"input": b64("row"), "hmac": first}).data["valid"]
    vault.post("transit/keys/rows/config", {"min_decryption_version": 2}).ok()
    hmac(key_version=1).refused(400, "too old")


@pytest.mark.parametrize(
    ("body", "words"),
    [
        ({"type": "chacha20-poly1305"}, "not supported"),
        ({"type": "ml-dsa", "parameter_set": "44"}, "65 or 87"),
        ({"derived": True, "convergent_encryption": True}, "convergent encryption is not supported"),
        ({"exportable": True}, "exportable is not supported"),
        ({"allow_plaintext_backup": "true"}, "allow_plaintext_backup is not supported"),
        ({"type": "ed25519", "derived": True}, "derivation is not supported"),
        ({"type": "hmac", "key_size": 129}, "32 to 128"),
        ({"type": "hmac", "key_size": -1}, "32 to 128"),
        ({"auto_rotate_period": "999999h"}, "3650 days"),
    ],
)
def test_a_key_that_claviger_lacks_is_refused(shared_caller, body, words):
    shared_caller.post("transit/keys/refused", body).refused(400, words)
    assert shared_caller.get("transit/keys/refused").status == 404


@pytest.fixture(scope="module")
def shared_caller(vault_site):
    return vault_site.caller()


def test_the_aws_api_and_reports_find_a_deleted_key_by_its_id(vault):
    kms = vault.site.client(vault.site.user(vault.scope))
    encrypt(vault, "orders")
    (key,) = [key["KeyId"] for key in kms.list_keys()["Keys"]]
    sealed = kms.encrypt(KeyId=key, Plaintext=b"old")["CiphertextBlob"]
    delete(vault, "orders")
    encrypt(vault, "orders")
    assert kms.describe_key(KeyId=key)["KeyMetadata"]["KeyState"] == "PendingDeletion"
    refused("KMSInvalidState", kms.decrypt, CiphertextBlob=sealed)
    refused("KMSInvalidState", kms.cancel_key_deletion, KeyId=key)
    assert f"orders~{key.replace('-', '')}" in vault.site.claviger("report keys eu --format json").text
    delete(vault, "orders")
    kms.cancel_key_deletion(KeyId=key)
    kms.enable_key(KeyId=key)
    assert decrypt(vault, "orders", f"vault:v1:{b64(sealed)}") == b"old"


def test_an_alias_stands_for_its_key_but_does_not_delete_it(vault):
    sealed = encrypt(vault, "orders", context=b64("shop"))
    vault.site.claviger(f"alias set {vault.scope}/current {vault.scope}/orders")
    assert decrypt(vault, "current", sealed, context=b64("shop")) == b"hello"
    vault.post("transit/keys/current/config", {"deletion_allowed": True}).ok()
    vault.delete("transit/keys/current").refused(400, "is an alias")
    vault.delete("transit/keys/orders").ok()
    vault.post("transit/encrypt/current", {"plaintext": "", "context": "YQ=="}).refused(400, "destruction")
