"""KMIP's attributes, searches and cryptographic operations, in the forms of 1.x and of 2.0."""

import hashlib
import os
import time
import uuid

import pytest
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from kmip_messages import (
    ACTIVE,
    DECRYPT,
    ENCRYPT,
    EXTENDED_DATE,
    PRE_ACTIVE,
    RSA,
    SIGN,
    V10,
    V12,
    V14,
    V20,
    Client,
    Date,
    Enum,
    Item,
    Tag,
    fields,
    fresh,
    item,
    name,
    refused,
)

from local_federation import wait_for

CBC, ECB, GCM = Enum(1), Enum(2), Enum(9)
NO_PADDING, OAEP, PKCS1, PSS = Enum(1), Enum(2), Enum(8), Enum(10)
SHA1, SHA256, SHA384 = Enum(4), Enum(6), Enum(7)
X509, TRANSPARENT = Enum(5), Enum(7)

in_both_forms = pytest.mark.parametrize("client", [V14, V20], ids=["1.4", "2.0"], indirect=True)


@pytest.fixture(scope="module")
def caller(kmip_site):
    return kmip_site.caller()


@pytest.fixture
def client(kmip_site, caller, request):
    with kmip_site.connect(caller) as connection:
        yield Client(connection, getattr(request, "param", V14))


def change(client, operation, identifier, attribute, *, current=None):
    new = client.attribute(*attribute)
    if client.version < V20:
        return client.call(operation, new, UniqueIdentifier=identifier)
    old = fields(CurrentAttribute=[client.attribute(*current)]) if current else []
    return client.call(operation, *old, *fields(NewAttribute=[new]), UniqueIdentifier=identifier)


def make_pair(client, mask):
    common = client.template(("Cryptographic Algorithm", Enum(RSA)), ("Cryptographic Length", 2048), of="Common")
    own = client.template(("Cryptographic Usage Mask", mask), of="PrivateKey")
    answer = client.call("CreateKeyPair", common, own, client.template(name(fresh()), of="PublicKey"))
    assert answer.tags == [Tag.PrivateKeyUniqueIdentifier, Tag.PublicKeyUniqueIdentifier]
    private, public = (entry.value for entry in answer.value)
    return client.activate(private), public


def test_instances_keep_their_indexes_and_answers_repeat_them(client):
    made = client.create(("Object Group", "a"), ("Object Group", "b"))
    added = change(client, "AddAttribute", made, ("Object Group", "c"))
    assert added.one(Tag.Attribute) == client.attribute("Object Group", "c", 2)
    deleted = client.call("DeleteAttribute", UniqueIdentifier=made, AttributeName="Object Group")
    assert deleted.one(Tag.Attribute) == client.attribute("Object Group", "a")
    change(client, "ModifyAttribute", made, ("Object Group", "d", 2))
    left = [client.attribute("Object Group", "b", 1), client.attribute("Object Group", "d", 2)]
    assert client.attributes(made, "Object Group") == left
    with refused("ItemNotFound"):
        change(client, "ModifyAttribute", made, ("Object Group", "e"))
    with refused("InvalidField"):
        change(client, "ModifyAttribute", made, ("x-absent", "e"))
    with refused("InvalidField"):
        change(client, "AddAttribute", made, ("Object Group", "e", 7))


def test_version_2_names_an_instance_by_its_value(client):
    speaker = client.speaking(V20)
    made = speaker.create(("x-tier", "a"), ("x-tier", "b"), ("x-tier", "c"))
    with refused("MultiValuedAttribute"):
        change(speaker, "ModifyAttribute", made, ("x-tier", "d"))
    with refused("AttributeInstanceNotFound"):
        change(speaker, "ModifyAttribute", made, ("x-tier", "d"), current=("x-tier", "z"))
    assert change(speaker, "ModifyAttribute", made, ("x-tier", 4), current=("x-tier", "b")).tags == [
        Tag.UniqueIdentifier
    ]
    speaker.call("DeleteAttribute", UniqueIdentifier=made, CurrentAttribute=[speaker.attribute("x-tier", "a")])
    assert client.values(made, "x-tier") == [4, "c"]
    speaker.call("DeleteAttribute", speaker.reference("x-tier"), UniqueIdentifier=made)
    assert speaker.values(made, "x-tier") == []
    with refused("AttributeNotFound"):
        speaker.call("DeleteAttribute", speaker.reference("x-tier"), UniqueIdentifier=made)


