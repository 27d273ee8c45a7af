"""Keys are read in the forms that other tools write, and what one command prints another takes back."""

import base64
import hmac
import json
import os
from pathlib import Path

import pytest
from cryptography.hazmat.primitives import keywrap, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from key_site import MESSAGE, OPENSSL_3_5, KeySite, der, pem

from local_federation import Federation
from local_federation.waiting import wait_for


@pytest.fixture
def site(shared_federation: Federation, tenant: str, tmp_path: Path) -> KeySite:
    return KeySite(shared_federation, tenant, tmp_path)


def spki(key: ec.EllipticCurvePrivateKey | ed25519.Ed25519PrivateKey) -> bytes:
    return key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def version_2(key: ed25519.Ed25519PrivateKey, public: ed25519.Ed25519PrivateKey) -> bytes:
    head = bytes.fromhex("3051020101300506032b657004220420")
    return head + key.private_bytes_raw() + b"\x81\x21\x00" + public.public_key().public_bytes_raw()


def test_pem_is_read_however_it_was_saved(site: KeySite) -> None:
    key = ec.generate_private_key(ec.SECP256R1())
    pkcs8 = key.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())
    text = pem("PRIVATE KEY", pkcs8, 76).decode()
    parameters = pem("EC PARAMETERS", bytes.fromhex("06082a8648ce3d030107"))
    traditional = key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption())
    for form in [
        text.replace("\n", " \r\n").encode("utf-16"),
        text.replace("\n", "").encode("utf-8-sig"),
        json.dumps({"private_key": text}).encode(),
        "Schlüssel\n".encode("latin-1") + parameters + pem("CERTIFICATE", b"\x30\x00") + traditional,
    ]:
        assert site.public(site.imported(form, "ecdsa-p256")) == spki(key)
    assert "is truncated" in site.import_refusal(text[:-40].encode(), "ecdsa-p256")
    assert "contains 2 keys" in site.import_refusal(text.encode() + traditional, "ecdsa-p256")
    assert "use --algorithm ecdsa-p256 or ecdh-p256" in site.import_refusal(traditional, "ecdsa-p384")
    assert "use --algorithm ecdsa-p256" in site.import_refusal(traditional, "aes-256")


def test_pkcs8_version_2_and_openssh_are_read(site: KeySite) -> None:
    key = ed25519.Ed25519PrivateKey.generate()
    for form in [version_2(key, key), key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption())]:
        assert site.public(site.imported(form, "ed25519")) == spki(key)
    mixed = version_2(key, ed25519.Ed25519PrivateKey.generate())
    assert "do not belong together" in site.import_refusal(mixed, "ed25519")


@pytest.mark.parametrize("algorithm", ["ml-dsa-65", "ml-kem-768"])
def test_the_post_quantum_keys_of_openssl_are_read(site: KeySite, algorithm: str) -> None:
    public = der((OPENSSL_3_5 / f"{algorithm}.public.pem").read_bytes())
    for form in ["both", "seed"]:
        assert site.public(site.imported(OPENSSL_3_5 / f"{algorithm}.{form}.pem", algorithm)) == public
    assert "requires the seed" in site.import_refusal(OPENSSL_3_5 / f"{algorithm}.expanded.pem", algorithm)
    other_seed = bytearray(der((OPENSSL_3_5 / f"{algorithm}.both.pem").read_bytes()))
    other_seed[35] ^= 1
    assert "do not belong together" in site.import_refusal(bytes(other_seed), algorithm)


def test_a_node_reads_these_forms_in_a_wrap_that_was_made_elsewhere(site: KeySite) -> None:
    recipient = serialization.load_der_public_key(site.public(site.inbound))

    def wrap(material: bytes) -> bytes:
        secret, head = recipient.encapsulate()
        return head + keywrap.aes_key_wrap_with_padding(secret, material)

    line = f"--wrapping-key {site.inbound} --algorithm"
    name = site.name()
    wrapped = wrap(der((OPENSSL_3_5 / "ml-dsa-65.both.pem").read_bytes()))
    assert "a private key of ml-dsa-65, not of ed25519" in site.refusal(f"key import {name} {line} ed25519", wrapped)
    site.claviger(f"key import {name} {line} ml-dsa-65", base64.encodebytes(wrapped))
    assert site.public(name) == der((OPENSSL_3_5 / "ml-dsa-65.public.pem").read_bytes())


