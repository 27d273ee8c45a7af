"""The console's pages about keys."""

from console_pages import MARKUP, assert_no_markup, column, create_keys, record_cluster, result, search
from grpc_calls import issue_identity

from local_federation.federation import TRUST_DOMAIN


def test_pages_and_searches_show_each_key_once(shared_federation, tenant, console, browser):
    short = tenant.removeprefix("eu/")
    names = [f"{short}/key-{number:03}" for number in range(100)]
    create_keys(shared_federation, [f"eu/{name}" for name in names])
    shared_federation.claviger("key", "tag", f"eu/{names[70]}", "team=Shop")

    browser.log_in(console, f"/keys?placement=eu&begins={short}")
    assert column(browser, 1, "Keys") == names[:50]
    browser.click("Next", "button")
    assert column(browser, 1, "Keys") == names[50:]
    assert not browser.find("button", "Next").is_enabled()
    browser.click(names[50], "td a")
    browser.find("h1", names[50])
    browser.driver.back()
    assert column(browser, 1, "Keys") == names[50:]
    search(browser, begins=f"{tenant}/key-09")
    assert column(browser, 1, "Keys") == names[90:]
    search(browser, begins=short, contains="TEAM=shop")
    assert column(browser, 1, "Keys") == [names[70]]
    search(browser, contains="nothing")
    browser.find(".state", "No key matches")

    step = result(console, "keys/list", prefix=tenant, contains="key-0", limit=7, after=f"eu/{names[9]}")
    assert [row["name"] for row in step["rows"]] == [f"eu/{name}" for name in names[10:17]]
    assert step["next"] == f"eu/{names[16]}"


def test_a_key_is_created_rotated_once_disabled_with_a_warning_and_enabled(shared_federation, tenant, console, browser):
    key = f"{tenant}/etcd"
    browser.log_in(console, "/keys?placement=eu")
    browser.click("Create a key", "button")
    browser.find("dialog [name=name]").send_keys(key)
    browser.find("dialog [name=tags]").send_keys(f"note={MARKUP}")
    browser.find("dialog .command", f"claviger key create {key} --algorithm aes-256 '--tag=note={MARKUP}'")
    browser.click("Create")
    browser.find(".facts", f"note={MARKUP}")
    assert_no_markup(browser)
    record_cluster(shared_federation, key, "prod", objects=12)

    browser.click("Rotate")
    browser.find("dialog .command", f"claviger key rotate {key} --generation ")
    assert len(shared_federation.json("key", "show", key)["versions"]) == 1
    # The second submission stands for a double click, or for a retry after a lost answer.
    browser.script("const form = document.querySelector('dialog form'); form.requestSubmit(); form.requestSubmit()")
    browser.wait_for("version 2 is primary", lambda: "2 primary" in browser.text("[aria-label=Versions]"))
    assert column(browser, 2, "Kubernetes clusters") == ["1 and later"]
    assert browser.driver.switch_to.active_element.tag_name == "main"

    browser.click("Disable")
    browser.find("dialog .notice", "Kubernetes needs this key: prod")
    browser.click("Disable")
    warning = browser.find("main .notice", "A Kubernetes cluster is at risk").text
    shown = shared_federation.json("key", "show", key)
    assert shown["clusters"][0]["warnings"][0].replace("`", "") in warning
    assert (shown["enabled"], len(shown["versions"])) == (False, 2)

    browser.click("Enable")
    browser.click("Enable")
    browser.find("h1", "active")
    assert "at risk" not in browser.text()
    browser.log_in(console, f"/keys?placement=eu&begins={key}")
    assert column(browser, 7, "Keys") == [f"note={MARKUP}"]
    assert_no_markup(browser)


def test_a_repeated_change_takes_effect_once(shared_federation, tenant, console):
    fields = {"key": f"{tenant}/k", "idempotencyKey": tenant}
    created = result(console, "keys/create", **fields)
    assert result(console, "keys/create", **fields)["id"] == created["id"]

    change = {"key": created["name"], "generation": created["generation"]}
    result(console, "keys/rotate", **change)
    assert console.call("keys/rotate", **change)["error"]["code"] == "generationConflict"
    assert console.call("keys/rotate", key=created["name"])["error"]["message"] == "generation is required"
    assert len(shared_federation.json("key", "show", created["name"])["versions"]) == 2
    assert "name=value" in console.call("keys/create", key=f"{tenant}/other", tags=["team"])["error"]["message"]


