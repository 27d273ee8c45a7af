"""Sessions that are hard to find: inside the stored programs of MariaDB, and on replicas."""

import subprocess
from contextlib import contextmanager

import pytest
from database_servers import POSTGRESQLS, MariaDB, needs_databases
from database_site import Shop

from local_federation import wait_for

pytestmark = needs_databases

# Each of these waits for as long as another session has the lock `gate`.
WAIT = "GET_LOCK('gate', 600)"
PROGRAMS = {
    "procedure": (f"CREATE PROCEDURE slow() DO {WAIT};", "CALL slow();"),
    "role": (f"CREATE DEFINER = shop_writer PROCEDURE slow() DO {WAIT};", "CALL slow();"),
    "trigger": (f"CREATE TRIGGER slow BEFORE INSERT ON orders FOR EACH ROW DO {WAIT};", "INSERT orders VALUES (8);"),
    "view": (
        f"CREATE FUNCTION f() RETURNS INT SQL SECURITY INVOKER RETURN {WAIT}; CREATE VIEW slow AS SELECT f();",
        "SELECT * FROM slow;",
    ),
}
REPLICAS = "the server has replicas"


@contextmanager
def shop_of(vault_site, *options):
    with MariaDB(*options) as database, Shop(vault_site, database) as shop:
        database.sql("GRANT ALL ON shop.* TO app IDENTIFIED BY 'app';")
        yield shop


def closed_gate(database):
    return database.session("app", "app", f"DO {WAIT};")


def waiting(database):
    return set(database.sql("SELECT ID FROM information_schema.PROCESSLIST WHERE STATE = 'User lock';"))


def is_open(database, session):
    return session in database.sql("SELECT ID FROM information_schema.PROCESSLIST;")


@contextmanager
def busy(database, client, statement):
    """Yields the number of a session that waits at the gate from its start, and stays open afterwards."""
    others = waiting(database)
    command = [*client, "--force", "--skip-reconnect"]
    pipe, nowhere = subprocess.PIPE, subprocess.DEVNULL
    with subprocess.Popen(command, env=database.environment, stdin=pipe, stdout=nowhere, text=True) as process:
        try:
            process.stdin.write(f"{statement}\n")
            process.stdin.flush()
            wait_for("the session waits", lambda: waiting(database) - others)
            [session] = waiting(database) - others
            yield session
        finally:
            process.kill()


@pytest.mark.parametrize("kind", PROGRAMS)
def test_a_removal_is_not_confirmed_while_a_definer_hides_a_session(vault_site, kind):
    definition, call = PROGRAMS[kind]
    with shop_of(vault_site) as shop:
        database = shop.database
        database.sql(definition)
        program = shop.program().start()
        account = shop.lease("writer")
        with closed_gate(database):
            gate = database.sql("SELECT IS_USED_LOCK('gate');")[0]
            program.kill()
            with busy(database, database.client(account.user, account.password), call) as session:
                program.start()
                shop.caller.post("sys/leases/revoke", {"lease_id": account.lease, "sync": False})
                wait_for("the program has tried", lambda: not shop.leases() or "cannot remove" in program.log())
                assert shop.leases() == {account.user: "ended"} and not shop.works(account)
                assert f"may be its own: {session};" in program.log()

                # The session is older than this account, so it does not hold that up.
                shop.revoke(shop.lease())
                assert is_open(database, gate)
                database.sql(f"KILL {gate};")
                assert shop.await_equality(account.prefix) == set()
                assert not is_open(database, session)


@pytest.mark.parametrize("kind", ["procedure", "role"])
def test_the_performance_schema_tells_hidden_sessions_apart(vault_site, kind):
    definition, call = PROGRAMS[kind]
    with shop_of(vault_site, "--performance-schema") as shop:
        database = shop.database
        database.sql(definition)
        shop.program().start()
        account = shop.lease("writer")
        own = busy(database, database.client(account.user, account.password), call)
        with closed_gate(database), own as session, busy(database, database.client("app", "app"), call) as other:
            shop.revoke(account)
            assert not is_open(database, session) and waiting(database) == {other}


def test_plain_statements_of_others_hold_no_revocation_up(vault_site):
    with shop_of(vault_site) as shop:
        database = shop.database
        database.sql(PROGRAMS["role"][0])
        program = shop.program().start()
        account = shop.lease()
        clients = [database.client("app", "app"), database.superuser("shop")]
        first, second = (busy(database, client, f"DO {WAIT};") for client in clients)
        with closed_gate(database), first as app, second as root:
            shop.revoke(account)
            assert waiting(database) == {app, root}
        assert "cannot remove" not in program.log() and REPLICAS not in program.log()


def test_the_caller_of_a_routine_of_a_revoked_account_keeps_its_session(vault_site):
    with shop_of(vault_site) as shop:
        database = shop.database
        shop.program().start()
        account = shop.lease("writer")
        assert database.run_as(account.user, account.password, PROGRAMS["procedure"][0]).code == 0
        # The role of a definer is not active in the sessions of others.
        database.sql(f"GRANT EXECUTE ON shop.* TO {account.user};")
        own = busy(database, database.client(account.user, account.password), "CALL slow();")
        with (
            closed_gate(database),
            own as session,
            busy(database, database.client("app", "app"), "CALL slow();") as app,
        ):
            shop.revoke(account)
            assert not is_open(database, session) and is_open(database, app) and not waiting(database)


def test_a_hidden_session_with_the_lock_of_the_program_costs_the_definer_no_session(vault_site):
    with shop_of(vault_site) as shop:
        database = shop.database
        database.sql(f"CREATE DEFINER = app PROCEDURE slow(name TEXT) DO GET_LOCK(SHA2(name, 256), 60), {WAIT};")
        shop.program().start()
        account = shop.lease("writer")
        call = f"CALL slow('leases {account.prefix}');"
        with closed_gate(database), busy(database, database.client(account.user, account.password), call) as session:
            shop.revoke(account)
            assert not is_open(database, session) and "app" in database.users_with_sessions()


@pytest.mark.parametrize("engine", POSTGRESQLS)
def test_the_log_tells_of_a_standby(vault_site, engine):
    with engine() as database, Shop(vault_site, database) as shop:
        first = shop.program().start()
        shop.lease()
        first.kill()
        assert REPLICAS not in first.log()
        with database.standby():
            program = shop.program().start()
            wait_for("the program has warned", lambda: REPLICAS in program.log())


def test_the_log_tells_once_of_a_replica_of_mariadb(vault_site):
    with shop_of(vault_site, "--log-bin=log") as shop, MariaDB("--server-id=2") as replica:
        database = shop.database
        database.sql("GRANT REPLICATION SLAVE ON *.* TO app;")
        source = f"MASTER_HOST = '127.0.0.1', MASTER_PORT = {database.port}"
        replica.sql(f"CHANGE MASTER TO {source}, MASTER_USER = 'app', MASTER_PASSWORD = 'app'; START SLAVE IO_THREAD;")
        commands = "SELECT COMMAND FROM information_schema.PROCESSLIST;"
        wait_for("the replica follows", lambda: "Binlog Dump" in database.sql(commands))
        program = shop.program().start()
        shop.revoke(shop.lease())
        # A new connection repeats all checks.
        database.sql("KILL USER claviger;")
        wait_for("the program serves again", lambda: program.log().count("the database is served") == 2)
        shop.lease()
        assert program.log().count(REPLICAS) == 1
