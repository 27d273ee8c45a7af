"""Two sides of a recovery have each made a version 2. After the merge, the lost one is version 3."""

import base64
import json
import os
import sys
from collections.abc import Iterator
from contextlib import closing
from types import SimpleNamespace

import pytest
from aws_site import refused, three_nodes
from conftest import start
from cryptography.hazmat.primitives import hashes, keywrap, serialization
from cryptography.hazmat.primitives.asymmetric import padding, x25519
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from disasters import NORTH, WEST
from grpc_calls import PROTOS, Connection, grpc, search
from pkcs11_host import Number, Room
from pkcs11_site import CKG, CKM, Host, Token, mechanism
from two_histories import await_activation, go_on_from_north, leave_north_behind, merge, rotate
from vault_site import VaultSite

from local_federation import ROOT, wait_for
from local_federation.waiting import PATIENCE_SECONDS

TEXT = b"order 7"
TEXT_64 = base64.b64encode(TEXT).decode()
SCOPE = "eu/acme"
# A test that changes a key has one of its own.
SYMMETRIC = ("orders", "states", "ended", "floored", "trimmed", "rotated")
OTHERS = {
    "signer": "ecdsa-p256",
    "revoked-signer": "ecdsa-p256",
    "mac": "hmac-sha256",
    "box": "rsa-2048 --purpose encrypt",
    "agreement": "x25519",
}
KEYS = [f"{SCOPE}/{name}" for name in (*SYMMETRIC, *OTHERS)]
PEER = x25519.X25519PrivateKey.generate()
OAEP = padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None)


class Site(VaultSite):
    """`lost` and `kept` have what version 2 of each key has made on the two sides."""

    def __init__(self, federation):
        super().__init__(federation)
        self.vault = self.caller(SCOPE)
        self.aws_user = self.user(SCOPE)
        for name, algorithm in (dict.fromkeys(SYMMETRIC, "aes-256") | OTHERS).items():
            self.claviger(f"key create {SCOPE}/{name} --algorithm {algorithm}")
        self.claviger(f"key create {SCOPE}/inbound --algorithm rsa-3072 --purpose import")
        self.move_in(WEST, 1)
        self.plugin = federation.start_plugin(f"{SCOPE}/orders")
        self.claviger(f"key create {SCOPE}/last")
        leave_north_behind(federation, f"{SCOPE}/last")
        self.lost = self.use_version_2(WEST)
        go_on_from_north(federation)
        self.kept = self.use_version_2(NORTH)
        merge(federation)
        self.vault = self.vault.at(NORTH)
        self.kms = self.client(self.aws_user, self.url(NORTH))
        self.sides = [(self.lost, 3), (self.kept, 2)]

    def call(self, method, node=NORTH, **request):
        identity = self.federation.directory / "identities/admin"
        with closing(Connection(self.federation, node, identity, (*PROTOS, "transit_service.proto"))) as connection:
            return connection.call(method, "", request)

    def plugin_call(self, method, **request):
        sys.path.append(str(ROOT / "Sources/Agents/KubernetesKMS/Protos"))
        messages, services = grpc.protos_and_services("kmsv2.proto")
        with grpc.insecure_channel(f"unix:{self.plugin.socket}") as channel:
            send = getattr(services.KeyManagementServiceStub(channel), method)
            return send(getattr(messages, f"{method}Request")(**request), timeout=PATIENCE_SECONDS)

    def restart_plugin(self):
        self.plugin.kill()
        self.plugin.start()

    def public_key(self, name):
        return serialization.load_pem_public_key(self.claviger(f"key public {SCOPE}/{name}").stdout)

    def move_in(self, node, number):
        """Adds a version to the key `moved` as a migration from Vault does. Returns a ciphertext in Vault's format."""
        material, transport, nonce = os.urandom(32), os.urandom(32), os.urandom(12)
        head = self.public_key("inbound").encrypt(transport, OAEP)
        version = {"number": number, "created": 1000}
        for field, secret in [("wrapped_material", material), ("wrapped_hmac_key", os.urandom(32))]:
            version[field] = head + keywrap.aes_key_wrap_with_padding(transport, secret)
        answer = self.call(
            "ImportTransitKey",
            node,
            name={"tenant": SCOPE, "mount": "transit", "name": "moved"},
            algorithm="aes-256",
            expected_generation=self.json(f"key show {SCOPE}/moved")["generation"] if number > 1 else 0,
            wrapping_key=f"{SCOPE}/inbound",
            versions=[version],
        )
        assert answer.outcome == "ok", answer
        await_activation(self.federation, f"{SCOPE}/moved")
        return f"vault:v{number}:" + base64.b64encode(nonce + AESGCM(material).encrypt(nonce, TEXT, None)).decode()

    def use_version_2(self, node):
        rotate(self.federation, *KEYS)
        self.restart_plugin()
        vault = self.vault.at(node)

        def made(command, name):
            return self.claviger(f"{command} {SCOPE}/{name}", stdin=TEXT).stdout

        def transit(operation, name, member, given="input"):
            return vault.post(f"transit/{operation}/{name}", {given: TEXT_64}).data[member]

        return SimpleNamespace(
            from_vault=self.move_in(node, 2),
            sealed={name: made("encrypt", name) for name in SYMMETRIC},
            stream=made("encrypt --stream", "orders"),
            data_key=self.call("GenerateDataKey", node, key={"name": f"{SCOPE}/orders"}, length=32).reply,
            seed=self.plugin_call("Encrypt", plaintext=TEXT),
            signatures={name: made("sign", name) for name in ("signer", "revoked-signer")},
            web_key=json.loads(self.claviger(f"key public {SCOPE}/signer --format jwk").stdout),
            mac=made("mac", "mac"),
            box=self.public_key("box").encrypt(TEXT, OAEP),
            shared_secret=PEER.exchange(self.public_key("agreement")),
            transit={
                name: transit("encrypt", name, "ciphertext", "plaintext") for name in ("orders", "trimmed", "box")
            },
            transit_signature=transit("sign", "signer", "signature"),
            transit_hmac=transit("hmac", "orders", "hmac"),
        )

    def versions(self, name):
        return self.json(f"key show {SCOPE}/{name}")["versions"]

    def decrypt(self, side, name, **more):
        """The version that has opened the ciphertext, or the reason or code of the refusal."""
        answer = self.call("Decrypt", ciphertext=side.sealed[name], **more)
        if answer.outcome != "ok":
            return answer.reason or answer.outcome
        assert answer.reply.plaintext == TEXT
        return answer.reply.key_version

    def await_decryptions(self, name, lost, kept):
        wait_for(
            f"the lost side gets {lost} and the kept one {kept}",
            lambda: [self.decrypt(side, name) for side, _ in self.sides] == [lost, kept],
        )

    def arn(self, name):
        return self.json(f"key show {SCOPE}/{name}")["arn"]


