"""Who may do what through the Vault API, and its mounts."""

import hashlib
import json
import re
import secrets
from concurrent.futures import ThreadPoolExecutor

import pytest
from vault_site import principal

from local_federation.federation import OPERATOR

KV = {"type": "kv-v2"}
VALUE = {"data": {"a": "1"}}
PLAINTEXT = {"plaintext": "YQ=="}

# Each call needs exactly this action. The secret `{path}-{action}` does not exist before its call.
CALLS = [
    ("readSecret", "GET", "secret/data/{path}", None),
    ("readSecret", "GET", "secret/subkeys/{path}", None),
    ("createSecret", "POST", "secret/data/{path}-{action}", VALUE),
    ("updateSecret", "POST", "secret/data/{path}", VALUE),
    ("describeSecret", "GET", "secret/metadata/{path}", None),
    ("configureSecret", "POST", "secret/metadata/{path}", {"custom_metadata": {"a": "b"}}),
    ("listSecrets", "LIST", "secret/metadata/{folder}", None),
    ("deleteSecret", "POST", "secret/undelete/{path}", {"versions": [1]}),
    ("destroySecret", "POST", "secret/destroy/{path}", {"versions": [1]}),
    ("manageMounts", "GET", "sys/mounts", None),
]


def statement(effect, who, actions, **selectors):
    return {"effect": effect, "principals": [who], "actions": actions, **selectors}


def settled(caller):
    """Returns the caller once its node has every policy that was stored before."""
    caller.get("sys/mounts")
    return caller


def narrowed(caller, *policies):
    return caller.with_token(caller.post("auth/token/create", {"policies": list(policies)}).auth["client_token"])


def explained(vault, who, action, name):
    return vault.site.json(f"policy explain {vault.scope}{name} --principal {who} --action {action}")


def test_each_call_needs_its_own_action_on_its_own_path(vault):
    for folder in ("shop", "bank"):
        vault.post(f"secret/data/{folder}/db", VALUE).ok()
    for action in dict.fromkeys(call[0] for call in CALLS):
        path = {} if action == "manageMounts" else {"path": "secret/shop/*"}
        caller = narrowed(vault, vault.allow([action], secrets={"tenant": vault.tenant, **path}))
        for needed, method, pattern, body in CALLS:
            for folder in ("shop", "bank"):
                answer = caller.request(method, pattern.format(path=f"{folder}/db", folder=folder, action=action), body)
                is_allowed = needed == action and (folder == "shop" or action == "manageMounts")
                assert answer.status in ((200, 204) if is_allowed else (403,)), (action, method, pattern, folder)


def test_older_groups_and_operators_gain_no_secret(vault):
    vault.post("secret/data/shop/db", VALUE).ok()
    user = settled(vault.user("veteran", ["use", "manage", "admin", "read", "destroy"]))
    for _, method, pattern, body in CALLS:
        user.request(method, pattern.format(path="shop/db", folder="shop", action="any"), body).refused(403)
    for action, name in [("readSecret", "/secret/a"), ("listSecrets", "/secret/"), ("manageMounts", "")]:
        told = vault.site.json(f"policy explain bank/acme{name} --principal {OPERATOR} --action {action}")
        assert not told["allowed"]


def test_rights_on_a_whole_tenant_are_given_for_each_tenant(vault):
    vault.put_login("apps", {"type": "approle", "roles": [{"name": "web"}]})
    actions = ["createSecretId", "manageMounts"]
    for tenant, status in [("another", 403), (vault.tenant, 200)]:
        caller = narrowed(vault, vault.allow(actions, keys={"tenant": tenant}))
        assert caller.post("auth/apps/role/web/secret-id").status == status
        assert caller.get("sys/mounts").status == status


def test_a_list_shows_only_what_is_allowed_and_explain_agrees(vault):
    for path in ("shop/db", "shop/root", "shop/closed/key", "bank/db"):
        vault.post(f"secret/data/{path}", VALUE).ok()
    user = vault.user("lister")
    statements = [statement("allow", user.principal, ["secrets"], secrets={"path": "secret/shop/*"})]
    for path in ("secret/shop/root", "secret/shop/closed/*"):
        statements.append(statement("forbid", user.principal, ["secrets"], secrets={"path": path}))
    vault.site.put_policy(statements)
    settled(user)
    assert user.request("LIST", "secret/metadata").data["keys"] == ["shop/"]
    assert user.request("LIST", "secret/metadata/shop").data["keys"] == ["db"]
    user.request("LIST", "secret/metadata/shop/closed").refused(403)
    user.post("secret/config", {"max_versions": 20}).refused(403, "configureSecret")
    told = explained(vault, user.principal, "listSecrets", "/secret/")
    assert told["allowed"] and told["partial"]
    assert explained(vault, user.principal, "readSecret", "/secret/shop/db")["allowed"]
    assert explained(vault, user.principal, "readSecret", "/secret/shop/root")["reasons"][0].startswith("forbidden")