def test_a_key_shows_its_usage_grants_and_receipts(shared_federation, tenant, console, browser):
    key = f"{tenant}/orders"
    worker = f"spiffe://{TRUST_DOMAIN}/workload/restore"
    actions = ["use", "manage", "destroy", "read", "createGrant"]
    shared_federation.allow(placement="eu", tenant=tenant.removeprefix("eu/"), actions=actions)
    for words in (["create"], ["rotate"], ["schedule-destroy", "--version=1"], ["destroy", "--version=1"]):
        shared_federation.claviger("key", *words, key)
    shared_federation.claviger("encrypt", key, stdin=b"text")
    shared_federation.claviger(
        "grant", "create", key, f"--principal={worker}", "--action=decrypt", "--until=2099-01-01"
    )

    browser.log_in(console, f"/keys?key={key}")

    assert column(browser, 2, "Versions") == ["active", "destroyed"]
    assert column(browser, 1, "Last uses") == ["operator/admin"]
    assert column(browser, 1, "Grants")[0] == "workload/restore"
    destroyed = shared_federation.json("key", "receipt", key, "--version=1")["destroyed"]
    assert destroyed.replace("T", " ").replace("Z", " UTC") in browser.find(".facts", "Unusable since").text
    assert key in result(console, "keys/signed-receipt", key=key, version=1)


def test_a_user_with_rights_in_one_tenant_sees_only_its_names(shared_federation, tenant, start_console, browser):
    own = tenant.removeprefix("eu/")
    other = f"hidden-{own[-8:]}"
    user = f"spiffe://{TRUST_DOMAIN}/user/{own}"
    rights = ["listKeys", "describeKey", "listSecrets", "readAudit"]
    shared_federation.allow(placement="eu", tenant=own, actions=rights, principal=user)
    for name in (own, other):
        shared_federation.allow(placement="eu", tenant=name, actions=["manage", "secrets"])
        shared_federation.claviger("key", "create", f"eu/{name}/key")
        shared_federation.claviger("secret", "put", f"eu/{name}/secret/db", "a=b")
    console = start_console(shared_federation, "--identity", str(issue_identity(shared_federation, user)))

    def check() -> None:
        assert other not in browser.driver.page_source
        assert not browser.all(".error")

    browser.log_in(console, "/keys?placement=eu")
    assert column(browser, 1, "Keys") == [f"{own}/key"]
    check()
    search(browser, begins="hidden")
    browser.find(".state", "No key matches")
    browser.log_in(console, f"/keys?key={tenant}/key")
    assert column(browser, 2, "Versions") == ["active"]
    assert "Usage requires the action getKeyUsage" in browser.text()
    check()
    browser.click("Secrets", "nav a")
    assert column(browser, 1, "Secrets") == ["secret/db"]
    check()
    browser.click("Audit", "nav a")
    assert f"{tenant}/key" in column(browser, 3, "Audit records")
    assert "partial" in browser.text(".notices")
    check()


def test_a_change_that_waits_for_approvers_links_to_its_request(console, browser):
    # No change of these pages requires approval today, so the dialog is given a node's refusal.
    refusal = "request 0a1b has 0 of 2 approvals: approvers run `claviger approval approve eu 0a1b --key FILE`"
    browser.log_in(console, "/secrets?placement=eu&tenant=nobody")
    source = """
        const [{confirmChange}, {CallError}] = await Promise.all([import("/lib/change.js"), import("/lib/api.js")]);
        const approval = {placement: "eu", request: "0a1b"};
        const run = () => Promise.reject(new CallError("approvalRequired", arguments[0], approval));
        confirmChange({title: "Change?", body: "", action: "Change", command: () => [], run});
    """
    browser.script(f"return (async () => {{ {source} }})()", refusal)
    browser.click("Change")
    browser.find("dialog .notice", "This change waits for approvers")
    browser.click("Open the request")

    browser.find("nav a[aria-current]", "Approvals")
    assert browser.script("return location.search") == "?placement=eu&request=0a1b"
    assert not browser.all("dialog[open]")
