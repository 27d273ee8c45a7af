"""The console's pages with many keys, over time, and while holders are away. CONSOLE_KEYS sets the number of keys."""

import os
import time

import pytest
from console_pages import column, create_keys, events, result, search
from grpc_calls import search as search_audit

KEYS = int(os.environ.get("CONSOLE_KEYS", "100000"))
COUNT_CALLS = "return performance.getEntriesByType('resource').filter(({name}) => name.includes('/api/audit/')).length"
# Resolves to the milliseconds from a click until the table has the key.
TIME_CLICK = """
const [control, name] = arguments;
const began = performance.now();
control.click();
return new Promise((resolve) => {
  const look = () => {
    const isThere = [...document.querySelectorAll("tbody a")].some((link) => link.textContent === name);
    if (isThere) resolve(performance.now() - began);
    else setTimeout(look, 5);
  };
  setTimeout(look);
});
"""


@pytest.mark.timed
def test_a_page_of_many_keys_takes_less_than_a_second(federation, start_console, browser):
    federation.allow(placement="eu", tenant="acme", actions=["manage", "read"])
    names = [f"acme/customer-{number:07}" for number in range(KEYS)]
    for start in range(0, KEYS, 20_000):
        create_keys(federation, [f"eu/{name}" for name in names[start : start + 20_000]], "--tag=team=shop")
    browser.log_in(start_console(federation), "/map")

    def timed(label: str, name: str, **values: str) -> float:
        for field, value in values.items():
            browser.script("arguments[0].value = arguments[1]", browser.find(f"[name={field}]"), value)
        return float(browser.script(TIME_CLICK, browser.find("button, nav a", label), name))

    times = {
        "first page": timed("Keys", names[0]),
        "next page": timed("Next", names[50]),
        "beginning of the last name": timed("Search", names[-1], begins=names[-1][:-1]),
        "part of many names": timed("Search", names[1000], begins="", contains="-0001"),
    }
    # This search must look at every key. Its pages show its progress, so only its outcome is asserted.
    whole = timed("Search", names[-1], contains=names[-1][-8:])
    print(f"{KEYS} keys, in milliseconds: {times}, and {whole:.0f} for a part of the last name")
    assert max(times.values()) < 1000, times
    assert column(browser, 1, "Keys") == [names[-1]]


def test_pages_say_what_they_lack_while_holders_are_away(federation, start_console, browser):
    federation.allow(placement="eu", tenant="acme", actions=["manage", "read"])
    federation.claviger("key", "create", "eu/acme/orders")
    console = start_console(federation)
    browser.log_in(console, "/audit?placement=eu&view=verify")
    browser.click("Verify now")
    browser.find(".notice", "Every holder's log matches its signed heads")
    assert column(browser, 2, "Verdicts") == ["Intact"] * 3

    browser.click("Follow")
    browser.find("[role=status]", "Following")
    # An idle follower must not keep the log growing.
    time.sleep(2)
    reads = len(search_audit(federation, "eu", "--action=readAudit"))
    time.sleep(3)
    assert len(search_audit(federation, "eu", "--action=readAudit")) <= reads + 3

    federation.kill("eu-north")
    browser.find(".gaps", "records of eu-north are missing")
    browser.click("Search")
    search(browser, action="createKey")
    assert column(browser, 3, "Audit records") == ["eu/acme/orders"]
    assert "records of eu-north are missing" in browser.text(".gaps")
    browser.click("Verify")
    browser.click("Verify now")
    browser.find(".notice", "Incomplete: eu-north could not be examined")

    federation.kill("eu-central")
    browser.log_in(console, "/keys?key=eu/acme/orders")
    browser.find(".notice", "No quorum has confirmed this")


def test_a_search_shows_one_holders_records_although_the_others_have_none(federation, start_console):
    federation.allow(placement="eu", tenant="acme", actions=["manage", "read"])
    create_keys(federation, [f"eu/acme/k{number}" for number in range(2500)])
    federation.claviger("key", "usage", "eu/acme/k7")
    console = start_console(federation)
    fields = {"placement": "eu", "conditions": ["--action=getKeyUsage"], "limit": 1}

    step = result(console, "audit/search", **fields)

    assert {event["keyName"] for event in events(step)} == {"k7"}
    while places := step.get("next"):
        step = result(console, "audit/search", **fields, places=places)
        assert {event["keyName"] for event in events(step)} <= {"k7"}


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
