"""What the Baseline Server profile of KMIP 1.4 demands: its objects, attributes, operations and message contents."""

import hashlib
import os
import time

import pytest
from kmip_messages import (
    ACTIVE,
    AES,
    DEACTIVATED,
    DECRYPT,
    ENCRYPT,
    PRE_ACTIVE,
    RAW,
    SIGN,
    SYMMETRIC_KEY,
    TEMPLATE,
    V14,
    V20,
    VERIFY,
    VERSIONS,
    Client,
    Date,
    Enum,
    Interval,
    Operation,
    Tag,
    batch_item,
    fields,
    fresh,
    from_now,
    item,
    name,
    outcomes,
    parse,
    refused,
    request,
    version_item,
)

CBC, ECB, GCM = Enum(1), Enum(2), Enum(9)
KEY_COMPROMISE, SUPERSEDED = 2, 5
CONTINUE, STOP = Enum(1), Enum(2)
LATER = Date(4_000_000_000)
CHANGEABLE = {
    "Name": lambda text: name(text)[1],
    "Object Group": lambda text: text,
    "Description": lambda text: text,
    "Comment": lambda text: text,
    "Alternative Name": lambda text: fields(AlternativeNameValue=text, AlternativeNameType=Enum(1)),
    "Key Value Location": lambda text: fields(KeyValueLocationValue=text, KeyValueLocationType=Enum(1)),
    "Link": lambda text: fields(LinkType=Enum(0x10B), LinkedObjectIdentifier=text),
    "Cryptographic Parameters": lambda text: fields(BlockCipherMode=GCM, TagLength=int(text[:7], 16)),
}


@pytest.fixture(scope="module")
def caller(kmip_site):
    return kmip_site.caller()


@pytest.fixture
def client(kmip_site, caller):
    with kmip_site.connect(caller) as connection:
        yield Client(connection)


def stored(value):
    return item(Tag.AttributeValue, value).value


# Objects


def test_a_key_block_holds_the_key_value_and_describes_it(client):
    key = os.urandom(24)
    made = client.register(key)
    answer = client.call("Get", UniqueIdentifier=made)
    block = fields(
        KeyFormatType=Enum(RAW),
        KeyValue=fields(KeyMaterial=key),
        CryptographicAlgorithm=Enum(AES),
        CryptographicLength=192,
    )
    assert list(answer.value) == fields(
        ObjectType=Enum(SYMMETRIC_KEY), UniqueIdentifier=made, SymmetricKey=fields(KeyBlock=block)
    )


def test_a_credential_does_not_change_who_calls(kmip_site, caller, client):
    get = batch_item("Get", *fields(UniqueIdentifier=client.create()))
    credential = fields(CredentialType=Enum(1), CredentialValue=fields(Username=caller.name))
    header = {"Authentication": fields(Credential=credential)}
    assert outcomes(client.batch(get, **header)) == ["Success"]
    with kmip_site.connect(kmip_site.caller(tenant=caller.tenant, actions=["describeKey"])) as connection:
        assert outcomes(Client(connection).batch(get, **header)) == ["PermissionDenied"]


@pytest.mark.parametrize("function", [5, 6, 9], ids=["extension list", "extension map", "validations"])
def test_query_claims_no_extension_and_no_validation(client, function):
    assert client.call("Query", QueryFunction=Enum(function)).tags == []


def test_query_says_that_continue_is_the_only_capability(client):
    assert list(client.call("Query", QueryFunction=Enum(11))[Tag.CapabilityInformation]) == fields(
        StreamingCapability=False,
        AsynchronousCapability=False,
        AttestationCapability=False,
        BatchUndoCapability=False,
        BatchContinueCapability=True,
    )


# Attributes


def test_an_object_keeps_its_unique_identifier(client):
    made = client.create()
    assert client.values(made, "Unique Identifier") == [made] != [client.create()]
    with refused("PermissionDenied"):
        client.modify(made, "Unique Identifier", fresh())


def test_only_secret_material_says_that_its_key_value_is_present(client):
    private, public = client.create_pair(SIGN, VERIFY)
    objects = private, client.register_secret(b"word"), public, client.register_opaque(b"note")
    assert [client.values(made, "Key Value Present") for made in objects] == [[True], [True], [], []]


