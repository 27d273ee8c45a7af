"""Administrators who lack a right, from the start or since an upgrade of the server."""

import re

import pytest
from database_servers import ENGINES, RUNNING_GUIDE, MariaDB, NewestPostgreSQL, PostgreSQL, needs_databases
from database_site import SECRET, Shop, role
from page_blocks import snippets

from local_federation import wait_for

pytestmark = needs_databases

ADMINISTRATOR = "claviger@'127.0.0.1'"


def remedies(program):
    """Returns the statements that the program's log asks for."""
    return sorted(set(re.findall(r'the administrator cannot .* remedy="(.*)"', program.log())))


@pytest.mark.parametrize("engine", ENGINES)
def test_the_administrator_of_the_guide_lacks_nothing(vault_site, engine):
    with engine() as database, Shop(vault_site, database) as shop:
        rotations = [shop.rotation("30d")]
        first = shop.program(rotations=rotations).start()
        shop.lease()
        first.kill()
        program = shop.program(rotations=rotations).start()
        assert program.metric("missing_rights") == 0 and "cannot" not in program.log()


@pytest.mark.parametrize(
    ("engine", "revocation", "grants"),
    [
        (
            PostgreSQL,
            "REVOKE EXECUTE ON FUNCTION pg_terminate_backend FROM PUBLIC; REVOKE CONNECT ON DATABASE shop FROM PUBLIC;"
            "GRANT CONNECT ON DATABASE shop TO claviger, shop_reader;",
            ["CREATE ROLE", "GRANT CONNECT", "GRANT CONNECT", "GRANT EXECUTE"],
        ),
        (
            NewestPostgreSQL,
            "REVOKE shop_reader, {0}, {1} FROM claviger;",
            ["CREATE ROLE", "GRANT app_", "GRANT app_", "GRANT shop_reader TO claviger WITH ADMIN OPTION"],
        ),
        (
            MariaDB,
            f"REVOKE CONNECTION ADMIN ON *.* FROM {ADMINISTRATOR}; REVOKE UPDATE ON mysql.* FROM {ADMINISTRATOR};"
            f"REVOKE shop_reader FROM {ADMINISTRATOR};",
            ["CREATE ROLE", "GRANT 'shop_reader'", "GRANT CONNECTION ADMIN", "GRANT UPDATE ON mysql.*"],
        ),
    ],
    ids=["postgresql", "newest", "mariadb"],
)
def test_a_program_starts_and_names_the_grants_that_mend_its_rights(vault_site, engine, revocation, grants):
    with engine() as database, Shop(vault_site, database) as shop:
        rotation = shop.rotation("30d")
        database.sql(revocation.format(*rotation["accounts"]))
        file = {"roles": [role("reader"), role("absent", "no_such_role")], "rotations": [rotation]}
        program = shop.program(**file).start()

        named = remedies(program)
        assert [text[: len(start)] for text, start in zip(named, grants, strict=True)] == grants
        assert program.metric("missing_rights") == len(grants)

        program.kill()
        database.sql(";".join(named) + ";")
        assert shop.program(**file).start().metric("missing_rights") == 0
        account = shop.lease()
        with database.session(account.user, account.password):
            shop.revoke(account)
            assert shop.is_gone(account)
        assert shop.accepts(shop.await_version(1))


@pytest.mark.parametrize("engine", [PostgreSQL, NewestPostgreSQL])
def test_a_role_whose_password_a_leased_account_could_set_is_named(vault_site, engine):
    with engine() as database, Shop(vault_site, database) as shop:
        database.sql("ALTER ROLE shop_reader LOGIN; CREATE USER shop_app; GRANT shop_app TO shop_reader;")
        program = shop.program(roles=[role("reader")]).start()
        assert remedies(program) == ["ALTER ROLE shop_app NOLOGIN", "ALTER ROLE shop_reader NOLOGIN"]


def test_a_rotation_on_demand_names_the_missing_grant(vault_site):
    with NewestPostgreSQL() as database, Shop(vault_site, database) as shop:
        rotation = shop.rotation("30d")
        database.sql(f"REVOKE {rotation['accounts'][0]} FROM claviger;")
        result = shop.program(rotations=[rotation]).run("--rotate", SECRET, check=False)
        assert result.code == 1 and "WITH ADMIN OPTION" in result.stderr


