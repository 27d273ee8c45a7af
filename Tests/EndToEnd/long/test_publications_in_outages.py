"""What becomes of a copy when the link fails, when a side is restored, and when a partner is removed."""

import re
from collections.abc import Iterator
from contextlib import closing

import pytest
from disasters import back_up, lose, release
from partner_site import BANK_NODES, SHOP_NODES
from publication_site import SECRET, Link, PublicationSite, refusal

from local_federation import Federation, wait_for
from local_federation.waiting import PATIENCE_SECONDS


@pytest.fixture
def link(own_partners) -> Iterator[Link]:
    with closing(Link(own_partners)) as link:
        yield link


def prepare_backups(federation: Federation, placement: str) -> None:
    members = []
    for name in ("ann", "bob"):
        federation.claviger("custodian", "keygen", f"{name}.key")
        members += ["--custodian", f"spiffe://{federation.trust_domain}/operator/{name}={name}.key.pub"]
    federation.claviger("backup", "custodians", placement, "--required", "2", *members)
    federation.claviger("backup", "destination", placement, "srv", "--jurisdiction", "EU")


def test_a_copy_serves_without_a_link_until_its_lease_ends_and_the_owner_waits(own_partners, link):
    site = PublicationSite(own_partners)
    sealed = {name: site.share(name) for name in ("kept", "idle", "revoked")}
    sealed["brief"] = site.share("brief", "--action decrypt --lease 1m")
    site.create("lost")
    site.publish("lost")

    # An answer is lost. The delivery counts all the same.
    link.loses_answers = True
    site.subscribe("lost")
    assert site.await_publication("lost", lambda row: row["deliveredVersions"] == [1])["confirmedVersions"] == []
    link.is_up = False
    link.loses_answers = False
    assert site.await_subscription("lost", lambda row: row["lastError"])["state"] == "waiting"

    # The copy survives a restart, and can be moved to a key of the subscriber's own.
    site.bank.kill(*BANK_NODES)
    site.bank.start(*BANK_NODES)
    assert site.opens("kept", sealed["kept"])
    site.subscriber(f"key create {site.copy('own')}")
    moved = site.subscriber(f"reencrypt {site.copy('own')} --from {site.copy('kept')}", stdin=sealed["kept"]).stdout
    assert site.opens("own", moved)

    # A rotation waits for the partner, unless an operator waives that.
    waiting = site.owner(f"key rotate {site.key('kept')} --timeout 2")
    assert "--without-partners" in waiting.stderr
    assert site.publication("kept")["awaitedVersion"] == 2
    assert site.opens("kept", site.seal("kept"))
    site.owner(f"key rotate {site.key('kept')} --without-partners")
    wait_for("version 2 encrypts", lambda: site.shop.json("key", "show", site.key("kept"))["primaryVersion"] == 2)
    ahead = site.seal("kept")
    site.await_refusal("kept", ahead, "has not delivered it to this copy")

    # Nobody knows whether the partner uses a key, and its wipe stays open until an operator attests it.
    usage = ["key", "usage", site.key("lost")]
    wait_for("the partner counts as silent", lambda: "partner/bank" in site.shop.json(*usage)["silentHolders"])
    said = refusal(site.shop, f"key schedule-destroy {site.key('lost')}")
    assert "the partner bank has not reported" in said and "--even-if-used" in said
    site.owner(f"key schedule-destroy {site.key('idle')} --even-if-used")
    site.approved(f"key destroy {site.key('idle')} --even-if-used")
    site.owner(f"publication revoke {site.key('revoked')} --partner bank")
    assert [site.publication(name)["openWipes"] for name in ("idle", "revoked")] == [[1], [1]]
    site.approved(f"partner attest-wipe eu bank --key {site.key('idle')}")
    assert [site.publication(name)["attestedWipes"] for name in ("idle", "revoked")] == [[1], []]

    # The lease ends, and silence destroys nothing.
    site.await_refusal("brief", sealed["brief"], "the lease of this copy has ended")
    row = site.subscriptions()["brief"]
    assert (row["state"], row["versions"]) == ("lease ended", [1])
    assert site.opens("revoked", sealed["revoked"])

    link.is_up = True
    assert site.opens("brief", sealed["brief"])
    assert site.opens("kept", ahead)
    assert site.opens("lost", site.seal("lost"))
    site.await_refusal("idle", sealed["idle"], "destroyed")
    site.await_refusal("revoked", sealed["revoked"], "destroyed. It is a copy, and the partner shop has revoked")
    again = f"subscription create {site.copy('revoked')} --partner shop --from {site.key('revoked')}".split()
    wait_for("a new subscription fails", lambda: "will get no copy" in site.bank.claviger(*again, check=False).stderr)
    site.await_subscription("kept", lambda row: row["lastError"] is None)


