"""A schedule makes one version for each period, through lost leaders, restarts, wrong clocks and restores."""

import json
import re
from datetime import datetime
from itertools import pairwise

import pytest
from audit_searches import records
from generated_secrets import ALL_RIGHTS, await_further_versions, fields, history, schedules
from health_probes import metric, probe
from restore_site import NODES, RestoreSite
from wrong_clocks import start_with_clock_ahead

from local_federation import Federation, wait_for

SECRET = "eu/shop/secret/db"
PERIOD_SECONDS = 10
EVERY = ("--every", f"{PERIOD_SECONDS}s")


@pytest.fixture
def shop(federation) -> Federation:
    federation.allow(placement="eu", tenant="shop", actions=[*ALL_RIGHTS, "read"])
    return federation


def test_a_schedule_outlives_its_leader_and_a_restart_of_all_holders(shop):
    shop.claviger("secret", "put", SECRET, "user=shop")
    settings = ("--max-versions", "100", "--cas-required", "true", "--delete-version-after", "5s")
    shop.claviger("secret", "configure", SECRET, *settings)
    shop.claviger("secret", "generate", SECRET, "--cas", "1", *EVERY)
    await_further_versions(shop, SECRET)

    leader = wait_for("a leader", lambda: shop.leader("eu"))
    shop.kill(leader)
    await_further_versions(shop, SECRET)
    shop.start(leader)
    shop.kill(*NODES)
    shop.start(*NODES)
    await_further_versions(shop, SECRET)
    shop.claviger("secret", "configure", SECRET, "--delete-version-after", "never")
    await_further_versions(shop, SECRET)
    shop.claviger("secret", "schedule", "stop", SECRET)

    generated = history(shop, SECRET)["versions"][1:]
    dates = [datetime.fromisoformat(version["created"]) for version in generated]
    assert all((later - earlier).total_seconds() >= PERIOD_SECONDS for earlier, later in pairwise(dates))
    # The field has come through versions that had reached their deletion time.
    assert fields(shop, SECRET)["user"] == "shop"
    found = records(shop, "search eu --tenant shop --action updateSecret --outcome ok")
    scheduled = [row for row in found if row["effect"].startswith("generated on schedule by the rule default")]
    assert {row["principal"].partition("/")[0] for row in scheduled} == {"node"}
    assert {row["keyVersion"] for row in scheduled} >= {version["version"] for version in generated[1:-1]}


def test_a_holder_whose_date_is_far_ahead_makes_no_version_early(shop):
    slow = "eu/shop/secret/slow"
    shop.claviger("secret", "generate", slow, "--every", "1d")
    shop.claviger("secret", "generate", SECRET, *EVERY)
    assert wait_for("the check has a result", lambda: metric(shop, NODES[0], "schedule", "eu") == 0)

    start_with_clock_ahead(shop, "eu-north")
    wait_for("that node takes the schedules for late", lambda: metric(shop, "eu-north", "schedule", "eu") == 2)
    metrics = probe(shop, "eu-north", "/metrics")[1]
    assert re.search(r"^claviger_secret_schedules\{\S* 2", metrics, re.MULTILINE)
    assert re.search(r"^claviger_secret_schedules_overdue\S* [12]", metrics, re.MULTILINE)
    # Three periods outlast the wait for that holder's turn.
    await_further_versions(shop, SECRET, 3)

    assert history(shop, slow)["currentVersion"] == 1


def test_restores_bring_back_running_schedules_and_no_stopped_one(shop):
    site = RestoreSite(shop)
    site.create("first")
    stopped, late = "eu/shop/secret/stopped", "eu/shop/secret/late"
    shop.claviger("secret", "rule", "put", "eu/shop", "pin", "--length", "8", "--alphabet", "digits")
    shop.claviger("secret", "generate", SECRET, "--rule", "pin", *EVERY)
    shop.claviger("secret", "generate", stopped, "--every", "1d")
    early = site.back_up()
    shop.claviger("secret", "generate", late, "--every", "1d")
    newest = site.back_up()
    shop.claviger("secret", "schedule", "stop", stopped)
    files = site.export("scheduleSecret")

    site.lose_everything()
    site.insist(f"{site.release()} --backup {early} --redo {files} --yes")
    assert list(schedules(shop, "eu/shop")) == [SECRET]
    await_further_versions(shop, SECRET)
    assert re.fullmatch("[0-9]{8}", fields(shop, SECRET)["password"])
    assert "pin" in [rule["name"] for rule in json.loads(site.insist("secret rule list eu/shop --output json").stdout)]

    # The command exits with 1 if it leaves out versions that the first restore has lost.
    site.claviger(f"{site.release()} --backup {newest} --tenant shop --yes", check=False)
    assert list(schedules(shop, "eu/shop")) == [SECRET, late]


def test_a_late_version_that_is_made_by_hand_keeps_the_other_fields(shared_federation):
    shared_federation.allow(placement="eu", tenant="by-hand", actions=ALL_RIGHTS)
    secret = "eu/by-hand/secret/db"
    shared_federation.claviger("secret", "put", secret, "user=shop")
    shared_federation.claviger("secret", "configure", secret, "--delete-version-after", "1s")
    shared_federation.claviger("secret", "generate", secret, "--every", "1d")
    shared_federation.claviger("secret", "configure", secret, "--delete-version-after", "never")
    wait_for("the version is hidden", lambda: history(shared_federation, secret)["versions"][1]["state"] == "deleted")

    shared_federation.claviger("secret", "generate", secret, "--every", "1d")

    assert fields(shared_federation, secret)["user"] == "shop"