def test_what_only_version_2_can_express_stays_out_of_older_answers(client):
    speaker = client.speaking(V20)
    made = speaker.create(("Acme.Inc-rack", "7"), ("x-flags", fields(Sensitive=True)))
    precise = item(Tag.Attribute, [*speaker.reference("x-at").value, Item(Tag.AttributeValue, EXTENDED_DATE, 5)])
    speaker.call("AddAttribute", UniqueIdentifier=made, NewAttribute=[precise])
    assert (speaker.values(made, "Acme.Inc-rack"), speaker.attributes(made, "x-at")) == (["7"], [precise])
    assert len(client.attributes(made, "Acme.Inc-rack", "x-at", "x-flags")) == 1
    assert client.speaking(V12).attributes(made, "Acme.Inc-rack", "x-at", "x-flags") == []


@in_both_forms
def test_custom_values_of_every_type_come_back_as_they_were(client):
    values = ["", "鍵", b"", b"\0" * 9, -1, True, Enum(0x80000001), Date(-5), fields(NameValue="x", State=Enum(1))]
    attributes = [(f"x-{number}-\u0301", value) for number, value in enumerate(values)]
    made = client.create(*attributes)
    assert client.attributes(made, *dict(attributes)) == [client.attribute(*entry) for entry in attributes]


@in_both_forms
def test_a_template_is_refused_for_what_nothing_would_enforce_or_what_contradicts_itself(client):
    label = name(fresh())
    for reason, attributes in [
        ("InvalidField", [("Deactivation Date", Date(2**62))]),
        ("InvalidField", [("Protect Stop Date", "soon")]),
        ("FeatureNotSupported", [("Usage Limits", [])]),
        ("InvalidField", [("Cryptographic Parameters", fields(BlockCipherMode="CBC"))]),
        ("FeatureNotSupported", [("y-servers", "own")]),
        ("PermissionDenied", [("State", Enum(ACTIVE))]),
        ("PermissionDenied", [("Unique Identifier", str(uuid.uuid4()))]),
        ("InvalidField", [("Cryptographic Length", 128)]),
        ("InvalidField", [("Sensitive", True), ("Sensitive", False)]),
        ("InvalidField", [("Sensitive", "true")]),
        ("InvalidField", [("Contact Information", "a"), ("Contact Information", "b")]),
        ("InvalidField", [("Object Group", 7)]),
        ("InvalidField", [("Name", "no structure")]),
        ("InvalidField", [label]),
        ("InvalidField", [(f"x-{number}", 1) for number in range(64)]),
        ("InvalidField", [("x-long", bytes(17000))]),
    ]:
        with refused(reason):
            client.create(label, *attributes)
    assert client.locate(label) == []


@in_both_forms
def test_an_object_has_one_contact_and_no_name_twice(client):
    label = name(fresh())
    made = client.create(label, ("Contact Information", "Ann"))
    with refused("IllegalOperation" if client.version < V20 else "AttributeSingleValued"):
        change(client, "AddAttribute", made, ("Contact Information", "Bo"))
    with refused("InvalidField"):
        change(client, "AddAttribute", made, label)
    change(client, "ModifyAttribute", made, label)
    change(client, "ModifyAttribute", made, ("Contact Information", "Bo"))
    assert client.locate(label, ("Contact Information", "Bo")) == [made]


@in_both_forms
def test_an_activation_date_activates_only_a_pre_active_key(client):
    earlier = int(time.time()) - 3600
    assert client.values(client.create(("Activation Date", Date(earlier))), "Activation Date") == [earlier]
    made = client.create()
    change(client, "AddAttribute", made, ("Activation Date", Date(time.time() + 3600)))
    assert client.values(made, "State") == [PRE_ACTIVE]
    change(client, "ModifyAttribute", made, ("Activation Date", Date(time.time())))
    assert client.values(made, "State") == [ACTIVE]
    with refused("PermissionDenied"):
        change(client, "ModifyAttribute", made, ("Activation Date", Date(time.time())))


def test_only_who_could_fetch_a_key_from_outside_gets_its_digest(kmip_site, caller, client):
    key = os.urandom(24)
    made = client.register(key)
    [digest] = client.values(made, "Digest")
    expected = fields(HashingAlgorithm=SHA256, DigestValue=hashlib.sha256(key).digest(), KeyFormatType=Enum(1))
    assert list(digest) == expected
    assert list(client.speaking(V10).values(made, "Digest")[0]) == expected[:2]
    for other in (client.register_secret(b"guessable"), client.register(key, ("Sensitive", True))):
        assert client.values(other, "Digest") == []
    for limits in ({"releasable": False}, {"actions": ["use", "read"]}):
        with kmip_site.connect(kmip_site.caller(tenant=caller.tenant, **limits)) as connection:
            assert Client(connection).attributes(made, "Digest", "State") == [client.attribute("State", Enum(1))]
    client.revoke(made, 2)
    assert client.values(made, "Digest") == []


