"""The life of a leased account in PostgreSQL and in MariaDB, and what the program refuses."""

import json
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from database_servers import ENGINES, POSTGRESQLS, MariaDB, needs_databases
from database_site import Account, Shop, role
from vault_logins import child_of

from local_federation import wait_for

pytestmark = needs_databases

ODD = """'"`; DROP TABLE orders; -- ä\\"""


@pytest.fixture(scope="module", params=ENGINES)
def database(request):
    with request.param() as running:
        yield running


@pytest.fixture
def shop(vault_site, database):
    with Shop(vault_site, database) as made:
        yield made


def bao(shop, line):
    return json.loads(shop.site.shell(f"bao {line}", shop.caller.variables() | {"BAO_FORMAT": "json"}).stdout)


def test_an_account_has_only_the_rights_of_its_role(shop, database):
    program = shop.program().start()
    reader = Account.of(shop.caller.hvac.secrets.database.generate_credentials("reader"))
    writer = Account.of(bao(shop, "read database/creds/writer"))

    def may(account, statement):
        result = database.run_as(account.user, account.password, statement)
        assert result.code == 0 or "denied" in result.stderr or "Invalid role" in result.stderr, result.stderr
        return result.code == 0

    assert shop.works(reader) and shop.works(writer) and not database.admits(reader.user, writer.password)
    assert may(writer, "INSERT INTO orders VALUES (8);")
    for statement in ["INSERT INTO orders VALUES (9);", "CREATE TABLE mine (id INT);", "SET ROLE shop_writer;"]:
        assert not may(reader, statement)
    assert not may(writer, "CREATE USER friend;")
    assert program.metric('steps_total{result="ok",step="create"}') == 2

    said = program.log() + program.get("/metrics")[1] + shop.site.federation.logs(lines=10_000)
    assert reader.user in said
    for secret in (reader.password, writer.password, database.admin_password, "SCRAM-SHA-256$"):
        assert secret not in said
    assert reader.password not in database.server.log.read_text()


def test_a_renewed_account_outlives_its_first_end_and_goes_at_its_second(shop, database):
    shop.program(roles=[role("brief", ttl="10s")]).start()
    renewed = shop.lease("brief")
    assert shop.caller.hvac.sys.renew_lease(renewed.lease, increment=3600)["lease_duration"] == 3600
    plain = shop.lease("brief")
    with database.session(plain.user, plain.password):
        wait_for("the later account is gone", lambda: shop.is_gone(plain))
    with database.session(renewed.user, renewed.password):
        assert 0 < bao(shop, f"lease renew -increment=5s {renewed.lease}")["lease_duration"] <= 5
        wait_for("the renewed account is gone", lambda: shop.is_gone(renewed))
    assert shop.await_equality(plain.prefix) == set()


@pytest.mark.parametrize("way", ["hvac", "bao", "prefix", "claviger", "token", "expired token"])
def test_an_account_goes_with_its_sessions_when_it_is_revoked(shop, database, way):
    shop.program().start()
    bystander = shop.lease("reader")
    holder = child_of(shop.caller, ttl="1h")
    ways = {
        "hvac": lambda: holder.hvac.sys.revoke_lease(account.lease),
        "bao": lambda: shop.site.shell(f"bao lease revoke {account.lease}", holder.variables()),
        "prefix": lambda: holder.hvac.sys.revoke_prefix("database/creds/writer"),
        "claviger": lambda: shop.site.claviger(f"lease revoke {holder.scope}/{account.lease}"),
        "token": lambda: holder.hvac.auth.token.revoke_self(),
        "expired token": lambda: holder.hvac.auth.token.renew_self(increment="1s"),
    }
    account = shop.lease("writer", holder)
    # An open transaction must not hold the removal up.
    busy = database.session(account.user, account.password, "BEGIN; INSERT INTO orders VALUES (8);")
    with busy, database.session(bystander.user, bystander.password):
        assert account.user in database.users_with_sessions()
        ways[way]()
        wait_for("the account is gone", lambda: shop.is_gone(account))
        assert bystander.user in database.users_with_sessions()
    assert not shop.works(account)
    assert shop.await_equality(account.prefix) == {bystander.user}


def test_without_the_program_no_account_is_made_and_only_postgresql_ends_one(shop, database):
    program = shop.program(roles=[role("brief", ttl="10s")]).start()
    account = shop.lease("brief")
    program.kill()
    assert shop.works(account)
    shop.caller.get("database/creds/brief").refused(503)
    wait_for("the lease has ended", lambda: shop.leases()[account.user] == "ended")
    assert shop.works(account) == (database.engine == "mariadb")
    program.start()
    assert shop.await_equality(account.prefix) == set()


