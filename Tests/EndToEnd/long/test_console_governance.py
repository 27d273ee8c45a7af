"""The console's pages about access, approvals and health, in a browser."""

import hashlib

from console_pages import call_as_operator
from console_people import (
    MARKUP,
    PEOPLE,
    RIGHT_TO_LEFT_OVERRIDE,
    SHOP,
    SHOP_POLICY,
    issue_identity,
    open_request,
    policy_put,
)
from selenium.webdriver import Keys


def shown_text(browser, scope="main"):
    browser.find(f"{scope} .listing")
    return browser.script("return document.querySelector(arguments[0]).textContent", f"{scope} .listing")


def test_why_names_the_deciding_statement_and_leads_to_its_policy_as_text(anns, browser):
    browser.log_in(anns, "/access?view=why&principal=tenant/acme/user/shop")
    browser.find("[name=context]").send_keys("purpose=export")
    browser.find("[name=target]").send_keys("eu/acme/orders", Keys.ENTER)

    browser.find(".notice.bad", "Forbidden by shop/no-exports")
    assert browser.text(".command pre") == (
        f"claviger policy explain eu/acme/orders --principal {SHOP} --action decrypt --context=purpose=export"
    )
    browser.click("shop/no-exports", ".notice a")

    assert shown_text(browser) == SHOP_POLICY.replace(RIGHT_TO_LEFT_OVERRIDE, "\\u202e")
    assert browser.text("mark").strip() == "- id: no-exports"
    assert browser.all("main :is(img, b)") == []


def test_an_approver_signs_the_text_that_is_shown_and_the_used_request_is_listed_as_ended(governed, anns, browser):
    command = policy_put(governed, "bank", "marked", MARKUP)
    request = open_request(governed, *command)

    browser.log_in(anns, "/approvals?placement=bank")
    browser.click("marked", "td a")
    text = shown_text(browser)
    assert hashlib.sha256(text.encode()).hexdigest() == request
    assert "<b>bold</b>" in text
    assert text.isascii()
    browser.click("Approve…")
    assert shown_text(browser, "dialog") == text
    assert browser.text("dialog .command pre") == f"claviger approval approve bank {request} --key ann.key"
    assert browser.all(":is(main, dialog) :is(img, b)") == []
    assert governed.json("approval", "show", "bank", request)["approvedBy"] == []
    browser.click("Sign the approval")
    browser.find("main", "1 more approval is needed")
    assert governed.json("approval", "show", "bank", request)["approvedBy"] == [f"{PEOPLE}/ann"]

    governed.claviger("approval", "approve", "bank", request, "--key", "bob.key", "--yes")
    governed.claviger(*command)
    browser.wait_for(
        "the use is on record",
        lambda: any(
            (record["step"]["kind"], record["step"]["request"]) == ("use", request)
            for record in anns.call("approvals/history", placement="bank")["result"]["records"]
        ),
    )
    browser.click("Ended")
    row = browser.find("tr", request[:12]).text
    assert all(words in row for words in ("Carried out", "approved by operator/ann", "approved by operator/bob"))


def test_a_user_with_rights_in_one_tenant_is_told_so_and_sees_no_other_tenant(governed, start_console, browser):
    shops = start_console(governed, "--identity", issue_identity(governed, SHOP))
    browser.log_in(shops, "/access?view=why&target=eu/acme/orders&action=encrypt")
    browser.find(".notice.good", "Allowed by shop/till")
    assert "rival" not in browser.text("body")

    for path, words in [
        ("/access?placement=eu", "You may not read the policies of eu"),
        ("/access?placement=eu&view=credentials", "You may not list the credentials of eu"),
        ("/approvals?placement=bank", "You may not see the requests of bank"),
        ("/health?view=turnover", "No policy allows this to you"),
    ]:
        browser.driver.get(shops.origin + path)
        browser.find("main .lock", words)
        assert "rival" not in browser.text("body")
        assert browser.all("main .bad") == []
    browser.click("Findings", ".tabs a")
    browser.find("[data-check=backup] summary", "not known")
    assert "rival" not in browser.text("body")
    assert shops.call("approvals/history", placement="bank")["error"]["code"] == "permissionDenied"


def test_another_jurisdiction_gets_nothing_of_a_placements_contents(governed, anns, start_console):
    abroad = start_console(governed, "--jurisdiction", "US", "--key", "ann.key")

    for route, fields in {
        "access/policies": {"placement": "eu"},
        "access/policy": {"placement": "eu", "name": "shop"},
        "access/credentials": {"scope": "eu"},
        "access/logins": {"scope": "eu/acme"},
        "access/login": {"scope": "eu/acme", "name": "apps"},
        "access/bindings": {"placement": "eu"},
        "access/explain": {"target": "eu/acme/orders", "principal": SHOP, "action": "encrypt"},
        "approvals/list": {"placement": "bank"},
        "approvals/show": {"placement": "bank", "id": "0" * 64},
        "approvals/vote": {"placement": "bank", "digest": "0" * 64, "verdict": "approve"},
        "approvals/history": {"placement": "bank"},
    }.items():
        assert abroad.call(route, **fields)["error"]["code"] == "sovereigntyViolation", route
    for route in ("health/backups", "health/turnover"):
        assert abroad.call(route, placements=["eu"])["result"][0]["error"]["code"] == "sovereigntyViolation"

    def checks_of_placements(console):
        return {one["check"] for one in console.call("health/doctor")["result"]["findings"] if "placement" in one}

    assert {"backup", "export"} <= checks_of_placements(anns)
    assert checks_of_placements(abroad) - {"node"} == {"serving"}


def test_a_node_leaves_the_contents_of_closed_placements_out_of_its_status(governed):
    def checks(*jurisdictions):
        findings = call_as_operator(governed, "NodeStatus", jurisdictions=jurisdictions).health.findings
        assert any(not finding.placement for finding in findings)
        return {finding.check for finding in findings if finding.placement} - {"node"}

    assert checks() == checks("EU") >= {"backup", "export", "restore", "serving"}
    assert checks("US") == checks("EU", "US") == {"serving"}
