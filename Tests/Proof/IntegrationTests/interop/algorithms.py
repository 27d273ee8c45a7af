"""Uses every algorithm through `claviger`, and judges the results with openssl and cryptography.

Arguments: the program; the directory of a local federation whose operator may do everything in tenant acme of the
placements eu and wide; endpoints of nodes that hold only one of the two.
"""

import hashlib
import hmac
import json
import os
import random
import re
import subprocess
import sys
import tempfile
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes, keywrap, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, mldsa, mlkem, padding, rsa, x25519
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

PROGRAM, ROOT, *HALVES = sys.argv[1:]
MESSAGE = b"order 7\0\r\n\xff" * 9
HASHES = {"sha256": hashes.SHA256(), "sha384": hashes.SHA384(), "sha512": hashes.SHA512()}
CURVES = {"p256": ec.SECP256R1(), "p384": ec.SECP384R1(), "p521": ec.SECP521R1(), "secp256k1": ec.SECP256K1()}


def run(words, data, refusal):
    """Returns the output; with `refusal`, the complaint, which must match it."""
    end = subprocess.run(words, input=data, capture_output=True, timeout=150)
    if refusal is None:
        assert end.returncode == 0, (words, end.stderr)
        return end.stdout
    assert end.returncode > 0 and re.search(refusal, end.stderr.decode()), (words, end.returncode, end.stderr)
    return end.stderr.decode()


def claviger(line, data=b"", refusal=None):
    return run([PROGRAM, *line.split(), "--dir", ROOT], data, refusal)


def openssl(line, data=b"", refusal=None):
    return run(["openssl", *line.split()], data, refusal)


def fields(line):
    return json.loads(claviger(f"{line} --output json"))


def secret(line):
    return {name: b64decode(value) for name, value in fields(line).items() if name != "version"}


def file(data):
    with tempfile.NamedTemporaryFile(dir=".", delete=False) as made:
        made.write(data)
    return os.path.basename(made.name)


def flipped(data):
    return (int.from_bytes(data, "big") ^ 1 << random.randrange(len(data) * 8)).to_bytes(len(data), "big")


def new_name(placement="eu"):
    return f"{placement}/acme/k{random.getrandbits(48)}"


def create(options, placement="eu"):
    return fields(f"key create {new_name(placement)} --algorithm {options}")["name"]


def public(name):
    return serialization.load_pem_public_key(claviger(f"key public {name}"))


def spki(key, encoding=Encoding.PEM):
    return key.public_bytes(encoding, PublicFormat.SubjectPublicKeyInfo)


def pkcs8(key, encoding=Encoding.DER):
    return key.private_bytes(encoding, PrivateFormat.PKCS8, NoEncryption())


def oaep(name="sha256"):
    return padding.OAEP(padding.MGF1(HASHES[name]), HASHES[name], None)


def signatures(algorithm):
    name = create(algorithm)
    key, pem = public(name), file(claviger(f"key public {name}"))
    family, _, size = algorithm.partition("-")
    # Each scheme: our options, the hash, cryptography's arguments, openssl's options.
    if family == "rsa":
        assert key.key_size == int(size)
        pss = padding.PSS(padding.MGF1(hashes.SHA256()), 32)
        schemes = [
            ("", "sha256", [pss, hashes.SHA256()], "-digest sha256 -pkeyopt rsa_padding_mode:pss"),
            ("--padding pkcs1 --hash sha512", "sha512", [padding.PKCS1v15(), hashes.SHA512()], "-digest sha512"),
        ]
    elif family == "ecdsa":
        assert key.curve.name == CURVES[size].name
        digest = {"p384": "sha384", "p521": "sha512"}.get(size, "sha256")
        schemes = [("", digest, [ec.ECDSA(HASHES[digest])], f"-digest {digest}")]
    else:
        assert type(key).__name__.lower().startswith(algorithm.replace("-", ""))
        claviger(f"sign {name} --digest", bytes(32), "the message itself")
        key.verify(claviger(f"sign {name}"), b"")
        schemes = [("", None, [], "" if algorithm == "ed25519" else None)]
    for options, digest, arguments, foreign in schemes:
        good = claviger(f"sign {name} {options}", MESSAGE)
        for signature, message in (good, MESSAGE), (flipped(good), MESSAGE), (good, flipped(MESSAGE)):
            is_good, path = (signature, message) == (good, MESSAGE), file(signature)
            claviger(f"verify {name} {options} --signature {path}", message, None if is_good else "not valid")
            if foreign is not None:
                line = f"pkeyutl -verify -pubin -inkey {pem} -rawin -in {file(message)} -sigfile {path} {foreign}"
                openssl(line, refusal=None if is_good else "")
            try:
                key.verify(signature, message, *arguments)
                assert is_good
            except InvalidSignature:
                assert not is_good
        if digest:
            hashed = hashlib.new(digest, MESSAGE).digest()
            key.verify(claviger(f"sign {name} {options} --digest", hashed), MESSAGE, *arguments)


