"""Keys, signatures and reports from the wrong file, or in a form that is nearly right."""

import base64
import hmac
import json
import os
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import rsa
from jwt.algorithms import RSAAlgorithm
from key_site import MESSAGE, KeySite

from local_federation import Federation

GENERATE = "openssl genpkey -algorithm ed25519"


@pytest.fixture
def site(shared_federation: Federation, tenant: str, tmp_path: Path) -> KeySite:
    return KeySite(shared_federation, tenant, tmp_path)


def test_a_private_key_on_standard_input_is_sent_only_wrapped(site: KeySite) -> None:
    private = site.shell(GENERATE)
    line = f"key import {site.name()} --algorithm ed25519 --wrapping-key {site.inbound}"

    assert "was not sent" in site.refusal(line, private)
    assert not site.claviger(f"audit search eu --tenant {site.tenant.removeprefix('eu/')} --action importKey")
    assert site.json(f"{line} --material -", private)["algorithm"] == "ed25519"


def test_a_key_in_pem_may_be_in_base64_once_more(site: KeySite) -> None:
    private = site.shell(GENERATE)

    name = site.imported(base64.b64encode(private), "ed25519")

    assert site.public(name) == site.shell("openssl pkey -pubout -outform DER", private)


def test_what_a_jwk_says_of_its_use_is_not_dropped_silently(site: KeySite) -> None:
    members = RSAAlgorithm.to_jwk(rsa.generate_private_key(65537, 2048), as_dict=True)
    encrypting = json.dumps(members | {"use": "enc"}).encode()
    signing = json.dumps(members | {"alg": "RS256", "kid": "old"}).encode()
    bare = json.dumps({name: members[name] for name in ("kty", "n", "e", "d")}).encode()

    assert "--purpose encrypt" in site.import_refusal(encrypting, "rsa-2048")
    assert "lacks p, q and qi" in site.import_refusal(bare, "rsa-2048")
    result = site.attempt(site.import_line(site.name(), signing, "--algorithm rsa-2048"))
    assert result.code == 0
    assert "kid is not stored" in result.stderr and "--alg RS256" in result.stderr


@pytest.mark.parametrize("ending", ["compromise", "disable"])
def test_the_set_of_a_key_that_verifies_nothing_is_empty(site: KeySite, ending: str) -> None:
    name = site.create("ecdsa-p256")
    site.claviger(f"key {ending} {name}")

    result = site.attempt(f"key public {name} --format jwks")

    assert result.code == 0
    assert json.loads(result.stdout) == {"keys": []}
    assert "empty" in result.stderr


@pytest.mark.parametrize("form", ["HMAC-SHA2-256(m)= {}\n", "sha256={}", '"{}"\n'])
def test_a_mac_may_have_a_label_or_quotes(site: KeySite, form: str) -> None:
    secret = os.urandom(32)
    name = site.imported(secret, "hmac-sha256")
    mac = site.file(form.format(hmac.digest(secret, MESSAGE, "sha256").hex()).encode())

    assert site.claviger(f"verify {name} --mac {mac}", MESSAGE) == b"valid: version 1\n"
    assert "not valid" in site.refusal(f"verify {name} --mac {mac}", b"another message")


def test_decapsulate_reads_the_version_as_grpcurl_prints_it(site: KeySite) -> None:
    name = site.create("ml-kem-768")
    made = site.json(f"encapsulate {name}")
    site.claviger(f"key rotate {name}")
    printed = json.dumps({"ciphertext": made["ciphertext"], "keyVersion": 1}).encode()

    assert site.claviger(f"decapsulate {name}", printed) == base64.b64decode(made["plaintext"])


def test_empty_input_and_a_pattern_are_named_as_such(site: KeySite) -> None:
    assert "standard input is empty" in site.refusal("decrypt")
    result = site.attempt(f"key list {site.tenant}/*b")
    assert result.code == 2
    assert "only at its end" in result.stderr


def test_a_replaced_file_keeps_its_owner(site: KeySite) -> None:
    out = site.file(b"former")
    owner = (1000, 1000) if os.geteuid() == 0 else (out.stat().st_uid, out.stat().st_gid)
    os.chown(out, *owner)

    site.claviger(f"decrypt --out {out}", site.claviger(f"encrypt {site.create('aes-256')} --stream", MESSAGE))

    assert out.read_bytes() == MESSAGE
    assert (out.stat().st_uid, out.stat().st_gid) == owner


@pytest.mark.parametrize("form", ["text", "json", "html", "csv"])
def test_a_document_does_not_verify_with_the_keys_of_another_placement(site: KeySite, form: str) -> None:
    name = site.create("aes-256")
    site.claviger(f"key schedule-destroy {name}")
    keys = site.claviger("report public-keys eu")
    own = site.file(keys)
    # The nodes of a second placement would have the same keys.
    other = site.file(keys.replace(b'"placement": "eu"', b'"placement": "bank"'))
    tenant = site.tenant.removeprefix("eu/")

    for line in (f"report keys eu --tenant {tenant}", f"key receipt {name}"):
        document = site.file(site.claviger(f"{line} --format {form}"))
        site.claviger(f"report verify {document} --keys {own}")
        assert "about placement eu," in site.refusal(f"report verify {document} --keys {other}")
