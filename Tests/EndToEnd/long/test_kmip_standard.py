"""What the KMIP standard demands beyond the needs of known clients: the server's own attributes, formats and errors."""

import hashlib
import os
import time

import pytest
from kmip_messages import (
    AES,
    RAW,
    RSA,
    SIGN,
    SYMMETRIC_KEY,
    V10,
    V11,
    V12,
    V13,
    V14,
    V20,
    VERSIONS,
    Client,
    Date,
    Enum,
    Tag,
    batch_item,
    fields,
    fresh,
    item,
    name,
    outcomes,
    refused,
)

CONTINUE = Enum(1)
PKCS1, PKCS8, TRANSPARENT = Enum(3), Enum(4), Enum(7)
SOFTWARE, HARDWARE = 1, 2
UNSPECIFIED_GENERATOR = tuple(fields(RNGAlgorithm=Enum(1)))


@pytest.fixture(scope="module")
def caller(kmip_site):
    return kmip_site.caller()


@pytest.fixture
def client(kmip_site, caller):
    with kmip_site.connect(caller) as connection:
        yield Client(connection)


def private_key(client, bits=2048):
    attributes = ("Cryptographic Algorithm", Enum(RSA)), ("Cryptographic Length", bits)
    mask = client.template(("Cryptographic Usage Mask", SIGN), of="PrivateKey")
    return client.call("CreateKeyPair", client.template(*attributes, of="Common"), mask)[Tag.PrivateKeyUniqueIdentifier]


def test_a_client_that_names_no_attributes_gets_those_that_pykmip_can_read(client):
    made = client.create()
    versions_that_list = {
        "Digest": [V11, V12, V13, V14, V20],
        "Original Creation Date": [V12, V13, V14],
        "Always Sensitive": [V14],
        "Never Extractable": [V14],
        "Extractable": [],
        "Random Number Generator": [],
    }
    for version in VERSIONS:
        speaker = client.speaking(version)
        listed = speaker.call("GetAttributeList", UniqueIdentifier=made).value
        given = speaker.attributes(made)
        for attribute, versions in versions_that_list.items():
            is_given = any(entry in given for entry in speaker.attributes(made, attribute))
            is_listed = speaker.reference(attribute) in listed
            assert is_given == is_listed == (version in versions), (attribute, version)


def test_a_key_that_was_never_outside_has_a_digest_for_every_reader(kmip_site, caller, client):
    kept = ("Sensitive", True)
    inside = [client.create(kept), client.create(kept), private_key(client), private_key(client, 3072)]
    outside = [client.create(), client.register(os.urandom(32), kept)]
    with kmip_site.connect(kmip_site.caller(tenant=caller.tenant, releasable=False, actions=["read"])) as connection:
        reader = Client(connection)
        digests = [reader.attributes(made, "Digest")[0].one(Tag.AttributeValue) for made in inside]
        for made in outside:
            assert reader.values(made, "Digest") == []
            assert "Digest" not in [entry[Tag.AttributeName] for entry in reader.attributes(made)]
    assert len({digest[Tag.DigestValue] for digest in digests}) == 4
    assert [digest[Tag.KeyFormatType] for digest in digests] == [RAW, RAW, PKCS1.number, PKCS1.number]


def test_a_generated_key_names_the_generator_that_query_names(client):
    made, registered = client.create(), client.register(os.urandom(16))
    for version in (V12, V13, V20):
        speaker = client.speaking(version)
        expected = [UNSPECIFIED_GENERATOR] if version >= V13 else []
        assert speaker.values(made, "Random Number Generator") == expected
        assert speaker.values(registered, "Random Number Generator") == []
        assert speaker.call("Query", QueryFunction=Enum(8)).values(Tag.RNGParameters) == expected


def test_an_object_of_version_2_has_a_short_identifier(client):
    speaker = client.speaking(V20)
    made = speaker.create()
    short = hashlib.sha256(made.encode()).digest()
    assert speaker.values(made, "Short Unique Identifier") == [short]
    assert speaker.locate(("Short Unique Identifier", short)) == [made]
    assert client.values(made, "Short Unique Identifier") == []


def test_an_object_is_made_only_if_the_client_accepts_storage_in_software(client):
    speaker = client.speaking(V20)
    label = name(fresh())

    def create(*masks):
        choice = item(Tag.ProtectionStorageMasks, [item(Tag.ProtectionStorageMask, mask) for mask in masks])
        return speaker.call("Create", *speaker.creation(label), choice)[Tag.UniqueIdentifier]

    with refused("ProtectionStorageUnavailable"):
        create(HARDWARE, SOFTWARE | HARDWARE)
    assert speaker.values(create(HARDWARE, SOFTWARE), "Protection Storage Mask") == [SOFTWARE]
    offered = speaker.call("Query", QueryFunction=Enum(14)).one(Tag.ProtectionStorageMasks)
    assert offered.values(Tag.ProtectionStorageMask) == [SOFTWARE]