def test_a_secret_that_was_saved_as_text_warns_and_can_be_decoded(site: KeySite) -> None:
    secret = os.urandom(32)
    line = secret.hex().encode() + b"\n"
    name = site.name()
    result = site.attempt(site.import_line(name, line, "--algorithm hmac-sha256"))
    assert result.code == 0 and "ends in a line feed" in result.stderr and "--material-encoding" in result.stderr
    assert site.claviger(f"mac {name}", MESSAGE) == hmac.digest(line, MESSAGE, "sha256")
    for encoding, content, meant in [
        ("raw", line, line),
        ("text", (secret.hex() + "\r\n").encode("utf-16"), line.strip()),
        ("hex", line.upper(), secret),
        ("base64", base64.urlsafe_b64encode(secret).rstrip(b"=") + b"\r\n", secret),
    ]:
        name = site.imported(content, f"hmac-sha256 --material-encoding {encoding}")
        assert site.claviger(f"mac {name}", MESSAGE) == hmac.digest(meant, MESSAGE, "sha256")
    assert "hexadecimal digits" in site.import_refusal(b"xyz\n", "hmac-sha256 --material-encoding hex")
    assert "--material-encoding" in site.import_refusal(line, "aes-256")
    public = pem("PUBLIC KEY", spki(ed25519.Ed25519PrivateKey.generate()))
    assert "belongs to a key pair" in site.import_refusal(public, "hmac-sha256")
    assert "line feed" in site.attempt(site.import_line(site.name(), b"x" * 31 + b"\n", "")).stderr


def test_what_a_command_prints_in_base64_its_counterpart_takes_back(site: KeySite) -> None:
    for algorithm, command, option in [("ed25519", "sign", "--signature"), ("hmac-sha256", "mac", "--mac")]:
        name = site.create(algorithm)
        printed = site.claviger(f"{command} {name} --output json", MESSAGE)
        digits = json.loads(printed)["output"]
        for form in [printed, f"{digits}\r\n".encode("utf-16"), base64.b64decode(digits).hex().encode()]:
            assert site.claviger(f"verify {name} {option} {site.file(form)}", MESSAGE) == b"valid: version 1\n"

    name = site.create("aes-256")
    made = site.json(f"data-key {name}")
    plaintext = base64.b64decode(made["plaintext"])
    assert site.claviger("decrypt", made["ciphertext"].encode() + b"\n") == plaintext
    moved = site.claviger(f"reencrypt {name} --output json", json.dumps(made).encode())
    assert site.claviger("decrypt", moved) == plaintext

    pair = site.claviger(f"data-key {name} --pair ecdh-p256")
    ours = site.create("ecdh-p256")
    theirs = site.imported(pair, "ecdh-p256")
    ours_as_jwk = site.claviger(f"key public {ours} --format jwk")
    assert site.claviger(f"agree {ours}", pair) == site.claviger(f"agree {theirs}", ours_as_jwk)

    name = site.create("ml-kem-768")
    printed = site.claviger(f"encapsulate {name}")
    site.claviger(f"key rotate {name}")
    assert base64.b64encode(site.claviger(f"decapsulate {name}", printed)) in printed


def test_each_holder_records_an_import_once(site: KeySite) -> None:
    _, tenant, key = site.imported(os.urandom(32), "aes-256").split("/")

    def logs() -> list[str]:
        events = site.claviger(f"audit search eu --events --tenant {tenant} --key {key} --format json").splitlines()
        return [record["log"] for event in events for record in json.loads(event)["records"]]

    wait_for("every holder has the record", lambda: len(set(logs())) == 3)
    assert len(logs()) == 3
