"""The console's pages about secrets."""

import json
import secrets
from urllib.parse import urlencode

import pytest
from console_pages import MARKUP, assert_no_markup, call_as_operator, column, result, search
from grpc_calls import search as search_audit


@pytest.fixture
def name(shared_federation) -> str:
    """A new tenant of `eu`, with whose secrets the operator may do everything."""
    name = f"tenant-{secrets.token_hex(4)}"
    shared_federation.allow(placement="eu", tenant=name, actions=["secrets", "manageMounts", "scheduleSecret"])
    return name


def test_a_value_is_read_only_on_a_click(shared_federation, name, console, browser):
    secret = f"eu/{name}/secret/shop/db"
    old, value = secrets.token_hex(8), secrets.token_hex(8)
    for password in (old, value):
        shared_federation.claviger("secret", "put", secret, f"password={password}", f"note={MARKUP}")

    def reads() -> list[str]:
        found = search_audit(shared_federation, "eu", f"--tenant={name}", "--action=readSecret")
        return [record["log"] for record in found]

    def everything() -> str:
        source = "JSON.stringify([location.href, {...sessionStorage}, {...localStorage}, history.state])"
        return str(browser.script(f"return document.documentElement.outerHTML + {source}"))

    browser.log_in(console, f"/secrets?secret={secret}")
    assert column(browser, 1, "History") == ["2 current", "1"]
    assert reads() == []
    assert value not in everything()

    browser.click("Show the value")
    assert set(column(browser, 2, "Fields")) == {value, MARKUP}
    assert everything().count(value) == 1
    assert_no_markup(browser)
    browser.script("navigator.clipboard.writeText = async (text) => { window.copied = text }")
    browser.find("button[title='Copy password']").click()
    browser.find("button", "Copied")
    assert browser.script("return window.copied") == value
    assert browser.script("return performance.getEntriesByName(`${location.origin}/api/secrets/read`).length") == 1
    # A client repeats a slow read at a second holder, so the one read has one record at each node that served it.
    nodes = reads()
    assert nodes and len(nodes) == len(set(nodes))

    browser.click("Hide the value")
    browser.find(".value", "Hidden")
    assert value not in everything()
    browser.find("[aria-label=History] tr:last-child button").click()
    assert old in column(browser, 2, "Fields")


def test_a_value_says_what_cannot_be_seen_in_it(shared_federation, name, console, browser):
    cases = [
        ("true", []),
        (True, ["JSON, not a string"]),
        ("", ["empty"]),
        (" a ", ["begins with white space", "ends with white space"]),
        ("a\r\n", ["ends with a line break", "has CRLF line ends"]),
        ("a\u200bb", ["control characters are shown as escapes"]),
    ]
    secret = f"eu/{name}/secret/odd"
    fields = {f"f{number}": value for number, (value, _) in enumerate(cases)}
    shared_federation.claviger("secret", "put", secret, "--file", "-", stdin=json.dumps(fields).encode())

    browser.log_in(console, f"/secrets?secret={secret}")
    browser.click("Show the value")

    assert column(browser, 1, "Fields") == list(fields)
    for row, (_, remarks) in enumerate(cases, start=1):
        assert browser.text(f".value tr:nth-child({row}) .badge").splitlines() == remarks


def test_a_search_crosses_folders_and_mounts(shared_federation, name, console, browser):
    odd = f"secret/shop/{MARKUP}"
    call_as_operator(shared_federation, "AddMount", scope=f"eu/{name}", path="teams/billing", engine="kv")
    for path in ("secret/shop/eu/DB", odd, "teams/billing/db"):
        shared_federation.claviger("secret", "put", f"eu/{name}/{path}", "a=b")
    shared_federation.claviger("secret", "configure", f"eu/{name}/{odd}", f"--metadata=owner={MARKUP}")

    browser.log_in(console, "/secrets?" + urlencode({"placement": "eu", "tenant": name}))
    assert column(browser, 1, "Secrets") == ["secret/shop/", "teams/billing/db"]
    search(browser, contains="db")
    assert column(browser, 1, "Secrets") == ["secret/shop/eu/DB", "teams/billing/db"]
    search(browser, folder="secret/shop", contains="")
    assert column(browser, 1, "Secrets") == [odd, "secret/shop/eu/"]
    assert_no_markup(browser)
    browser.click(odd)
    browser.find(".facts", f"owner={MARKUP}")
    assert browser.text("h1") == f"eu/{name}/{odd}"
    assert_no_markup(browser)

    fields = {"folder": f"eu/{name}/secret", "contains": "shop", "limit": 1}
    first = result(console, "secrets/list", **fields)
    second = result(console, "secrets/list", **fields, after=first["next"])
    assert (first["rows"], second["rows"], "next" in second) == ([odd], ["secret/shop/eu/DB"], False)


def test_a_schedule_is_shown_and_stopped(shared_federation, name, console, browser):
    secret = f"eu/{name}/secret/shop/db"
    shared_federation.claviger("secret", "generate", secret, f"--field={MARKUP}", "--every=30d")

    browser.log_in(console, f"/secrets?secret={secret}")
    assert "default: 32 characters, 190 bits" in browser.find(".facts", MARKUP).text
    assert_no_markup(browser)
    browser.click("Stop the schedule")
    browser.find("dialog .command", f"claviger secret schedule stop {secret}")
    browser.click("Stop")

    browser.wait_for("the schedule is gone", lambda: "Stop the schedule" not in browser.text("main"))
    assert shared_federation.json("secret", "schedule", "list", f"eu/{name}") == []
