"""Leases while nodes, the program and the database die."""

import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from database_servers import ENGINES, GUIDE, PostgreSQL, needs_databases
from database_site import Account, Shop, role
from page_blocks import snippets, substituted

from local_federation import Server, wait_for

pytestmark = needs_databases

LEASES = 500


def insist(request):
    """Repeats a request while it fails for an outage."""

    def attempt():
        answer = request()
        assert answer.status in (200, 204, 503), (answer.status, answer.content)
        return answer if answer.status != 503 else None

    return wait_for("the request succeeds", attempt)


@pytest.mark.parametrize("engine", ENGINES)
def test_every_password_works_after_the_leader_the_program_and_the_database_were_killed(own_vault_site, engine):
    federation = own_vault_site.federation
    with engine() as database, Shop(own_vault_site, database) as shop, own_vault_site.proxy() as url:
        program = shop.program().start()
        caller = shop.caller.at(url)
        kept, revoked = [], []

        def lease(number):
            account = Account.of(insist(lambda: caller.get("database/creds/reader")).body)
            if number % 5 == 0:
                insist(lambda: caller.post("sys/leases/revoke", {"lease_id": account.lease}))
            (kept if number % 5 else revoked).append(account)

        victims = ["leader", "program", "database"] * 2
        with ThreadPoolExecutor(8) as pool:
            for turn, victim in enumerate(victims):
                leader = wait_for("eu has a leader", lambda: federation.leader("eu"))
                requests = [pool.submit(lease, number) for number in range(turn, LEASES, len(victims))]
                # The kill comes while the other requests are under way.
                requests[10].result()
                if victim == "leader":
                    federation.kill(leader)
                else:
                    process = program if victim == "program" else database
                    process.kill()
                    process.start()
                for request in requests:
                    request.result()
                if victim == "leader":
                    federation.start(leader)

            assert len({account.user for account in kept + revoked}) == LEASES
            # A lease whose answer was lost has an account too.
            accounts = shop.await_equality(kept[0].prefix)
            assert accounts.isdisjoint(account.user for account in revoked)
            assert all(pool.map(shop.works, kept))
        assert program.metric("missing_accounts_total") == 0

        program.server.send_signal(signal.SIGTERM)
        wait_for("the program stops by itself", lambda: "stopping" in program.log())


def test_the_file_of_the_agent_always_has_an_account_that_works_across_the_loss_of_a_region(own_vault_site):
    site = own_vault_site
    with PostgreSQL() as database, Shop(site, database) as shop, site.proxy() as url:
        shop.program(roles=[role("reader", ttl="30s", longest="60s")]).start()
        (site.folder / "token").write_text(shop.caller.token)
        settings = substituted(*snippets(GUIDE, "Agent"), {"http://127.0.0.1:7700": url, "/run/shop": site.folder})
        (site.folder / "agent.hcl").write_text(settings)
        file = site.folder / "account"
        agent = Server(
            ["bao", "agent", "-config=agent.hcl"], log=site.folder / "agent.log", environment=site.environment(url=url)
        )
        try:
            agent.start(is_ready=file.exists)
            first = file.read_text().split(":")
            [lease] = [row for row in site.json(f"lease list {shop.caller.scope}") if row["account"] == first[0]]
            site.federation.kill(wait_for("eu has a leader", lambda: site.federation.leader("eu")))
            ends = set()

            def has_outlived_the_first_account():
                login = file.read_text().split(":")
                assert database.admits(*login)
                found = shop.caller.at(url).post("sys/leases/lookup", {"lease_id": lease["id"]})
                if found.status == 200 and found.data["ttl"] > 0:
                    ends.add(found.data["expire_time"])
                return login != first and first[0] not in database.accounts()

            wait_for("the first account is gone", has_outlived_the_first_account, steady=True)
            assert len(ends) > 1, "the lease was never renewed"
        finally:
            agent.kill()
