"""Restores that are interrupted, or meet another one."""

import os
import re
import signal
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import pytest
from disasters import CENTRAL, NORTH, WEST, at, await_voters, launch, log_of, lose
from restore_questions import asking
from restore_site import NODES, RestoreSite

from local_federation import Federation, wait_for
from local_federation.waiting import PATIENCE_SECONDS


def interrupt(site: RestoreSite, line: str, backup: str) -> None:
    """Runs a restore whose last chunk goes away after the rehearsal."""
    manifest = site.manifest(backup)
    chunk = site.folder / "vault/backups/eu/chunks" / manifest["chunks"][-1]
    with asking(site, line) as question:
        chunk.rename(site.folder / "away")
        question.agree()
        code, said = question.outcome()
    (site.folder / "away").rename(chunk)
    assert code == 1 and "missing or damaged" in said, said


def fill(site: RestoreSite, count: int) -> None:
    site.claviger("key create --file -", stdin="".join(f"eu/acme/k-{number}\n" for number in range(count)).encode())


@pytest.fixture
def site(federation: Federation) -> RestoreSite:
    site = RestoreSite(federation)
    site.create("orders")
    return site


def test_an_interrupted_restore_is_replaced_or_abandoned_or_goes_on_at_another_node(site: RestoreSite) -> None:
    older = site.back_up()
    fill(site, 2200)
    newer = site.back_up()
    site.lose_everything()
    restore = site.release()

    interrupt(site, restore, newer)
    site.expect_refused("orders", "being restored")
    assert "only partly restored" in site.refusal("placement open eu")
    assert "--replace" in site.refusal(f"{restore} --backup {older} --dry-run")
    assert site.json("restore eu --abandon --yes")["keys"] == 2201

    interrupt(site, f"{restore} --backup {older}", older)
    interrupt(site, f"{restore} --replace", newer)
    assert site.json(f"{site.release(NODES[1])} --yes")["keys"] == 2201
    site.expect_opens("orders", "--identity app")
    site.claviger(f"placement turnover eu --wait --timeout {PATIENCE_SECONDS}")
    site.expect_opens("orders", "--identity app")


def test_operators_get_no_answer_from_half_of_the_rows(site: RestoreSite) -> None:
    fill(site, 2200)
    backup = site.back_up()
    site.lose_everything()
    restore = site.release()
    interrupt(site, restore, backup)

    reads = ["report keys eu", "key list eu", "key show eu/acme/orders", "backup status eu", "placement epochs eu"]
    for line in [*reads, "credential revoke eu/acme shop", "key disable eu/acme/orders"]:
        site.told(f"{line} --timeout 1", "placement eu is being restored")
    for line in ["federation status", "placement show eu", "placement verify", "audit search eu", "approval list eu"]:
        site.insist(line)
    assert "claviger restore eu" in site.refusal("doctor")

    site.claviger(f"{restore} --yes")
    site.insist("report keys eu")


def test_whoever_finishes_a_restore_keeps_its_hold(site: RestoreSite) -> None:
    fill(site, 2200)
    backup = site.back_up()
    site.lose_everything()
    restore = site.release()
    interrupt(site, f"{restore} --hold", backup)

    assert "begun with --hold" in site.refusal(f"{restore} --yes")
    assert site.json(f"{restore} --hold --yes")["stage"] == "held"


def empty_holders(site: RestoreSite) -> None:
    """Leaves the directory working, and every replica of the placement without a log."""
    federation = site.federation
    lose(federation, WEST, CENTRAL)
    site.insist("placement recover --directory --yes")
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "directory")
    # The new voters may not know of their promotion yet. One that has won an election does.
    site.insist(f"leadership transfer directory --to {WEST}")
    lose(federation, NORTH)
    launch(federation, NORTH)
    site.insist(f"node rejoin {NORTH}")