def test_a_change_of_attributes_moves_the_last_change_date(client):
    made = client.create()
    [created] = client.values(made, "Initial Date")
    wait_for("the second of the creation is over", lambda: time.time() > created + 1)
    change(client, "AddAttribute", made, ("x-a", "b"))
    assert client.values(made, "Last Change Date")[0] > created


@in_both_forms
def test_locate_compares_as_the_standard_says(client):
    group = ("Object Group", fresh())
    application = fields(ApplicationNamespace="tape", ApplicationData="7")
    first = client.create(group, ("Activation Date", Date(1000)), ("Application Specific Information", application))
    second = client.create(group, ("Activation Date", Date(2000)), ("Cryptographic Usage Mask", ENCRYPT), ("x-é", "é"))
    for conditions, expected in [
        ([("Cryptographic Usage Mask", ENCRYPT)], [first, second]),
        ([("Cryptographic Usage Mask", ENCRYPT | DECRYPT)], [first]),
        ([("Activation Date", Date(2000))], [second]),
        ([("Activation Date", Date(1500)), ("Activation Date", Date(500))], [first]),
        ([("Application Specific Information", application[:1])], [first]),
        ([("Unique Identifier", second)], [second]),
        ([("x-é", "é")], [second]),
        ([("x-é", "e\u0301")], []),
        ([("x-e\u0301", "é")], []),
        ([("x-é", "é".encode())], []),
        ([("x-é", "é" * 100_000)], []),
        ([("Usage Limits", fields(State=Enum(1)))], []),
    ]:
        assert client.locate(group, *conditions) == expected, conditions
    assert client.locate(group, OffsetItems=1) == [second]
    assert client.locate(group, StorageStatusMask=2) == []
    assert list(client.call("Locate", *client.search(group), MaximumItems=0).value) == fields(LocatedItems=2)
    with refused("FeatureNotSupported"):
        client.locate(group, ObjectGroupMember=Enum(1))
    with refused("InvalidField"):
        client.locate(group, OffsetItems=-1)


@in_both_forms
def test_register_and_get_keep_to_the_formats(client):
    key = os.urandom(32)
    made = client.register(key, KeyFormatType=TRANSPARENT, KeyValue=fields(KeyMaterial=fields(Key=key)))
    assert client.get(made) == key
    with refused("KeyFormatTypeNotSupported"):
        client.get(made, KeyFormatType=X509)
    for reason, block in [
        ("InvalidField", {"CryptographicLength": 128}),
        ("FeatureNotSupported", {"CryptographicAlgorithm": Enum(2)}),
        ("FeatureNotSupported", {"KeyWrappingData": []}),
        ("KeyFormatTypeNotSupported", {"KeyFormatType": X509}),
    ]:
        with refused(reason):
            client.register(key, **block)
    for size in (0, 4097):
        with refused("InvalidField"):
            client.register_secret(bytes(size))


def test_a_restriction_inside_the_key_value_holds(client):
    key = os.urandom(16)
    made = client.register(key, KeyValue=[*fields(KeyMaterial=key), client.attribute("Sensitive", True)])
    with refused("PermissionDenied"):
        client.get(made)


@in_both_forms
def test_gcm_draws_an_iv_and_takes_no_part_of_its_tag_from_the_data(client):
    key = os.urandom(32)
    made = client.activate(client.register(key))
    common = {"UniqueIdentifier": made, "CryptographicParameters": fields(BlockCipherMode=GCM)}
    for plaintext in (b"", b"order 7"):
        box = client.call("Encrypt", **common, Data=plaintext, AdditionalData=b"a")
        assert box.tags == [Tag.UniqueIdentifier, Tag.Data, Tag.IV, Tag.AuthenticatedEncryptionTag]
        whole = box[Tag.Data] + box[Tag.AuthenticatedEncryptionTag]
        assert AESGCM(key).decrypt(box[Tag.IV], whole, b"a") == plaintext
        rest = {**common, "IV": box[Tag.IV], "AdditionalData": b"a"}
        opened = client.call("Decrypt", **rest, Data=whole[:-16], AuthenticatedEncryptionTag=whole[-16:])
        assert opened[Tag.Data] == plaintext
        for split in ({"Data": whole}, {"Data": whole[:-4], "AuthenticatedEncryptionTag": whole[-4:]}):
            with refused("CryptographicFailure"):
                client.call("Decrypt", **rest, **split)


