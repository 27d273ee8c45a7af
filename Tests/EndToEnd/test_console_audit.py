"""The console's audit page."""

import time

from console_pages import MARKUP, assert_no_markup, column, create_keys, events, result, search
from grpc_calls import search as search_audit

from local_federation import wait_for

COUNT_CALLS = "return performance.getEntriesByType('resource').filter(({name}) => name.includes('/api/audit/')).length"


def test_the_steps_of_a_search_have_each_record_once_and_the_newest_first(shared_federation, tenant, console):
    conditions = [f"--tenant={tenant.removeprefix('eu/')}", "--action=createKey,getKeyUsage"]
    for number in range(12):
        result(console, "keys/create", key=f"{tenant}/k{number}")
        result(console, "keys/usage", key=f"{tenant}/k{number}")

    def complete() -> list[tuple[str, int]] | None:
        records = search_audit(shared_federation, "eu", *conditions)
        holders = {record["log"] for record in records if (record["action"], record["keyName"]) == ("createKey", "k11")}
        return sorted((record["log"], record["sequence"]) for record in records) if len(holders) == 3 else None

    expected = wait_for("every holder has the last change", complete)
    steps = [result(console, "audit/search", placement="eu", conditions=conditions, limit=3)]
    while places := steps[-1].get("next"):
        steps.append(result(console, "audit/search", placement="eu", conditions=conditions, limit=3, places=places))

    found = [event for step in steps for event in events(step)]
    assert len(steps) > 4
    assert sorted((place["log"], place["sequence"]) for event in found for place in event["records"]) == expected
    created = [event["keyName"] for event in found if event["action"] == "createKey"]
    assert created == [f"k{number}" for number in reversed(range(12))]


def test_conditions_find_a_record_whose_markup_stays_text(shared_federation, tenant, console, browser):
    key = f"{tenant}/k"
    shared_federation.claviger("key", "create", key)
    shared_federation.claviger("key", "deactivate", key, f"--reason={MARKUP}")

    browser.log_in(console, "/audit?placement=eu&action=deactivate")
    assert "deactivateKey" in browser.find(".error", "--action").text
    search(browser, action="createKey, deactivateKey", tenant=tenant.removeprefix("eu/"), since="1h")
    assert column(browser, 2, "Audit records") == ["deactivateKey", "createKey"]
    assert MARKUP in column(browser, 6, "Audit records")[0]
    assert "audit search eu --events --since=1h --action=createKey --action=deactivateKey" in browser.text(".command")
    browser.find("tbody button").click()
    assert MARKUP in browser.find("dialog .facts", key).text
    assert_no_markup(browser)


def test_following_is_bounded_and_ends_with_its_page(shared_federation, tenant, console, browser):
    browser.log_in(console, f"/audit?placement=eu&view=follow&action=createKey&tenant={tenant.removeprefix('eu/')}")
    browser.find(".state", "Waiting for records")
    create_keys(shared_federation, [f"{tenant}/k{number}" for number in range(220)])
    shared_federation.claviger("key", "create", f"{tenant}/last")

    browser.find("tbody tr:first-child", f"{tenant}/last")
    names = column(browser, 3, "Audit records")
    assert len(names) == len(set(names)) == 200

    browser.click("Verify", ".tabs a")
    browser.find(".state", "Not verified yet")
    calls = browser.script(COUNT_CALLS)
    # Following would ask twice in this time. A call that was under way may still be counted.
    time.sleep(2.5)
    assert browser.script(COUNT_CALLS) <= calls + 1