def encryption(bits, digest):
    name = create(f"rsa-{bits} --purpose encrypt")
    key, options = public(name), f"{name} --oaep --hash {digest}"
    padded = f"-pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:{digest}"
    made = [
        key.encrypt(MESSAGE, oaep(digest)),
        openssl(f"pkeyutl -encrypt -pubin -inkey {file(spki(key))} {padded}", MESSAGE),
        claviger(f"encrypt {options}", MESSAGE),
    ]
    if bits == 2048:
        claviger(f"key rotate {name}")
        claviger(f"encrypt {options}", bytes(191), "exceeds 190")
        claviger(f"encrypt {name}", MESSAGE, "OAEP")
        claviger(f"sign {name}", MESSAGE, "requires purpose sign")
    assert all(claviger(f"decrypt {options}", ciphertext) == MESSAGE for ciphertext in made)
    claviger(f"decrypt {options}", flipped(made[0]), "refused")


def agreement(algorithm):
    name, curve = create(algorithm), CURVES.get(algorithm[5:])
    key, peer = public(name), ec.generate_private_key(curve) if curve else x25519.X25519PrivateKey.generate()
    pem = spki(peer.public_key())
    agreed = claviger(f"agree {name}", pem)
    assert agreed == (peer.exchange(ec.ECDH(), key) if curve else peer.exchange(key))
    assert agreed == openssl(f"pkeyutl -derive -inkey {file(pkcs8(peer, Encoding.PEM))} -peerkey {file(spki(key))}")
    der = spki(peer.public_key(), Encoding.DER)
    claviger(f"agree {name}", der[:-32] + bytes(32), "public key")
    if not curve:
        windows = pem.decode().replace("\n", " \r\n").replace("PUBLIC KEY", "Public Key")
        for variant in der, windows.encode("utf-16"), windows.encode("utf-8-sig"):
            assert claviger(f"agree {name}", variant) == agreed
        claviger(f"key rotate {name}")
        claviger(f"agree {name}", pem, "name the version")
        assert claviger(f"agree {name} --version 1", pem) == agreed


def x_wing(pem):
    """Encapsulates by the draft's combiner, as cryptography has X-Wing only inside HPKE."""
    assert b"1.3.6.1.4.1.62253.25722" in openssl("asn1parse", pem)
    raw = b64decode(b"".join(pem.splitlines()[1:-1]))[-1216:]
    first, ciphertext = mlkem.MLKEM768PublicKey.from_public_bytes(raw[:-32]).encapsulate()
    own = x25519.X25519PrivateKey.generate()
    second = own.exchange(x25519.X25519PublicKey.from_public_bytes(raw[-32:]))
    point = own.public_key().public_bytes_raw()
    return hashlib.sha3_256(first + second + point + raw[-32:] + b"\\.//^\\").digest(), ciphertext + point


def encapsulation(algorithm, size):
    name = create(algorithm)
    shared, ciphertext = x_wing(claviger(f"key public {name}")) if algorithm == "x-wing" else public(name).encapsulate()
    assert len(ciphertext) == size and claviger(f"decapsulate {name}", ciphertext) == shared
    assert claviger(f"decapsulate {name}", flipped(ciphertext)) != shared
    claviger(f"decapsulate {name}", ciphertext[1:], "refused")
    made = secret(f"encapsulate {name}")
    assert claviger(f"decapsulate {name}", made["ciphertext"]) == made["plaintext"]


