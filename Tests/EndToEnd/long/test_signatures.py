"""Signatures in the forms that other programs make and expect."""

import json
import re
from pathlib import Path
from typing import Any

import jwt
import pytest
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from key_site import MESSAGE, KeySite
from page_blocks import snippets

from local_federation import Federation

SECP256K1_ORDER = 0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141
LARGE = bytes(range(256)) * 9000


@pytest.fixture
def site(shared_federation: Federation, tenant: str, tmp_path: Path) -> KeySite:
    return KeySite(shared_federation, tenant, tmp_path)


def test_pss_is_verified_with_any_salt_on_request(site: KeySite) -> None:
    key = rsa.generate_private_key(65537, 2048)
    name = site.imported(key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()), "rsa-2048")
    mask = padding.MGF1(hashes.SHA256())
    signature = key.sign(MESSAGE, padding.PSS(mask, padding.PSS.MAX_LENGTH), hashes.SHA256())
    verify = f"verify {name} --signature {site.file(signature)}"
    assert "--salt-length auto" in site.refusal(verify, MESSAGE)
    site.claviger(f"{verify} --salt-length auto", MESSAGE)
    site.claviger(f"{verify} --salt-length 222", MESSAGE)
    assert "not valid" in site.refusal(f"{verify} --salt-length auto", b"another")
    assert "0 to 222 bytes" in site.refusal(f"{verify} --salt-length 223", MESSAGE)
    assert "only signatures of RSA-PSS" in site.refusal(f"{verify} --salt-length 0 --padding pkcs1", MESSAGE)
    made = site.claviger(f"sign {name} --salt-length 0", LARGE)
    key.public_key().verify(made, LARGE, padding.PSS(mask, 0), hashes.SHA256())


def test_secp256k1_signs_with_a_low_s_and_verifies_a_high_one(site: KeySite) -> None:
    name = site.create("ecdsa-secp256k1")
    key = serialization.load_der_public_key(site.public(name))
    for _ in range(12):
        signature = site.claviger(f"sign {name}", MESSAGE)
        key.verify(signature, MESSAGE, ec.ECDSA(hashes.SHA256()))
        r, s = utils.decode_dss_signature(signature)
        assert s <= SECP256K1_ORDER // 2
    verify = f"verify {name} --signature {site.file(r.to_bytes(32) + (SECP256K1_ORDER - s).to_bytes(32))}"
    assert "--format raw" in site.refusal(verify, MESSAGE)
    site.claviger(f"{verify} --format raw", MESSAGE)


@pytest.mark.parametrize(("algorithm", "alg"), [("ecdsa-p256", "ES256"), ("rsa-2048", "PS256"), ("ed25519", "EdDSA")])
def test_pyjwt_verifies_tokens_across_a_rotation_by_the_manual(
    site: KeySite, algorithm: str, alg: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(site.federation.folder)
    monkeypatch.setenv("PATH", site.federation.programs.environment()["PATH"])
    for variable in ["CLAVIGER_ENDPOINT", "CLAVIGER_IDENTITY", "CLAVIGER_DIR"]:
        monkeypatch.delenv(variable, raising=False)
    snippet = snippets("jwts.md", "Issue and verify a token")[0]
    manual: dict[str, Any] = {}
    exec(snippet, manual)
    name = site.create(algorithm)
    old = manual["issue"](name, {"sub": "ann"})
    site.claviger(f"key rotate {name}")
    new = manual["issue"](name, {"sub": "bob"})
    jwks = site.claviger(f"key public {name} --format jwks").decode()
    assert [manual["check"](token, jwks)["sub"] for token in [old, new]] == ["ann", "bob"]
    headers = [jwt.get_unverified_header(token) for token in [new, old]]
    assert [(key["kid"], alg) for key in json.loads(jwks)["keys"]] == [(one["kid"], one["alg"]) for one in headers]

    site.claviger(f"key compromise {name} --version 1")
    with pytest.raises(KeyError):
        manual["check"](old, site.claviger(f"key public {name} --format jwks").decode())


@pytest.mark.parametrize(("algorithm", "command"), [("ed25519", "sign"), ("hmac-sha256", "mac")])
def test_an_unusable_version_is_not_reported_like_a_forgery(site: KeySite, algorithm: str, command: str) -> None:
    name = site.create(algorithm)
    option = "--signature" if command == "sign" else "--mac"
    verify = f"verify {name} {option} {site.file(site.claviger(f'{command} {name}', MESSAGE))}"
    site.claviger(f"key rotate {name}")
    site.claviger(f"key floor {name} --version 2")
    assert re.search("invalidKeyState: .* matches version 1 .* below the key's floor", site.refusal(verify, MESSAGE))
    site.claviger(f"key floor {name} --version 1")
    site.claviger(f"key compromise {name} --version 1")
    assert re.search("matches version 1 .* compromised.* --allow-compromised", site.refusal(verify, MESSAGE))
    forged = site.refusal(verify, b"another")
    assert "not valid" in forged and "compromised" not in forged
    site.claviger(f"{verify} --allow-compromised", MESSAGE)
    site.claviger(f"key schedule-destroy {name} --version 1 --even-if-used")
    assert "scheduled for destruction" in site.refusal(verify, MESSAGE)
    site.claviger(f"key destroy {name} --version 1 --even-if-used")
    assert "destroyed or expired were not tried: 1" in site.refusal(verify, MESSAGE)


def test_large_input_is_hashed_here_also_without_a_right_to_the_public_key(site: KeySite) -> None:
    name = site.create("ecdsa-p521")
    key = serialization.load_der_public_key(site.public(name))
    raw = site.claviger(f"sign {name} --format raw", LARGE)
    signature = utils.encode_dss_signature(int.from_bytes(raw[:66]), int.from_bytes(raw[66:]))
    key.verify(signature, LARGE, ec.ECDSA(hashes.SHA512()))
    for algorithm, command in [("ed25519", "sign"), ("hmac-sha256", "mac")]:
        other = site.create(algorithm)
        site.claviger(f"{command} {other}", LARGE[:1_000_000])
        refusal = site.refusal(f"{command} {other}", LARGE[:1_000_001])
        assert "1000000 bytes" in refusal and "checksum" in refusal

    site.federation.allow(placement="eu", tenant=site.tenant.removeprefix("eu/"), actions=["sign", "verify"])
    verify = f"verify {name} --signature {site.file(signature)}"
    site.claviger(verify, LARGE)
    assert "not valid" in site.refusal(verify, LARGE + b".")
