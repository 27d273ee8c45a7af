"""Follows the guides to database accounts, and checks the alert rules against a running program."""

import json
import re

import pytest
from database_servers import GUIDE, POSTGRESQLS, ROTATION_GUIDE, RUNNING_GUIDE, UNPACKED, PostgreSQL, needs_databases
from database_site import Shop
from page_blocks import snippets
from vault_reader import reader_with_token

from local_federation import ROOT, wait_for

pytestmark = needs_databases


@pytest.mark.parametrize("engine", POSTGRESQLS)
def test_a_reader_of_the_guides_leases_accounts_and_rotates_a_password(own_vault_site, engine):
    site = own_vault_site
    leasing, rotating, running = (f"guides/{page}" for page in (GUIDE, ROTATION_GUIDE, RUNNING_GUIDE))
    with engine() as database, reader_with_token(site) as reader:
        reader.replacements["5432"] = database.port
        reader.run(f"PATH={UNPACKED}/usr/lib/postgresql/15/bin:$PATH")
        (site.folder / "admin-password").touch(mode=0o600)
        (site.folder / "admin-password").write_text(database.admin_password)
        reader.play(leasing, "Start the program", repeating=["database list"])
        printed = reader.play(leasing, "Lease an account", "Renew and revoke it")
        account = json.loads((site.folder / "account.json").read_text())["data"]
        assert account["username"] in printed and account["username"] not in database.accounts()

        (site.folder / "snippet.py").write_text(*snippets(GUIDE, "hvac"))
        name = reader.run("python snippet.py").strip()
        assert name.startswith("clv_") and name not in database.accounts()
        reader.play(leasing, "If no account comes")

        database.create_standing("shop_a", "shop_b")
        reader.run("echo '  - {name: auditor, memberOf: [shop_auditor], ttl: 1h, maxTTL: 1h}' >>shop-database.yaml")
        reader.play(rotating, "Start the rotation", "Rotate now", repeating=["secret get"])
        login = "secret/data/shop/login"
        admin = site.caller("eu/acme")
        wait_for("the holder has it", lambda: admin.get(login).data["metadata"]["version"] == 2)
        assert database.admits("shop_b", admin.get(login).data["data"]["password"])

        reader.play(running, "Grant missing rights", "Move to another server", repeating=["grep"])
        wait_for("no lease is left", lambda: site.json("lease list eu/acme") == [])
        reader.run("bao read database/creds/reader")
        reader.play(running, "Change the tenant, the mount or the name")


def test_the_alert_rules_name_only_metrics_that_the_program_exports(vault_site):
    with PostgreSQL() as database, Shop(vault_site, database) as shop:
        program = shop.program().start()
        wait_for("the program has swept", lambda: program.metric("sweep_timestamp_seconds") > 0)
        exported = program.get("/metrics")[1]
    named = set(re.findall(r"claviger_\w+", (ROOT / "monitoring/database.yaml").read_text()))
    assert len(named) == 6 and named <= set(re.findall(r"^(\w+)[ {]", exported, re.MULTILINE))
    assert shop.caller.tenant not in exported
