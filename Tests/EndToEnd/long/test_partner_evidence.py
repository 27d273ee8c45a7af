"""Receipts, reports, the doctor and the console show what partners were given, and mark what is only their word."""

import json
from collections.abc import Iterator
from typing import Any

import pytest
from console_pages import column
from evidence import FORMATS, Page, csv_table
from grpc_calls import issue_identity
from partner_site import BANK_NODES
from printing import PAPERS, needs_printing, tables_cut_in_print
from publication_site import PublicationSite

from local_federation import Federation, wait_for

DECLARED = "declared by the partner"


@pytest.fixture(scope="module")
def site(module_partners) -> Iterator[PublicationSite]:
    """The bank has the key `kept`. It had `gone`, which is destroyed on both sides, and never had `private`."""
    site = PublicationSite(module_partners)
    for name in ("kept", "gone"):
        site.share(name, "--action decrypt --lease 1h")
    site.create("private")
    for name in ("gone", "private"):
        destroy(site, name)
    wait_for("the receipt is complete", lambda: receipt(site, "gone")["goneFromBackupsFrom"])
    yield site
    site.close()


def destroy(site: PublicationSite, name: str) -> None:
    site.owner(f"key schedule-destroy {site.key(name)} --even-if-used")
    site.approved(f"key destroy {site.key(name)} --even-if-used")


def receipt(site: PublicationSite, name: str, options: str = "--output json") -> Any:
    return json.loads(site.owner(f"key receipt {site.key(name)} {options}").stdout)


def residency(site: PublicationSite) -> Any:
    return site.shop.json("report", "residency", "eu", "--tenant", site.tenant)


def partner_checks(report: Any) -> dict[str, list[str]]:
    return {row["check"]: row["examples"] for row in report["findings"] if row["check"].startswith("partner")}


def findings(federation: Federation, *options: str) -> list[tuple[str, str]]:
    found = json.loads(federation.claviger("doctor", "--output", "json", *options, check=False).stdout)["findings"]
    return [(row["severity"], row["text"]) for row in found if row["check"] == "partner"]


def test_a_receipt_has_the_dates_of_the_partners_own_receipt_and_says_whose_word_they_are(site):
    own = receipt(site, "gone")
    theirs = site.bank.json("key", "receipt", site.copy("gone"))
    (line,) = own["partners"]
    assert (line["partner"], line["trustDomain"], line["attestedBy"]) == ("bank", "bank.example", None)
    for date, own_date in [
        ("goneFromStoresSince", "goneFromOwnStoresSince"),
        ("goneFromBackupsFrom", "goneFromOwnBackupsFrom"),
    ]:
        assert line[date] == theirs[date]
        assert own[date] == max(own[own_date], theirs[date])
    assert (own["published"], own["copyOf"]) == ("yes", None)
    assert (theirs["copyFrom"], theirs["copyOf"], theirs["partners"]) == ("shop", site.key("gone"), [])
    assert f"{line['goneFromStoresSince']}, as {DECLARED}" in site.owner(f"key receipt {site.key('gone')}").text

    documents = {name: site.owner(f"key receipt {site.key('gone')} --format {name}").text for name in FORMATS}
    for document in documents.values():
        assert "the wipe at partner bank is only the partner's own word" in document.replace("&#39;", "'")
        assert "never exported" not in document
    assert [row["wipe"] for row in csv_table(documents["csv"], "partners")] == [DECLARED]
    assert [row["Wipe"] for row in Page(documents["html"]).table("partners")] == [DECLARED]
    assert "the original is not covered" in site.subscriber(f"key receipt {site.copy('gone')} --format text").text

    assert (receipt(site, "private")["published"], receipt(site, "private")["partners"]) == ("no", [])
    assert "partner" not in site.owner(f"key receipt {site.key('private')}").text


def test_the_reports_of_both_sides_say_where_the_versions_are(site):
    report = residency(site)
    assert report["verdict"].endswith("2 versions given to partners")
    assert partner_checks(report) == {}
    assert {row["key"]: row["wipe"] for row in report["deliveries"]} == {
        site.key("gone"): DECLARED,
        site.key("kept"): "open",
    }
    assert [row["partners"] for row in report["keys"]] == [["to bank"], ["to bank"], []]
    (location,) = report["partnerLocations"]
    assert (location["declaredRegions"], location["operatedUnder"]) == (sorted(BANK_NODES), ["EU"])
    assert {(row["lease"], *row["actions"]) for row in report["publications"]} == {("1h", "decrypt")}
    assert "bank.example" in [row["trustDomain"] for row in site.shop.json("report", "access", "eu")["partners"]]

    theirs = site.bank.json("report", "residency", "dr", "--tenant", site.tenant)
    rows = [(row["copyOf"], row["state"], row["versions"]) for row in theirs["subscriptions"]]
    assert rows == [(site.key("gone"), "destroyed", 0), (site.key("kept"), "live", 1)]
    assert [row["partners"] for row in theirs["keys"]] == [["from shop"], ["from shop"]]


@needs_printing
@pytest.mark.parametrize("paper", PAPERS)
def test_the_tables_about_partners_fit_the_paper(site, paper, tmp_path):
    documents = [
        site.owner("report residency eu --format html"),
        site.owner("report access eu --format html"),
        site.owner(f"key receipt {site.key('gone')} --format html"),
        site.subscriber("report residency dr --format html"),
    ]
    for document in documents:
        assert tables_cut_in_print(site.shop, document.text, paper, tmp_path) == []