@pytest.fixture(scope="module")
def site(programs, request, tmp_path_factory) -> Site:
    topology = three_nodes(tmp_path_factory.mktemp("merged"))
    # The first rotation waits this long for the node that is down.
    topology.write_text(topology.read_text().replace("maxStaleness: 60s", "maxStaleness: 20s"))
    return Site(start(programs, topology, request))


@pytest.fixture
def host(site, sanitized_library) -> Iterator[Host]:
    with Token(site.federation, name="acme") as token, Host(sanitized_library, token.socket) as running:
        yield running.start()


def test_a_key_shows_what_a_version_was_made_as(site):
    shown = site.json(f"key show {SCOPE}/orders")
    assert shown["primaryVersion"] == 2
    assert [row.get("madeAs") for row in shown["versions"]] == [None, None, 2]
    assert [row["state"] for row in shown["versions"]] == ["deactivated", "active", "deactivated"]
    listed = site.call("ListKeys", prefix=f"{SCOPE}/orders").reply.keys[0]
    assert [version.made_as for version in listed.versions] == [0, 0, 2]
    assert "made as" in site.claviger(f"key show {SCOPE}/orders").text.lower()
    assert "made as" not in site.claviger(f"key show {SCOPE}/last").text.lower()


def test_the_native_api_opens_both(site):
    for side, version in site.sides:
        assert site.decrypt(side, "orders") == version
        assert site.decrypt(side, "orders", context=[{"name": "a", "value": "b"}]) == "ciphertextRejected"
        assert site.claviger("decrypt", stdin=side.stream).stdout == TEXT
        assert site.claviger("decrypt", stdin=side.data_key.ciphertext).stdout == side.data_key.plaintext
        moved = site.claviger(f"reencrypt {SCOPE}/last", stdin=side.sealed["orders"]).stdout
        assert site.claviger("decrypt", stdin=moved).stdout == TEXT
        for named in (0, 2, version):
            answer = site.call("AsymmetricDecrypt", key={"name": f"{SCOPE}/box", "version": named}, input=side.box)
            assert (answer.reply.output, answer.reply.key_version) == (TEXT, version)


