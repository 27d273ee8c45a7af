"""Accounts and leases after the federation has lost writes, or the database has."""

from contextlib import ExitStack

import pytest
from database_servers import ENGINES, needs_databases
from database_site import SECRET, Shop, role
from disasters import CENTRAL, NORTH, WEST, at, insist, launch
from restore_site import RestoreSite

from local_federation import wait_for

pytestmark = needs_databases

MISSING = "lease ended, because its account is gone"


@pytest.fixture
def shops(own_vault_site):
    """One tenant for each engine, since a restore takes longer than all the rest."""
    with ExitStack() as cleanup:
        yield [cleanup.enter_context(Shop(own_vault_site, cleanup.enter_context(engine()))) for engine in ENGINES]


class Story:
    """What one tenant does before and after a backup."""

    def __init__(self, shop):
        self.shop = shop
        self.program = shop.program(rotations=[shop.rotation("30d")]).start()
        self.retired_login = shop.await_version(1)
        self.kept = shop.lease()
        self.revoked = shop.lease()

    def go_on(self):
        shop = self.shop
        shop.revoke(self.revoked)
        self.later = [shop.lease() for _ in range(20)]
        for _ in range(2):
            self.program.run("--rotate", SECRET, "--force")
        # Another database of the tenant loses its lease too, but its program does not run.
        neighbour = shop.program(name="other", roles=[role("other")]).start()
        self.neighbour = shop.lease("other")
        neighbour.kill()
        prefix = self.kept.prefix
        for name in (prefix.replace("_", "x") + "like", prefix.upper() + "loud", prefix[:-1] + "0_longer", "clv_"):
            shop.database.sql(f"CREATE USER {shop.database.quoted(name)};")
        self.accounts = shop.database.accounts()


def test_a_restore_removes_the_accounts_of_lost_leases_and_revives_no_password(own_vault_site, shops):
    backups = RestoreSite(own_vault_site.federation)
    stories = [Story(shop) for shop in shops]
    backups.back_up()
    for story in stories:
        story.go_on()

    backups.lose_everything()
    backups.insist(f"{backups.release()} --hold --yes")
    for story in stories:
        assert not story.program.is_ready()
        assert story.shop.database.accounts() == story.accounts
    backups.insist("placement open eu")

    for story in stories:
        shop = story.shop
        assert shop.await_equality(story.kept.prefix) == {story.kept.user}
        assert story.accounts - shop.database.accounts() == {account.user for account in story.later}
        assert shop.works(story.kept) and shop.works(story.neighbour)
        assert MISSING in story.program.log() and not shop.works(story.revoked)
        # The restored secret has a password that two rotations have retired.
        assert shop.accepts(shop.await_version(2)) and not shop.accepts(story.retired_login)
        assert shop.works(shop.lease())


def test_a_recovery_that_loses_a_revocation_does_not_revive_its_password(own_vault_site, shops):
    federation = own_vault_site.federation
    programs = [shop.program().start() for shop in shops]
    kept = [shop.lease() for shop in shops]
    revoked = [shop.lease() for shop in shops]
    shops[-1].caller.at(NORTH).post("sys/leases/lookup", {"lease_id": revoked[-1].lease}).ok()
    federation.kill(NORTH)
    lost = [shop.lease() for shop in shops]
    for shop, account in zip(shops, revoked, strict=True):
        shop.revoke(account)

    federation.kill(WEST, CENTRAL)
    launch(federation, NORTH)
    for group in ("--directory", "eu"):
        insist(federation, "placement", "recover", group, "--yes", *at(federation, NORTH))

    for index, shop in enumerate(shops):
        assert shop.await_equality(kept[index].prefix) == {kept[index].user}
        assert MISSING in programs[index].log()
        assert [shop.works(accounts[index]) for accounts in (kept, revoked, lost)] == [True, False, False]


@pytest.mark.parametrize("engine", ENGINES)
def test_the_program_mends_a_database_that_has_lost_and_regained_accounts(vault_site, engine):
    with engine() as database, Shop(vault_site, database) as shop:
        shop.program().start()
        kept, lost, returned = (shop.lease() for _ in range(3))
        shop.revoke(returned)
        database.sql(f"DROP USER {lost.user}; CREATE USER {returned.user};")
        if database.engine == "postgresql":
            # A restore also brings this back, and from version 16 on the account cannot be dropped without it.
            database.sql(f"GRANT {returned.user} TO claviger WITH ADMIN OPTION;")
            database.sql(f"ALTER USER {kept.user} VALID UNTIL '2001-01-01';")
        database.kill()
        database.start()
        assert shop.await_equality(kept.prefix) == {kept.user}
        wait_for("the account has the end of its lease again", lambda: shop.works(kept))