@pytest.mark.parametrize("attribute", CHANGEABLE)
@pytest.mark.parametrize("version", [V14, V20], ids=["1.4", "2.0"])
def test_a_client_sets_finds_changes_and_deletes_the_attribute(client, attribute, version):
    speaker = client.speaking(version)
    first, second, third = (CHANGEABLE[attribute](fresh()) for _ in range(3))
    made = speaker.create((attribute, first))
    assert speaker.values(made, attribute) == [stored(first)]
    speaker.modify(made, attribute, second)
    assert (speaker.locate((attribute, first)), speaker.locate((attribute, second))) == ([], [made])
    speaker.call("DeleteAttribute", speaker.reference(attribute), UniqueIdentifier=made)
    assert speaker.values(made, attribute) == []
    speaker.add(made, attribute, third)
    assert speaker.values(made, attribute) == [stored(third)]


@pytest.mark.parametrize(
    ("attribute", "value"),
    [
        ("Object Type", Enum(SYMMETRIC_KEY)),
        ("Cryptographic Algorithm", Enum(AES)),
        ("Cryptographic Length", 256),
        ("Cryptographic Usage Mask", ENCRYPT | DECRYPT),
        ("State", Enum(PRE_ACTIVE)),
        ("Fresh", True),
        ("Lease Time", Interval(3600)),
        ("Key Value Present", True),
        ("Random Number Generator", fields(RNGAlgorithm=Enum(1))),
        ("Sensitive", False),
        ("Always Sensitive", False),
        ("Extractable", True),
        ("Never Extractable", False),
    ],
)
def test_a_new_key_has_the_attribute_and_no_client_changes_it(client, attribute, value):
    made = client.create()
    assert client.values(made, attribute) == [stored(value)]
    assert client.locate(("Unique Identifier", made), (attribute, value)) == [made]
    with refused("PermissionDenied"):
        client.modify(made, attribute, value)
    with refused("PermissionDenied"):
        client.call("DeleteAttribute", UniqueIdentifier=made, AttributeName=attribute)


@pytest.mark.parametrize("attribute", ["Initial Date", "Last Change Date", "Original Creation Date"])
def test_the_server_dates_a_new_key(client, attribute):
    before = int(time.time())
    made = client.create()
    assert before <= client.values(made, attribute)[0] <= time.time()
    with refused("PermissionDenied"):
        client.modify(made, attribute, Date(5))


@pytest.mark.parametrize(
    "attribute", ["Activation Date", "Process Start Date", "Protect Stop Date", "Deactivation Date"]
)
def test_a_date_that_has_not_come_can_be_moved_but_not_deleted(client, attribute):
    made = client.create((attribute, LATER))
    client.modify(made, attribute, Date(LATER.seconds + 1))
    assert client.values(made, attribute) == [LATER.seconds + 1]
    assert client.locate(("Unique Identifier", made), (attribute, Date(LATER.seconds + 1))) == [made]
    with refused("IllegalOperation"):
        client.add(made, attribute, LATER)
    with refused("PermissionDenied"):
        client.call("DeleteAttribute", UniqueIdentifier=made, AttributeName=attribute)


def test_a_registered_key_has_its_digest_and_says_once_where_it_came_from(client):
    key = os.urandom(32)
    generator = fields(RNGAlgorithm=Enum(3))
    made = client.register(key, ("Random Number Generator", generator))
    assert client.values(made, "Digest")[0][1].value == hashlib.sha256(key).digest()
    client.add(made, "Original Creation Date", Date(77))
    assert client.values(made, "Original Creation Date") == [77]
    assert client.values(made, "Random Number Generator") == [stored(generator)]
    with refused("PermissionDenied"):
        client.add(made, "Original Creation Date", Date(78))


def test_a_key_is_fresh_until_a_client_has_fetched_it(client):
    group = ("Object Group", fresh())
    fetched, untouched = client.create(group), client.create(group)
    client.get(fetched)
    assert (client.values(fetched, "Fresh"), client.locate(group, ("Fresh", True))) == ([False], [untouched])


def test_revoke_keeps_its_reason_and_the_date_of_a_compromise(client):
    made = client.activate(client.create())
    reason = fields(RevocationReasonCode=Enum(SUPERSEDED), RevocationMessage="next year's key")
    client.call("Revoke", UniqueIdentifier=made, RevocationReason=reason)
    assert (client.values(made, "State"), client.values(made, "Revocation Reason")) == ([DEACTIVATED], [stored(reason)])
    assert client.values(made, "Compromise Occurrence Date") == []

    reason = fields(RevocationReasonCode=Enum(KEY_COMPROMISE))
    client.call("Revoke", UniqueIdentifier=made, RevocationReason=reason, CompromiseOccurrenceDate=Date(600))
    assert client.values(made, "Revocation Reason") == [stored(reason)]
    assert client.values(made, "Compromise Occurrence Date") == [600]
    assert client.values(made, "Compromise Date")[0] >= client.values(made, "Deactivation Date")[0] > 600

    undated = client.create()
    client.revoke(undated, KEY_COMPROMISE)
    assert client.values(undated, "Compromise Occurrence Date") == client.values(undated, "Initial Date")