def test_no_key_gets_in_while_a_restore_waits_for_a_slow_holder(site: RestoreSite) -> None:
    federation = site.federation
    site.back_up()
    empty_holders(site)
    restore = site.release(WEST)
    site.insist(f"{restore} --dry-run")
    slow = next(node["pid"] for node in federation.json("local", "status") if node["node"] == NORTH)
    logged = len(log_of(federation, WEST))
    at_west = f"{' '.join(at(federation, WEST))} --timeout 2"

    with asking(site, restore) as question:
        question.agree()
        wait_for(
            "the group is founded", lambda: re.search("leader changed.*group=2", log_of(federation, WEST)[logged:])
        )
        os.kill(slow, signal.SIGSTOP)
        try:
            site.claviger(f"policy put eu acme-admin policy-acme-admin.yaml {at_west}", check=False)
            site.refusal(f"key create eu/acme/orders {at_west}")
        finally:
            os.kill(slow, signal.SIGCONT)
        code, said = question.outcome()

    assert code == 0, said
    site.expect_opens("orders")


def test_of_two_restores_that_would_found_the_group_at_most_one_succeeds(site: RestoreSite) -> None:
    federation = site.federation
    site.back_up()
    empty_holders(site)
    restores = [site.release(WEST), site.release(CENTRAL)]
    for restore in restores:
        site.insist(f"{restore} --dry-run")
    with asking(site, restores[0]) as first, asking(site, restores[1]) as second:
        first.agree()
        second.agree()
        outcomes = sorted([first.outcome(), second.outcome()])
    assert outcomes[1][0] == 1, outcomes
    if outcomes[0][0] != 0:
        site.insist(f"{restores[0]} --yes")
    for node in NODES:
        site.expect_opens("orders", " ".join(at(federation, node)))


def test_a_second_restore_is_refused_while_the_first_is_running(site: RestoreSite) -> None:
    fill(site, 6000)
    site.back_up()
    site.lose_everything()
    with asking(site, site.release(NODES[0])) as first, asking(site, site.release(NODES[1])) as second:
        first.agree()

        def has_begun() -> bool:
            said = site.claviger("placement open eu", check=False).stderr
            return "only partly restored" in said or first.process.poll() is not None

        wait_for("the first has begun", has_begun, steady=True)
        second.agree()
        outcomes = sorted([first.outcome(), second.outcome()])
    assert [code for code, _ in outcomes] == [0, 1], outcomes


def test_a_restore_says_that_its_node_is_gone(site: RestoreSite) -> None:
    site.back_up()
    site.lose_everything()
    with asking(site, site.release(WEST)) as question:
        site.federation.kill(WEST)
        question.agree()
        question.expect(f"node {WEST} does not answer")


def test_a_tenant_gets_what_it_lacks_across_an_interruption_and_turnovers(site: RestoreSite) -> None:
    older = site.back_up()
    site.claviger("key rotate eu/acme/orders")
    site.create("late")
    for _ in range(60):
        site.claviger("key rotate eu/acme/late")
    site.seal("late", "latest")
    until = (datetime.now(UTC) + timedelta(days=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
    site.claviger(f"grant create eu/acme/late --principal {site.issue('till')} --action decrypt --until {until}")
    fill(site, 600)
    newer = site.back_up()
    site.lose_everything()
    restore = site.release()
    site.claviger(f"{restore} --backup {older} --yes")
    site.claviger("key rotate eu/acme/orders")
    site.seal("orders", "own")
    site.name_approvers()
    restore += f" --backup {newer} --tenant eu/acme"
    assert "approvalRequired" in site.refusal(f"{restore} --yes")
    site.approve()

    with ThreadPoolExecutor() as pool:
        with asking(site, restore) as question:
            chunk = site.folder / "vault/backups/eu/chunks" / site.manifest(newer)["chunks"][-1]
            chunk.rename(site.folder / "away")
            question.agree()
            turnover = pool.submit(site.claviger, "placement turnover eu --tenant-keys", check=False)
            assert question.outcome()[0] == 1
        (site.folder / "away").rename(chunk)
        turnover.result()
    keys = {key["name"]: key for key in site.json(f"{restore} --yes")["keys"]}

    assert (keys["eu/acme/orders"]["present"], keys["eu/acme/orders"]["differing"]) == ([1], [2])
    assert len(site.json("key list eu/acme")) == 602
    site.claviger(f"placement turnover eu --wait --timeout {PATIENCE_SECONDS}")
    for label in ["late", "latest"]:
        site.expect_opens(label, "--identity till")
    site.expect_opens("own")
    site.seal("late")
