"""KMIP's messages: versions, batches, sizes, and what is refused before any object is looked at."""

import os

import pytest
from kmip_messages import (
    ACTIVE,
    V10,
    V11,
    V12,
    V13,
    V14,
    V20,
    VERSIONS,
    Client,
    Enum,
    KMIPError,
    Operation,
    Tag,
    batch_item,
    fields,
    fresh,
    item,
    name,
    outcome,
    outcomes,
    request,
    version_item,
)

CONTINUE, UNDO = Enum(1), Enum(3)
QUERY = batch_item("Query", *fields(QueryFunction=Enum(1)))


@pytest.fixture(scope="module")
def caller(kmip_site):
    return kmip_site.caller()


@pytest.fixture
def client(kmip_site, caller):
    with kmip_site.connect(caller) as connection:
        yield Client(connection)


def identifier(answer):
    return answer.one(Tag.ResponsePayload)[Tag.UniqueIdentifier]


def test_every_version_sees_one_object_and_only_its_own_tags(client):
    key = os.urandom(32)
    stored = name(fresh()), ("Operation Policy Name", "default"), ("x-site", "Zürich")
    made = client.register(key, *stored)
    for version in VERSIONS:
        speaker = client.speaking(version)
        assert speaker.locate(stored[0], stored[2]) == [made]
        assert speaker.get(made) == key
        listed = speaker.call("GetAttributeList", UniqueIdentifier=made).value[1:]
        assert len(listed) == len(speaker.attributes(made))
        assert (speaker.reference("Sensitive") in listed) == (version >= V14)
        assert (speaker.reference("Operation Policy Name") in listed) == (version < V20)
        assert speaker.reference("x-site") in listed
        assert speaker.reference("Extractable") not in listed


def test_query_and_discover_versions_name_only_what_works(client):
    for version in VERSIONS:
        answer = client.speaking(version).call("Query", *(item(Tag.QueryFunction, Enum(n)) for n in range(1, 16)))
        operations = set(answer.values(Tag.Operation))
        assert Operation.Archive not in operations and Operation.Get in operations
        assert (Operation.DiscoverVersions in operations) == (version >= V11)
        assert (Operation.Sign in operations) == (version >= V12)
        assert answer[Tag.VendorIdentification] == "Claviger"
        assert len(answer.all(Tag.CapabilityInformation)) == (version >= V13)
    assert answer.one(Tag.CapabilityInformation)[Tag.BatchUndoCapability] == 0
    common = client.call("DiscoverVersions", *map(version_item, (V10, (2, 1), V20, V13)))
    assert list(common.value) == [version_item(version) for version in (V20, V13, V10)]


def test_an_operation_that_its_version_lacks_is_not_supported(client):
    for version, operation in ((V10, "DiscoverVersions"), (V11, "Encrypt"), (V20, "Archive")):
        with pytest.raises(KMIPError, match="OperationNotSupported"):
            client.speaking(version).call(operation)


def test_an_invalid_message_is_refused_in_a_version_that_its_sender_reads(client):
    good = request(V12, [QUERY])
    count = bytes(item(Tag.BatchCount, 1))
    for message, version in [
        (request((2, 1), [QUERY]), V20),
        (request((1, 9), [QUERY]), V14),
        (request((0, 9), [QUERY]), V10),
        (request(V12, []), V12),
        (request(V12, [QUERY] * 65), V12),
        (request(V12, [item(Tag.BatchItem, [])]), V12),
        (good.replace(count, bytes(item(Tag.BatchCount, 2))), V12),
        (good.replace(count, bytes(item(Tag.BatchCount, "1"))), V12),
        (good[:-1] + b"\1", V12),
    ]:
        [answer] = client.speaking(version).send(message)
        assert (outcome(answer), answer.all(Tag.Operation)) == ("InvalidMessage", [])
    assert outcomes(client.batch(*[QUERY] * 64)) == ["Success"] * 64


