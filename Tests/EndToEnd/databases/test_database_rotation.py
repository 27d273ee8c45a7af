"""The rotation of standing passwords."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from database_servers import ENGINES, MariaDB, needs_databases
from database_site import SECRET, Shop

from local_federation import wait_for

pytestmark = needs_databases


@pytest.fixture(scope="module", params=ENGINES)
def database(request):
    with request.param() as running:
        yield running


@pytest.fixture
def shop(vault_site, database):
    with Shop(vault_site, database) as made:
        yield made


def test_no_login_fails_during_twenty_rotations(shop):
    program = shop.program(rotations=[shop.rotation("30d")]).start()
    login = shop.await_version(1)
    with ThreadPoolExecutor() as pool:
        for version in range(2, 22):
            rotating = pool.submit(program.run, "--rotate", SECRET, "--force")
            while not rotating.done():
                # One client reads the secret for each login, and the other one only between two rotations.
                assert shop.accepts(shop.secret()[1]) and shop.accepts(login)
            assert f"version {version} of" in rotating.result().text
            assert shop.accepts(login)
            login = shop.await_version(version)
    assert shop.accepts(login)


def test_two_programs_that_die_keep_to_one_schedule(shop):
    rotation = shop.rotation("2s")
    programs = [shop.program(rotations=[rotation]).start() for _ in range(2)]
    shop.await_version(1)
    seen = {}

    def has_seen_ten_rotations():
        version, login = shop.secret()
        # On a slow machine the rotation after the next one may have begun.
        assert shop.accepts(login) or shop.secret()[0] > version, f"version {version} does not work"
        if version not in seen and version % 3 == 0:
            programs[version % 2].kill()
            programs[version % 2].start()
        seen[version] = login
        return version > 10

    wait_for("ten rotations are done", has_seen_ten_rotations, steady=True)
    for program in programs:
        program.kill()
    assert all(login["username"] == rotation["accounts"][(version - 1) % 2] for version, login in seen.items())
    assert len({login["password"] for login in seen.values()}) == len(seen)
    assert not any(shop.accepts(login) for version, login in seen.items() if version < max(seen) - 1)
    assert not any(login["password"] in program.log() for login in seen.values() for program in programs)


def test_a_password_that_fails_its_test_stays_pending_until_a_successor_finishes_it(shop, database):
    rotation = shop.rotation("1h")
    database.set_locked(rotation["accounts"][0], True)
    first = shop.program(rotations=[rotation]).start()
    wait_for("the rotation fails", lambda: first.metric("failing_rotations") == 1)
    assert first.get("/healthz/rotations")[0] == 503
    first.kill()
    pending = shop.secret(".pending")[1]
    assert shop.secret()[0] == 0

    database.set_locked(rotation["accounts"][0], False)
    shop.program(rotations=[rotation]).start()
    login = shop.await_version(1)
    assert login == {"username": pending["username"], "password": pending["password"]} and shop.accepts(login)
    wait_for("nothing is pending", lambda: "password" not in shop.secret(".pending")[1])


def test_a_rotation_on_demand_keeps_the_login_before_it_and_other_fields(shop):
    shop.caller.post("secret/data/shop/db", {"data": {"host": "db.example", "port": 5432}}).ok()
    program = shop.program(rotations=[shop.rotation("30d")]).start()
    logins = [shop.await_version(2)]
    for version in (3, 4):
        assert f"version {version} of {SECRET}" in program.run("--rotate", SECRET, "--force").text
        logins.append(shop.await_version(version))
    assert [shop.accepts(login) for login in logins] == [False, True, True]
    assert (logins[-1]["host"], logins[-1]["port"]) == ("db.example", 5432)
    misspelled = program.run("--rotate", "secret/shop/bd", check=False)
    assert misspelled.code == 2 and f"did you mean '{SECRET}'" in misspelled.stderr


def test_each_account_of_a_rotation_can_use_the_tables_of_the_other(shop, database):
    program = shop.program(rotations=[shop.rotation("30d")]).start()
    statements = ["CREATE TABLE shared (id INT);", "INSERT INTO shared VALUES (1); DROP TABLE shared;"]
    for version, statement in enumerate(statements, 1):
        login = shop.await_version(version)
        result = database.run_as(login["username"], login["password"], statement)
        assert result.code == 0, result.stderr
        program.run("--rotate", SECRET, "--force")


def test_the_secret_of_another_account_is_not_overwritten(shop):
    foreign = {"username": "billing", "password": "correct-horse"}
    shop.caller.post("secret/data/shop/db", {"data": foreign}).ok()
    program = shop.program(rotations=[shop.rotation("1s")]).start_until("neither of the rotation's accounts")
    assert shop.secret() == (1, foreign)
    assert "correct-horse" not in program.log()


def test_of_two_operators_who_rotate_at_once_only_one_does(shop):
    program = shop.program(rotations=[shop.rotation("30d")])
    with ThreadPoolExecutor() as pool:
        results = list(pool.map(lambda _: program.run("--rotate", SECRET, check=False), range(2)))
    assert sorted(result.code for result in results) == [0, 1]
    assert "--force" in "".join(result.stderr for result in results)
    assert shop.accepts(shop.await_version(1))


@pytest.mark.parametrize("database", [MariaDB], indirect=True)
def test_a_rotation_refuses_a_user_that_would_keep_its_password_at_another_host(shop, database):
    rotation = shop.rotation("30d")
    database.sql(f"CREATE USER {rotation['accounts'][0]}@elsewhere IDENTIFIED BY 'old';")
    result = shop.program(rotations=[rotation]).run("--rotate", SECRET, check=False)
    assert result.code == 1 and "would keep its old password" in result.stderr
