"""A partner opens the owner's ciphertexts with its copy. The tests that wait for further pulls are in `long`."""

from collections.abc import Iterator

import pytest
from publication_site import SECRET, PublicationSite, refusal


@pytest.fixture(scope="module")
def site(partners) -> Iterator[PublicationSite]:
    site = PublicationSite(partners)
    yield site
    site.close()


def test_a_copy_opens_the_ciphertexts_of_its_owner_and_does_nothing_else(site):
    key, copy = site.key("orders"), site.copy("orders")
    site.create("orders")
    ciphertext = site.seal("orders")
    publish = f"publication create {key} --partner bank --action decrypt --lease 24h"

    assert "an AES key that decrypts can also encrypt" in site.approve(publish)
    assert site.shop.json("publication", "list", f"eu/{site.tenant}") == []
    assert "cannot enforce" in site.shop.claviger(*publish.split()).stderr
    site.subscribe("orders")

    row = site.await_subscription("orders", lambda row: row["state"] == "live")
    assert (row["source"], row["versions"], row["actions"], row["leaseSeconds"]) == (key, [1], ["decrypt"], 86400)
    assert "live" in site.subscribe("orders").text
    assert site.opens("orders", ciphertext)
    assert site.publication("orders")["deliveredVersions"] == [1]
    (listed,) = site.bank.json("key", "list", f"dr/{site.tenant}")
    assert listed["origin"] == site.bank.json("key", "show", copy)["origin"]
    assert (listed["id"], listed["origin"]["source"], listed["exportable"]) == (row["keyId"], key, False)
    assert "name the copy" in refusal(site.bank, "decrypt", stdin=ciphertext)
    assert "has not published it for encrypt" in refusal(site.bank, f"encrypt {copy}", stdin=SECRET)
    for line in (
        f"key rotate {copy}",
        f"key schedule-destroy {copy} --even-if-used",
        f"publication create {copy} --partner shop --action decrypt --lease 1h",
    ):
        assert "is a copy from the partner shop" in refusal(site.bank, line)
    assert "--even-if-used" in refusal(site.bank, f"subscription remove {copy}")
    site.bank.claviger("subscription", "remove", copy, "--even-if-used", "--without-report")
    assert site.subscriptions() == {}


def test_a_publication_that_cannot_work_is_refused_before_anybody_approves_it(site):
    site.create("wrong")
    site.shop.claviger("key", "create", site.key("kept"))
    causes = {
        "kept --partner bank --action decrypt --lease 1h": "was not made exportable",
        "wrong --partner nobody --action decrypt --lease 1h": "no partner of this name",
        "wrong --partner bank --action rotateKey --lease 1h": "is one of use, encrypt, decrypt",
        "wrong --partner bank --action sign --lease 1h": "none of these actions fits",
        "wrong --partner bank --action decrypt --lease 59s": "from 1m to 90d",
    }
    for arguments, cause in causes.items():
        assert cause in refusal(site.shop, f"publication create {site.key(arguments)}")
    assert site.shop.json("approval", "list", "eu") == []


def test_a_subscription_requires_its_own_right_and_its_refusals_name_no_other_tenant(site):
    key, copy = site.key("awaited"), site.copy("awaited")
    site.create("awaited")
    site.subscribe("awaited")
    assert "its subscription has no copy" in refusal(site.bank, f"encrypt {copy}", stdin=SECRET)
    assert "and has no copy" in refusal(site.bank, f"decrypt {copy}", stdin=site.seal("awaited"))

    subscribe = f"subscription create dr/stranger/taken --partner shop --from {key}"
    site.bank.allow(placement="dr", tenant="stranger", actions=["manage", "use", "read"])
    assert "lacks the right subscribeKey" in refusal(site.bank, subscribe)
    site.bank.allow(placement="dr", tenant="stranger", actions=["subscribeKey"])
    said = refusal(site.bank, subscribe)
    assert "can have only one" in said and copy not in said
    site.bank.claviger("subscription", "remove", copy, "--without-report")