def test_a_field_that_does_not_belong_is_refused_and_not_ignored(client):
    made = client.create()
    newer = client.speaking(V20)
    for speaker, operation, payload in [
        (client, "Locate", newer.search(name("other"))),
        (newer, "Locate", client.search(name("other"))),
        (client, "Destroy", fields(UniqueIdentifier=made, State=Enum(ACTIVE))),
    ]:
        with pytest.raises(KMIPError, match="InvalidField"):
            speaker.call(operation, *payload)
    with pytest.raises(KMIPError, match=r"InvalidMessage.*more than one"):
        client.call("Destroy", *fields(UniqueIdentifier=made) * 2)
    assert len(client.get(made)) == 32


def test_a_failure_empties_the_placeholder_so_that_continue_destroys_nothing_else(client):
    answers = client.batch(
        batch_item("Create", *client.creation(), UniqueBatchItemID=b"a"),
        batch_item("Create", *client.creation(bits=100), UniqueBatchItemID=b"b"),
        batch_item("Destroy", UniqueBatchItemID=b"c"),
        BatchErrorContinuationOption=CONTINUE,
    )
    assert outcomes(answers) == ["Success", "InvalidField", "ItemNotFound"]
    assert [answer[Tag.UniqueBatchItemID] for answer in answers] == [b"a", b"b", b"c"]
    assert len(client.get(identifier(answers[0]))) == 32


def test_a_page_of_one_among_several_matches_leaves_no_placeholder(client):
    group = ("Object Group", fresh())
    first, _ = client.create(group), client.create(group)
    answers = client.batch(batch_item("Locate", *fields(MaximumItems=1), *client.search(group)), batch_item("Destroy"))
    assert (identifier(answers[0]), outcome(answers[1])) == (first, "ItemNotFound")


def test_undo_and_an_asynchronous_answer_are_refused_before_anything_is_done(client):
    label = name(fresh())
    speaker = client.speaking(V20)
    items = [batch_item("Create", *speaker.creation(label)), QUERY]
    for header in ({"BatchErrorContinuationOption": UNDO}, {"AsynchronousIndicator": Enum(1)}):
        assert outcomes(speaker.batch(*items, **header)) == ["FeatureNotSupported"]
    assert client.locate(label) == []
    assert outcomes(client.batch(QUERY, AsynchronousIndicator=True)) == ["Success"]


def test_items_of_version_2_name_the_results_of_earlier_ones(client):
    speaker = client.speaking(V20)
    create = batch_item("Create", *speaker.creation())
    # Positions count from the first identifier, or back from the last. The enumeration 3 means the latest Create.
    references = [0, -2, Enum(3), 99]
    lists = [batch_item("GetAttributeList", *fields(UniqueIdentifier=reference)) for reference in references]
    answers = speaker.batch(create, create, batch_item("Activate"), *lists)
    first, second = map(identifier, answers[:2])
    assert [identifier(answer) for answer in answers[3:6]] == [first, second, second]
    assert outcome(answers[6]) == "ItemNotFound"
    assert client.values(second, "State") == [ACTIVE]


def test_a_response_never_exceeds_the_maximum_size_and_is_never_cut_silently(client):
    group = ("Object Group", fresh())
    secrets = [client.register_secret(os.urandom(100), group) for _ in range(4)]
    items = [
        QUERY,
        batch_item("Locate", *client.search(group)),
        batch_item("GetAttributes", *fields(UniqueIdentifier=secrets[0])),
    ]
    client.batch(*items)
    whole = client.last_size
    for limit in [*range(256, whole, 104), whole - 1]:
        answers = client.batch(*items, MaximumResponseSize=limit)
        assert client.last_size <= limit
        assert outcomes(answers) == ["Success"] * (len(answers) - 1) + ["ResponseTooLarge"]
        if len(answers) == 3:
            assert answers[1].one(Tag.ResponsePayload).values(Tag.UniqueIdentifier) == secrets
    assert outcomes(client.batch(*items, MaximumResponseSize=whole)) == ["Success"] * 3
    assert outcomes(client.batch(*items, MaximumResponseSize=1)) == ["ResponseTooLarge"]
