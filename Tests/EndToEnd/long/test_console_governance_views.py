"""Further views of the console's pages about access, approvals and health."""

import json

from console_people import (
    APPROLE,
    MARKUP,
    PEOPLE,
    SHOP,
    issue_identity,
    open_request,
    policy_put,
    write,
)
from selenium.webdriver import Keys

from local_federation import wait_for


def test_credentials_and_login_methods_are_shown_without_secrets(governed, anns, browser):
    key = governed.json("credential", "create", "eu/acme", "shop")
    token = governed.json("credential", "create", "eu/rival", "batch", "--vault")
    governed.claviger("login", "put", "eu/acme", "apps", write(governed, "approle.yaml", APPROLE))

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


def test_kmip_bindings_say_whose_key_material_can_leave(governed, anns, browser):
    bind = ["kmip", "bind", "eu", "--tenant", "acme", "--principal"]
    governed.claviger(*bind, "spiffe://claviger.local/workload/array", "array", "--releasable", "--jurisdiction", "EU")
    governed.claviger(*bind, "spiffe://claviger.local/workload/bao", "bao")

    browser.log_in(anns, "/access?view=kmip&placement=eu")
    assert "releasable" in browser.find("tr", "array").text
    assert "never leaves" in browser.find("tr", "bao").text


def test_a_text_that_differs_from_the_request_is_not_signed(governed, anns, browser):
    request = open_request(governed, *policy_put(governed, "bank", "altered", "plain"))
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
    assert governed.json("approval", "show", "bank", request)["state"] == "pending"

    browser.click("Cancel")
    browser.click("Reject…")
    browser.click("Sign the rejection")
    browser.find("main .badge", "Rejected")
    assert governed.json("approval", "show", "bank", request)["rejectedBy"] == [f"{PEOPLE}/ann"]


def test_a_console_without_a_key_signs_nothing_and_says_how(governed, start_console, browser):
    request = open_request(governed, *policy_put(governed, "bank", "unsigned", "plain"))
    keyless = start_console(governed)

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


def test_a_user_who_may_not_ask_nodes_is_told_so_and_sees_no_failure(governed, start_console, browser):
    statement = {"id": "blind", "effect": "forbid", "principals": [SHOP], "actions": ["readCluster"]}
    file = write(governed, "blind.json", json.dumps({"statements": [statement]}))
    governed.claviger("federation", "policy", "put", "blind", file)
    shops = start_console(governed, "--identity", issue_identity(governed, SHOP))
    wait_for("every node has the policy", lambda: shops.call("health/doctor")["result"]["nodes"] == [])

    browser.log_in(shops, "/health")

    browser.find(".notice.lock", "You may not ask the nodes about their health")
    assert browser.all("main .bad") == []


def test_an_action_of_the_federation_leads_to_the_federations_policy(governed, anns, browser):
    statement = {"id": "moves", "effect": "allow", "principals": [SHOP], "actions": ["transferLeadership"]}
    file = write(governed, "deputy.json", json.dumps({"statements": [statement]}))
    governed.claviger("federation", "policy", "put", "deputy", file)

    browser.log_in(anns, f"/access?view=why&principal={SHOP}&action=transferLeadership&target=eu")
    browser.click("deputy/moves", ".notice a")

    browser.find(".facts", "the federation")
    browser.find("mark", '"id": "moves"')
