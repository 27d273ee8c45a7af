"""Recoveries of a placement in two regions, and of its witness."""

import json
import shutil
from collections.abc import Callable

import pytest
from disasters import (
    APP,
    at,
    await_fence,
    await_refusal,
    back_up,
    data_of,
    insist,
    issue,
    launch,
    lose,
    name_custodians,
)
from health_probes import await_finding
from two_regions import GENEVA, ORDERS, ZURICH, TwoRegions, more_regions, topology

from disaster_driver.recovery_run import WAITS
from local_federation import wait_for

LATE = "ch/acme/late"
KEPT = "ch/acme/kept"


@pytest.fixture
def site(start_federation, tmp_path) -> TwoRegions:
    """Zurich has made a key and disabled another, and Geneva has missed both."""
    site = TwoRegions(start_federation, tmp_path, topology())
    issue(site.federation, APP, "app")
    site.federation.allow(placement="ch", tenant="acme", actions=["use"], principal=APP)
    name_custodians(site.federation, "ch", "CH")
    site.create(KEPT)
    site.lose("geneva")
    site.create(LATE)
    site.claviger(f"key disable {ORDERS}")
    return site


def kinds(rows: list[dict]) -> list[str]:
    return [row["kind"] for row in rows]


def leave_only_geneva(site: TwoRegions) -> None:
    site.federation.kill(ZURICH)
    launch(site.federation, GENEVA)
    await_own_recovery(site)


def await_plan(site: TwoRegions, description: str, is_awaited: Callable[[dict], bool], options: str = "") -> None:
    def has_come() -> bool:
        plan = site.claviger(f"recover --dry-run --output json {options}", check=False).stdout
        return bool(plan) and is_awaited(json.loads(plan))

    wait_for(description, has_come)


def await_own_recovery(site: TwoRegions) -> None:
    """Waits until the directory works again, so that only the placement is recovered."""
    await_plan(site, "the plan is to recover ch", lambda plan: kinds(plan["steps"]) == ["recover"])


def recover(site: TwoRegions, options: str = "") -> dict:
    result = site.claviger(f"recover --yes --output json {options}", check=False)
    assert result.code == WAITS, result
    return json.loads(result.stdout)


def test_the_outdated_region_goes_on_held_and_gets_the_writes_when_the_other_returns(site):
    federation = site.federation
    leave_only_geneva(site)
    await_refusal(federation, "stale", "decrypt", *at(federation, GENEVA), stdin=site.ciphertext(ORDERS))
    assert "bring zurich back" in await_finding(federation, "warning", "regions", "ch")["advice"]
    rehearsal = site.claviger("recover --dry-run", check=False).stderr
    assert "region zurich has worked alone since" in rehearsal
    assert "ends held" in rehearsal

    report = recover(site)

    assert "recover" in kinds(report["done"])
    assert sorted(kinds(report["needs"])) == ["open", "start-node"]
    # Geneva has not heard of the disable, so only the hold protects this key.
    await_refusal(federation, "held", "decrypt", "--identity", "app", stdin=site.ciphertext(ORDERS))
    assert "keyNotFound" in site.refusal(f"key show {LATE}")

    launch(federation, ZURICH)
    await_fence(federation, ZURICH)
    report = recover(site)

    assert {"rejoin-with-stores", "merge"} <= set(kinds(report["done"]))
    assert kinds(report["needs"]) == ["open"]
    site.claviger("placement open ch")
    assert site.opens(LATE, "--identity", "app")
    await_refusal(federation, "disabled", "decrypt", "--identity", "app", stdin=site.ciphertext(ORDERS))

    site.lose("geneva")
    site.create("ch/acme/after")
    assert site.opens(LATE, *at(federation, ZURICH))


def test_an_export_repeats_the_disable_and_the_placement_is_held_all_the_same(site):
    export = site.federation.folder / "ch.jsonl"

    def has_the_disable() -> bool:
        export.unlink(missing_ok=True)
        # The command may fail for the holder that is down.
        site.claviger(f"audit export ch --jurisdiction CH --file {export}", check=False)
        return export.exists() and '"disableKey"' in export.read_text()

    wait_for("the export has the disable", has_the_disable)
    leave_only_geneva(site)

    report = recover(site, f"--audit {export}")

    assert sorted(kinds(report["needs"])) == ["open", "start-node"]
    site.claviger("placement open ch")
    assert ("createKey", LATE) in [(row["action"], row.get("key")) for row in report["lost"]]
    assert site.opens(KEPT, "--identity", "app")
    await_refusal(site.federation, "disabled", "decrypt", "--identity", "app", stdin=site.ciphertext(ORDERS))