def test_a_restore_of_the_owner_interrupts_its_publications_and_other_material_halts_a_copy(own_partners):
    shop = own_partners.shop
    prepare_backups(shop, "eu")
    site = PublicationSite(own_partners)
    sealed = {name: site.share(name) for name in ("same", "forked")}
    assert re.search(r" live +use ", site.subscriber("subscription list dr").text)
    site.create("later")
    back_up(shop)
    site.publish("later")
    site.subscribe("later")
    site.owner(f"key rotate {site.key('forked')}")
    wait_for("version 2 encrypts", lambda: shop.json("key", "show", site.key("forked"))["primaryVersion"] == 2)
    lost_version = site.seal("forked")
    site.await_publication("later", lambda row: row["confirmedVersions"] == [1])
    site.owner("audit export eu --jurisdiction EU --file eu.jsonl")

    lose(shop, *SHOP_NODES)
    assert site.opens("forked", lost_version)
    shop.claviger("local", "up", "--topology", "topology.yaml", "--timeout", str(PATIENCE_SECONDS))
    restored = shop.claviger(*release(shop, SHOP_NODES[0]), "--audit", "eu.jsonl", "--yes")

    lines = [line for line in (restored.text + restored.stderr).splitlines() if site.key("later") in line]
    assert any("delivered versions [1]" in line and "THE PARTNER MAY HAVE A COPY" in line for line in lines)
    assert {row["key"]: row["state"] for row in shop.json("publication", "list", "eu")} == {
        site.key("forked"): "interrupted",
        site.key("same"): "interrupted",
    }
    site.await_subscription("same", lambda row: row["state"] == "unpublished")
    assert site.opens("same", sealed["same"])

    site.owner(f"key rotate {site.key('forked')}")
    for name in sealed:
        site.publish(name)
    site.await_subscription("same", lambda row: row["state"] == "live")
    site.await_subscription("forked", lambda row: row["state"] == "diverged")
    site.await_publication("forked", lambda row: row["state"] == "diverged")
    assert site.publication("same")["state"] == "active"
    again = f"subscription create {site.copy('forked')} --partner shop --from {site.key('forked')}"
    assert re.search("Re-encrypt their data .* Only then remove the subscription", refusal(site.bank, again))
    assert "must re-encrypt its data" in site.owner("publication list eu").text
    wait_for("the doctor warns", lambda: "has other versions of 1 key" in shop.claviger("doctor", check=False).text)
    reported = {row["key"]: row["state"] for row in shop.json("report", "residency", "eu")["publications"]}
    assert reported == {site.key("forked"): "diverged", site.key("same"): "active"}
    assert "has diverged, and takes no new version" in site.owner(f"key rotate {site.key('forked')}").stderr
    assert site.subscriber(f"decrypt {site.copy('forked')}", stdin=lost_version).stdout == SECRET
    assert "versions differ from the owner's" in refusal(site.bank, f"encrypt {site.copy('forked')}", stdin=SECRET)


def test_a_restore_of_the_subscriber_gives_a_receipt_the_date_of_its_second_wipe(own_partners):
    shop, bank = own_partners.shop, own_partners.bank
    prepare_backups(bank, "dr")
    site = PublicationSite(own_partners)
    site.share("gone")
    back_up(bank, "dr")
    site.owner(f"key schedule-destroy {site.key('gone')} --even-if-used")
    site.approved(f"key destroy {site.key('gone')} --even-if-used")

    def declared() -> str:
        return shop.json("key", "receipt", site.key("gone"))["partners"][0]["goneFromStoresSince"] or ""

    first = wait_for("the bank has declared its wipe", declared)
    lose(bank, *BANK_NODES)
    bank.claviger("local", "up", "--topology", "topology.yaml", "--timeout", str(PATIENCE_SECONDS))
    bank.claviger(*release(bank, BANK_NODES[0], "dr"), "--yes")

    # The line stays open for as long as the bank's own receipt waits for its lost disks.
    wait_for("the receipt is open again", lambda: not declared())
    for node in BANK_NODES:
        site.subscriber(f"placement attest-wipe dr {node} --incarnation 65535")
    assert wait_for("the bank has declared its second wipe", declared) > first
    assert declared() == bank.json("key", "receipt", site.copy("gone"))["goneFromStoresSince"]


def test_a_redo_keeps_a_removed_copy_away_and_the_removal_of_a_partner_names_what_is_left(own_partners):
    shop, bank = own_partners.shop, own_partners.bank
    prepare_backups(bank, "dr")
    site = PublicationSite(own_partners)
    sealed = {name: site.share(name) for name in ("removed", "disabled")}
    back_up(bank, "dr")
    site.subscriber(f"subscription remove {site.copy('removed')} --even-if-used")
    site.subscriber(f"key disable {site.copy('disabled')}")
    site.subscriber("audit export dr --jurisdiction EU --file dr.jsonl")

    lose(bank, *BANK_NODES)
    bank.claviger("local", "up", "--topology", "topology.yaml", "--timeout", str(PATIENCE_SECONDS))
    restored = bank.claviger(*release(bank, BANK_NODES[0], "dr"), "--redo", "--audit", "dr.jsonl", "--yes")

    assert "NOT REPEATED" not in restored.stderr
    assert site.await_subscription("disabled", lambda row: row["state"] == "live")["disabledHere"]
    row = site.subscriptions()["removed"]
    assert (row["state"], row["versions"]) == ("removed", [])
    assert "is removed" in refusal(bank, f"decrypt {site.copy('removed')}", stdin=sealed["removed"])

    assert "the copies of 1 key from shop stop" in bank.claviger("partner", "remove", "dr", "shop").stderr
    wait_for("the doctor warns", lambda: "partner shop: was removed" in bank.claviger("doctor", check=False).text)
    warnings = shop.claviger("partner", "remove", "eu", "bank").stderr
    assert "bank may still have 2 keys" in warnings and "can pull 2 keys without a new approval" in warnings
    assert site.publication("disabled")["state"] == "partner removed"
    added = site.approved(f"partner add eu bank {own_partners.bank_file} --operated-under EU")
    assert "earlier publications let bank pull 2 keys again" in added.stderr
    again = f"subscription create {site.copy('disabled')} --partner shop --from {site.key('disabled')}"
    bank.claviger("partner", "add", "dr", "shop", str(own_partners.shop_file), "--operated-under", "EU")
    shop.claviger("partner", "remove", "eu", "bank")
    wait_for("a live copy warns of its pulls", lambda: "WARNING" in bank.claviger(*again.split()).stderr)
