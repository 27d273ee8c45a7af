"""What the AWS KMS API and the Vault API show of keys that another protocol has changed."""

import json
import secrets

import pytest
from aws_site import ALL_RIGHTS, HOLDERS, AWSSite, refused, three_nodes
from conftest import start
from kmip_messages import DECRYPT, SIGN, VERIFY, Date
from kmip_tenant import new_tenant

from local_federation import wait_for


@pytest.fixture(scope="module")
def site(programs, request, tmp_path_factory):
    return AWSSite(start(programs, three_nodes(tmp_path_factory.mktemp("states")), request))


@pytest.fixture
def scope():
    return f"eu/tenant-{secrets.token_hex(4)}"


@pytest.fixture
def kms(site, scope):
    user = site.user(scope)
    site.federation.allow(placement="eu", tenant=user["tenant"], actions=ALL_RIGHTS)
    return site.client(user)


def create(kms, spec="SYMMETRIC_DEFAULT", usage="ENCRYPT_DECRYPT"):
    return kms.create_key(KeySpec=spec, KeyUsage=usage)["KeyMetadata"]["KeyId"]


def seen(kms, key):
    """Describing asks the quorum, so the node then has every change."""
    return kms.describe_key(KeyId=key)["KeyMetadata"]["KeyState"]


def test_a_rotated_key_derives_no_secret_and_its_earlier_ones_are_not_lost(site, scope, kms):
    key = create(kms, "ECC_NIST_P256", "KEY_AGREEMENT")
    peer = kms.get_public_key(KeyId=key)["PublicKey"]
    call = {"KeyId": key, "KeyAgreementAlgorithm": "ECDH", "PublicKey": peer}
    secret = kms.derive_shared_secret(**call)["SharedSecret"]
    assert "refuses DeriveSharedSecret" in site.claviger(f"key auto-rotate {scope}/{key} --age 90d").stderr
    assert "refuses DeriveSharedSecret" in site.claviger(f"key rotate {scope}/{key}").stderr
    seen(kms, key)

    assert "claviger agree --version" in refused("KMSInvalidState", kms.derive_shared_secret, **call)
    assert site.claviger(f"agree {scope}/{key} --version 1", stdin=peer).stdout == secret
    kms.disable_key(KeyId=key)
    refused("Disabled", kms.derive_shared_secret, **call)
    assert not site.claviger(f"key rotate {scope}/{create(kms)}").stderr


def test_a_schedule_of_any_key_is_shown_and_can_be_turned_off(site, scope, kms):
    key = create(kms, "HMAC_256", "GENERATE_VERIFY_MAC")
    site.claviger(f"key auto-rotate {scope}/{key} --age 30d")
    status = kms.get_key_rotation_status(KeyId=key)
    assert status["KeyRotationEnabled"] and status["RotationPeriodInDays"] == 30 and "NextRotationDate" in status
    refused("UnsupportedOperation", kms.enable_key_rotation, KeyId=key)
    kms.disable_key_rotation(KeyId=key)
    assert site.json(f"key auto-rotate {scope}/{key}")["age"] is None
    refused("UnsupportedOperation", kms.disable_key_rotation, KeyId=key)


def test_only_the_command_line_s_rotation_moves_the_schedule(site, scope, kms):
    key = create(kms)
    kms.enable_key_rotation(KeyId=key)
    planned = kms.get_key_rotation_status(KeyId=key)["NextRotationDate"]
    kms.rotate_key_on_demand(KeyId=key)
    wait_for("the version is active", lambda: kms.list_key_rotations(KeyId=key)["Rotations"])
    assert kms.get_key_rotation_status(KeyId=key)["NextRotationDate"] == planned
    site.claviger(f"key rotate {scope}/{key}")
    assert kms.get_key_rotation_status(KeyId=key)["NextRotationDate"] > planned


@pytest.mark.parametrize(("command", "state"), [("deactivate", "deactivated"), ("compromise", "compromised")])
def test_a_key_that_is_out_of_use_says_why_and_promises_no_rotation(site, scope, kms, command, state):
    key = create(kms)
    kms.enable_key_rotation(KeyId=key)
    site.claviger(f"key {command} {scope}/{key} --version 1")
    assert seen(kms, key) == "Disabled"
    assert state in refused("KMSInvalidState", kms.encrypt, KeyId=key, Plaintext=b"x")
    assert state in refused("KMSInvalidState", kms.enable_key, KeyId=key)
    assert "NextRotationDate" not in kms.get_key_rotation_status(KeyId=key)


def test_what_an_unusable_version_has_made_is_not_called_damaged(site, scope, kms):
    key = create(kms, "RSA_2048")
    call = {"KeyId": key, "EncryptionAlgorithm": "RSAES_OAEP_SHA_256"}
    blob = kms.encrypt(**call, Plaintext=b"x")["CiphertextBlob"]
    site.claviger(f"key rotate {scope}/{key}")
    site.claviger(f"key compromise {scope}/{key} --version 1")
    seen(kms, key)
    assert "version 1, which is compromised" in refused("InvalidCiphertext", kms.decrypt, **call, CiphertextBlob=blob)


def vault_warnings(site, token, key):
    _, body = site.request(HOLDERS[0], "GET", f"/v1/transit/keys/{key}", headers={"X-Vault-Token": token})
    return json.loads(body)["warnings"] or []


def test_vault_s_clients_are_told_the_states_that_their_api_lacks(site, scope, kms):
    key = create(kms)
    token = site.json(f"credential create {scope} shop --vault")["token"]

    def warnings():
        seen(kms, key)
        return vault_warnings(site, token, key)

    assert warnings() == []
    site.claviger(f"key compromise {scope}/{key} --version 1")
    assert warnings() == ["the key is compromised"]
    site.claviger(f"key rotate {scope}/{key}")
    assert warnings() == ["these versions are compromised: 1"]
    kms.schedule_key_deletion(KeyId=key)
    assert warnings() == ["the key is pending destruction"]
    site.claviger(f"key create {scope}/portable --exportable")
    seen(kms, key)
    assert "can export the key" in "".join(vault_warnings(site, token, "portable"))


def test_what_the_attributes_of_kmip_forbid_is_shown(start_kmip_site, tmp_path):
    with new_tenant(start_kmip_site(three_nodes(tmp_path)), "acme") as acme:
        site = AWSSite(acme.site.federation)
        kms = site.client(site.user())
        token = site.json("credential create eu/acme shop --vault")["token"]
        active = ("Activation Date", Date(1000))

        def warnings(identifier):
            seen(kms, identifier)
            return "".join(vault_warnings(site, token, acme.key(identifier).removeprefix("eu/acme/")))

        opener, _ = acme.client.create_pair(DECRYPT, 0, active)
        assert "does not allow encrypt" in warnings(opener)
        for date, warning in [("Protect Stop Date", "Protect Stop Date"), ("Deactivation Date", "deactivated")]:
            signer, _ = acme.client.create_pair(SIGN, VERIFY, active)
            site.claviger(f"key auto-rotate {acme.key(signer)} --age 90d")
            assert seen(kms, signer) == "Enabled" and not warnings(signer)
            acme.client.add(signer, date, Date(2000))
            assert seen(kms, signer) == "Disabled" and warning in warnings(signer)
            assert date in refused("KMSInvalidState", kms.enable_key, KeyId=signer)
        assert "NextRotationDate" not in kms.get_key_rotation_status(KeyId=signer)