def data_keys():
    name = create("aes-256")
    made = secret(f"data-key {name} --bytes 64 --context a=1")
    assert len(made["plaintext"]) == 64 and claviger("decrypt --context a=1", made["ciphertext"]) == made["plaintext"]
    made = secret(f"data-key {name} --no-plaintext")
    assert list(made) == ["ciphertext"] and len(claviger("decrypt", made["ciphertext"])) == 32
    for options in "ecdsa-p256", "rsa-2048", "ml-kem-768", "ml-dsa-65 --no-plaintext":
        made = secret(f"data-key {name} --pair {options}")
        der = claviger("decrypt", made["ciphertext"])
        assert made.get("plaintext") == (None if "--no" in options else der)
        assert spki(serialization.load_der_private_key(der, None).public_key(), Encoding.DER) == made["publicKey"]
    claviger(f"data-key {name} --pair hmac-sha256", refusal="no key pair")
    assert len(set(claviger(f"random {name} --bytes 65536"))) == 256 and len(claviger("random eu/acme")) == 32
    claviger("random eu/other", refusal="permissionDenied")


def reencryption():
    name, other = create("aes-256"), create("aes-256", "wide")
    old = claviger(f"encrypt {name} --context a=1", MESSAGE)
    claviger(f"key rotate {name}")
    claviger(f"key compromise {name} --version 1")
    claviger("decrypt --context a=1", old, "compromised")
    assert claviger("decrypt --context a=1 --allow-compromised", old) == MESSAGE
    claviger(f"reencrypt {name} --context a=1", old, "compromised")
    new = claviger(f"reencrypt {name} --context a=1 --allow-compromised", old)
    moved = claviger(f"reencrypt {other} --context a=1 --new-context b=2 --from {name}", new)
    assert claviger(f"decrypt {other} --context b=2", moved) == MESSAGE
    claviger(f"reencrypt {other} --context a=1 --from {other}", new, "refused")
    for endpoint in HALVES:
        claviger(f"reencrypt {other} --context a=1 --only --endpoint {endpoint}", new, "not served by node")


def rotation():
    name = create("ed25519")
    signature = claviger(f"sign {name}", MESSAGE)
    verify = f"verify {name} --signature {file(signature)}"
    claviger(f"key rotate {name}")
    assert claviger(verify, MESSAGE) == b"valid: version 1\n"
    public(f"{name} --version 1").verify(signature, MESSAGE)
    claviger(f"{verify} --version 2", MESSAGE, "not valid")
    claviger(f"key compromise {name} --version 1")
    assert [version["state"] for version in fields(f"key describe {name}")["versions"]] == ["compromised", "active"]
    claviger(verify, MESSAGE, "version 1 .* compromised")
    claviger(f"{verify} --allow-compromised", MESSAGE)
    claviger(f"sign {name} --version 1 --allow-compromised", MESSAGE, "compromised")


def imports(algorithm):
    wrapping = create(f"{algorithm} --purpose import")
    key, material = public(wrapping), os.urandom(32)
    if algorithm.startswith("rsa"):
        aes, padded = os.urandom(32), "-pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256"
        head = openssl(f"pkeyutl -encrypt -pubin -inkey {file(spki(key))} {padded}", aes)
        wrapped = head + openssl(f"enc -id-aes256-wrap-pad -iv A65959A6 -K {aes.hex()}", material)
        claviger(f"decrypt {wrapping} --oaep", head, "purpose import")
        privates = {"rsa-2048": rsa.generate_private_key(65537, 2048), "ed25519": ed25519.Ed25519PrivateKey.generate()}
    else:
        aes, head = key.encapsulate()
        wrapped = head + keywrap.aes_key_wrap_with_padding(aes, material)
        claviger(f"decapsulate {wrapping}", head, "purpose import")
        privates = {"ecdsa-p384": ec.generate_private_key(CURVES["p384"])}
        privates["ml-dsa-87"] = mldsa.MLDSA87PrivateKey.generate()
    name, options = new_name(), f"--wrapping-key {wrapping} --algorithm"
    claviger(f"key import {name} {options} hmac-sha256", flipped(wrapped), "unwrap the material")
    claviger(f"key import {name} {options} hmac-sha512", wrapped, "has 32 bytes")
    claviger(f"key import {name} {options} hmac-sha256 --expires 2001-01-01", wrapped, "date")
    claviger(f"key import {new_name('wide')} {options} hmac-sha256", wrapped, "must belong to placement")
    claviger(f"key import {name} {options} hmac-sha256 --expires 2070-01-01", wrapped)
    shown = fields(f"key show {name}")
    assert shown["imported"] and shown["versions"][0]["expires"] == "2070-01-01T00:00:00Z"
    assert claviger(f"mac {name}", MESSAGE) == hmac.digest(material, MESSAGE, "sha256")
    claviger(f"encrypt {name}", MESSAGE, "requires an aes-256 key")
    for kind, private in privates.items():
        name, pem = new_name(), pkcs8(private, Encoding.PEM)
        path = file(openssl("ec -conv_form compressed", pem) if kind == "ecdsa-p384" else pem)
        claviger(f"key import {name} {options} ecdsa-p256 --material {path}", refusal="not of ecdsa-p256")
        claviger(f"key import {name} {options} {kind} --material {path}")
        assert claviger(f"key public {name}") == spki(private.public_key())


