"""The console's audit page."""

from console_pages import MARKUP, assert_no_markup, column, events, result, search
from grpc_calls import search as search_audit

from local_federation import wait_for


def test_the_steps_of_a_search_have_each_record_once_and_the_newest_first(shared_federation, tenant, console):
    conditions = [f"--tenant={tenant.removeprefix('eu/')}", "--action=createKey,getKeyUsage"]

    def complete(name: str) -> list[tuple[str, int]] | None:
        records = search_audit(shared_federation, "eu", *conditions)
        holders = {record["log"] for record in records if (record["action"], record["keyName"]) == ("createKey", name)}
        return sorted((record["log"], record["sequence"]) for record in records) if len(holders) == 3 else None

    for name in (f"k{number}" for number in range(12)):
        result(console, "keys/create", key=f"{tenant}/{name}")
        result(console, "keys/usage", key=f"{tenant}/{name}")
        # A step never ends between the records of one event, so a holder that lags would make the steps fewer.
        expected = wait_for("every holder has the change", lambda name=name: complete(name))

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
    assert "deactivateKey" in browser.find(".error", "Action: ").text
    search(browser, action="createKey, deactivateKey", tenant=tenant.removeprefix("eu/"), since="1h")
    assert column(browser, 2, "Audit records") == ["deactivateKey", "createKey"]
    assert MARKUP in column(browser, 6, "Audit records")[0]
    assert "audit search eu --events --since=1h --action=createKey --action=deactivateKey" in browser.text(".command")
    browser.find("tbody button").click()
    assert MARKUP in browser.find("dialog .facts", key).text
    assert_no_markup(browser)


def test_a_change_that_failed_is_not_shown_as_made(shared_federation, tenant, console, browser):
    key = f"{tenant}/k"
    shared_federation.claviger("key", "create", key)
    generation = shared_federation.json("key", "show", key)["generation"]
    shared_federation.claviger("key", "tag", key, "changed=meanwhile")
    shared_federation.claviger("key", "rotate", key, f"--generation={generation}", check=False)

    browser.log_in(console, f"/audit?placement=eu&action=rotateKey&tenant={tenant.removeprefix('eu/')}")

    assert set(column(browser, 5, "Audit records")) == {"generationConflict"}
    assert set(column(browser, 6, "Audit records")) == {"Did not succeed: new version added"}


def test_records_of_no_placement_are_found_at_their_nodes(shared_federation, console):
    shared_federation.claviger("federation", "policy", "get")
    fields = {"nodes": list(shared_federation.states()), "conditions": ["--action=getPolicy"]}

    step = result(console, "audit/search", **fields)
    found = events(step)
    while not found and (places := step.get("next")):
        step = result(console, "audit/search", **fields, places=places)
        found = events(step)

    assert (found[0]["action"], found[0]["placement"]) == ("getPolicy", "")


def test_errors_name_the_fields_of_the_form_and_keep_what_was_typed(console):
    def refusal(*conditions: str) -> str:
        return str(console.call("audit/search", placement="eu", conditions=conditions)["error"]["message"])

    assert "'junk' is invalid for Since: " in refusal("--since=junk")
    assert "'--key' is invalid for Until: " in refusal("--until=--key")
    assert refusal("--request-id=a/b").startswith("Request ID: ")
    assert refusal("--since=2026-02-28", "--until=2026-02-28").startswith("Since and Until are the same time")
    assert refusal("--key=acme/k").startswith("Tenant and Key each")