def test_a_link_of_a_client_stands_beside_that_of_a_pair(client):
    private, public = client.create_pair(SIGN, VERIFY)
    certificate = fields(LinkType=Enum(0x101), LinkedObjectIdentifier="elsewhere")
    client.add(private, "Link", certificate)
    own = fields(LinkType=Enum(0x102), LinkedObjectIdentifier=public)
    assert client.attributes(private, "Link") == [
        client.attribute("Link", own),
        client.attribute("Link", certificate, 1),
    ]


def test_a_request_without_parameters_takes_the_first_that_its_key_stores(client):
    parameters = [("Cryptographic Parameters", fields(BlockCipherMode=mode)) for mode in (GCM, ECB)]
    made = client.activate(client.create(*parameters))
    box = client.call("Encrypt", UniqueIdentifier=made, Data=b"order 7")
    assert client.call("Decrypt", *box.value)[Tag.Data] == b"order 7"
    own = client.call("Encrypt", UniqueIdentifier=made, CryptographicParameters=fields(BlockCipherMode=CBC), Data=b"x")
    assert (len(box[Tag.IV]), len(own[Tag.IV])) == (12, 16)
    client.call("DeleteAttribute", UniqueIdentifier=made, AttributeName="Cryptographic Parameters")
    with refused("FeatureNotSupported"):
        client.call("Encrypt", UniqueIdentifier=made, Data=bytes(16))


def test_a_pair_takes_its_stored_parameters_and_needs_the_right_for_rsa(kmip_site, caller, client):
    oaep = ("Cryptographic Parameters", fields(PaddingMethod=Enum(2), HashingAlgorithm=Enum(6)))
    private, public = client.create_pair(DECRYPT, ENCRYPT, oaep, ("Activation Date", from_now(0)))
    box = client.call("Encrypt", UniqueIdentifier=public, Data=b"order 7")[Tag.Data]
    assert client.call("Decrypt", UniqueIdentifier=private, Data=box)[Tag.Data] == b"order 7"
    with (
        kmip_site.connect(kmip_site.caller(tenant=caller.tenant, actions=["decrypt"])) as connection,
        refused("PermissionDenied"),
    ):
        Client(connection).call("Decrypt", UniqueIdentifier=private, Data=box)


# Operations


def test_query_names_the_operations_and_the_profiles(client):
    answer = client.call("Query", *(item(Tag.QueryFunction, Enum(number)) for number in range(1, 13)))
    required = """Locate Check Get GetAttributes GetAttributeList AddAttribute ModifyAttribute DeleteAttribute Activate
        Revoke Destroy Query DiscoverVersions"""
    assert {Operation[word] for word in required.split()} <= set(answer.values(Tag.Operation))
    profiles = [entry[Tag.ProfileName] for entry in answer.all(Tag.ProfileInformation)]
    assert profiles == [0x7A, 0x80, 0x82, 0x90, 0x96]
    assert answer.tags[-1] == Tag.CapabilityInformation


def test_discover_versions_names_all_versions(client):
    assert list(client.call("DiscoverVersions").value) == [version_item(version) for version in reversed(VERSIONS)]


def test_a_key_is_activated_fetched_revoked_and_destroyed(client):
    made = client.activate(client.create())
    assert (client.values(made, "State"), len(client.get(made))) == ([ACTIVE], 32)
    client.revoke(made)
    client.destroy(made)
    with refused("ItemNotFound"):
        client.get(made)


def test_the_list_of_attributes_follows_additions_and_deletions(client):
    made = client.create()

    def listed():
        return set(client.call("GetAttributeList", UniqueIdentifier=made).values(Tag.AttributeName))

    before = listed()
    assert {"Unique Identifier", "Object Type", "State", "Digest"} <= before
    client.add(made, "Object Group", fresh())
    assert listed() - before == {"Object Group"}
    client.call("DeleteAttribute", UniqueIdentifier=made, AttributeName="Object Group")
    assert listed() == before