def test_each_item_of_a_batch_finds_its_own_version(site):
    order = [site.lost, site.kept, site.kept, site.lost, site.lost]
    items = site.call("DecryptBatch", items=[{"ciphertext": side.sealed["orders"]} for side in order]).reply.items
    assert [(item.result.plaintext, item.result.key_version) for item in items] == [(TEXT, n) for n in (3, 2, 2, 3, 3)]


def test_signatures_and_macs_of_both_verify(site):
    for side, version in site.sides:
        proofs = [
            ("Verify", "signer", {"signature": side.signatures["signer"]}),
            ("VerifyMac", "mac", {"mac": side.mac}),
        ]
        for method, name, proof in proofs:
            for named in (0, 2, version):
                key = {"name": f"{SCOPE}/{name}", "version": named}
                reply = site.call(method, key=key, message=TEXT, **proof).reply
                assert (reply.valid, reply.key_version) == (True, version)
                assert not site.call(method, key=key, message=b"forged", **proof).reply.valid
            assert not site.call(method, key=key | {"version": 1}, message=TEXT, **proof).reply.valid
    web_keys = json.loads(site.claviger(f"key public {SCOPE}/signer --format jwks").stdout)["keys"]
    assert web_keys[:2] == [site.lost.web_key | {"version": 3}, site.kept.web_key]


def test_a_key_agreement_needs_the_new_number(site):
    peer = PEER.public_key().public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    for side, version in site.sides:
        answer = site.call("DeriveSharedSecret", key={"name": f"{SCOPE}/agreement", "version": version}, input=peer)
        assert answer.reply.output == side.shared_secret


def test_the_kubernetes_plugin_opens_both_and_writes_with_the_primary_version(site):
    site.restart_plugin()
    assert site.plugin_call("Status").key_id == site.kept.seed.key_id != site.lost.seed.key_id
    for side, _ in site.sides:
        assert site.plugin_call("Decrypt", ciphertext=side.seed.ciphertext, key_id=side.seed.key_id).plaintext == TEXT


def test_the_aws_api_opens_and_verifies_both(site):
    kms, orders = site.kms, site.arn("orders")
    materials = kms.list_key_rotations(KeyId=orders, IncludeKeyMaterial="ALL_KEY_MATERIAL")["Rotations"]
    assert [row["KeyMaterialState"] for row in materials] == ["NON_CURRENT", "CURRENT", "NON_CURRENT"]
    assert kms.list_key_rotations(KeyId=orders)["Rotations"] == [materials[1]]
    for side, version in site.sides:
        material = materials[version - 1]["KeyMaterialId"]
        opened = kms.decrypt(CiphertextBlob=side.sealed["orders"])
        assert (opened["Plaintext"], opened["KeyMaterialId"]) == (TEXT, material)
        moved = kms.re_encrypt(CiphertextBlob=side.sealed["orders"], DestinationKeyId=orders)
        assert moved["SourceKeyMaterialId"] == material
        assert moved["DestinationKeyMaterialId"] == materials[1]["KeyMaterialId"]
        refused("InvalidCiphertext", kms.decrypt, CiphertextBlob=side.sealed["orders"], EncryptionContext={"a": "b"})
        signed = {"KeyId": site.arn("signer"), "SigningAlgorithm": "ECDSA_SHA_256"}
        assert kms.verify(Message=TEXT, Signature=side.signatures["signer"], **signed)["SignatureValid"]
        assert kms.verify_mac(KeyId=site.arn("mac"), Message=TEXT, Mac=side.mac, MacAlgorithm="HMAC_SHA_256")[
            "MacValid"
        ]


def test_the_vault_api_opens_and_verifies_both(site):
    vault = site.vault
    for side, version in site.sides:
        for name, ciphertext in [*side.transit.items(), ("moved", side.from_vault)]:
            assert ciphertext.startswith("vault:v2:")
            if name != "trimmed":
                assert vault.post(f"transit/decrypt/{name}", {"ciphertext": ciphertext}).data["plaintext"] == TEXT_64
        rewrapped = vault.post("transit/rewrap/moved", {"ciphertext": side.from_vault}).data
        assert rewrapped["key_version"] == 2
        assert vault.post("transit/decrypt/moved", {"ciphertext": rewrapped["ciphertext"]}).data["plaintext"] == TEXT_64
        for name, proof in [("signer", {"signature": side.transit_signature}), ("orders", {"hmac": side.transit_hmac})]:
            assert vault.post(f"transit/verify/{name}", {"input": TEXT_64, **proof}).data["valid"]
            assert not vault.post(f"transit/verify/{name}", {"input": "AAAA", **proof}).data["valid"]
        # Rows are looked up by the whole text of their HMAC.
        again = vault.post("transit/hmac/orders", {"input": TEXT_64, "key_version": version}).data
        assert again["hmac"] == side.transit_hmac
    described = vault.get("transit/keys/signer").data
    assert described["latest_version"] == 2
    assert len({described["keys"][number]["public_key"] for number in "123"}) == 3


