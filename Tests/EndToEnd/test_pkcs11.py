"""The PKCS #11 library under the sanitizers, with a real daemon and real nodes."""

import hashlib
import re
import shutil

import pytest
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding
from pkcs11_host import Number, Room, Triples
from pkcs11_site import (
    CKA,
    CKG,
    CKM,
    CKO,
    LIBRARY,
    PIN,
    UNAVAILABLE,
    Host,
    Token,
    certificate_for,
    der,
    mechanism,
    refused,
    verify_ecdsa,
    words,
)

TEXT = b"order 7"
DIGEST = hashlib.sha256(TEXT).digest()
YES, NO = b"\1", b"\0"


@pytest.fixture(scope="module")
def token(shared_federation):
    with Token(shared_federation, "--with-ed25519") as running:
        yield running


@pytest.fixture
def host(token, sanitized_library):
    with Host(sanitized_library, token.socket) as running:
        yield running.start()


def generated(host, label, *arguments, **private):
    """Returns the handle of a new private key, and its public key."""
    public, handle = host.generate(*arguments, LABEL=label, **private)
    return handle, serialization.load_der_public_key(*host.attributes(public, "PUBLIC_KEY_INFO"))


def test_the_built_library_needs_only_libc_and_serves_pkcs11_tool(token, programs):
    library = str(programs.folder / LIBRARY)
    run = token.federation.run
    assert re.findall(r"NEEDED.*\[(.*)\]", run("readelf", "-d", library).text) == ["libc.so.6"]
    names = [line.split()[-1] for line in run("nm", "-D", "--defined-only", library).text.splitlines()]
    assert len(names) == 68 and all(name.startswith("C_") for name in names)
    if not shutil.which("pkcs11-tool"):
        pytest.skip("SKIPPED: pkcs11-tool is missing; run make deps-interop")
    tool = ["env", f"CLAVIGER_PKCS11_SOCKET={token.socket}", "pkcs11-tool", "--module", library]
    shown = run(*tool, "--show-info", "--list-slots").text
    release = re.search(r"\d+\.\d+", run("claviger", "--version").text)[0]
    assert f"(ver {release})" in shown and token.label in shown


def test_rsa_signs_by_every_mechanism_and_asking_for_a_length_costs_nothing(host):
    key, public = generated(host, "rsa", CKM.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 2048})
    assert host.attributes(key, "MODULUS", "PUBLIC_EXPONENT") == [public.public_numbers().n.to_bytes(256), b"\1\0\1"]
    for number, algorithm in enumerate([hashes.SHA256(), hashes.SHA384(), hashes.SHA512()], 1):
        name, size = algorithm.name.upper(), algorithm.digest_size
        digest = hashlib.new(name, TEXT).digest()
        info = bytes.fromhex(f"30{17 + size:x}300d06096086480165030402{number:02x}050004{size:x}") + digest
        pss = (CKM[name], CKG[f"MGF1_{name}"], size)
        for data, how in [(TEXT, mechanism(CKM[f"{name}_RSA_PKCS"])), (info, mechanism(CKM.RSA_PKCS))]:
            public.verify(host.sign(key, data, how), TEXT, padding.PKCS1v15(), algorithm)
        for data, kind in [(TEXT, CKM[f"{name}_RSA_PKCS_PSS"]), (digest, CKM.RSA_PKCS_PSS)]:
            scheme = padding.PSS(padding.MGF1(algorithm), size)
            public.verify(host.sign(key, data, mechanism(kind, *pss)), TEXT, scheme, algorithm)
    for name, data, how in [
        ("DATA_INVALID", info + b"\0", mechanism(CKM.RSA_PKCS)),
        ("DATA_INVALID", bytes.fromhex("3021300906052b0e03021a05000414") + bytes(20), mechanism(CKM.RSA_PKCS)),
        ("DATA_LEN_RANGE", DIGEST, mechanism(CKM.RSA_PKCS_PSS, *pss)),
        ("MECHANISM_PARAM_INVALID", TEXT, mechanism(CKM.SHA256_RSA_PKCS_PSS, *pss)),
        ("MECHANISM_PARAM_INVALID", DIGEST, mechanism(CKM.RSA_PKCS_PSS, CKM.SHA256, CKG.MGF1_SHA256, 20)),
        ("MECHANISM_PARAM_INVALID", DIGEST, mechanism(CKM.RSA_PKCS_PSS, CKM.SHA256, CKG.MGF1_SHA1, 32)),
        ("MECHANISM_PARAM_INVALID", DIGEST, mechanism(CKM.RSA_PKCS_PSS, CKM.SHA256)),
        ("MECHANISM_INVALID", TEXT, mechanism(CKM.SHA1_RSA_PKCS)),
        ("KEY_TYPE_INCONSISTENT", DIGEST, mechanism(CKM.ECDSA)),
    ]:
        with refused(name):
            host.sign(key, data, how)

    parts = [b"a" * 999_999, b"", b"bc", b"d" * 1_100_000]
    host.call("C_SignInit", host.session, mechanism(CKM.SHA256_RSA_PKCS), key)
    for part in parts:
        host.call("C_SignUpdate", host.session, part, len(part))
    assert host.result("C_SignFinal", host.session, None, Number()) == ["OK", 256]
    assert host.result("C_SignFinal", host.session, Room(255), Number(255)) == ["BUFFER_TOO_SMALL", bytes(255), 256]
    signature, _ = host.call("C_SignFinal", host.session, Room(256), Number(256))
    public.verify(signature, b"".join(parts), padding.PKCS1v15(), hashes.SHA256())
    assert host.result("C_SignFinal", host.session, None, Number())[0] == "OPERATION_NOT_INITIALIZED"


