"""Follows the guide to database accounts, and checks the alert rules against a running program."""

import json
import re

import pytest
from database_servers import GUIDE, POSTGRESQLS, PostgreSQL, needs_databases
from database_site import Shop
from guide_snippets import snippets, substituted

from local_federation import ROOT, Server, wait_for

pytestmark = needs_databases


@pytest.mark.parametrize("engine", POSTGRESQLS)
def test_a_reader_of_the_guide_leases_accounts_and_rotates_a_password(own_vault_site, engine):
    site = own_vault_site
    user = site.caller("eu/acme", "shop")
    variables = {name: value for name, value in user.variables().items() if not name.startswith("BAO_")}
    log = site.folder / "guide.log"
    with engine() as database:
        rights, start = snippets(GUIDE, "Start the program")
        start = substituted(start, {"127.0.0.1:7201": site.federation.endpoints()["eu-west"], "5432": database.port})
        *configuration, command = start.splitlines()
        (site.folder / "admin-password").write_text(database.admin_password)
        site.shell(rights + "\n".join(configuration))
        program = Server(command.removesuffix("&").split(), log=log, environment=variables)
        try:
            program.start(is_ready=lambda: "the database is served" in log.read_text())
            printed = site.shell(*snippets(GUIDE, "Lease an account"), variables).text
            account = json.loads((site.folder / "account.json").read_text())["data"]
            assert account["username"] in printed and account["username"] not in database.accounts()

            (site.folder / "snippet.py").write_text(*snippets(GUIDE, "hvac"))
            name = site.shell("python snippet.py", variables).text.strip()
            assert name.startswith("clv_") and name not in database.accounts()

            create, _, configure, rotate = snippets(GUIDE, "Rotate a standing password")
            database.sql(create)
            site.shell(configure)
            program.kill()
            program.start(is_ready=lambda: "password rotated" in log.read_text())
            # The first password is younger than an hour.
            forced = site.shell(f"{rotate.strip()} --force")
            assert "version 2 of secret/shop/db has a new password of shop_b" in forced.text
            reader = site.caller("eu/acme")
            wait_for("the holder has it", lambda: reader.get("secret/data/shop/db").data["metadata"]["version"] == 2)
            assert database.admits("shop_b", reader.get("secret/data/shop/db").data["data"]["password"])
        finally:
            program.kill()


def test_the_alert_rules_name_only_metrics_that_the_program_exports(vault_site):
    with PostgreSQL() as database, Shop(vault_site, database) as shop:
        program = shop.program().start()
        wait_for("the program has swept", lambda: program.metric("sweep_timestamp_seconds") > 0)
        exported = program.get("/metrics")[1]
    named = set(re.findall(r"claviger_\w+", (ROOT / "monitoring/database.yaml").read_text()))
    assert len(named) == 6 and named <= set(re.findall(r"^(\w+)[ {]", exported, re.MULTILINE))
    assert shop.caller.tenant not in exported