def test_rights_that_come_from_a_role_count_in_mariadb(vault_site):
    with MariaDB() as database, Shop(vault_site, database) as shop:
        database.sql(
            f"REVOKE CONNECTION ADMIN ON *.* FROM {ADMINISTRATOR}; CREATE ROLE killer;"
            f"GRANT CONNECTION ADMIN ON *.* TO killer; GRANT killer TO {ADMINISTRATOR};"
            f"SET DEFAULT ROLE killer FOR {ADMINISTRATOR};"
        )
        assert shop.program().start().metric("missing_rights") == 0


without_the_right_to_end_sessions = pytest.mark.parametrize(
    ("engine", "revocation"),
    [
        (MariaDB, f"REVOKE CONNECTION ADMIN ON *.* FROM {ADMINISTRATOR};"),
        (PostgreSQL, "REVOKE EXECUTE ON FUNCTION pg_terminate_backend FROM PUBLIC;"),
    ],
    ids=["mariadb", "postgresql"],
)


@without_the_right_to_end_sessions
def test_an_account_is_locked_although_its_session_keeps_the_lock_of_the_program(vault_site, engine, revocation):
    with engine() as database, Shop(vault_site, database) as shop:
        database.sql(revocation)
        program = shop.program().start()
        account = shop.lease()
        with database.session(account.user, account.password, database.take_lock(account.prefix)):
            shop.caller.post("sys/leases/revoke", {"lease_id": account.lease, "sync": False})
            wait_for("the account is locked", lambda: not shop.works(account))
            assert database.is_locked(account.prefix) and shop.leases() == {account.user: "ended"}
        assert shop.await_equality(account.prefix) == set()
        # It has said so at its start and after the session's end, and not at each attempt in between.
        assert program.log().count("the database is served") == 2


@without_the_right_to_end_sessions
def test_an_account_whose_sessions_cannot_be_ended_is_dropped_and_its_lease_stays(vault_site, engine, revocation):
    with engine() as database, Shop(vault_site, database) as shop:
        database.sql(revocation)
        program = shop.program().start()
        account = shop.lease()
        with database.session(account.user, account.password):
            shop.caller.post("sys/leases/revoke", {"lease_id": account.lease, "sync": False})
            wait_for("the account is dropped", lambda: account.user not in database.accounts())
            wait_for("the failure is told", lambda: "cannot remove an account" in program.log())
            assert not shop.works(account)
            assert shop.leases() == {account.user: "ended"}
        assert shop.await_equality(account.prefix) == set()


def test_leases_are_renewed_and_revoked_after_an_upgrade_of_postgresql(vault_site):
    with PostgreSQL() as database, Shop(vault_site, database) as shop:
        first = shop.program().start()
        fresh, earlier, missed = (shop.lease("writer") for _ in range(3))
        assert database.run_as(fresh.user, fresh.password, "CREATE TABLE made (id INT);").code == 0
        first.kill()
        # Release 0.3 has made its accounts without this membership.
        database.sql(f"REVOKE {earlier.user} FROM claviger;")
        program = shop.program().start()
        wait_for("the program has swept", lambda: program.metric("sweep_timestamp_seconds") > 0)
        program.kill()
        database.sql(f"REVOKE {missed.user} FROM claviger;")

        database.upgrade()
        program = shop.program().start()

        assert remedies(program) == [f"GRANT {missed.user} TO claviger WITH ADMIN OPTION"]
        shop.caller.post("sys/leases/renew", {"lease_id": fresh.lease, "increment": 7200}).ok()
        longer = f"SELECT rolvaliduntil > now() + '90 minutes' FROM pg_roles WHERE rolname = '{fresh.user}';"
        wait_for("the account lasts longer", lambda: database.sql(longer) == ["t"])
        for account in (fresh, earlier):
            shop.revoke(account)
            assert shop.is_gone(account) and not shop.works(account)
        assert database.sql("SELECT tableowner FROM pg_tables WHERE tablename = 'made';") == ["shop_writer"]

        database.sql(*snippets(RUNNING_GUIDE, "Upgrade PostgreSQL to 16 or later"))
        shop.revoke(missed)
        assert shop.is_gone(missed)