def test_oaep_decrypts_into_a_buffer_that_just_fits_also_after_a_rotation(host, token):
    key, public = generated(host, "oaep", CKM.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 2048}, SIGN=False)
    box = public.encrypt(TEXT, padding.OAEP(padding.MGF1(hashes.SHA384()), hashes.SHA384(), None))
    start = ("C_DecryptInit", host.session, mechanism(CKM.RSA_PKCS_OAEP, CKM.SHA384, CKG.MGF1_SHA384, 1, 0, 0), key)
    host.call(*start)
    assert host.result("C_Decrypt", host.session, box, 256, Room(6), Number(6)) == ["BUFFER_TOO_SMALL", bytes(6), 7]
    assert host.call("C_Decrypt", host.session, box, 256, Room(7), Number(7)) == [TEXT, 7]
    token.key("rotate", "oaep")
    host.call(*start)
    for part in (box[:100], box[100:]):
        assert host.call("C_DecryptUpdate", host.session, part, len(part), Room(1), Number(1))[1] == 0
    assert host.call("C_DecryptFinal", host.session, Room(7), Number(7)) == [TEXT, 7]
    for name, wrong in [("ENCRYPTED_DATA_INVALID", bytes(256)), ("ENCRYPTED_DATA_LEN_RANGE", box[1:])]:
        host.call(*start)
        assert host.result("C_Decrypt", host.session, wrong, len(wrong), Room(256), Number(256))[0] == name
    for name, how in [
        ("MECHANISM_PARAM_INVALID", mechanism(CKM.RSA_PKCS_OAEP, CKM.SHA_1, CKG.MGF1_SHA1, 1, 0, 0)),
        ("MECHANISM_PARAM_INVALID", mechanism(CKM.RSA_PKCS_OAEP, CKM.SHA384, CKG.MGF1_SHA384, 1, 8, 3)),
        ("MECHANISM_INVALID", mechanism(CKM.RSA_PKCS)),
    ]:
        assert host.result("C_DecryptInit", host.session, how, key)[0] == name
    with refused("KEY_FUNCTION_NOT_PERMITTED"):
        host.call("C_SignInit", host.session, mechanism(CKM.SHA256_RSA_PKCS), key)


def test_curves_sign_in_threads_and_within_their_limits(host):
    key, public = generated(host, "p521", CKM.EC_KEY_PAIR_GEN, {"EC_PARAMS": bytes.fromhex("06052b81040023")})
    point = public.public_bytes(serialization.Encoding.X962, serialization.PublicFormat.UncompressedPoint)
    assert host.attributes(key, "EC_POINT") == [b"\x04\x81\x85" + point]
    digests = [bytes([size]) * size for size in (32, 48, 64, 32)]
    sequences = []
    for digest in digests:
        session = host.open()
        signing = ("C_Sign", session, digest, len(digest), Room(132), Number(132))
        sequences.append([("C_SignInit", session, mechanism(CKM.ECDSA), key), signing] * 3)
    for digest, replies in zip(digests, host.ask("calls_in_threads", sequences), strict=True):
        for _, signature, _ in replies[1::2]:
            verify_ecdsa(public, signature, digest)
    with refused("DATA_LEN_RANGE"):
        host.sign(key, bytes(20))

    key, public = generated(host, "ed", CKM.EC_EDWARDS_KEY_PAIR_GEN, {"EC_PARAMS": b"\x13\x0cedwards25519"})
    for message in (b"", bytes(1_000_000)):
        public.verify(host.sign(key, message, mechanism(CKM.EDDSA)), message)
    with refused("DATA_LEN_RANGE"):
        host.sign(key, bytes(1_000_001), mechanism(CKM.EDDSA))


