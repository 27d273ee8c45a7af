"""Labels, attributes that can be set, the certificates of issuers, the deletion of pairs, and verification."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from kmip_messages import SIGN, Date
from kmip_tenant import new_tenant
from pkcs11_host import Number, Room
from pkcs11_site import CKG, CKM, CKO, P256, Host, Token, certificate_for, der, mechanism, refused, template
from restore_site import RestoreSite

from local_federation import wait_for

DIGEST = bytes(range(32))
YES, NO = b"\1", b"\0"


@pytest.fixture(scope="module")
def token(shared_federation):
    with Token(shared_federation, "--with-ed25519") as running:
        yield running


@pytest.fixture
def host(token, sanitized_library):
    with Host(sanitized_library, token.socket) as running:
        yield running.start()


def names(token):
    return set(token.states())


def certificate_of(host, key):
    return der(certificate_for(serialization.load_der_public_key(*host.attributes(key, "PUBLIC_KEY_INFO"))))


def foreign_certificate():
    return der(certificate_for(ec.generate_private_key(ec.SECP256R1()).public_key()))


def test_any_text_is_a_label_and_only_a_free_name_becomes_the_name(host, token):
    token.key("create", "data")
    before = names(token)
    labels = ["plain", "Root CA", "root ca", "../other/key", "Schlüssel \x1b[2J", "*", "l" * 1024, b"\xff\0"]
    for label in labels:
        public, key = host.generate(LABEL=label)
        assert host.find(LABEL=label) == [key, public] and host.private_key(label) == key
    made = names(token) - before
    assert len(made) == len(labels) and "plain" in made
    (name,) = [name for name in made if name.startswith("schl-ssel-2j-")]
    assert token.key("show", name)["objectLabel"] == "Schlüssel \x1b[2J"
    assert "\x1b" not in token.federation.claviger("key", "show", f"{token.tenant}/{name}").text
    assert "objectLabel" not in token.key("show", "plain")
    for label in ["plain", "Root CA", "data", "l" * 1025]:
        with refused("ATTRIBUTE_VALUE_INVALID"):
            host.generate(LABEL=label)
    assert names(token) == before | made


def test_a_deletion_frees_the_label_and_its_cancellation_does_not_take_it_back(host, token):
    for _ in range(2):
        host.destroy(host.generate(LABEL="signer")[1])
    _, key = host.generate(LABEL="signer")
    first = token.key("cancel-destroy", "signer")
    assert host.private_key("signer") == key
    returned = host.private_key(f"signer~{first['id']}")
    host.set(returned, LABEL="Former signer")
    assert host.private_key("Former signer") == returned


def test_of_two_hosts_that_want_one_label_one_gets_it(host, token, sanitized_library):
    def attempt(own, number):
        key = own.generate(LABEL=f"Rival {number}")[1]
        made = own.result("C_GenerateKeyPair", own.session, *pair, Number(), Number())[0]
        return made, own.result("C_SetAttributeValue", own.session, key, *template(LABEL="Wanted too"))[0]

    pair = [mechanism(CKM.EC_KEY_PAIR_GEN), *template(EC_PARAMS=P256), *template(TOKEN=True, SIGN=True, LABEL="Wanted")]
    with Host(sanitized_library, token.socket) as other, ThreadPoolExecutor() as pool:
        results = list(pool.map(attempt, [host, other.start()], [1, 2]))
    assert [sorted(column) for column in zip(*results, strict=True)] == [["ATTRIBUTE_VALUE_INVALID", "OK"]] * 2
    assert len(host.find(LABEL="Wanted")) == len(host.find(LABEL="Wanted too")) == 2


def test_a_new_label_and_id_reach_all_objects_and_rename_nothing(host, token, sanitized_library):
    public, key = host.generate(LABEL="web", ID=b"\1")
    certificate = host.store(certificate_of(host, key), LABEL="web")
    _, successor = host.generate(LABEL="web-next")
    before = names(token)
    with Host(sanitized_library, token.socket) as other:
        seen = other.start().private_key("web")
        with refused("ATTRIBUTE_VALUE_INVALID"):
            host.set(successor, ID=b"\7", LABEL="web")
        assert host.find(ID=b"\7") == []
        host.set(public, LABEL="Old web", ID=b"\2", SUBJECT=b"\x30\0")
        assert other.private_key("Old web") == seen and other.attributes(seen, "ID") == [b"\2"]
    assert [host.attributes(h, "LABEL", "ID") for h in (key, public, certificate)] == [[b"Old web", b"\2"]] * 3
    assert host.attributes(key, "SUBJECT") == [b"\x30\0"] and len(host.sign(key, DIGEST)) == 64
    host.set(successor, LABEL="web")
    assert host.private_key("web") == successor and names(token) == before

    host.set(certificate, LABEL="Nickname")
    assert host.find(LABEL="Nickname") == [certificate] and host.attributes(key, "LABEL") == [b"Old web"]
    for attempt in [lambda: host.set(certificate, LABEL="web"), lambda: host.set(key, ID=bytes(256))]:
        with refused("ATTRIBUTE_VALUE_INVALID"):
            attempt()
    certificate = host.store(certificate_of(host, key), LABEL="web")
    assert host.find(LABEL="Nickname") == [certificate] and "without its template's label" in token.log()
    (token.federation.folder / "renewed.der").write_bytes(certificate_of(host, key))
    token.key("set-certificate", "web", "renewed.der")
    assert len(host.find(LABEL="Nickname")) == 1
    with refused("OBJECT_HANDLE_INVALID"):
        host.set(certificate, LABEL="Replaced")


def test_a_renamed_certificate_leaves_the_label_of_its_key_to_that_of_a_successor(host):
    """Java rolls an alias over in this way."""
    (_, former), (_, successor) = host.generate(LABEL="site"), host.generate()
    host.store(certificate_of(host, former), LABEL="site-old")
    certificate = host.store(certificate_of(host, successor), LABEL="site")
    assert host.find(CLASS=CKO.CERTIFICATE, LABEL="site") == [certificate]
    assert host.private_key("site") == former


def test_what_attributes_forbid_stays_forbidden_by_every_route(host):
    halves = {"EC_PARAMS": P256, "DESTROYABLE": False, "VERIFY": False}
    public, key = host.generate(CKM.EC_KEY_PAIR_GEN, halves, LABEL="Fixed", MODIFIABLE=False)
    certificate = host.store(certificate_of(host, key))
    _, free = host.generate(LABEL="Free")
    fixed = host.store(stored := certificate_of(host, free), MODIFIABLE=False)
    with refused("ATTRIBUTE_VALUE_INVALID"):
        host.store(stored, LABEL="Again")
    issuer = host.store(foreign_certificate(), MODIFIABLE=False)
    assert host.attributes(public, "MODIFIABLE", "DESTROYABLE", "VERIFY") == [NO] * 3
    for handle, attribute in [(key, "LABEL"), (public, "ID"), (certificate, "ID"), (free, "ID"), (fixed, "LABEL")]:
        with refused("ACTION_PROHIBITED"):
            host.set(handle, **{attribute: "other"})
    for name, attempt in [
        ("ACTION_PROHIBITED", lambda: host.set(issuer, LABEL="other")),
        ("ACTION_PROHIBITED", lambda: host.destroy(public)),
        ("KEY_FUNCTION_NOT_PERMITTED", lambda: host.verify(public, DIGEST, host.sign(key, DIGEST))),
        ("ATTRIBUTE_TYPE_INVALID", lambda: host.set(free, VALUE_LEN=1)),
    ]:
        with refused(name):
            attempt()
    for change in [{"SENSITIVE": False}, {"EXTRACTABLE": True}, {"DECRYPT": True}, {"PRIVATE": False}, {"VALUE": YES}]:
        with refused("ATTRIBUTE_READ_ONLY"):
            host.set(free, LABEL="Not set", **change)
    host.set(free, LABEL="Set", SENSITIVE=True)
    assert host.find(LABEL="Not set") == [] and host.find(LABEL="Free") == [fixed]


def test_a_key_on_a_curve_signs_if_its_template_names_no_use(host):
    halves = [*template(EC_PARAMS=P256), *template(TOKEN=True)]
    key = host.call("C_GenerateKeyPair", host.session, mechanism(CKM.EC_KEY_PAIR_GEN), *halves, Number(), Number())[-1]
    assert len(host.sign(key, DIGEST)) == 64


def test_an_rsa_key_never_gets_a_purpose_that_its_template_forbids(host):
    def generate(**uses):
        halves = [*template(MODULUS_BITS=2048), *template(TOKEN=True, **uses)]
        how = mechanism(CKM.RSA_PKCS_KEY_PAIR_GEN)
        return host.call("C_GenerateKeyPair", host.session, how, *halves, Number(), Number())[-1]

    assert host.attributes(generate(DECRYPT=False), "SIGN", "DECRYPT") == [YES, NO]
    assert host.attributes(generate(), "SIGN", "DECRYPT") == [NO, YES]
    with refused("TEMPLATE_INCONSISTENT"):
        generate(SIGN=False, DECRYPT=False, UNWRAP=True)


def test_the_token_keeps_to_the_mask_and_the_dates_of_a_kmip_pair(kmip_site, sanitized_library):
    how = mechanism(CKM.SHA256_RSA_PKCS)
    with (
        new_tenant(kmip_site) as tenant,
        Token(kmip_site.federation, name=tenant.caller.tenant) as token,
        Host(sanitized_library, token.socket) as host,
    ):
        signer, _ = tenant.client.create_pair(SIGN, 0, ("Activation Date", Date(1000)))
        key, public = host.start().find()
        signature = host.sign(key, DIGEST, how)
        tenant.client.add(signer, "Protect Stop Date", Date(2000))
        with refused("KEY_FUNCTION_NOT_PERMITTED"):
            host.verify(public, DIGEST, signature, how)
        # The holder that the daemon asks may learn of the date a moment later.
        signing = ("C_Sign", host.session, DIGEST, 32, Room(256), Number(256))

        def is_stopped():
            host.call("C_SignInit", host.session, how, key)
            return host.result(*signing)[0] == "KEY_FUNCTION_NOT_PERMITTED"

        wait_for("the pair signs no more", is_stopped)


def test_a_pair_is_deleted_in_either_order(host, token, sanitized_library):
    public, key = host.generate(LABEL="private-first")
    for handle in (key, public):
        host.destroy(handle)
    with refused("OBJECT_HANDLE_INVALID"):
        host.destroy(public)

    public, key = host.generate(LABEL="public-first")
    (point,) = host.attributes(public, "EC_POINT")
    host.destroy(public)
    assert host.find(LABEL="public-first") == [key] and len(host.sign(key, DIGEST)) == 64

    def write_back(**more):
        written = template(CLASS=CKO.PUBLIC_KEY, TOKEN=True, EC_POINT=point, **more)
        return host.call("C_CreateObject", host.session, *written, Number())[-1]

    for wish in [{"LABEL": "other"}, {"ID": b"\1"}, {"VERIFY": False}, {"DESTROYABLE": False}, {"MODIFIABLE": False}]:
        with refused("TEMPLATE_INCONSISTENT"):
            write_back(**wish)
    assert host.find(LABEL="public-first") == [key]
    assert write_back(LABEL="public-first", VERIFY=True, WRAP=True) == public
    for handle in host.find(LABEL="public-first")[::-1]:
        host.destroy(handle)
    assert host.find(LABEL="public-first") == []
    token.key("cancel-destroy", "public-first")
    assert host.find(LABEL="public-first") == [key, public]

    with Host(sanitized_library, token.socket) as other:
        other.start().destroy(other.private_key("public-first"))
    host.destroy(public)


def test_issuers_are_found_on_all_pages_and_only_in_their_tenant(shared_federation, sanitized_library, host):
    with Token(shared_federation) as own, Host(sanitized_library, own.socket) as writer:
        value = foreign_certificate()
        stored = [writer.start().store(value, LABEL="CA", ID=bytes(400))]
        stored += [writer.store(value, LABEL=f"CA {number}") for number in range(101)]
        assert writer.store(value, LABEL="CA", ID=bytes(400)) == stored[0]
        writer.set(stored[0], LABEL="Root", ID=b"\1")
        writer.destroy(stored.pop())
        writer.call("C_Logout", writer.session)
        assert sorted(writer.find(CLASS=CKO.CERTIFICATE, VALUE=value)) == sorted(writer.find()) == sorted(stored)
        assert writer.find(LABEL="Root", ID=b"\1", TRUSTED=False) == stored[:1]
        with refused("USER_NOT_LOGGED_IN"):
            writer.destroy(stored[0])
    assert host.find(VALUE=value) == []


def test_policies_select_labels_and_issuers_by_name(shared_federation, sanitized_library):
    with Token(shared_federation, "--keys", "web*") as token, Host(sanitized_library, token.socket) as host:
        token.create("root")
        issuer = host.start().store(foreign_certificate())
        token.allow(["generateRandom"])
        assert host.find() == []
        keys = {"tenant": token.tenant.removeprefix("eu/"), "name": "web*"}
        rule = {"id": "web", "effect": "allow", "principals": [token.principal], "keys": keys}
        policy = {"statements": [{**rule, "actions": ["use", "read", "manage"]}]}
        (shared_federation.folder / "labels.json").write_text(json.dumps(policy))
        shared_federation.claviger("policy", "put", "eu", f"{keys['tenant']}-web", "labels.json")
        _, key = host.generate(LABEL="Shop Front")
        assert host.find(CLASS=CKO.CERTIFICATE) == [issuer]
        host.destroy(host.store(foreign_certificate()))
        # The answer does not tell which of the two names exists.
        for label in ("root", "absent"):
            with refused("KEY_FUNCTION_NOT_PERMITTED"):
                host.set(key, LABEL=label)


def test_every_mechanism_that_signs_verifies_without_a_login(host, token):
    rsa = host.generate(CKM.RSA_PKCS_KEY_PAIR_GEN, {"MODULUS_BITS": 2048})
    edwards = host.generate(CKM.EC_EDWARDS_KEY_PAIR_GEN, {"EC_PARAMS": b"\x13\x0cedwards25519"})
    curve = host.generate(LABEL="verifier")
    pss = (CKM.SHA256, CKG.MGF1_SHA256, 32)
    cases = [
        (rsa, bytes.fromhex("3031300d060960864801650304020105000420") + DIGEST, mechanism(CKM.RSA_PKCS)),
        (rsa, DIGEST, mechanism(CKM.RSA_PKCS_PSS, *pss)),
        (rsa, b"text", mechanism(CKM.SHA256_RSA_PKCS_PSS, *pss)),
        (rsa, bytes(1_200_000), mechanism(CKM.SHA512_RSA_PKCS)),
        (edwards, bytes(1_000_000), mechanism(CKM.EDDSA)),
        (curve, DIGEST, mechanism(CKM.ECDSA)),
    ]
    signatures = [host.sign(key, data, how) for (_, key), data, how in cases]
    with refused("KEY_FUNCTION_NOT_PERMITTED"):
        host.verify(curve[1], DIGEST, signatures[-1])
    host.call("C_Logout", host.session)
    for ((public, _), data, how), signature in zip(cases, signatures, strict=True):
        host.verify(public, data, signature, how)
        for name, other, wrong in [
            ("SIGNATURE_INVALID", data[:-1] + b"x", signature),
            ("SIGNATURE_INVALID", data, b"\xff" * len(signature)),
            ("SIGNATURE_LEN_RANGE", data, signature[1:]),
        ]:
            with refused(name):
                host.verify(public, other, wrong, how)

    host.call("C_VerifyInit", host.session, mechanism(CKM.ECDSA), curve[0])
    for part in (DIGEST[:5], DIGEST[5:]):
        host.call("C_VerifyUpdate", host.session, part, len(part))
    host.call("C_VerifyFinal", host.session, signatures[-1], 64)
    assert host.result("C_VerifyFinal", host.session, signatures[-1], 64) == ["OPERATION_NOT_INITIALIZED"]
    token.key("disable", "verifier")
    with refused("KEY_FUNCTION_NOT_PERMITTED"):
        host.verify(curve[0], DIGEST, signatures[-1])


def test_a_restore_brings_labels_restrictions_and_issuers_back(federation, sanitized_library):
    site = RestoreSite(federation)
    with Token(federation) as token, Host(sanitized_library, token.socket) as host:
        _, key = host.start().generate(LABEL="Shop Front", MODIFIABLE=False)
        certificate = host.store(certificate_of(host, key), LABEL="Nickname")
        issuer = host.store(foreign_certificate(), LABEL="Root")
        site.back_up()
        host.destroy(issuer)
        site.claviger(f"restore eu --from vault/backups --tenant {token.tenant.removeprefix('eu/')} --yes")
        assert host.find(LABEL="Root") == [issuer]

        site.lose_everything()
        site.claviger(f"{site.release()} --hold --yes")
        site.claviger("placement open eu --without-redo")
        assert host.private_key("Shop Front") == key and host.attributes(key, "MODIFIABLE") == [NO]
        assert host.find(LABEL="Nickname") + host.find(LABEL="Root") == [certificate, issuer]
        with refused("ATTRIBUTE_VALUE_INVALID"):
            host.generate(LABEL="Shop Front")
