"""Keys as other programs write them, the commands that refusals name, and imports with approvers or outages."""

import hashlib
import hmac
import json
import os
import re
import shutil
from pathlib import Path

import pytest
from conftest import start
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from jwt.algorithms import ECAlgorithm, OKPAlgorithm, RSAAlgorithm
from key_site import MESSAGE, KeySite, der, pem

from local_federation import ROOT, Federation, Programs
from local_federation.waiting import wait_for

RELEASED = ROOT / ".build/released/b57767f/bin"
EVERYTHING = ["use", "manage", "destroy", "read", "exportKey"]
PASSPHRASE = b"sesame\n"

pytestmark = pytest.mark.skipif(
    not all(shutil.which(program) for program in ["openssl", "ssh-keygen", "puttygen", "jq"]),
    reason="SKIPPED: openssl, ssh-keygen, puttygen or jq is missing; make deps-interop",
)


@pytest.fixture
def site(shared_federation: Federation, tenant: str, tmp_path: Path) -> KeySite:
    """The file `key` is a key on P-256, `certificate` its certificate and `ssh` the key in OpenSSH's format."""
    site = KeySite(shared_federation, tenant, tmp_path)
    site.shell(
        "openssl ecparam -name prime256v1 -genkey -noout -out key; openssl pkey -in key -pubout -out public;"
        "openssl req -x509 -key key -subj /CN=a -out certificate; cp key ssh; ssh-keygen -q -p -N '' -f ssh"
    )
    return site


def own_site(federation: Federation, folder: Path) -> KeySite:
    federation.allow(placement="eu", tenant="acme", actions=EVERYTHING)
    return KeySite(federation, "eu/acme", folder)


def spki(key: rsa.RSAPublicKey | ec.EllipticCurvePublicKey | ed25519.Ed25519PublicKey) -> bytes:
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


@pytest.mark.parametrize(
    ("options", "algorithm"),
    [("ed25519", "ed25519"), ("rsa -b 3072", "rsa-3072"), *((f"ecdsa -b {n}", f"ecdsa-p{n}") for n in [256, 384, 521])],
)
def test_the_keys_of_ssh_keygen_are_imported(site: KeySite, options: str, algorithm: str) -> None:
    site.shell(f"ssh-keygen -q -N '' -t {options} -f made")
    public = serialization.load_ssh_public_key((site.folder / "made.pub").read_bytes())
    assert site.public(site.imported(site.folder / "made", algorithm)) == spki(public)
    assert "this is a public key" in site.import_refusal(site.folder / "made.pub", algorithm)


def test_jwks_are_imported_and_printed(site: KeySite) -> None:
    for key, writer, algorithm in [
        (rsa.generate_private_key(65537, 2048), RSAAlgorithm, "rsa-2048"),
        (ec.generate_private_key(ec.SECP521R1()), ECAlgorithm, "ecdsa-p521"),
        (ed25519.Ed25519PrivateKey.generate(), OKPAlgorithm, "ed25519"),
    ]:
        name = site.imported(writer.to_jwk(key).encode(), algorithm)
        assert spki(writer.from_jwk(site.claviger(f"key public {name} --format jwk").decode())) == spki(
            key.public_key()
        )
    assert "use PEM" in site.refusal(f"key public {site.inbound} --format jwks")
    assert "one of EdDSA" in site.refusal(f"key public {name} --format jwk --alg RS256")


def test_rsa_is_imported_in_its_traditional_form_and_with_the_identifier_of_pss(site: KeySite) -> None:
    pss = "openssl genpkey -quiet -algorithm RSA-PSS -pkeyopt rsa_keygen_bits:2048"
    site.shell(
        f"{pss} -out pss; {pss} -pkeyopt rsa_pss_keygen_md:sha384 -out fixed; openssl genrsa -traditional -out old"
    )
    site.imported(site.folder / "old", "rsa-2048")
    name = site.imported(site.folder / "pss", "rsa-2048")
    signature = site.file(site.claviger(f"sign {name}", MESSAGE))
    site.shell(f"openssl dgst -sha256 -prverify pss -signature {signature}", MESSAGE)
    assert "must be sign" in site.import_refusal(site.folder / "pss", "rsa-2048 --purpose encrypt")
    result = site.attempt(site.import_line(site.name(), site.folder / "fixed", "--algorithm rsa-2048"))
    assert result.code == 0 and "--hash and --salt-length" in result.stderr