def test_a_narrowed_token_has_neither_grants_nor_other_policies(vault):
    for key in ("one", "two"):
        vault.post(f"transit/keys/{key}").ok()
    user = vault.user("worker")
    only = user.allow(["encrypt", "listKeys"], keys={"name": "one"})
    user.allow(["listKeys"])
    vault.site.claviger(
        f"grant create {vault.scope}/two --principal {user.principal} --action encrypt --until 2099-01-01"
    )
    settled(user).post("transit/encrypt/two", PLAINTEXT).ok()
    child = narrowed(user, only)
    child.post("transit/encrypt/one", PLAINTEXT).ok()
    child.post("transit/encrypt/two", PLAINTEXT).refused(403)
    assert user.request("LIST", "transit/keys").data["keys"] == ["one", "two"]
    assert child.request("LIST", "transit/keys").data["keys"] == ["one"]
    vault.site.put_policy([statement("forbid", user.principal, ["encrypt"])])
    settled(child).post("transit/encrypt/one", PLAINTEXT).refused(403)


def test_a_token_stays_in_its_tenant_whatever_the_policies_allow(vault):
    other = vault.site.caller()
    other.post("transit/keys/orders").ok()
    ciphertext = other.post("transit/encrypt/orders", PLAINTEXT).data["ciphertext"]
    vault.post("transit/keys/orders").ok()
    vault.post("transit/decrypt/orders", {"ciphertext": ciphertext}).refused(400)
    vault.get("sys/mounts", headers={"X-Vault-Namespace": other.scope}).refused(404)


@pytest.mark.parametrize(
    ("actions", "selectors", "text"),
    [
        (["read"], {"secrets": {"tenant": "acme"}}, "read is not about secrets"),
        (["use", "secrets"], {"keys": {"name": "a*"}}, "select no secrets"),
        (["secrets"], {"secrets": {"path": "secret/shop/"}}, "end the path with /*"),
        (["secrets"], {"secrets": {"paths": "secret/*"}}, "did you mean 'path'"),
        (["useToken"], {}, "is not an action"),
        (["secrets"], {"secrets": {"path": "transit/*"}}, "where no secret can be"),
    ],
)
def test_a_statement_that_misleads_is_refused(vault_site, actions, selectors, text):
    file = vault_site.folder / f"{secrets.token_hex(4)}.yaml"
    file.write_text(json.dumps({"statements": [{"id": "a", **statement("forbid", OPERATOR, actions, **selectors)}]}))
    result = vault_site.claviger(f"policy put eu misleading {file} --strict", check=False)
    assert result.code != 0 and text in result.stderr


def test_a_statement_that_matches_nothing_gets_a_warning(vault):
    vault.post("sys/mounts/teams/billing", KV).ok()
    vault.post("sys/mounts/crypto", {"type": "transit"}).ok()
    paths = dict.fromkeys(["secret/data/shop/*", "teams/billing/data/db"], "a path omits that part")
    for path in (f"{vault.scope}/secret/db", "v1/secret/shop", "no-such-mount/*", "teams/billing", "crypto/*"):
        paths[path] = "is in no mount for secrets"
    paths["secret/{{identity.entity.id}}/*"] = "a path has no templates"
    paths |= dict.fromkeys(["*", "*/db", "teams/*", "teams/billing/*", "teams/billing/data", "secret/shop/db"])
    nobody = principal(vault.tenant, "nobody")
    cases = [(nobody, {"tenant": vault.tenant, "path": path}, warning) for path, warning in paths.items()]
    cases += [(nobody, {"path": path}, paths[path]) for path in ("teams/billing/*", "no-such-mount/*")]
    tenant = nobody.removesuffix("/user/nobody")
    for ending in ("", "/*", "/users/a", "/user/a/b", "/*/*", "/role/*"):
        warning = None if ending in ("/*/*", "/role/*") else "matches no user and no role"
        cases.append((tenant + ending, {"tenant": vault.tenant}, warning))
    statements = [
        {"id": f"s{number}", **statement("forbid", who, ["readSecret"], secrets=selector)}
        for number, (who, selector, _) in enumerate(cases)
    ]
    file = vault.site.folder / f"{vault.tenant}.json"
    file.write_text(json.dumps({"statements": statements}))
    lines = vault.site.claviger(f"policy put eu {vault.tenant} {file}").stderr.splitlines()
    vault.site.claviger(f"policy delete eu {vault.tenant}")
    for number, case in enumerate(cases):
        told = [line for line in lines if f"statement s{number} " in line]
        assert (len(told) == 1 and case[2] in told[0]) if case[2] else not told, (case, told)