def exported_mac(digest, recipient, size):
    name = create(f"hmac-{digest} --exportable")
    export = f"key export {name} --to {file(spki(recipient.public_key()))}"
    approval = re.search(r"\b[0-9a-f]{16,}\b", claviger(export, refusal="approval"))[0]
    claviger(f"approval approve eu {approval} --key approver --yes --identity {ROOT}/identities/bob")
    claviger(f"key export {name} --to {file(spki(mlkem.MLKEM768PrivateKey.generate().public_key()))}", b"", "approval")
    wrapped = claviger(export)
    claviger(export, refusal="approval")
    aes = recipient.decrypt(wrapped[:size], oaep()) if size == 256 else recipient.decapsulate(wrapped[:size])
    material, mac = keywrap.aes_key_unwrap_with_padding(aes, wrapped[size:]), claviger(f"mac {name}", MESSAGE)
    assert mac == hmac.digest(material, MESSAGE, digest)
    assert mac == openssl(f"mac -binary -digest {digest} -macopt hexkey:{material.hex()} HMAC", MESSAGE)
    claviger(f"key rotate {name}")
    claviger(f"verify {name} --mac {file(mac)}", MESSAGE)
    for wrong, message in (flipped(mac), MESSAGE), (mac[:-1], MESSAGE), (mac, flipped(MESSAGE)):
        claviger(f"verify {name} --mac {file(wrong)}", message, "not valid")


def exports():
    recipient, bob = rsa.generate_private_key(65537, 2048), "spiffe://claviger.local/operator/bob"
    name, path = create("aes-256 --exportable"), file(spki(recipient.public_key()))
    claviger(f"key export {name} --to {path}", refusal="approvers")
    claviger(f"key export {create('aes-256')} --to {path}", refusal="exportable")
    for exponent, bits, refusal in (65537, 1024, "has 1024 bits"), (3, 2048, "exponent"):
        weak = rsa.generate_private_key(exponent, bits)
        claviger(f"key export {name} --to {file(spki(weak.public_key()))}", refusal=refusal)
    run([PROGRAM, "ca", "issue", "--ca", "ca", "--uri", bob, "--out", "identities/bob"], b"", None)
    run([PROGRAM, "approval", "keygen", "approver"], b"", None)
    claviger(f"approval configure eu --required 1 --approver {bob}=approver.pub")
    exported_mac("sha256", recipient, 256)
    exported_mac("sha384", mlkem.MLKEM768PrivateKey.generate(), 1088)
    exported_mac("sha512", mlkem.MLKEM1024PrivateKey.generate(), 1568)


SIGNING = ["rsa-4096", "rsa-3072", "rsa-2048", "ed25519", "ml-dsa-65", "ml-dsa-87"] + [f"ecdsa-{c}" for c in CURVES]
CASES = (
    [(signatures, algorithm) for algorithm in SIGNING]
    + [(encryption, *pair) for pair in zip([2048, 3072, 4096], HASHES, strict=True)]
    + [(agreement, algorithm) for algorithm in ["ecdh-p256", "ecdh-p384", "ecdh-p521", "x25519"]]
    + [(encapsulation, *pair) for pair in [("ml-kem-768", 1088), ("ml-kem-1024", 1568), ("x-wing", 1120)]]
    + [(imports, "rsa-2048"), (imports, "ml-kem-768"), (data_keys,), (reencryption,), (rotation,)]
)

os.chdir(ROOT)
with ThreadPoolExecutor(3) as pool:
    ends = [(case, pool.submit(*case)) for case in CASES]
failures = [(case, end.exception()) for case, end in ends if end.exception()]
for case, error in failures:
    print(case[0].__name__, *case[1:], file=sys.stderr)
    sys.excepthook(type(error), error, error.__traceback__)
# Approvers change what other commands need, so this case is the last.
exports()
sys.exit(1 if failures else 0)