@pytest.mark.parametrize(
    ("making", "found"),
    [
        ("openssl pkey -in key -aes256 -passout pass:sesame -out made", "encrypted"),
        ("openssl ec -in key -aes256 -passout pass:sesame -out made", "encrypted"),
        ("openssl pkcs8 -topk8 -in key -passout pass:sesame -outform DER -out made", "encrypted"),
        ("openssl ec -in key -param_enc explicit -out made", "defines its curve with explicit parameters"),
        ("openssl pkcs12 -export -inkey key -in certificate -passout pass:sesame -out made", "PKCS #12"),
        ("cp ssh made; ssh-keygen -p -N sesame -f made", "OpenSSH private key is encrypted"),
        ("puttygen ssh -o made", "PuTTY"),
    ],
)
def test_the_command_in_a_refusal_makes_a_private_key(site: KeySite, making: str, found: str) -> None:
    site.shell(making)
    refusal = site.import_refusal(site.folder / "made", "ecdsa-p256")
    assert found in refusal
    converted = site.follow_advice(refusal, site.folder / "made", PASSPHRASE)
    assert site.public(site.imported(converted, "ecdsa-p256")) == der((site.folder / "public").read_bytes())


@pytest.mark.parametrize(
    ("making", "found"),
    [
        ("cp key made", "this is a private key"),
        ("cp ssh made", "this is an OpenSSH private key"),
        ("openssl pkcs8 -topk8 -in key -passout pass:sesame -outform DER -out made", "encrypted private key"),
        ("cp certificate made", "this is a certificate"),
        ("openssl x509 -in certificate -outform DER -out made", "this is a certificate"),
        ("openssl req -new -key key -subj /CN=a -out made", "certificate request"),
        ("openssl ec -in key -param_enc explicit -pubout -out made", "defines its curve with explicit parameters"),
        ("openssl pkcs12 -export -inkey key -in certificate -passout pass:sesame -out made", "PKCS #12"),
        ("ssh-keygen -e -f ssh > made", "SSH2"),
        ("puttygen ssh -o made", "PuTTY"),
    ],
)
def test_the_command_in_a_refusal_makes_a_public_key(site: KeySite, making: str, found: str) -> None:
    site.shell(making)
    name = site.create("ecdh-p256")
    refusal = site.refusal(f"key export {name} --to {site.folder / 'made'}")
    assert found in refusal
    converted = site.follow_advice(refusal, site.folder / "made", PASSPHRASE)
    expected = site.claviger(f"agree {name}", (site.folder / "public").read_bytes())
    assert site.claviger(f"agree {name}", converted.read_bytes()) == expected


def test_the_commands_in_the_refusals_of_jwks_pick_a_key(site: KeySite) -> None:
    key = ed25519.Ed25519PrivateKey.generate()
    both = site.file(json.dumps({"keys": [OKPAlgorithm.to_jwk(key, as_dict=True)] * 2}).encode())
    picked = site.follow_advice(site.import_refusal(both, "ed25519"), both)
    assert site.public(site.imported(picked, "ed25519")) == spki(key.public_key())
    symmetric = site.file(json.dumps({"kty": "oct", "k": "A" * 43}).encode())
    saved = site.follow_advice(site.import_refusal(symmetric, "hmac-sha256"), symmetric)
    name = site.imported(saved, "hmac-sha256 --material-encoding base64")
    assert site.claviger(f"mac {name}", MESSAGE) == hmac.digest(bytes(32), MESSAGE, "sha256")


@pytest.mark.parametrize(
    ("making", "found"),
    [
        ("cp certificate made", "a certificate, which has no private key"),
        ("cp public made", "this is a public key"),
        ("openssl genrsa -out made 1024", "has 1024 bits"),
        ("openssl genpkey -algorithm ed448 -out made", "Ed448"),
        ("openssl ecparam -name brainpoolP256r1 -genkey -out made", "brainpoolP256r1"),
        ("openssl ecparam -name prime256v1 -out made", "only an algorithm's parameters"),
        ("openssl pkey -in key -outform DER | head -c 90 > made", "damaged or incomplete"),
        ("touch made", "empty"),
    ],
)
def test_a_refusal_names_what_the_file_has(site: KeySite, making: str, found: str) -> None:
    site.shell(making)
    assert found in site.import_refusal(site.folder / "made", "ecdsa-p256")


