"""Who may revoke a name in a placement, and that no restore or recovery loses the revocation."""

import json

import pytest
from disasters import CENTRAL, NORTH, WEST, await_voters, launch, recover, rejoin_with_stores
from kmip_probes import SERVED, ask, has_ended, visit
from restore_site import RestoreSite
from two_histories import leave_north_behind

from local_federation import wait_for
from local_federation.federation import OPERATOR, TRUST_DOMAIN

APP = f"spiffe://{TRUST_DOMAIN}/workload/app"


def user(name):
    return f"spiffe://{TRUST_DOMAIN}/tenant/acme/user/{name}"


def revoke(site, *names, verb="revoke"):
    for name in names:
        site.insist(f"ca {verb} --uri {name} --placement eu")


def revoked(site):
    return [row["subject"] for row in json.loads(site.insist("ca revoked --placement eu --output json").stdout)]


@pytest.fixture
def site(federation):
    site = RestoreSite(federation)
    site.create("orders")
    return site


def test_a_revocation_says_whom_it_narrowly_misses(site):
    site.insist("credential create eu/acme Ann --vault")
    tenant = f"spiffe://{TRUST_DOMAIN}/tenant/acme"
    for name in (user("ann"), f"{tenant}/role/Ann", tenant):
        assert f"and not {user('Ann')}: " in site.insist(f"ca revoke --uri {name} --placement eu").stderr, name
    for name in (user("Ann"), user("An")):
        assert "and not" not in site.insist(f"ca revoke --uri {name} --placement eu").stderr, name


def test_nobody_is_locked_out_or_left_feeling_safe(site):
    refusals = {
        f"--uri {OPERATOR}": "lock you out",
        f"--uri spiffe://{TRUST_DOMAIN}/region/{WEST}/node/{WEST}": "revoke it for all nodes",
        "--cert app/cert.pem": "--placement requires --uri",
        f"--uri {user('ann')} --identity app": "putPolicy",
    }
    for options, cause in refusals.items():
        assert cause in site.refusal(f"ca revoke --placement eu {options}"), options
    site.refusal(f"ca revoke --placement mars --uri {user('ann')}")
    assert "getPolicy" in site.refusal("ca revoked --placement eu --identity app")
    statement = {"id": "deputy", "effect": "allow", "principals": [APP], "actions": ["putPolicy"]}
    (site.folder / "deputy.yaml").write_text(json.dumps({"statements": [statement]}))
    site.claviger("policy put eu deputy deputy.yaml")
    assert "only another operator" in site.refusal(f"ca revoke --placement eu --uri {OPERATOR} --identity app")
    assert revoked(site) == site.json("ca revoked") == []

    site.name_approvers()
    assert [site.json(f"ca revoke --placement eu --uri {APP}")["changed"] for _ in range(2)] == [True, False]
    assert "is revoked" in site.refusal(f"ca unrevoke --placement eu --uri {APP} --identity app")
    report = json.loads(site.claviger("report access eu --format json").stdout)
    assert [row["principal"] for row in report["revokedNames"]] == [APP]
    site.claviger(f"ca revoke --uri {APP}")
    assert "all nodes still refuse" in site.claviger(f"ca unrevoke --placement eu --uri {APP}").stderr


def test_a_kmip_client_loses_its_connection(kmip_site):
    caller = kmip_site.caller()
    with kmip_site.connect(caller) as connection:
        assert ask(connection) == SERVED
        kmip_site.claviger(f"ca revoke --uri {caller.principal} --placement eu")
        assert has_ended(connection)
    assert "is revoked" in visit(kmip_site, caller)
    kmip_site.claviger(f"ca unrevoke --uri {caller.principal} --placement eu")
    wait_for("the caller is served again", lambda: visit(kmip_site, caller) == SERVED)


def test_a_restore_has_the_revocations_of_its_backup_and_of_the_exports(site):
    revoke(site, user("saved"))
    site.back_up()
    revoke(site, APP, user("pardoned"))
    revoke(site, user("pardoned"), verb="unrevoke")
    site.claviger("key disable eu/acme/orders")
    audit = site.export("disableKey")
    site.lose_everything()
    site.insist(f"{site.release()} --redo {audit} --yes")
    assert revoked(site) == [user("saved"), APP]
    site.expect_refused("orders", "is revoked in placement eu", "--identity app")
    assert site.json("ca revoked") == []


def test_a_merge_brings_the_revocations_of_the_side_that_has_lost(site):
    federation = site.federation
    leave_north_behind(federation, "eu/acme/orders")
    revoke(site, APP, user("pardoned"))
    federation.kill(WEST, CENTRAL)
    launch(federation, NORTH)
    recover(federation, "eu")
    assert revoked(site) == []
    revoke(site, user("pardoned"))
    revoke(site, user("pardoned"), verb="unrevoke")

    rejoin_with_stores(federation, WEST, CENTRAL)
    await_voters(federation, "eu")
    site.insist("recover eu --yes")
    assert revoked(site) == [APP]