def test_check_refuses_what_the_mask_the_dates_the_state_or_the_lease_forbid(client):
    def allows(identifier, mask, **further):
        [answer] = client.batch(
            batch_item("Check", *fields(UniqueIdentifier=identifier, CryptographicUsageMask=mask, **further))
        )
        assert outcomes([answer])[0] in ("Success", "PermissionDenied")
        return outcomes([answer]) == ["Success"]

    def uses(identifier):
        return [mask for mask in (ENCRYPT, DECRYPT, SIGN) if allows(identifier, mask)]

    made = client.activate(client.create())
    assert uses(made) == uses(client.create()) == [ENCRYPT, DECRYPT]
    assert allows(made, ENCRYPT, LeaseTime=Interval(3600)) and not allows(made, ENCRYPT, LeaseTime=Interval(3601))
    assert uses(client.create(("Sensitive", True))) == uses(client.create(("Activation Date", LATER))) == []
    assert uses(client.activate(client.create(("Protect Stop Date", Date(5))))) == [DECRYPT]
    assert uses(client.activate(client.create(("Process Start Date", LATER)))) == [ENCRYPT]
    with refused("IncompatibleCryptographicUsageMask"):
        client.speaking(V20).call("Check", UniqueIdentifier=made, CryptographicUsageMask=SIGN)
    client.revoke(made)
    assert uses(made) == [DECRYPT]
    client.revoke(made, KEY_COMPROMISE)
    assert uses(made) == []


def test_a_lease_ends_no_later_than_a_date_that_takes_a_use_away(client):
    made = client.activate(client.create())
    assert client.call("ObtainLease", UniqueIdentifier=made)[Tag.LeaseTime] == 3600
    client.add(made, "Deactivation Date", from_now(600))
    assert 0 < client.call("ObtainLease", UniqueIdentifier=made)[Tag.LeaseTime] <= 600
    client.revoke(made, KEY_COMPROMISE)
    with refused("PermissionDenied"):
        client.call("ObtainLease", UniqueIdentifier=made)


# Errors


