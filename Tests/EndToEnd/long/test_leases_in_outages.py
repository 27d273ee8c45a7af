"""Leases while claviger-database is away, and after a recovery."""

import json
import ssl
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http.client import HTTPSConnection
from urllib.parse import urlsplit

from disasters import lose
from health_probes import await_finding, probe
from lease_site import CREATE, CREDS, allow_leases, program_of
from restore_site import RestoreSite

from local_federation import wait_for
from local_federation.waiting import PATIENCE_SECONDS


def shows(site, node, series):
    return series in probe(site.federation, node, "/metrics")[1]


def test_without_the_program_callers_get_503_and_removals_become_overdue(own_vault_site):
    site = own_vault_site
    vault = site.caller("eu/acme")
    allow_leases(vault)
    with program_of(vault) as program, site.proxy() as url:
        program.register()
        lease_id = program.lease().body["lease_id"]
        vault.post(f"sys/leases/renew/{lease_id}").refused(503, "has not confirmed the renewal")
        vault.post(f"sys/leases/revoke/{lease_id}").refused(503, "has not confirmed the removal")
        vault.at(url).get(CREDS).refused(503, "has not confirmed the account")
        refused = site.claviger(f"lease revoke eu/acme/{lease_id}", check=False)
        assert refused.code == 1
        assert "may still work" in refused.stderr
        assert sorted(row["endCause"] for row in site.json("lease list eu/acme")) == ["not created", "revoked"]

        overdue = 'claviger_leases_overdue{placement="eu"} '
        wait_for("both removals are overdue", lambda: shows(site, "eu-west", f"{overdue}2"), seconds=180)
        await_finding(site.federation, "warning", "lease", "eu")
        program.confirm(program.next_work())
        assert shows(site, "eu-west", f"{overdue}0")


def test_callers_that_wait_for_a_database_leave_room_for_other_calls(own_vault_site):
    site = own_vault_site
    vault = site.caller("eu/acme")
    allow_leases(vault)
    with program_of(vault) as program:
        program.register()
    vault.post("secret/data/shop", {"data": {"password": "kept"}}).ok()
    context = ssl.create_default_context(cafile=site.authority)
    address = urlsplit(vault.url).netloc
    with ExitStack() as cleanup:
        # They are more than the calls that may run at a node.
        waiting = [HTTPSConnection(address, context=context, timeout=PATIENCE_SECONDS) for _ in range(520)]
        for connection in waiting:
            cleanup.callback(connection.close)
            connection.connect()
        for connection in waiting:
            connection.request("GET", f"/v1/{CREDS}", headers={"X-Vault-Token": vault.token})
        wait_for("hundreds of requests wait", lambda: len(site.json("lease list eu/acme")) >= 300)
        assert vault.get("secret/data/shop").data["data"] == {"password": "kept"}


def test_a_recovery_brings_back_neither_a_pending_nor_a_revoked_lease(own_vault_site):
    site = own_vault_site
    evidence = RestoreSite(site.federation)
    vault = site.caller("eu/acme")
    allow_leases(vault)
    with program_of(vault) as program, ThreadPoolExecutor(1) as pool:
        program.register(names=["shop", "batch"])
        kept = program.lease().body
        # The record of one entry cannot list so many deletions.
        revoked = [program.lease(path="database/creds/batch").body["lease_id"] for _ in range(16)]
        request = pool.submit(vault.get, CREDS)
        (creation,) = program.next_work()
        assert creation.step == CREATE
        wait_for("the survivor has the lease", lambda: shows(site, "eu-north", 'state="pending"} 1'))
        site.federation.kill("eu-north")
        result = {"step": CREATE, "lease_id": creation.lease_id, "revision": creation.revision}
        wait_for("it is confirmed", lambda: program.call("ConfirmDatabaseWork", results=[result]).outcome == "ok")
        request.result()
        site.claviger(f"lease revoke eu/acme/{creation.lease_id} --no-wait")
        site.claviger("lease revoke --prefix eu/acme/database/creds/batch --no-wait")

    def exported():
        (site.folder / "eu.jsonl").unlink(missing_ok=True)
        site.claviger("audit export eu --jurisdiction EU --file eu.jsonl", check=False)
        effects = " ".join(record["effect"] for record in evidence.records())
        return all(f"delete lease acme/{lease_id}" in effects for lease_id in revoked)

    wait_for("the export has the revocations", exported)
    lose(site.federation, "eu-west", "eu-central")
    site.claviger("local start eu-north --timeout 1", check=False)
    evidence.insist("placement recover --directory --yes")
    recovery = evidence.insist("placement recover eu --audit eu.jsonl --redo --yes --output json")
    lost = [row for row in json.loads(recovery.stdout)["later"] if row["action"] == "revokeLease"]
    assert {(row["repeatable"], row["note"]) for row in lost} == {(True, None)}

    with program_of(vault, "eu-north") as program:
        accounts = wait_for("the placement serves", lambda: program.call("ListDatabaseAccounts").reply)
        assert (list(accounts.active_accounts), list(accounts.changing_accounts)) == ([kept["data"]["username"]], [])
        assert not program.reply("GetDatabaseWork").work