@pytest.mark.parametrize("settings", ["secret/metadata/kept", "secret/config"])
def test_a_forbid_of_deleting_also_stops_a_deletion_after_a_time(vault, settings):
    user = vault.user("keeper", ["secrets"])
    vault.site.put_policy([statement("forbid", user.principal, ["deleteSecret"], secrets={"path": "secret/kept"})])
    settled(user).post(settings, {"delete_version_after": "1s"}).refused(403, "delete_version_after")
    vault.post(settings, {"delete_version_after": "2h"}).ok()
    user.post(settings, {"delete_version_after": "1h"}).refused(403, "deleteSecret")
    assert user.get(settings).data["delete_version_after"] == "2h0m0s"
    for harmless in ("2h", "3h", "0s"):
        user.post(settings, {"delete_version_after": harmless}).ok()
    user.post("secret/metadata/other", {"delete_version_after": "1s"}).ok()


def test_no_error_quotes_a_credential_from_the_path(vault):
    for path in ("auth/token/lookup/{}", "sys/policy/{}", "sys/mounts/{}", "sys/internal/ui/mounts/{}", "none/{}/a"):
        answer = vault.get(path.format(vault.token))
        assert answer.status >= 400 and vault.token[-16:].encode() not in answer.content, path
    foreign = "hvs." + secrets.token_hex(12)
    assert foreign not in vault.post(f"auth/token/revoke/{foreign}").refused(404, '"auth/token/revoke/')


def test_a_mount_reads_back_as_it_was_written_at_every_holder(vault):
    config = {"default_lease_ttl": "3600s", "max_lease_ttl": "0s", "listing_visibility": "hidden"}
    options = {"version": "2", "type": "kv-v2"}
    body = {**KV, "description": "Shop", "config": config, "options": options, "local": True, "seal_wrap": True}
    vault.post("sys/mounts/teams/shop", body).ok()
    mount = vault.at("eu-north").get("sys/mounts/teams/shop").data
    assert mount == vault.get("sys/mounts").body["teams/shop/"]
    expected = {"type": "kv", "description": "Shop", "options": options, "local": True, "seal_wrap": True}
    assert {name: mount[name] for name in expected} == expected
    assert mount["config"] == {**config, "default_lease_ttl": 3600, "max_lease_ttl": 0, "force_no_cache": False}
    for path in ("teams/shop", "secret"):
        vault.post(f"sys/mounts/{path}/tune", {"description": "New", "max_lease_ttl": "2h"}).ok()
        tuned = vault.get(f"sys/mounts/{path}/tune").body
        assert (tuned["description"], tuned["max_lease_ttl"], tuned["options"]["version"]) == ("New", 7200, "2")
    assert vault.get("sys/mounts/teams/shop").data["accessor"] == mount["accessor"]
    vault.post("sys/mounts/secret/tune", {"options": {"version": "1"}}).refused(400, "only version 2")
    vault.get("sys/mounts/teams").refused(400, "No secret engine mount at teams/")
    assert sorted(vault.site.caller().get("sys/mounts").data) == ["secret/", "transit/"]


def test_a_mount_that_cannot_be_is_refused_with_the_reason(vault):
    vault.post("sys/mounts/a/b", KV).ok()
    for path, body, text in [
        ("a/b", KV, "path is already in use at a/b/"),
        ("a", KV, "path is already in use at a/b/"),
        ("secret/deeper", KV, "path is already in use at secret/"),
        ("sys/x", KV, "reserved"),
        ("auth", KV, "reserved"),
        ("x%20y", KV, "letters, digits"),
        ("x" * 129, KV, "1 to 128"),
        ("x", {"type": "kv"}, "only version 2"),
        ("x", {"type": "pki"}, "kv-v2, transit and database"),
        ("x", {**KV, "description": "x" * 1025}, "1024 bytes"),
        ("x", {**KV, "config": {"audit_non_hmac_request_keys": ["a"]}}, "not supported"),
    ]:
        vault.post(f"sys/mounts/{path}", body).refused(400, text)
    vault.delete("sys/mounts/secret").refused(400, "cannot be removed")
    assert vault.delete("sys/mounts/unknown").status == 204