def test_private_keys_require_the_login_and_stay_inside(host, token):
    public, key = host.generate(LABEL="hidden", ID=b"\7\0")
    flags = ["SENSITIVE", "NEVER_EXTRACTABLE", "LOCAL", "SIGN", "EXTRACTABLE", "ALWAYS_AUTHENTICATE", "DECRYPT"]
    assert host.attributes(key, *flags) == [YES] * 4 + [NO] * 3
    wanted = Triples(
        [(int(CKA.VALUE), Room(64)), (0x8000_0001, None), (int(CKA.LABEL), Room(5)), (int(CKA.ID), Room(2))]
    )
    code, values = host.result("C_GetAttributeValue", host.session, key, wanted, 4)
    assert code == "ATTRIBUTE_SENSITIVE"
    assert values == [(UNAVAILABLE, bytes(64)), (UNAVAILABLE, b""), (UNAVAILABLE, bytes(5)), (2, b"\7\0")]
    with refused("ATTRIBUTE_READ_ONLY"):
        host.set(key, SENSITIVE=False)
    assert host.result("C_DestroyObject", host.open(may_write=False), key) == ["SESSION_READ_ONLY"]
    assert host.result("C_WrapKey", host.session, None, key, key, None, None) == ["FUNCTION_NOT_SUPPORTED"]

    # Closing the last session ends the login.
    host.call("C_CloseAllSessions", 0)
    host.session = host.open()
    assert host.find(ID=b"\7\0") == [public]
    for name, attempt in [
        ("USER_NOT_LOGGED_IN", lambda: host.sign(key, DIGEST)),
        ("USER_NOT_LOGGED_IN", lambda: host.generate(LABEL="anonymous")),
        ("OBJECT_HANDLE_INVALID", lambda: host.attributes(key, "LABEL")),
        ("PIN_INCORRECT", lambda: host.log_in(PIN + "x")),
    ]:
        with refused(name):
            attempt()
    assert len(set(host.call("C_GenerateRandom", host.session, Room(65_600), 65_600)[0][65_536:])) > 20
    host.log_in()
    assert host.find(ID=b"\7\0") == [key, public]
    assert "the PIN is wrong" in token.log() and PIN not in token.log()


def test_templates_that_cannot_be_kept_make_no_key(host):
    before = host.find()
    rsa = CKM.RSA_PKCS_KEY_PAIR_GEN
    for name, arguments, private in [
        ("TEMPLATE_INCONSISTENT", [], {"TOKEN": False}),
        ("TEMPLATE_INCONSISTENT", [], {"EXTRACTABLE": True}),
        ("TEMPLATE_INCONSISTENT", [], {"SIGN": False, "DERIVE": True}),
        ("TEMPLATE_INCONSISTENT", [rsa, {"MODULUS_BITS": 2048, "LABEL": "one"}], {"LABEL": "other"}),
        ("TEMPLATE_INCOMPLETE", [rsa, {}], {}),
        ("ATTRIBUTE_VALUE_INVALID", [rsa, {"MODULUS_BITS": 1024}], {}),
        ("ATTRIBUTE_VALUE_INVALID", [rsa, {"MODULUS_BITS": 2048, "PUBLIC_EXPONENT": b"\3"}], {}),
        ("ATTRIBUTE_VALUE_INVALID", [], {"LABEL": "l" * 1025}),
        ("ATTRIBUTE_VALUE_INVALID", [], {"ID": bytes(256)}),
        ("ATTRIBUTE_VALUE_INVALID", [], {"SUBJECT": bytes(60_001)}),
        ("ATTRIBUTE_VALUE_INVALID", [], {"SIGN": b""}),
        ("ATTRIBUTE_TYPE_INVALID", [], {"VALUE": bytes(32)}),
        ("ATTRIBUTE_READ_ONLY", [], {"LOCAL": True}),
        ("CURVE_NOT_SUPPORTED", [CKM.EC_KEY_PAIR_GEN, {"EC_PARAMS": bytes.fromhex("06052b8104000a")}], {}),
    ]:
        with refused(name):
            host.generate(*arguments, **private)
    assert host.find() == before


