"""The nodes' side of leases: the Vault API, the commands, the reports and the console."""

import base64
import hashlib
import hmac
import json
from urllib.parse import urlencode

import pytest
from console_pages import column
from grpc_calls import search
from lease_site import CREATE, CREDS, MARIADB, REMOVE, RENEW, allow_leases, program_of
from vault_logins import child_of


@pytest.fixture
def program(vault):
    allow_leases(vault)
    with program_of(vault) as playing:
        playing.register()
        yield playing


def scram_keys(password, salt):
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(salt), 4096)
    stored = hashlib.sha256(hmac.digest(salted, b"Client Key", "sha256")).digest()
    return ":".join(base64.b64encode(key).decode() for key in (stored, hmac.digest(salted, b"Server Key", "sha256")))


def test_hvac_leases_looks_up_renews_and_revokes(vault, program):
    leases = vault.hvac.sys
    made, creation = program.during(lambda: vault.hvac.secrets.database.generate_credentials("shop"))
    lease_id, password = made["lease_id"], made["data"]["password"]
    assert made["data"] == {"username": creation.account, "password": password}
    assert (creation.step, creation.lease_id, made["renewable"]) == (CREATE, lease_id, True)
    assert made["lease_duration"] == 3600
    salt = creation.verifier.split("$")[1].removeprefix("4096:")
    assert creation.verifier == f"SCRAM-SHA-256$4096:{salt}${scram_keys(password, salt)}"

    found = leases.read_lease(lease_id)["data"]
    assert set(found) == {"expire_time", "id", "issue_time", "last_renewal", "path", "renewable", "ttl"}
    assert (found["id"], found["path"], found["last_renewal"]) == (lease_id, CREDS, None)
    assert leases.list_leases("database/")["data"]["keys"] == ["creds/"]
    assert leases.list_leases(CREDS)["data"]["keys"] == [lease_id.rpartition("/")[2]]

    renewed, renewal = program.during(lambda: leases.renew_lease(lease_id, increment=9999))
    assert (renewal.step, renewal.valid_until) == (RENEW, creation.valid_until + 3_600_000)
    assert (renewed["lease_id"], renewed["data"]) == (lease_id, None)
    assert 3600 < renewed["lease_duration"] <= 7200
    assert "capped" in renewed["warnings"][0]

    revoked, removal = program.during(lambda: leases.revoke_lease(lease_id))
    assert (revoked.status_code, removal.step, removal.verifier) == (204, REMOVE, "")
    vault.post("sys/leases/lookup", {"lease_id": lease_id}).refused(400, "invalid lease")
    vault.post(f"sys/leases/renew/{lease_id}").refused(400, "lease not found")
    assert vault.post(f"sys/leases/revoke/{lease_id}").status == 204
    assert vault.request("LIST", "sys/leases/lookup/database").status == 404

    records = json.dumps(search(vault.site.federation, "eu", f"--tenant={vault.tenant}"))
    assert creation.account in records
    assert password not in records
    assert salt not in records


def test_mariadb_gets_its_hash_and_a_wrapped_answer_keeps_the_lease(vault, program):
    vault.site.claviger(f"database remove {program.name}")
    program.register(MARIADB)
    wrapped, creation = program.during(lambda: vault.get(CREDS, headers={"X-Vault-Wrap-TTL": "1m"}))
    assert wrapped.ok().body["data"] is None
    made = vault.post("sys/wrapping/unwrap", {"token": wrapped.body["wrap_info"]["token"]}).ok().body
    twice = hashlib.sha1(hashlib.sha1(made["data"]["password"].encode()).digest())
    assert (made["lease_id"], creation.verifier) == (creation.lease_id, f"*{twice.hexdigest().upper()}")


def test_a_lease_ends_with_its_token(vault, program):
    child = child_of(vault)
    lease_id = program.lease(child).body["lease_id"]
    child.post("auth/token/revoke-self").ok()
    (removal,) = program.next_work()
    assert (removal.step, removal.lease_id) == (REMOVE, lease_id)
    vault.post("sys/leases/renew", {"lease_id": lease_id}).refused(400, "lease expired")
    child_of(vault, num_uses=1).get(CREDS).refused(400, "used up")