def test_concurrent_additions_keep_to_the_rules_and_the_limit(vault):
    def add(number, path):
        caller = vault.at(("eu-west", "eu-central", "eu-north")[number % 3])
        return caller.post(f"sys/mounts/{path}", KV).status

    with ThreadPoolExecutor(4) as pool:
        assert sorted(pool.map(add, range(4), ["a", "a/b", "a/b/c", "a/b/c/d"])) == [204, 400, 400, 400]
        for number in range(61):
            assert add(0, f"m{number}") == 204
        assert sorted(pool.map(add, range(4), "wxyz")) == [204, 204, 400, 400]
    vault.post("sys/mounts/more", KV).refused(400, "at most 64 mounts")


def test_a_removal_requires_an_empty_mount_and_destroys_the_rest(vault):
    vault.post("sys/mounts/shop", KV).ok()
    vault.post("shop/data/db", VALUE).ok()
    vault.delete("sys/mounts/shop").refused(400, "still has secrets")
    vault.delete("shop/data/db").ok()
    user = vault.user("janitor", ["manageMounts"])
    vault.site.put_policy([statement("forbid", user.principal, ["destroySecret"], secrets={"path": "shop/db"})])
    user.delete("sys/mounts/shop").refused(403, "destroySecret")
    vault.delete("sys/mounts/shop").ok()
    vault.get("shop/data/db").refused(404, "no handler for route")
    vault.post("sys/mounts/shop", KV).ok()
    assert vault.get("shop/metadata/db").status == 404
    vault.post("sys/mounts/crypto", {"type": "transit"}).ok()
    vault.post("crypto/keys/one").ok()
    vault.delete("sys/mounts/crypto").refused(400, "still has keys")


@pytest.mark.parametrize(("kind", "path", "body"), [("kv-v2", "data/a", VALUE), ("transit", "keys/a", None)])
def test_of_a_write_and_a_removal_only_one_succeeds(vault, kind, path, body):
    with ThreadPoolExecutor(1) as pool:
        for number in range(6):
            vault.post(f"sys/mounts/race{number}", {"type": kind}).ok()
            write = pool.submit(vault.at("eu-north").post, f"race{number}/{path}", body)
            is_removed = vault.delete(f"sys/mounts/race{number}").status == 204
            is_written = write.result().status in (200, 204)
            assert not (is_removed and is_written)
            if not is_removed:
                vault.post(f"race{number}/{path}-later", body).ok()


def test_a_caller_finds_only_the_mounts_below_which_it_has_a_right(vault):
    vault.post("sys/mounts/hidden", KV).ok()
    user = vault.user("reader")
    user.allow(["readSecret"], secrets={"path": "secret/shop/db"})
    assert settled(user).get("sys/internal/ui/mounts/secret/any").data["path"] == "secret/"
    assert user.get("sys/mounts/secret/tune").body["options"] == {"version": "2"}
    assert list(user.get("sys/internal/ui/mounts").data["secret"]) == ["secret/"]
    for mount in ("hidden", "unknown", "transit"):
        user.get(f"sys/internal/ui/mounts/{mount}").refused(403, "preflight capability check returned 403")
    assert user.get("sys/mounts/hidden").refused(403) == user.get("sys/mounts/unknown").refused(403)
    user.post("sys/mounts/secret/tune", {"description": "x"}).refused(403)


def test_a_refusal_is_the_same_whether_or_not_a_secret_or_a_mount_exists(vault):
    vault.post("sys/mounts/hr", KV).ok()
    vault.post("secret/data/layoffs", VALUE).ok()
    nobody = vault.user("nobody")
    for present, absent in [("secret/data/layoffs", "secret/data/nothing"), ("hr/data/a", "unknown/data/a")]:
        assert nobody.post(present, VALUE).refused(403) == nobody.post(absent, VALUE).refused(403)
    vault.get("unknown/data/a").refused(404, "no handler for route")