@pytest.mark.parametrize(
    ("operation", "further"),
    [
        *((word, {}) for word in ("Check", "Get", "GetAttributes", "GetAttributeList", "Activate", "Destroy")),
        ("AddAttribute", {"Attribute": fields(AttributeName="Comment", AttributeValue="spare")}),
        ("ModifyAttribute", {"Attribute": fields(AttributeName="Comment", AttributeValue="spare")}),
        ("DeleteAttribute", {"AttributeName": "Comment"}),
        ("Revoke", {"RevocationReason": fields(RevocationReasonCode=Enum(SUPERSEDED))}),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_an_operation_finds_no_unknown_and_no_destroyed_object(client, operation, further):
    client.destroy(destroyed := client.create())
    for identifier in ("unknown", destroyed):
        with refused("ItemNotFound"):
            client.call(operation, UniqueIdentifier=identifier, **further)


def test_a_wrong_request_fails_with_the_reason_of_the_standard(client):
    made = client.create(("Comment", "spare"), ("Object Group", fresh()))
    for operation, payload, reason in [
        ("Get", fields(KeyFormatType=Enum(3)), "KeyFormatTypeNotSupported"),
        ("GetAttributes", [client.reference("State")] * 2, "InvalidMessage"),
        ("AddAttribute", [client.attribute("State", Enum(ACTIVE))], "PermissionDenied"),
        ("AddAttribute", [client.attribute("Comment", "second")], "IllegalOperation"),
        ("AddAttribute", [client.attribute("Object Group", "second", 1)], "InvalidField"),
        ("ModifyAttribute", [client.attribute("Description", "absent")], "InvalidField"),
        ("ModifyAttribute", [client.attribute("Object Group", "second", 1)], "ItemNotFound"),
        ("DeleteAttribute", fields(AttributeName="Description"), "ItemNotFound"),
        ("DeleteAttribute", fields(AttributeName="Object Group", AttributeIndex=1), "ItemNotFound"),
        ("Revoke", fields(RevocationReason=fields(RevocationReasonCode=Enum(99))), "InvalidField"),
    ]:
        with refused(reason):
            client.call(operation, *payload, UniqueIdentifier=made)
    client.revoke(client.activate(made))
    with refused("PermissionDenied"):
        client.activate(made)


def test_the_answers_that_differ_from_the_standard_are_those_of_the_manual(client):
    client.create(taken := name(fresh()))
    made = client.activate(client.create(name(fresh())))
    assert client.activate(made) == made
    for change in (client.add, client.modify):
        with refused("InvalidField"):
            change(made, *taken)
    with refused("InvalidField"):
        client.create(*[("Object Group", fresh()) for _ in range(65)])
    with refused("FeatureNotSupported"):
        client.add(made, "Certificate Length", 1)
    assert client.locate(("No Such Attribute", "text")) == []
    content = item(Tag.Template, [client.attribute(*name(fresh()))])
    template = client.call("Register", client.template(), content, ObjectType=Enum(TEMPLATE))[Tag.UniqueIdentifier]
    for other in (template, client.register_opaque(b"note")):
        client.revoke(client.activate(other))


# Messages


def test_a_response_has_the_version_the_time_and_the_number_of_its_items(client):
    before = int(time.time())
    client.connection.sendall(request(V14, [batch_item("DiscoverVersions")] * 2))
    with client.connection.makefile("rb") as stream:
        head = stream.read(8)
        encoded = head + stream.read(int.from_bytes(head[4:]))
    [response] = parse(encoded, V14)
    assert (response.tag, bytes(response)) == (Tag.ResponseMessage, encoded)
    assert response.tags == [Tag.ResponseHeader, Tag.BatchItem, Tag.BatchItem]
    version, stamp, count = response[Tag.ResponseHeader]
    assert (version, count) == (version_item(V14), item(Tag.BatchCount, 2))
    assert stamp.tag == Tag.TimeStamp and before <= stamp.value <= time.time()


@pytest.mark.parametrize(
    ("header", "rest"),
    [({}, []), ({"BatchErrorContinuationOption": STOP}, []), ({"BatchErrorContinuationOption": CONTINUE}, ["Success"])],
    ids=["default", "stop", "continue"],
)
def test_a_batch_goes_on_after_a_failure_only_if_it_says_so(client, header, rest):
    label = name(fresh())
    items = batch_item("Get", *fields(UniqueIdentifier="unknown")), batch_item("Create", *client.creation(label))
    failure, *others = client.batch(*items, **header)
    assert failure.tags == [Tag.Operation, Tag.ResultStatus, Tag.ResultReason, Tag.ResultMessage]
    assert (failure[Tag.ResultStatus], outcomes(others), len(client.locate(label))) == (1, rest, len(rest))


def test_only_a_check_that_fails_empties_the_placeholder(client):
    for mask, expected in ((ENCRYPT, ["Success", "Success"]), (SIGN, ["PermissionDenied", "ItemNotFound"])):
        check = batch_item("Check", *fields(CryptographicUsageMask=mask))
        items = batch_item("Create", *client.creation()), check, batch_item("Get")
        assert outcomes(client.batch(*items, BatchErrorContinuationOption=CONTINUE))[1:] == expected


@pytest.mark.parametrize(
    "header",
    [
        {"MaximumResponseSize": 4096},
        {"ClientCorrelationValue": "job 7"},
        {"ServerCorrelationValue": "answer 6"},
        {"AsynchronousIndicator": True},
        {"AsynchronousIndicator": False},
        {"AttestationCapableIndicator": True},
        {"Authentication": fields(Credential=fields(CredentialType=Enum(1), CredentialValue=fields(Username="ann")))},
        {"BatchOrderOption": True},
        {"TimeStamp": Date(5)},
    ],
    ids=lambda header: next(iter(header)),
)
def test_a_batch_with_this_header_runs_in_order_and_repeats_its_ids(client, header):
    create = batch_item("Create", *client.creation(), UniqueBatchItemID=b"1")
    answers = client.batch(create, batch_item("Activate", UniqueBatchItemID=b"2"), **header)
    assert outcomes(answers) == ["Success", "Success"]
    named = [(answer[Tag.Operation], answer[Tag.UniqueBatchItemID]) for answer in answers]
    assert named == [(Operation.Create, b"1"), (Operation.Activate, b"2")]


def test_an_answer_that_is_too_large_and_a_critical_extension_fail_with_their_reasons(client):
    query = fields(QueryFunction=Enum(1))
    assert outcomes(client.batch(batch_item("Query", *query), MaximumResponseSize=256)) == ["ResponseTooLarge"]
    for is_critical, expected in ((False, "Success"), (True, "FeatureNotSupported")):
        extension = fields(VendorIdentification="example", CriticalityIndicator=is_critical, VendorExtension=[])
        assert outcomes(client.batch(batch_item("Query", *query, MessageExtension=extension))) == [expected]