def test_a_handle_and_a_certificate_belong_to_one_version(host, token):
    old, public = generated(host, "web", ID=b"\x0a\x0b")
    first = certificate_for(public, filler=15_900)
    replaced = host.store(der(certificate_for(public)), LABEL="web", ID=b"any id")
    stored = host.store(der(first))
    assert host.find(CLASS=CKO.CERTIFICATE, ID=b"\x0a\x0b") == [stored] != [replaced]
    expected = [b"web", der(first), first.subject.public_bytes(), first.issuer.public_bytes(), words(0)]
    assert host.attributes(stored, "LABEL", "VALUE", "SUBJECT", "ISSUER", "CERTIFICATE_TYPE") == expected
    assert host.attributes(stored, "START_DATE", "URL", "JAVA_MIDP_SECURITY_DOMAIN") == [b"", b"", words(0)]
    for wrong in [der(certificate_for(public, filler=16_400)), der(first)[:-1]]:
        with refused("ATTRIBUTE_VALUE_INVALID"):
            host.store(wrong)

    token.key("rotate", "web")
    new = host.private_key("web")
    with refused("KEY_FUNCTION_NOT_PERMITTED"):
        host.sign(old, DIGEST)
    verify_ecdsa(token.public_key("web"), host.sign(new, DIGEST), DIGEST)
    assert host.find(CLASS=CKO.CERTIFICATE, LABEL="web") == []
    shown = token.key("show", "web")
    assert shown["objectId"] == "0a0b"
    assert [(row["version"], row["subject"], row["notAfter"]) for row in shown["certificates"]] == [
        (1, "CN=shop.example", "2060-01-02T03:04:05Z")
    ]

    host.call("C_DestroyObject", host.session, stored)
    host.call("C_DestroyObject", host.session, old)
    shown = token.key("show", "web")
    assert [row["state"] for row in shown["versions"]] == ["pending destruction", "active"]
    assert "certificates" not in shown
    host.call("C_DestroyObject", host.session, new)
    assert host.find(LABEL="web") == []
    with refused("KEY_HANDLE_INVALID"):
        host.sign(new, DIGEST)


def test_a_signer_is_set_up_under_any_label_and_deleted_again(host):
    public, key = host.generate(LABEL="Root CA")
    host.set(key, ID=b"\x0c", LABEL="Former CA")
    assert host.find(ID=b"\x0c", LABEL="Former CA") == [key, public]
    host.verify(public, DIGEST, host.sign(key, DIGEST))
    issuer = host.store(der(certificate_for(ec.generate_private_key(ec.SECP256R1()).public_key())), LABEL="Issuer")
    assert host.find(LABEL="Issuer") == [issuer]
    for handle in (public, key, issuer):
        host.destroy(handle)
    assert host.generate(LABEL="Former CA") == host.find(LABEL="Former CA")[::-1]


def test_a_disabled_key_is_not_listed_and_does_not_sign(host, token):
    made = token.key("create", "outside", "--algorithm", "ecdsa-p256", "--exportable")
    key = host.private_key("outside")
    assert host.attributes(key, "ID", "NEVER_EXTRACTABLE") == [bytes.fromhex(made["id"]), NO]
    token.key("disable", "outside")
    assert host.find(LABEL="outside") == []
    with refused("KEY_FUNCTION_NOT_PERMITTED"):
        host.sign(key, DIGEST)
    token.key("enable", "outside")
    assert host.private_key("outside") == key
    assert len(host.sign(key, DIGEST)) == 64


def test_handles_outlive_the_daemon_and_a_forked_child_starts_anew(host, token):
    key, public = generated(host, "lasting")
    session = host.session
    assert host.ask("fork") == -1
    assert host.ask("sockets") == 0
    assert host.result("C_GetInfo", Room(88))[0] == "CRYPTOKI_NOT_INITIALIZED"
    own = host.start().private_key("lasting")
    with refused("KEY_HANDLE_INVALID"):
        host.sign(key, DIGEST)
    verify_ecdsa(public, host.sign(own, DIGEST), DIGEST)
    assert host.ask("exit_child") == 0

    host.call("C_SignInit", session, mechanism(CKM.ECDSA), key)
    host.call("C_SignUpdate", session, DIGEST, 32)
    token.restart()
    verify_ecdsa(public, host.call("C_SignFinal", session, Room(64), Number(64))[0], DIGEST)