def test_what_an_account_has_made_outlives_it(shop, database):
    shop.program().start()
    account = shop.lease("writer")
    table = f"made_{account.user[-8:]}"
    made = f"CREATE TABLE {table} (id INT); INSERT INTO {table} VALUES (3);"
    if database.engine == "postgresql":
        made += f"CREATE VIEW {table}_view AS SELECT * FROM {table};\n\\connect postgres\nSELECT lo_create(0);"
    else:
        made += f"CREATE DEFINER = CURRENT_ROLE VIEW {table}_view AS SELECT * FROM {table};"
    assert database.run_as(account.user, account.password, made).code == 0
    shop.revoke(account)
    assert shop.is_gone(account)
    heir = shop.lease("writer")
    used = f"SELECT * FROM {table}_view; DROP VIEW {table}_view; DROP TABLE {table};"
    result = database.run_as(heir.user, heir.password, used)
    assert (result.code, result.text) == (0, "3\n"), result.stderr
    if database.engine == "postgresql":
        owners = database.sql("SELECT lomowner::regrole FROM pg_largeobject_metadata;", database="postgres")
        assert owners == ["shop_writer"]


@pytest.mark.parametrize("database", POSTGRESQLS, indirect=True)
def test_the_tables_of_an_account_without_a_lease_go_to_its_first_role(shop, database):
    both = {**role("both"), "memberOf": ["shop_writer", "shop_reader"]}
    program = shop.program(roles=[role("reader"), both]).start()
    account = shop.lease("both")
    assert database.run_as(account.user, account.password, "CREATE TABLE inherited (id INT);").code == 0
    program.kill()
    shop.caller.post("sys/leases/revoke-force/database").ok()
    shop.program(roles=[role("reader")]).start()
    wait_for("the account is gone", lambda: shop.is_gone(account))
    assert database.sql("SELECT tableowner FROM pg_tables WHERE tablename = 'inherited';") == ["shop_writer"]


@pytest.mark.parametrize("database", [MariaDB], indirect=True)
def test_a_server_that_becomes_a_replica_is_left_alone_until_it_is_the_primary_again(shop, database):
    program = shop.program().start()
    database.sql("SET GLOBAL read_only = ON;")
    try:
        wait_for("the program has noticed", lambda: "this MariaDB is read-only" in program.log())
        assert not program.is_ready()
    finally:
        database.sql("SET GLOBAL read_only = OFF;")
    wait_for("the program serves again", program.is_ready)
    assert shop.works(shop.lease())


@pytest.mark.parametrize("database", POSTGRESQLS, indirect=True)
def test_a_removal_that_waits_for_a_table_locks_the_account_out_and_delays_no_other(shop, database):
    program = shop.program().start()
    owner, user = shop.lease("writer"), shop.lease("writer")
    made = "CREATE TABLE busy (id INT); GRANT SELECT ON busy TO shop_writer;"
    assert database.run_as(owner.user, owner.password, made).code == 0
    with database.session(user.user, user.password, "BEGIN; SELECT * FROM busy;"):
        shop.caller.post("sys/leases/revoke", {"lease_id": owner.lease, "sync": False})
        wait_for("the removal has failed", lambda: "lock timeout" in program.log())
        assert not shop.works(owner)
        shop.revoke(shop.lease())
        assert shop.leases() == {owner.user: "ended", user.user: "active"}
    assert shop.await_equality(owner.prefix) == {user.user}


def test_a_session_ends_although_somebody_has_dropped_its_account(shop, database):
    shop.program().start()
    account = shop.lease()
    with database.session(account.user, account.password, "SET ROLE shop_reader;"):
        database.sql(f"DROP USER {account.user};")
        assert not shop.is_gone(account)
        shop.revoke(account)
        assert shop.is_gone(account)


@pytest.mark.parametrize("database", [MariaDB], indirect=True)
def test_sessions_end_while_a_backup_holds_up_the_removal(shop, database):
    shop.program().start()
    account = shop.lease()
    database.sql("GRANT RELOAD, SELECT ON *.* TO backup IDENTIFIED BY 'backup';")
    backup = database.session("backup", "backup", "FLUSH TABLES WITH READ LOCK;")
    with database.session(account.user, account.password), backup:
        shop.caller.post("sys/leases/revoke", {"lease_id": account.lease, "sync": False})
        wait_for("the session has ended", lambda: account.user not in database.users_with_sessions())
    assert shop.await_equality(account.prefix) == set()


def test_a_program_at_another_server_is_refused_until_that_has_the_mark(shop, database):
    first = shop.program().start()
    account = shop.lease()
    [registered] = shop.site.json(f"database list {shop.caller.scope}")
    with type(database)() as staging:
        password = staging.folder / "password"
        password.write_text(staging.admin_password)
        second = shop.program(server={**staging.settings(), "passwordFile": str(password)}, roles=[role("other")])
        second.start_until(f"has the role {registered['serverMark']}")
        assert shop.leases() == {account.user: "active"} and shop.works(shop.lease())

        first.kill()
        staging.sql(f"CREATE ROLE {registered['serverMark']};")
        wait_for("the second program serves", second.is_ready)
        moved = shop.lease("other")
        assert staging.admits(moved.user, moved.password)


def test_an_account_cannot_keep_itself_by_taking_the_lock(shop, database):
    shop.program().start()
    account = shop.lease()
    with database.session(account.user, account.password, database.take_lock(account.prefix)):
        assert database.is_locked(account.prefix)
        shop.revoke(account)
        assert shop.is_gone(account)