def test_an_auditor_of_another_tenant_and_a_workload_learn_nothing_of_partners(site):
    principal = f"spiffe://{site.shop.trust_domain}/workload/auditor"
    identity = ["--identity", str(issue_identity(site.shop, principal))]
    statement = {"id": "a", "effect": "allow", "principals": [principal], "actions": ["createReport"]}
    policy = {"statements": [statement | {"keys": {"tenant": "other"}}]}
    (site.shop.folder / "auditor.json").write_text(json.dumps(policy), encoding="utf-8")
    site.approved("policy put eu auditor auditor.json")
    for kind in ("residency", "access"):
        assert "bank.example" in site.owner(f"report {kind} eu").text
        assert "bank.example" not in site.shop.claviger("report", kind, "eu", *identity).text

    assert any(severity == "ok" and "renews its lease" in text for severity, text in findings(site.shop))
    assert any(severity == "ok" and "have a current lease" in text for severity, text in findings(site.bank))
    assert findings(site.shop, *identity) == [("note", "not checked: this requires the permission getPolicy in eu")]


def test_the_console_shows_partners_publications_and_copies(site, start_console, browser):
    browser.log_in(start_console(site.shop), "/partners?placement=eu")
    assert column(browser, 2, "Partners")[0] == "dr, under EU"
    browser.click("Publications", ".tabs a")
    assert site.key("kept") in column(browser, 1, "Publications")
    browser.find("[aria-label=Publications]", "Declared by the partner: 1")
    browser.find(".notice", "an AES key that decrypts can also encrypt")
    browser.click(site.key("gone"), "td a")
    browser.find("""[aria-label="Partners' wipes"]""", f"As {DECLARED}")
    browser.driver.back()
    browser.click(site.key("kept"), "td a")
    browser.find("h1", site.key("kept"))
    assert column(browser, 1, "Publications") == ["bank", "bank.example"]
    browser.click("Disable")
    browser.find("dialog .notice", "The copy at partner bank follows at its next pull")
    browser.click("Cancel")

    browser.log_in(start_console(site.bank), f"/keys?placement=dr&begins={site.tenant}")
    browser.find("[aria-label=Keys]", "copy from shop")
    browser.click("Partners", "nav a")
    browser.click("Subscriptions", ".tabs a")
    assert "live" in column(browser, 3, "Subscriptions")
    browser.click(site.copy("kept"), "td a")
    browser.find(".notice", f"This is a copy of {site.key('kept')}, from partner shop")
    assert "Rotate" not in browser.text(".page-header")


def test_the_doctor_of_a_subscriber_fails_while_the_owner_withholds_its_copy(site):
    add = f"partner add eu bank {site.partners.bank_file} --operated-under"
    site.approved(f"{add} US")
    site.await_subscription("kept", lambda row: row["state"] == "withheld")
    failure = "partner shop: its rule no longer allows this placement, so the copies of 1 key serve no requests"
    wait_for("the doctor fails", lambda: ("failure", failure) in findings(site.bank))
    site.approved(f"{add} EU")
    wait_for("the doctor is content", lambda: all(severity != "failure" for severity, _ in findings(site.bank)))


def test_the_evidence_stays_open_for_a_silent_partner_and_outlives_its_removal(own_partners):
    site = PublicationSite(own_partners)
    site.share("lost")
    site.share("kept")
    site.bank.kill(*BANK_NODES)
    destroy(site, "lost")
    wait_for("the shop has wiped the key", lambda: receipt(site, "lost")["goneFromOwnBackupsFrom"])
    found = receipt(site, "lost")
    assert [found[date] for date in ("unusableSince", "goneFromStoresSince", "goneFromBackupsFrom")] == [None] * 3
    assert (
        f"open; its lease ends {found['partners'][0]['leaseEnds']}"
        in site.owner(f"key receipt {site.key('lost')}").text
    )
    verdict = receipt(site, "lost", "--format json")["verdict"]
    assert "not every partner has reported its wipe; a copy may still exist at partner bank" in verdict
    assert partner_checks(residency(site)) == {"partnerNotWiped": [f"{site.key('lost')} at bank"]}

    site.approved(f"partner add eu bank {own_partners.bank_file} --operated-under US")
    report = residency(site)
    assert partner_checks(report)["partnerOutside"] == [f"{site.key(name)} at bank" for name in ("kept", "lost")]
    assert [row["operatedUnder"] for row in report["partnerLocations"]] == [["EU"], ["US"]]
    assert any(severity == "warning" and "forbidden jurisdiction" in text for severity, text in findings(site.shop))

    site.approved(f"partner attest-wipe eu bank --key {site.key('lost')}")
    assert receipt(site, "lost")["partners"][0]["attestedBy"] == site.shop.operator
    assert (
        "the wipe at partner bank is only attested by an operator" in receipt(site, "lost", "--format json")["verdict"]
    )

    site.owner(f"publication revoke {site.key('kept')} --partner bank")
    site.owner("partner remove eu bank")
    report = residency(site)
    assert [row["wipe"] for row in report["deliveries"]] == ["open", f"attested by {site.shop.operator}"]
    assert [row["trustDomain"] for row in report["partnerLocations"]] == ["bank.example"]
    assert partner_checks(report) == {"partnerNotWiped": [f"{site.key('kept')} at bank"]}
