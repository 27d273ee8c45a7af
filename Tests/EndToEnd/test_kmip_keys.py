"""What the command line and the reports show of the keys of KMIP clients, and what they cannot do with them."""

import json

import pytest
from kmip_messages import ACTIVE, OPAQUE, PRE_ACTIVE, Enum, KMIPError, Tag, name
from kmip_tenant import new_tenant

MATERIAL = bytes(range(64, 96))


@pytest.fixture
def acme(kmip_site):
    with new_tenant(kmip_site) as tenant:
        yield tenant


def test_only_a_raw_key_that_was_created_as_releasable_is_released(acme):
    released = acme.json(f"key create {acme.scope}/disks --algorithm raw-aes-192 --releasable")
    kept = acme.json(f"key create {acme.scope}/kept --algorithm raw-aes-256")
    ordinary = acme.json(f"key create {acme.scope}/orders --exportable")

    assert acme.client.locate() == [released["kmipId"], kept["kmipId"]]
    assert acme.client.locate(name("disks")) == [released["kmipId"]]
    assert len(acme.client.get(released["kmipId"])) == 24
    with pytest.raises(KMIPError, match=r"PermissionDenied.*not releasable"):
        acme.client.get(kept["kmipId"])
    with pytest.raises(KMIPError, match="ItemNotFound"):
        acme.client.get(ordinary["id"])
    refusal = acme.site.claviger(f"key create {acme.scope}/other --releasable", check=False)
    assert refusal.code != 0 and "cannot be releasable" in refusal.stderr


def test_the_key_its_reports_and_its_receipt_name_who_has_fetched_it(acme):
    identifier = acme.client.register(MATERIAL, name("vm-7"))
    key = acme.key(identifier)
    assert acme.json(f"key show {key}")["releases"] == []
    acme.client.get(identifier)

    shown = acme.json(f"key show {key}")
    assert (shown["state"], shown["releasable"], shown["kmipId"]) == ("pre-active", True, identifier)
    assert [release["principal"] for release in shown["releases"]] == [acme.caller.principal]
    for kind in ["keys", "residency"]:
        report = acme.json(f"report {kind} eu --tenant {acme.caller.tenant}")
        [row] = report["releasableKeys"]
        assert (row["key"], row["names"], row["releasedTo"]) == (key, ["vm-7"], acme.caller.principal)
        assert MATERIAL.hex() not in json.dumps(report)

    acme.client.call("Destroy", UniqueIdentifier=identifier)
    acme.site.claviger(f"key destroy {key} --even-if-used")
    assert acme.json(f"key receipt {key}")["released"] == "yes"
    for options in ["", "--format text"]:
        receipt = acme.site.claviger(f"key receipt {key} {options}").text
        assert acme.caller.principal in receipt and "copies outside Claviger are not covered" in receipt


def test_a_cancelled_destruction_brings_back_the_state_and_the_name_unless_that_is_taken(acme):
    first, second = (acme.client.register(MATERIAL, name(text), ("x-mark", text)) for text in ["a", "b"])
    for identifier in [first, second]:
        acme.client.call("Destroy", UniqueIdentifier=identifier)
    successor = acme.client.create(name("b"))
    for identifier in [first, second]:
        acme.site.claviger(f"key cancel-destroy {acme.key(identifier)}")

    assert [acme.client.locate(name(text)) for text in ["a", "b"]] == [[first], [successor]]
    assert acme.client.locate(("x-mark", "b")) == [second] and acme.client.get(second) == MATERIAL
    assert acme.client.values(first, "State") == [PRE_ACTIVE]
    assert acme.client.values(acme.client.activate(first), "State") == [ACTIVE]


def test_the_keys_of_pg_tde_and_rook_come_back_as_they_were_registered(acme):
    client = acme.client
    assert client.get(client.register(MATERIAL, KeyCompressionType=Enum(1))) == MATERIAL
    # Rook's real passphrases have 128 bytes, whatever length it declares.
    for material in (MATERIAL, MATERIAL * 4):
        block = {"KeyFormatType": Enum(OPAQUE), "CryptographicLength": 256}
        identifier = client.register(material, ("Cryptographic Usage Mask", 0x40), **block)
        answer = client.call("Get", UniqueIdentifier=identifier).one(Tag.SymmetricKey, Tag.KeyBlock)
        assert (answer.one(Tag.KeyValue)[Tag.KeyMaterial], answer[Tag.CryptographicLength]) == (material, 256)
        client.destroy(identifier)


def test_a_replacement_has_the_name_and_the_tags_of_its_predecessor(acme):
    old = acme.json(f"key create {acme.scope}/disks --algorithm raw-aes-128 --releasable tier=gold")["kmipId"]
    new = acme.client.rekey(old)
    assert acme.client.locate(name("disks")) == [new] and acme.client.get(new) != acme.client.get(old)
    shown = acme.json(f"key show {acme.key(new)}")
    assert (shown["tags"], shown["algorithm"], shown["state"]) == ({"tier": "gold"}, "raw-aes-128", "active")
