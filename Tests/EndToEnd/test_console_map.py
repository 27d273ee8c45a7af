"""The console's map of a real federation, in a browser."""

import json

import pytest
from conftest import start
from console_sites import EU_AND_ONE_MORE, allow_drills, cell, shown_leader, wait_until_well, write_topology
from selenium.webdriver import ActionChains, Keys

from local_console import Console

EU = ["eu-west", "eu-central", "eu-north"]


@pytest.fixture(scope="module")
def site(programs, request, tmp_path_factory):
    return start(programs, write_topology(tmp_path_factory.mktemp("map"), EU_AND_ONE_MORE, {"eu": "EU"}), request)


@pytest.fixture(scope="module")
def own_console(site):
    with Console(site) as console:
        yield console


@pytest.fixture
def page(own_console, browser):
    browser.log_in(own_console)
    wait_until_well(browser)
    return browser


def watch(console, frames):
    revision = 0
    for _ in range(frames):
        revision = console.call("map", after=revision)["result"]["revision"]


def test_the_map_shows_where_a_placement_is_and_may_not_be(page):
    assert page.text(".jurisdiction").split() == ["EU", "US"]
    assert page.text("button[data-region=eu-central]").split("\n")[:2] == ["eu-central", "gcp"]
    assert shown_leader(page, "eu") in EU
    page.find(cell("eu", "eu-north"), "lag 0")
    page.find(cell("eu", "us-east") + ".forbidden", "holds nothing")
    page.find(cell("directory", "us-east"), "learner")
    page.find("[data-row=eu] .verdict", "any region or cloud")
    assert len(page.all("td.forbidden")) == 1


def test_neither_the_map_nor_its_data_has_a_tenants_names(site, own_console, page):
    site.allow(placement="eu", tenant="hushed-tenant", actions=["manage", "secrets"])
    site.claviger("key", "create", "eu/hushed-tenant/hushed-key", "hushed-tag=hushed-value")
    site.claviger("secret", "put", "eu/hushed-tenant/secret/hushed-path", "hushed-field=hushed-value")
    watch(own_console, frames=3)

    frame = json.dumps(own_console.call("map")["result"])
    page.driver.refresh()
    wait_until_well(page)

    for shown in (frame, page.driver.page_source):
        assert "eu-west" in shown
        assert "hushed" not in shown


def test_the_pointer_and_the_keyboard_show_what_a_loss_would_do(page):
    ActionChains(page.driver).move_to_element(page.find("button[data-region=us-east]")).perform()
    page.find(".effect", "If us-east failed now, every placement would keep its quorum")
    page.find("[data-row=eu] .verdict", "not affected")

    page.find("button[data-region=eu-west]").send_keys(Keys.TAB)
    page.find("thead .verdict", "If eu-central fails")
    page.find("[data-row=eu] .verdict", "2 of 3 voters left")
    assert page.driver.switch_to.active_element.get_attribute("data-region") == "eu-central"


def test_a_narrow_window_scrolls_the_map_and_not_the_page(page):
    page.set_window(width=380, dark=True)

    assert page.script("return document.documentElement.scrollWidth <= innerWidth")


def test_watching_leaves_no_audit_records_and_a_user_without_the_right_gets_a_limited_map(
    site, own_console, start_console, browser
):
    identity = str(site.folder / "shop")
    user = "spiffe://claviger.local/tenant/acme/user/shop"
    site.claviger("ca", "issue", "--ca", str(site.directory / "ca"), "--uri", user, "--out", identity)
    statement = {"id": "blind", "effect": "forbid", "principals": [user], "actions": ["readCluster"]}
    (site.folder / "blind.yaml").write_text(json.dumps({"statements": [statement]}), encoding="utf-8")
    site.claviger("federation", "policy", "put", "blind", "blind.yaml")
    limited = start_console(site, "--identity", identity)

    def records():
        nodes = [f"--node={node}" for node in EU_AND_ONE_MORE]
        lines = site.claviger("audit", "search", *nodes).text.splitlines()
        return {line for line in lines if "spiffe://" in line and "/node/" not in line and "readAudit" not in line}

    before = records()
    browser.log_in(limited)
    browser.find(".summary", "The map is limited by your rights")
    browser.find(cell("eu", "eu-west"), "state not shown")
    browser.find(cell("eu", "us-east"), "no report")
    watch(own_console, frames=3)

    # A record of the policy can still reach a node meanwhile.
    assert before
    assert [line for line in records() - before if "blind" not in line and "audit.detail" not in line] == []


def test_a_console_in_another_jurisdiction_sends_no_call_about_the_placement(site, start_console, browser):
    allow_drills(site)
    abroad = start_console(site, "--jurisdiction", "US")

    browser.log_in(abroad)
    browser.find("[data-row=eu] .subject", "closed")
    wait_until_well(browser)
    refusal = abroad.call("drill/start", region="eu-west")["error"]["message"]

    assert "placement eu allows only EU, and this machine is under US" in refusal
    # Audit records are asked of one named node, and not of any holder.
    assert abroad.call("audit/search", placement="eu")["error"]["message"] in refusal
    assert [placement["isOpen"] for placement in abroad.call("placements")["result"]] == [False]
    browser.click("Health", "nav a")
    browser.find(".notice", "Not allowed in this jurisdiction: eu")
    assert browser.all(".notice.good") == []


def test_a_drill_asks_first_and_shows_its_progress_and_result(site, own_console, page):
    allow_drills(site)
    page.click("eu-north")
    page.click("Drill eu-north")
    for name, seconds in (("hold", "2"), ("around", "1")):
        page.find(f"[name={name}]").send_keys(Keys.CONTROL, "a", Keys.NULL, seconds)
    assert page.text("dialog pre") == "claviger drill region-loss --region eu-north --hold 2s --around 1s"
    assert "drill" not in own_console.call("map")["result"]

    page.click("Start the drill")

    page.find(".drill", "Soft drill of eu-north")
    page.find(".drill", "0 lost")
    assert "crypto from eu-north" in page.text(".drill table")
    assert "eu-north" in own_console.call("drill/report")["result"]


def test_the_map_follows_a_failover_and_a_new_login_works_without_a_quorum(site, start_console, page):
    page.script("window.notReloaded = true")
    leader = shown_leader(page, "eu")
    site.kill(leader)

    page.find(f"button[data-region={leader}]", "no answer")
    successor = shown_leader(page, "eu", other_than=leader)
    page.find(".events", f"Node {leader} does not answer")
    page.find(".events", f"Placement eu is led by {successor}")
    page.find(cell("eu", leader) + " .unheard", "heard")
    page.find("[data-row=eu] .verdict", "no further loss")
    assert page.script("return window.notReloaded")

    site.kill(successor)
    page.log_in(start_console(site))
    page.find("[data-row=eu] .subject", "no quorum")
    page.find(".summary", "There is no quorum in eu and the directory")
    page.find(".summary", "Next step for eu: bring back")
    assert page.all(".leader") == []

    # This console knows only a node that is away.
    page.log_in(start_console(site, "--endpoint", site.endpoints()[leader]))
    page.find(".summary", "No node describes the federation")
    site.start(leader, successor)
    wait_until_well(page)
