"""Further views of the console's pages about access, approvals and health."""

import json

import pytest
from conftest import start
from console_people import (
    APPROLE,
    MARKUP,
    PEOPLE,
    SHOP,
    govern,
    issue_identity,
    open_request,
    policy_put,
    two_placements,
    write,
)
from selenium.webdriver import Keys

from local_console import Console
from local_federation import wait_for


@pytest.fixture(scope="module")
def site(programs, request, tmp_path_factory):
    return govern(start(programs, two_placements(tmp_path_factory.mktemp("governance")), request))


@pytest.fixture(scope="module")
def anns(site):
    with Console(site, "--key", "ann.key") as console:
        yield console


def test_credentials_and_login_methods_are_shown_without_secrets(site, anns, browser):
    key = site.json("credential", "create", "eu/acme", "shop")
    token = site.json("credential", "create", "eu/rival", "batch", "--vault")
    site.claviger("login", "put", "eu/acme", "apps", write(site, "approle.yaml", APPROLE))

    browser.log_in(anns, "/access?view=credentials&placement=eu")
    browser.find("tr", key["accessKeyID"])
    assert "Vault token" in browser.find("tr", token["accessKeyID"]).text
    answer = json.dumps(anns.call("access/credentials", scope="eu"))
    assert key["secretAccessKey"] not in answer
    assert token["token"] not in answer

    browser.click("Login methods")
    browser.find("form:not(:has([name=user])) [name=tenant]").send_keys("acme", Keys.ENTER)
    browser.click("apps", "td a")
    browser.find("td", "spiffe://claviger.local/tenant/acme/role/web")
    assert MARKUP in browser.text(".facts")
    assert browser.all("main :is(img, b)") == []


def test_a_text_that_differs_from_the_request_is_not_signed(site, anns, browser):
    request = open_request(site, *policy_put(site, "bank", "altered", "plain"))
    browser.log_in(anns, f"/approvals?placement=bank&request={request}")
    browser.click("Reject…")

    browser.script("document.querySelector('dialog .listing').lastChild.remove()")
    browser.click("Sign the rejection")

    browser.find("dialog .error")
    assert (
        "approve or reject"
        in anns.call("approvals/vote", placement="bank", digest=request, verdict="yes")["error"]["message"]
    )
    assert (
        "64 hexadecimal digits"
        in anns.call("approvals/vote", placement="bank", digest="ab", verdict="reject")["error"]["message"]
    )
    assert site.json("approval", "show", "bank", request)["state"] == "pending"

    browser.click("Cancel")
    browser.click("Reject…")
    browser.click("Sign the rejection")
    browser.find("main .badge", "Rejected")
    assert site.json("approval", "show", "bank", request)["rejectedBy"] == [f"{PEOPLE}/ann"]


def test_a_console_without_a_key_signs_nothing_and_says_how(site, start_console, browser):
    request = open_request(site, *policy_put(site, "bank", "unsigned", "plain"))
    keyless = start_console(site)

    browser.log_in(keyless, f"/approvals?placement=bank&request={request}")

    browser.find(".command", f"claviger approval approve bank {request} --key FILE")
    assert "Approve…" not in browser.text()
    assert (
        "--key"
        in keyless.call("approvals/vote", placement="bank", digest=request, verdict="approve")["error"]["message"]
    )


def test_health_shows_the_doctors_next_steps_and_fits_a_narrow_window(anns, browser):
    browser.set_window(width=380, dark=True)
    browser.log_in(anns, "/health")

    for view, selector, words in [
        ("Findings", ".steps .next", "claviger backup init bank"),
        ("Backups", "[data-placement=eu]", "no backups are configured"),
        ("Seals", "tr", "3 of 3 would unseal"),
        ("Turnover", "[data-placement=bank]", "1d"),
    ]:
        if view != "Findings":
            browser.click(view, ".tabs a")
        browser.wait_for(f"{view} has {words}", lambda place=selector, part=words: part in browser.text(place))
        assert browser.script("return document.documentElement.scrollWidth <= innerWidth"), view


def test_a_user_who_may_not_ask_nodes_is_told_so_and_sees_no_failure(site, start_console, browser):
    statement = {"id": "blind", "effect": "forbid", "principals": [SHOP], "actions": ["readCluster"]}
    file = write(site, "blind.json", json.dumps({"statements": [statement]}))
    site.claviger("federation", "policy", "put", "blind", file)
    shops = start_console(site, "--identity", issue_identity(site, SHOP))
    wait_for("every node has the policy", lambda: shops.call("health/doctor")["result"]["nodes"] == [])

    browser.log_in(shops, "/health")

    browser.find(".notice.lock", "You may not ask the nodes about their health")
    assert browser.all("main .bad") == []


def test_an_action_of_the_federation_leads_to_the_federations_policy(site, anns, browser):
    statement = {"id": "moves", "effect": "allow", "principals": [SHOP], "actions": ["transferLeadership"]}
    file = write(site, "deputy.json", json.dumps({"statements": [statement]}))
    site.claviger("federation", "policy", "put", "deputy", file)

    browser.log_in(anns, f"/access?view=why&principal={SHOP}&action=transferLeadership&target=eu")
    browser.click("deputy/moves", ".notice a")

    browser.find(".facts", "the federation")
    browser.find("mark", '"id": "moves"')