def test_a_new_version_needs_an_approval_of_its_material(federation: Federation, tmp_path: Path) -> None:
    site = own_site(federation, tmp_path)
    name = site.imported(os.urandom(32), "hmac-sha256 --exportable")
    bob = "spiffe://claviger.local/operator/bob"
    site.claviger(f"ca issue --ca .local/ca --uri {bob} --out bob")
    site.shell("ssh-keygen -q -N '' -t ecdsa -f bob")
    site.claviger(f"approval configure eu --required 1 --approver {bob}={tmp_path}/bob.pub")

    def approve(line: str) -> str:
        request = re.search(r"approvalRequired.*?\b([0-9a-f]{16,})\b", site.refusal(line))
        assert request
        result = site.attempt(f"approval approve eu {request[1]} --key {tmp_path}/bob --yes --identity bob")
        assert result.code == 0, result
        return result.text + result.stderr

    secret = os.urandom(32)
    line = site.import_line(name, secret, "--new-version")
    assert hmac.digest(secret, b"claviger fingerprint", "sha256").hex() in approve(line)
    assert "approvalRequired" in site.refusal(site.import_line(name, os.urandom(32), "--new-version"))
    assert len(site.json(line)["versions"]) == 2
    assert len(site.json(line)["versions"]) == 2, "a retry adds nothing, so it needs no second approval"

    export = f"key export {name} --to {site.file(pem('PUBLIC KEY', site.public(site.inbound), 76))} --output json"
    approve(export)
    copy = site.name()
    site.claviger(f"key import {copy} --algorithm hmac-sha256 --wrapping-key {site.inbound}", site.claviger(export))
    assert site.claviger(f"mac {copy}", MESSAGE) == hmac.digest(secret, MESSAGE, "sha256")


def test_a_new_version_waits_for_a_holder_that_is_away(federation: Federation, tmp_path: Path) -> None:
    site = own_site(federation, tmp_path)
    name = site.imported(os.urandom(32), "hmac-sha256")
    before = site.claviger(f"mac {name}", MESSAGE)
    away = next(node for node in federation.endpoints() if node != federation.leader("eu"))
    federation.kill(away)
    secret = os.urandom(32)
    result = site.attempt(site.import_line(name, secret, "--new-version"))
    assert result.code == 0 and "version 2 is pending" in result.stderr
    assert site.claviger(f"mac {name}", MESSAGE) == before
    assert "is still waiting" in site.refusal(site.import_line(name, os.urandom(32), "--new-version"))
    federation.start(away)
    expected = hmac.digest(secret, MESSAGE, "sha256")
    wait_for("version 2 protects", lambda: site.claviger(f"mac {name}", MESSAGE) == expected)


@pytest.mark.skipif(not RELEASED.is_dir(), reason="SKIPPED: the programs of 0.2 are missing; make released")
def test_nodes_of_0_2_are_not_taken_to_heed_new_options(
    programs: Programs, request: pytest.FixtureRequest, tmp_path: Path
) -> None:
    federation = start(Programs(RELEASED.resolve()), ROOT / "topology/three.yaml", request)
    federation.programs = programs
    site = own_site(federation, tmp_path)
    name = site.create("ecdsa-p256")
    large = bytes(2_000_000)
    signature = site.file(site.claviger(f"sign {name}", large))
    site.claviger(f"verify {name} --signature {signature} --digest", hashlib.sha256(large).digest())
    secret = site.imported(os.urandom(32), "aes-256")
    new_version = site.import_line(secret, os.urandom(32), "--new-version")
    verify = f"verify {name} --signature {signature} --format raw"
    for line in [f"sign {name} --format raw", verify, f"key public {name} --format jwks", new_version]:
        assert "upgrade it" in site.refusal(line, MESSAGE)

    nodes = list(federation.endpoints())
    federation.kill(*nodes)
    federation.start(*nodes)
    assert "federation upgrade" in site.refusal(new_version)
    site.claviger("federation upgrade")
    wait_for("the placement takes a new version", lambda: site.attempt(new_version).code == 0)