def test_a_program_that_hangs_with_the_lock_is_replaced_and_revives_nothing(shop, database):
    stalled = shop.program().start()
    prefix = shop.lease().prefix
    is_done = threading.Event()

    def keep_busy():
        while not is_done.is_set():
            shop.caller.get("database/creds/reader")

    def is_stopped_with_the_lock():
        stalled.server.send_signal(signal.SIGSTOP)
        if database.is_locked(prefix):
            return True
        stalled.server.send_signal(signal.SIGCONT)
        return False

    with ThreadPoolExecutor() as pool:
        for _ in range(3):
            pool.submit(keep_busy)
        try:
            wait_for("the program is stopped with the lock", is_stopped_with_the_lock, steady=True)
        finally:
            is_done.set()
        twin = shop.program().start()
    shop.caller.post("sys/leases/revoke-prefix/database").ok()
    assert database.accounts(prefix) == set()
    twin.kill()
    stalled.server.send_signal(signal.SIGCONT)
    last = shop.lease()
    assert database.accounts(prefix) == {last.user}


def test_a_role_that_the_database_lacks_fails_at_once_and_leaves_no_account(shop, database):
    program = shop.program(roles=[role("reader"), role("lost", "no_such_role")]).start()
    good = shop.lease()
    shop.caller.get("database/creds/lost").refused(500)
    assert "no_such_role" in program.log()
    assert shop.await_equality(good.prefix) == {good.user}


def test_names_in_the_database_with_quotes_and_semicolons_stay_names(shop, database):
    name = f"role{ODD}"
    quoted = database.quoted(name)
    administrator = "claviger" if database.engine == "postgresql" else "claviger@'127.0.0.1'"
    database.sql(f"CREATE ROLE {quoted}; GRANT ALL ON orders TO {quoted};")
    database.sql(f"GRANT {quoted} TO {administrator} WITH ADMIN OPTION;")
    rotation = shop.rotation("1h", suffix=ODD)
    shop.program(roles=[role("odd", name)], rotations=[rotation]).start()
    account = shop.lease("odd")
    assert shop.works(account)
    shop.revoke(account)
    login = shop.await_version(1)
    assert login["username"] == rotation["accounts"][0] and shop.accepts(login)
    assert shop.is_gone(account) and {name, *rotation["accounts"]} <= database.accounts()


@pytest.mark.parametrize("database", POSTGRESQLS[:1], indirect=True)
def test_names_in_the_federation_with_quotes_and_semicolons_are_refused(shop, database):
    before = database.accounts()
    for place, changes in [
        ("tenant", {"tenant": f"eu/acme{ODD}"}),
        ("mount", {"mount": f"database{ODD}"}),
        ("name", {"name": f"shop{ODD}"}),
        ("roles[0].name", {"roles": [role(f"reader{ODD}")]}),
    ]:
        result = shop.program(**changes).run(check=False)
        assert result.code == 2 and f": {place}: " in result.stderr, result.stderr
    shop.program().start()
    assert shop.caller.get("database/creds/reader%27%22%3B%20DROP%20TABLE%20orders%3B").status == 400
    made = shop.site.federation.claviger("credential", "create", f"eu/acme{ODD}", "shop", "--vault", check=False)
    assert made.code != 0
    assert database.accounts() == before


@pytest.mark.parametrize("database", POSTGRESQLS[:1], indirect=True)
def test_errors_about_the_file_repeat_no_password_from_a_wrong_field(shop):
    for changes in ({"passwordFile": "correct-horse"}, {"host": "postgres://claviger:correct-horse@127.0.0.1/shop"}):
        result = shop.program(server={**shop.settings["server"], **changes}).run(check=False)
        assert result.code == 2 and "correct-horse" not in result.stderr


def test_tls_accepts_only_the_named_authority(shop, database):
    stranger = str(database.certificate("stranger"))
    refused = shop.program(server={**shop.settings["server"], "authorityFile": stranger})
    assert "certificate" in refused.start_until("the database cannot be used").log()
    assert not refused.is_ready()
    shop.program(server={**shop.settings["server"], "authorityFile": str(database.authority)}).start()
    assert shop.works(shop.lease())


def test_an_administrator_who_could_not_end_sessions_is_refused(shop, database):
    creation, missing = {
        "postgresql": ("CREATE USER weak CREATEROLE PASSWORD", "pg_signal_backend"),
        "mariadb": ("GRANT CREATE USER, SELECT ON *.* TO weak IDENTIFIED BY", "PROCESS"),
    }[database.engine]
    database.sql(f"{creation} '{database.admin_password}';")
    program = shop.program(server={**shop.settings["server"], "user": "weak"}).start_until(missing)
    assert program.metric('contact{peer="database"}') == 0


def test_no_other_program_links_the_libraries_of_databases(vault_site):
    def linked(name):
        listed = vault_site.federation.run("ldd", str(vault_site.federation.programs.folder / name)).text
        return [library for library in ("libpq.", "libmariadb.", "librocksdb.") if library in listed]

    assert linked("claviger-database") == ["libpq.", "libmariadb."]
    assert linked("clavigerd") == ["librocksdb."]
    assert linked("claviger") == linked("claviger-kms-plugin") == []
