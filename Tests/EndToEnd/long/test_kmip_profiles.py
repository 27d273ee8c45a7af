"""What the clients of four profiles of KMIP 1.4 do: key lifecycles, disk arrays, tape libraries and opaque stores."""

import os

import pytest
from kmip_messages import (
    ACTIVE,
    AES,
    COMPROMISED,
    DECRYPT,
    ENCRYPT,
    OPAQUE_OBJECT,
    PRE_ACTIVE,
    SECRET_DATA,
    SYMMETRIC_KEY,
    TEMPLATE,
    V14,
    V20,
    Client,
    Date,
    Enum,
    Operation,
    Tag,
    batch_item,
    fields,
    fresh,
    from_now,
    item,
    name,
    outcomes,
    refused,
)

TRIPLE_DES = Enum(2)


@pytest.fixture(scope="module")
def caller(kmip_site):
    return kmip_site.caller()


@pytest.fixture
def client(kmip_site, caller):
    with kmip_site.connect(caller) as connection:
        yield Client(connection)


def names_of(attributes):
    return [attribute[Tag.AttributeName] for attribute in attributes]


def test_query_names_what_arrays_and_libraries_look_for(client):
    answer = client.call("Query", *(item(Tag.QueryFunction, Enum(number)) for number in range(1, 5)))
    assert {SYMMETRIC_KEY, TEMPLATE, SECRET_DATA, OPAQUE_OBJECT} <= set(answer.values(Tag.ObjectType))
    assert {Operation.Create, Operation.Register, Operation.Check} <= set(answer.values(Tag.Operation))
    assert answer.tags[-2:] == [Tag.VendorIdentification, Tag.ServerInformation]
    assert TEMPLATE not in client.speaking(V20).call("Query", QueryFunction=Enum(2)).values(Tag.ObjectType)


# Symmetric Key Lifecycle


def test_a_key_that_was_never_active_describes_itself_and_can_be_destroyed(client):
    made = client.create(name(fresh()), ("Cryptographic Usage Mask", ENCRYPT | DECRYPT))
    present = ["State", "Digest", "Unique Identifier", "Object Type", "Cryptographic Length", "Initial Date"]
    assert names_of(client.attributes(made, "Activation Date", *present)) == present
    client.destroy(made)
    assert client.locate(("Unique Identifier", made)) == []


def test_an_active_key_keeps_its_activation_and_goes_only_after_a_revocation(client):
    made = client.activate(client.create())
    assert names_of(client.attributes(made, "Activation Date", "Deactivation Date")) == ["Activation Date"]
    for date in (from_now(0), from_now(86400)):
        with refused("PermissionDenied"):
            client.modify(made, "Activation Date", date)
    with refused("PermissionDenied"):
        client.destroy(made)
    assert client.values(made, "State") == [ACTIVE]
    client.revoke(made, 2)
    assert client.values(made, "State") == [COMPROMISED]
    with refused("PermissionDenied"):
        client.get(made)
    client.destroy(made)


def test_triple_des_is_refused_in_every_format(client):
    template = client.template(("Cryptographic Algorithm", TRIPLE_DES), ("Cryptographic Length", 168))
    with refused("FeatureNotSupported"):
        client.call("Create", template, ObjectType=Enum(SYMMETRIC_KEY))
    for key_format in (1, 2):
        with refused("FeatureNotSupported"):
            client.register(os.urandom(21), KeyFormatType=Enum(key_format), CryptographicAlgorithm=TRIPLE_DES)


# Storage Array with Self-Encrypting Drives


def test_an_array_stores_the_password_of_its_drives_and_finds_it_by_its_group(client):
    label, group, kind = name(fresh() * 4), ("Object Group", fresh()), ("Object Type", Enum(SECRET_DATA))
    notes = [(f"x-{number}".ljust(128, "n"), "v" * 128) for number in range(10)]
    assert client.locate(label, kind) == []
    password = os.urandom(32)
    made = client.register_secret(password, group, label, *notes)
    assert client.locate(group, kind) == [made] and client.get(made) == password
    assert client.attributes(made, *dict(notes)) == [client.attribute(*note) for note in notes]
    client.destroy(made)


def register_template(client, label, *attributes):
    content = item(Tag.Template, [client.attribute(*attribute) for attribute in (*attributes, label)])
    return client.call("Register", client.template(), content, ObjectType=Enum(TEMPLATE))[Tag.UniqueIdentifier], content


def create_from(client, labels, *attributes):
    named = [item(Tag.Name, label[1]) for label in labels]
    template = item(Tag.TemplateAttribute, [*named, *client.template(*attributes).value])
    return client.call("Create", template, ObjectType=Enum(SYMMETRIC_KEY))[Tag.UniqueIdentifier]