def test_parameters_that_would_not_do_what_they_say_are_refused(client):
    made = client.activate(client.create())
    cbc = fields(BlockCipherMode=CBC)
    for reason, operation, parameters, further in [
        ("MissingData", "Encrypt", [], {}),
        ("FeatureNotSupported", "Encrypt", fields(BlockCipherMode=ECB), {}),
        ("FeatureNotSupported", "Encrypt", cbc + fields(PaddingMethod=NO_PADDING), {}),
        ("FeatureNotSupported", "Encrypt", cbc, {"InitIndicator": True}),
        ("FeatureNotSupported", "Encrypt", fields(BlockCipherMode=GCM), {"IV": bytes(8)}),
        ("FeatureNotSupported", "Decrypt", fields(BlockCipherMode=GCM, TagLength=12), {"IV": bytes(12)}),
        ("InvalidField", "Encrypt", cbc, {"AdditionalData": b"unprotected"}),
        ("InvalidField", "Encrypt", cbc, {"IV": bytes(15)}),
        ("InvalidField", "Encrypt", cbc + fields(RandomIV=True), {"IV": bytes(16)}),
        ("InvalidField", "Encrypt", fields(PaddingMethod=OAEP, HashingAlgorithm=SHA256), {}),
        ("InvalidMessage", "Decrypt", cbc, {}),
    ]:
        with refused(reason):
            client.call(operation, UniqueIdentifier=made, CryptographicParameters=parameters, Data=bytes(16), **further)


def test_a_pair_signs_with_each_way_to_name_the_scheme(client):
    private, public = make_pair(client, SIGN)
    key = serialization.load_der_public_key(client.get(public, KeyFormatType=X509))
    assert client.get(public) == key.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.PKCS1)
    assert client.values(public, "Digest")[0][1].value == hashlib.sha256(client.get(public)).digest()
    link = ("Link", fields(LinkType=Enum(0x103), LinkedObjectIdentifier=private))
    assert client.locate(link) == [public]

    def sign(parameters, **message):
        answer = client.call("Sign", UniqueIdentifier=private, CryptographicParameters=fields(**parameters), **message)
        return answer[Tag.SignatureData]

    signature = sign({"DigitalSignatureAlgorithm": Enum(6)}, Data=b"notes")
    key.verify(signature, b"notes", padding.PKCS1v15(), hashes.SHA384())
    pss = {"PaddingMethod": PSS, "HashingAlgorithm": SHA256, "SaltLength": 20}
    signature = sign(pss, DigestedData=hashlib.sha256(b"notes").digest())
    key.verify(signature, b"notes", padding.PSS(padding.MGF1(hashes.SHA256()), 20), hashes.SHA256())
    for reason, parameters in [
        ("FeatureNotSupported", {"PaddingMethod": PKCS1, "HashingAlgorithm": SHA1}),
        ("FeatureNotSupported", pss | {"MaskGeneratorHashingAlgorithm": SHA1}),
        ("InvalidField", {"DigitalSignatureAlgorithm": Enum(6), "HashingAlgorithm": SHA256}),
        ("InvalidField", pss | {"SaltLength": -1}),
        ("MissingData", {"HashingAlgorithm": SHA256}),
    ]:
        with refused(reason):
            sign(parameters, Data=b"notes")


def test_a_pair_of_version_2_opens_what_its_public_half_has_encrypted(client):
    speaker = client.speaking(V20)
    private, public = make_pair(speaker, DECRYPT)
    how = fields(PaddingMethod=OAEP, HashingAlgorithm=SHA384)
    key = serialization.load_der_public_key(speaker.get(public))
    outside = key.encrypt(b"order 7", padding.OAEP(padding.MGF1(hashes.SHA384()), hashes.SHA384(), None))
    inside = speaker.call("Encrypt", UniqueIdentifier=public, CryptographicParameters=how, Data=b"order 7")[Tag.Data]
    for ciphertext in (outside, inside):
        answer = speaker.call("Decrypt", UniqueIdentifier=private, CryptographicParameters=how, Data=ciphertext)
        assert answer[Tag.Data] == b"order 7"
    with refused("CryptographicFailure"):
        speaker.call("Decrypt", UniqueIdentifier=private, CryptographicParameters=how, Data=outside[::-1])