def test_a_statement_for_one_transit_mount_opens_no_other(vault):
    for mount in ("sops", "sops-prod"):
        vault.post(f"sys/mounts/{mount}", {"type": "transit"}).ok()
    sealed = vault.post("sops-prod/encrypt/main", PLAINTEXT).data
    user = vault.user("dev")
    user.allow(["use", "manage", "read"], keys={"tenant": vault.tenant, "mount": "sops"})
    assert user.post("sops/decrypt/Main", user.post("sops/encrypt/Main", PLAINTEXT).data).data == PLAINTEXT
    assert user.request("LIST", "sops/keys").data["keys"] == ["Main"]
    assert user.get("sops/keys/unknown").status == 404
    for path in ("sops-prod/decrypt/main", "sops-prod/keys/new", "transit/keys/sops-notes"):
        user.post(path, sealed).refused(403)
    assert list(user.get("sys/internal/ui/mounts").data["secret"]) == ["sops/"]


@pytest.mark.parametrize("path", ["vip/pay", "transit/Pay"])
def test_no_alias_captures_a_path_whose_mount_its_name_hides(vault, path):
    vault.post("sys/mounts/vip", {"type": "transit"}).ok()
    sealed = vault.post("transit/encrypt/own", PLAINTEXT).data
    captured = f"{path.lower().replace('/', '-')}-{hashlib.sha256(path.encode()).hexdigest()[:12]}"
    vault.site.claviger(f"alias set {vault.scope}/{captured} {vault.scope}/own")
    settled(vault)
    for route, body in [("keys", None), ("encrypt", PLAINTEXT), ("decrypt", sealed), ("datakey/plaintext", None)]:
        vault.post(path.replace("/", f"/{route}/"), body).refused(400, "an alias has the name")
    vault.get(path.replace("/", "/keys/")).refused(400, "an alias has the name")


def test_capabilities_follow_the_policies(vault):
    vault.post("sys/mounts/crypto", {"type": "transit"}).ok()
    vault.post("crypto/keys/Orders").ok()
    user = vault.user("asker")
    user.allow(["readSecret", "updateSecret", "listSecrets"], secrets={"path": "secret/shop/*"})
    user.allow(["encrypt"], keys={"name": "crypto*"})
    expected = {
        "secret/data/shop/db": ["read", "update"],
        "secret/metadata/": ["list"],
        "secret/data/shop/../bank": ["deny"],
        "secret/config": ["deny"],
        "crypto/encrypt/Orders": ["update"],
        "crypto/decrypt/Orders": ["deny"],
        "transit/encrypt/orders": ["deny"],
        "sys/mounts": ["deny"],
        "auth/token/lookup-self": ["read"],
    }
    assert settled(user).post("sys/capabilities-self", {"paths": list(expected)}).data == expected
    everything = vault.post("sys/capabilities-self", {"path": "secret/data/a"}).data["capabilities"]
    assert everything == ["create", "delete", "patch", "read", "update"]


def test_the_state_of_a_node_needs_no_token(vault):
    anybody = vault.with_token(None)
    health = anybody.get("sys/health").ok().body
    assert not health["sealed"] and re.fullmatch(r"1\.15\.0\+claviger(\.[0-9A-Za-z-]+)+", health["version"])
    assert anybody.get("sys/health?activecode=299&sealedcode=298&unknown=x").status == 299
    anybody.get("sys/health?activecode=100").refused(400, "activecode")
    assert anybody.get("sys/seal-status").body["version"] == health["version"]
    vault.post("sys/policies/acl/a", {"policy": ""}).refused(404, "claviger policy put")


def test_reports_and_the_audit_log_know_secrets(vault):
    vault.post("secret/data/shop/db", VALUE).ok()
    name = vault.allow(["readSecret"], secrets={"tenant": vault.tenant, "path": "secret/shop/*"})
    vault.put_login("apps", {"type": "approle", "roles": [{"name": "web"}]})
    other = vault.site.caller()
    other.post("secret/data/elsewhere", VALUE).ok()
    reports = {}
    for kind in ("access", "residency", "keys"):
        file = vault.site.folder / f"{secrets.token_hex(4)}.json"
        vault.site.claviger(f"report {kind} eu --tenant {vault.tenant} --format json --out {file}", check=False)
        reports[kind] = json.loads(file.read_text())
        assert reports[kind]["secretCount"] == 1
        assert [row["secret"] for row in reports[kind]["secrets"]] == [f"{vault.scope}/secret/shop/db"]
    access = reports["access"]
    assert f"{name}/statement-1" in access["secrets"][0]["allowedBy"]
    assert [(row["user"], row["kind"]) for row in access["credentials"]] == [("admin", "token")]
    assert [(row["method"], row["role"]) for row in access["loginRoles"]] == [("apps", "web")]
    found = vault.site.claviger(f"audit search eu --tenant {vault.tenant} --secret secret/shop/db").text
    assert "createSecret" in found and principal(vault.tenant, "admin") in found
