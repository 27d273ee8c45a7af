"""claviger-database while its identity, its password and the authority of its database change."""

import pytest
from database_servers import ENGINES, needs_databases
from database_site import Shop
from running_programs import Volume, issue, replace_authority

from local_federation import wait_for

pytestmark = needs_databases

REFUSAL = "the former one stays in force"


def await_lease(shop):
    wait_for("a lease is made", lambda: shop.caller.get("database/creds/reader").status == 200)


@pytest.mark.parametrize("engine", ENGINES)
def test_a_new_connection_uses_the_last_good_password_and_authority(vault_site, engine, tmp_path):
    with engine() as database, Shop(vault_site, database) as shop:
        files = {"password": database.admin_password.encode(), "ca.pem": database.authority.read_bytes()}
        volume = Volume(tmp_path / "volume", files)
        paths = {"passwordFile": str(volume.folder / "password"), "authorityFile": str(volume.folder / "ca.pem")}
        program = shop.program(server=shop.settings["server"] | paths).start()

        volume.swap({"password": b"", "ca.pem": files["ca.pem"][:200]})
        wait_for("both files are refused", lambda: program.log().count(REFUSAL) >= 2)
        database.kill()
        database.start()
        await_lease(shop)
        assert program.log().count(REFUSAL) == 2

        database.kill()
        volume.swap(files | {"ca.pem": database.certificate("stranger").read_bytes()})
        database.start()
        wait_for("the server is not trusted any more", lambda: "certificate" in program.log().rpartition(REFUSAL)[2])
        volume.overwrite(files)
        await_lease(shop)
        assert database.admin_password not in program.log()


def test_the_program_follows_a_new_authority_of_the_federation(own_vault_site, tmp_path):
    federation = own_vault_site.federation
    with ENGINES[0]() as database, Shop(own_vault_site, database) as shop:
        uri = f"spiffe://{federation.trust_domain}/workload/{shop.caller.tenant}"
        volume = Volume(tmp_path / "volume", issue(federation, uri))
        program = shop.program(identity=str(volume.folder)).start()

        def hand_out(step, authority):
            volume.swap(issue(federation, uri, authority))
            wait_for("the files are taken", lambda: program.log().count("new identity in force") == step)

        replace_authority(federation, hand_out)
        await_lease(shop)