def test_a_new_object_takes_the_attributes_of_the_templates_that_it_names(client):
    first, second, group = name(fresh()), name(fresh()), ("Object Group", fresh())
    aes = ("Cryptographic Algorithm", Enum(AES)), ("Cryptographic Length", 128)
    stored, content = register_template(client, first, *aes, group, ("Contact Information", "Ann"))
    register_template(client, second, ("Cryptographic Length", 192), ("Sensitive", True))
    assert client.call("Get", UniqueIdentifier=stored).one(Tag.Template) == content

    made = create_from(client, [first, second], ("Contact Information", "Bo"))
    assert client.locate(group, ("Cryptographic Length", 192), ("Contact Information", "Bo")) == [made]
    assert client.values(made, "Name") == [] and client.speaking(V20).locate(first) == []
    with refused("PermissionDenied"):
        client.get(made)
    client.destroy(stored)
    client.create(other := name(fresh()))
    for label in (first, other):
        with refused("ItemNotFound"):
            create_from(client, [label], *aes)


def test_a_compromised_template_applies_no_more(client):
    label = name(fresh())
    stored, _ = register_template(client, label, ("Cryptographic Algorithm", Enum(AES)), ("Cryptographic Length", 128))
    create_from(client, [label])
    client.revoke(stored, code=2)
    with refused("PermissionDenied"):
        create_from(client, [label])


# Tape Library


def test_a_library_makes_a_key_for_a_cartridge_and_finds_it_by_what_the_tape_holds(client):
    barcode = ("Alternative Name", fields(AlternativeNameValue="CLV007L8", AlternativeNameType=Enum(1)))
    on_tape = ("Application Specific Information", fields(ApplicationNamespace="LIBRARY-LTO", ApplicationData=fresh()))
    own = [("x-Barcode", "CLV007L8"), ("x-loads", 0), ("x-loaded", Date(1000))]
    creation = batch_item("Create", *client.creation(barcode, on_tape, name(fresh()), *own))
    _, written = client.batch(creation, batch_item("Get"), BatchOrderOption=True)

    def after_search(*items):
        answers = client.batch(batch_item("Locate", *client.search(on_tape)), *items, BatchOrderOption=True)
        assert set(outcomes(answers)) == {"Success"}
        return [answer.one(Tag.ResponsePayload) for answer in answers[1:]]

    read, listed, given = after_search(*map(batch_item, ["Get", "GetAttributeList", "GetAttributes"]))
    assert read == written.one(Tag.ResponsePayload)
    by_name_only = {"Alternative Name", "Extractable", "Random Number Generator"}
    assert listed.values(Tag.AttributeName) == names_of(given.all(Tag.Attribute))
    assert (
        set(listed.values(Tag.AttributeName)) - set(names_of(client.attributes(read[Tag.UniqueIdentifier])))
        == by_name_only
    )
    values = {entry[Tag.AttributeName]: entry[Tag.AttributeValue] for entry in given.all(Tag.Attribute)}
    assert [values[word] for word in ("Fresh", "Lease Time", "State", "x-loads")] == [False, 3600, PRE_ACTIVE, 0]
    changes = [client.attribute("x-loads", 1), client.attribute("x-loaded", Date(2000))]
    changed = after_search(*(batch_item("ModifyAttribute", change) for change in changes))
    assert [answer.one(Tag.Attribute) for answer in changed] == changes
    assert client.locate(barcode, on_tape) == [read[Tag.UniqueIdentifier]]


def test_a_library_has_room_for_thirty_long_attributes_and_for_batches_of_thirty_two(client):
    notes = [(f"x-{number}".ljust(64, "n"), "v" * 256) for number in range(30)]
    additions = [batch_item("AddAttribute", client.attribute(*note)) for note in notes]
    creation = batch_item("Create", *client.creation(name(fresh() * 8)))
    assert outcomes(client.batch(creation, *additions, batch_item("Get"), BatchOrderOption=True)) == ["Success"] * 32


# Opaque Managed Object Store


@pytest.mark.parametrize("version", [V14, V20], ids=["1.4", "2.0"])
def test_an_opaque_object_comes_back_with_its_type_until_it_is_destroyed(client, version):
    speaker, data, label = client.speaking(version), os.urandom(4096), name(fresh())
    made = speaker.register_opaque(data, label)
    assert speaker.locate(label, ("Object Type", Enum(OPAQUE_OBJECT))) == [made]
    answer = speaker.call("Get", UniqueIdentifier=made)
    assert list(answer[Tag.OpaqueObject]) == fields(OpaqueDataType=Enum(0x80000001), OpaqueDataValue=data)
    speaker.destroy(made)
    with refused("ItemNotFound"):
        speaker.call("Get", UniqueIdentifier=made)


def test_an_opaque_object_follows_the_rules_of_secret_data(kmip_site, caller, client):
    made = client.register_opaque(b"guessable")
    assert client.values(made, "Digest") == []
    for size in (0, 4097):
        with refused("InvalidField"):
            client.register_opaque(bytes(size))
    with refused("PermissionDenied"):
        client.register_opaque(b"x", ("Sensitive", True))
    with kmip_site.connect(kmip_site.caller(tenant=caller.tenant, releasable=False)) as connection:
        held = Client(connection)
        with refused("PermissionDenied"):
            held.register_opaque(b"x")
        with refused("PermissionDenied"):
            held.call("Get", UniqueIdentifier=made)