def test_a_pkcs11_handle_decrypts_for_both(site, host):
    how = mechanism(CKM.RSA_PKCS_OAEP, CKM.SHA256, CKG.MGF1_SHA256, 1, 0, 0)
    for side, _ in site.sides:
        host.call("C_DecryptInit", host.session, how, host.private_key("box"))
        assert host.call("C_Decrypt", host.session, side.box, 256, Room(7), Number(7)) == [TEXT, 7]


def test_the_state_of_the_matching_version_applies(site):
    changed = site.claviger(f"key compromise {SCOPE}/states --version 2")
    assert "version 3 was also made as version 2, and has not changed" in changed.stderr
    site.await_decryptions("states", lost=3, kept="compromised")
    assert site.decrypt(site.kept, "states", allow_compromised=True) == 2
    site.claviger(f"key schedule-destroy {SCOPE}/states --version 3 --even-if-used")
    site.await_decryptions("states", lost="pendingDestruction", kept="compromised")
    assert site.decrypt(site.lost, "states", allow_compromised=True) == "pendingDestruction"

    site.claviger(f"key compromise {SCOPE}/revoked-signer --version 3")

    def verify(side):
        key = {"name": f"{SCOPE}/revoked-signer", "version": 2}
        return site.call("Verify", key=key, message=TEXT, signature=side.signatures["revoked-signer"])

    wait_for("the lost side's signature is refused", lambda: verify(site.lost).reason == "compromised")
    assert verify(site.kept).reply.valid


def test_usage_and_audit_name_the_version_that_matched_and_a_receipt_covers_one(site):
    key = f"{SCOPE}/ended"
    assert site.decrypt(site.lost, "ended") == 3
    assert 3 in [caller.version for caller in site.call("GetKeyUsage", name=key).reply.callers]
    records = search(site.federation, "eu", "--tenant", "acme", "--key", "ended", "--action", "decrypt")
    assert [record["keyVersion"] for record in records] == [3]

    rotate(site.federation, key)
    for step in ("schedule-destroy", "destroy"):
        site.claviger(f"key {step} {key} --version 2 --even-if-used")
    site.await_decryptions("ended", lost=3, kept="destroyed")
    assert site.json(f"key receipt {key} --version 2")["otherVersions"] == [3]
    assert "version 3, which was also made as version 2" in site.claviger(f"key receipt {key} --version 2").text
    signed = site.claviger(f"key receipt {key} --version 2 --format json").text
    assert "version 3 was also made as version 2, and is not covered" in signed


def test_a_floor_goes_by_the_number_in_the_ciphertexts(site):
    key = f"{SCOPE}/floored"
    site.claviger(f"key floor {key} --version 2")
    site.await_decryptions("floored", lost=3, kept=2)
    rotate(site.federation, key)
    hit = site.call("SetKeyFloor", name=key, version=3, dry_run=True).reply.hit
    assert {caller.version for caller in hit.callers} == {2, 3}
    site.claviger(f"key floor {key} --version 3")
    site.await_decryptions("floored", lost="belowFloor", kept="belowFloor")


def test_a_trim_goes_by_the_number_in_the_ciphertexts(site):
    vault = site.vault
    rotate(site.federation, f"{SCOPE}/trimmed")
    vault.post("transit/keys/trimmed/config", {"min_decryption_version": 3, "min_encryption_version": 3}).ok()
    for side, _ in site.sides:
        vault.post("transit/decrypt/trimmed", {"ciphertext": side.transit["trimmed"]}).refused(400, "too old")
    assert list(vault.get("transit/keys/trimmed").data["keys"]) == ["4"]
    vault.post("transit/keys/trimmed/trim", {"min_available_version": 3}).ok()
    assert [row["state"] for row in site.versions("trimmed")] == ["pending destruction"] * 3 + ["active"]


def test_a_rotation_passes_the_merged_version(site):
    site.vault.post("transit/keys/rotated/rotate").ok()
    await_activation(site.federation, f"{SCOPE}/rotated")
    assert site.vault.get("transit/keys/rotated").data["latest_version"] == 4
    sealed = site.claviger(f"encrypt {SCOPE}/rotated", stdin=TEXT).stdout
    assert site.call("Decrypt", ciphertext=sealed).reply.key_version == 4
    site.await_decryptions("rotated", lost=3, kept=2)