def test_a_backup_that_is_ahead_does_not_end_the_hold(site):
    federation = site.federation
    back_up(federation, "ch")
    site.claviger(f"key disable {KEPT}")
    leave_only_geneva(site)
    assert "add 'ch --from serving'" in site.claviger("recover --yes --backups srv/backups", check=False).text

    shutil.rmtree(data_of(federation, ZURICH))
    launch(federation, ZURICH)
    await_plan(site, "Zurich answers", lambda plan: "start-node" not in kinds(plan["needs"]), "--backups srv/backups")
    report = recover(site, "--backups srv/backups")

    assert "restore" in kinds(report["done"]), report
    assert kinds(report["needs"]) == ["open"]
    await_refusal(federation, "held", "decrypt", "--identity", "app", stdin=site.ciphertext(KEPT))


def test_the_survivor_takes_the_keys_of_a_backup_without_the_lost_region(site):
    back_up(site.federation, "ch")
    leave_only_geneva(site)

    report = recover(site, "ch --from serving --backups srv/backups")

    assert sorted(kinds(report["needs"])) == ["open", "start-node"]
    warnings = site.claviger("placement open ch --dry-run", check=False)
    assert f"{ORDERS} is disabled" in warnings.text + warnings.stderr
    site.claviger("placement open ch")
    assert site.opens(LATE, "--identity", "app")


def test_a_survivor_of_the_region_that_was_alone_is_held_too(start_federation, tmp_path):
    site = TwoRegions(start_federation, tmp_path, topology(replicas=6))
    federation = site.federation
    issue(federation, APP, "app")
    federation.allow(placement="ch", tenant="acme", actions=["use"], principal=APP)
    site.lose("geneva")
    federation.kill("zurich-3")
    site.claviger(f"key disable {ORDERS} --timeout 60")
    federation.kill(ZURICH, "zurich-2")
    launch(federation, "zurich-3", *site.nodes("geneva"))
    await_own_recovery(site)

    assert "open" in kinds(recover(site)["needs"])
    await_refusal(federation, "held", "decrypt", "--identity", "app", stdin=site.ciphertext(ORDERS))


def test_a_redo_by_hand_stops_at_the_hold(site):
    back_up(site.federation, "ch")
    leave_only_geneva(site)
    recover(site, "--backups srv/backups")

    assert "now serves operators only" in site.refusal("placement open ch --without-redo")
    await_refusal(site.federation, "held", "decrypt", "--identity", "app", stdin=site.ciphertext(ORDERS))
    site.claviger("placement open ch")


def test_one_file_replaces_a_lost_region_and_its_vote_in_the_directory(site):
    federation = site.federation
    file = federation.folder / "bern.yaml"
    present = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    file.write_text(present.replace("geneva", "bern").replace("number: 2,", "number: 4,"), encoding="utf-8")

    plan = site.claviger(f"topology plan {file}", check=False)

    assert "assign placement ch to zurich-1, bern-1" in plan.text, plan


def test_a_recovered_directory_grants_nothing_until_both_regions_have_committed(start_federation, tmp_path):
    abroad = ("voters: [zurich-1, geneva-1, paris-1]", "voters: [paris-1, lyon-1, nice-1]")
    site = TwoRegions(start_federation, tmp_path, topology(abroad, *more_regions("EU", "lyon", "nice")))
    federation = site.federation
    site.await_both()
    lose(federation, "lyon-1", "nice-1")
    federation.kill(GENEVA)

    insist(federation, "placement", "recover", "--directory", "--yes")

    wait_for("zurich has the recovered directory", lambda: not site.has_failover(ZURICH))
    # The time limit outlasts the silence after which a region goes alone.
    site.refusal("key create ch/acme/early --timeout 10")
    assert site.record()["state"] == "no region may go on alone"
    assert "no region may go on alone" in await_finding(federation, "warning", "regions", "ch")["text"]

    launch(federation, GENEVA)
    site.lose("zurich")

    site.create(LATE)
    assert site.opens(ORDERS, *at(federation, GENEVA))