def test_get_gives_a_key_in_the_transparent_format_on_request(client):
    key = os.urandom(32)
    answer = client.call("Get", UniqueIdentifier=client.register(key), KeyFormatType=TRANSPARENT)
    assert list(answer.one(Tag.SymmetricKey)[Tag.KeyBlock]) == fields(
        KeyFormatType=TRANSPARENT,
        KeyValue=fields(KeyMaterial=fields(Key=key)),
        CryptographicAlgorithm=Enum(AES),
        CryptographicLength=256,
    )


def test_a_key_that_never_leaves_is_denied_in_every_format(client):
    for made in (private_key(client), client.create(("Sensitive", True))):
        for key_format in (Enum(RAW), PKCS8, TRANSPARENT):
            with refused("PermissionDenied"):
                client.get(made, KeyFormatType=key_format)


def test_a_key_without_material_is_an_unsupported_feature_from_the_version_that_allows_it(client):
    block = fields(KeyFormatType=Enum(RAW), CryptographicAlgorithm=Enum(AES), CryptographicLength=128)
    content = item(Tag.SymmetricKey, fields(KeyBlock=block))
    for version, reason in ((V10, "InvalidMessage"), (V12, "FeatureNotSupported")):
        with refused(reason):
            client.speaking(version).call("Register", client.template(), content, ObjectType=Enum(SYMMETRIC_KEY))


def test_the_server_generates_no_application_data(client):
    attribute = ("Application Specific Information", fields(ApplicationNamespace="tape"))
    with refused("ApplicationNamespaceNotSupported"):
        client.create(attribute)
    made = client.create()
    with refused("ApplicationNamespaceNotSupported"):
        client.call("AddAttribute", client.attribute(*attribute), UniqueIdentifier=made)


def test_locate_counts_an_absent_date_as_the_latest_one(client):
    group = ("Object Group", fresh())
    in_use, revoked = (client.activate(client.create(group)) for _ in range(2))
    client.revoke(revoked)
    never = ("Deactivation Date", Date(2**63 - 1))
    earlier, later = (("Deactivation Date", Date(time.time() + offset)) for offset in (-3600, 3600))
    assert client.locate(group, never) == [in_use]
    assert client.locate(group, later, never) == [in_use]
    assert client.locate(group, earlier, never) == [in_use, revoked]
    assert client.locate(group, earlier, later) == [revoked]
    assert client.locate(group, ("Contact Information", never[1])) == []


def test_locate_reads_the_conditions_inside_a_template(client):
    speaker = client.speaking(V10)
    group, label = ("Object Group", fresh()), name(fresh())
    named, other = speaker.create(group, label), speaker.create(group)

    def locate(*payload):
        return speaker.call("Locate", *payload).values(Tag.UniqueIdentifier)

    assert locate(speaker.template(group)) == [named, other]
    assert locate(*speaker.search(group), speaker.template(label)) == [named]
    assert locate(*speaker.search(name(fresh())), speaker.template(group)) == []
    with refused("InvalidField"):
        locate(item(Tag.TemplateAttribute, fields(Name=label[1])))


def test_locate_refuses_a_digest_and_does_not_claim_that_the_key_is_absent(client):
    [digest] = client.values(client.create(), "Digest")
    with refused("FeatureNotSupported"):
        client.locate(("Digest", digest))


def test_an_unsupported_operation_that_makes_an_object_empties_the_placeholder(client):
    items = batch_item("Create", *client.creation()), batch_item("DeriveKey"), batch_item("Destroy")
    answers = client.batch(*items, BatchErrorContinuationOption=CONTINUE)
    assert outcomes(answers) == ["Success", "OperationNotSupported", "ItemNotFound"]


def test_ephemeral_leaves_out_only_the_data(client):
    speaker = client.speaking(V20)
    made = speaker.activate(speaker.create())
    payload = fields(UniqueIdentifier=made, CryptographicParameters=fields(BlockCipherMode=Enum(1)), Data=b"order 7")
    [answer] = speaker.batch(batch_item("Encrypt", *payload, Ephemeral=True))
    assert answer.one(Tag.ResponsePayload).tags == [Tag.UniqueIdentifier, Tag.IV]


def test_a_failure_that_does_not_fit_loses_its_message_and_keeps_its_reason(client):
    missing = batch_item("Activate", *fields(UniqueIdentifier="absent"))
    client.batch(missing)
    [answer] = client.batch(missing, MaximumResponseSize=client.last_size - 1)
    assert (outcomes([answer]), answer.all(Tag.ResultMessage)) == (["ItemNotFound"], [])


def test_an_item_runs_only_if_the_response_has_room_to_name_it(client):
    first = batch_item("Query", *fields(QueryFunction=Enum(1)))
    client.batch(first)
    size = client.last_size
    counts = set()
    for spare in range(0, 160, 8):
        label = name(fresh())
        answers = client.batch(first, batch_item("Create", *client.creation(label)), MaximumResponseSize=size + spare)
        assert client.last_size <= size + spare
        assert outcomes(answers)[-1] == "ResponseTooLarge" or outcomes(answers) == ["Success"] * 2
        assert len(client.locate(label)) == len(answers) - 1
        counts.add(len(answers))
    assert counts == {1, 2}