def test_wrong_requests_name_their_cause_and_leave_no_lease(vault, program):
    vault.get("database/creds/none").refused(400, "unknown role: none")
    vault.get("database/creds/a%27%3B--").refused(400, "the name of a role")
    vault.post(CREDS).refused(405)
    vault.post("database/roles/shop", {"db_name": "orders"}).refused(404, "claviger-database's file")
    vault.post("sys/leases/renew").refused(400, "lease_id must be specified")
    vault.post("sys/leases/revoke", {"lease_id": CREDS}).refused(400, "use revoke-prefix")
    vault.post("sys/leases/revoke-prefix/database/*").refused(400, "without wildcards")
    vault.post("sys/leases/revoke-prefix").refused(400, "at least the mount")
    vault.user("reader", ["secrets"]).get(CREDS).refused(403, "createLease")
    assert vault.site.json(f"lease list {vault.scope}") == []


def test_the_proxy_makes_no_second_lease_after_a_failed_creation(vault, program):
    with vault.site.proxy() as url:
        answer, _ = program.during(lambda: vault.at(url).get(CREDS), failed=True)
    answer.refused(500, "creation failed")
    assert [row["endCause"] for row in vault.site.json(f"lease list {vault.scope}")] == ["creation failed"]


def test_commands_and_reports_show_leases_until_their_accounts_are_removed(vault, program):
    site = vault.site
    first, second = (program.lease().body for _ in range(2))
    (database,) = site.json(f"database list {vault.scope}")
    assert first["data"]["username"].startswith(database["accountPrefix"])
    assert vault.get("sys/mounts").data["database/"]["type"] == "database"

    assert vault.post("sys/leases/revoke", {"lease_id": first["lease_id"], "sync": False}).status == 202
    states = {row["id"]: row["state"] for row in site.json(f"lease list {vault.scope}/{CREDS}")}
    assert states == {first["lease_id"]: "ended", second["lease_id"]: "active"}
    access = site.json(f"report access eu --tenant {vault.tenant}")
    assert sorted(row["state"] for row in access["leases"]) == ["active", "ended"]
    assert [row["role"] for row in access["databaseRoles"]] == [f"{vault.scope}/{CREDS}"]
    residency = site.json(f"report residency eu --tenant {vault.tenant}")
    assert [(row["database"], row["leases"]) for row in residency["databases"]] == [(program.name, 2)]

    assert "--prefix" in site.claviger(f"lease revoke {vault.scope}/{CREDS}", check=False).stderr
    mistyped = site.claviger(f"lease revoke {vault.scope}/{CREDS}/{'0' * 24}", check=False)
    assert (mistyped.code, "there is no lease" in mistyped.stderr) == (1, True)
    assert "no lease begins" in site.claviger(f"lease revoke --prefix {vault.scope}/database/creds/shpo").stderr
    assert "is a database" in site.claviger(f"lease revoke --prefix {program.name}", check=False).stderr
    outcome = site.json(f"lease revoke --prefix {vault.scope}/database --no-wait")
    assert (outcome["revoked"], outcome["awaitingRemoval"]) == (1, 2)
    assert "has 2 leases" in site.claviger(f"database remove {program.name}", check=False).stderr
    assert vault.post("sys/leases/revoke-force/database").status == 204
    site.claviger(f"database remove {program.name}")
    assert site.json(f"database list {vault.scope}") == []


def test_the_console_lists_and_revokes_a_lease(vault, program, start_console, browser):
    account = program.lease().data["username"]
    page = "/leases?" + urlencode({"placement": "eu", "tenant": vault.tenant})
    browser.log_in(start_console(vault.site.federation), page)
    assert column(browser, 1, "Leases") == [account]
    browser.click("Revoke", "button")
    browser.click("Revoke lease", "dialog button")
    program.confirm(program.next_work())
    browser.find("main", "No leases to show")
    browser.click("Databases", "main a")
    assert column(browser, 1, "Databases") == ["database/config/orders"]
