"""A replica that loses in a recovery stays on its disk until the placement contains, merges or discards it."""

import json

import pytest
from disasters import CENTRAL, NORTH, WEST, at, await_fence, await_voters, data_of, insist, launch, lose, recover
from restore_site import EVERYTHING, RestoreSite

from local_federation import wait_for

ATTEST = f"placement attest-wipe eu {WEST} --incarnation 1"
OF_REMNANTS = (WEST, 65534)
SETTLED = "that the placement no longer needs"


@pytest.fixture
def site(federation):
    site = RestoreSite(federation)
    federation.allow(placement="eu", tenant="acme", actions=[*EVERYTHING, "secrets"])
    site.create("orders")
    site.claviger("secret put eu/acme/secret/payroll password=first")
    insist(federation, "secret", "get", "eu/acme/secret/payroll", *at(federation, NORTH))
    site.expect_opens("orders", " ".join(at(federation, NORTH)))
    return site


def remnants(site, node=WEST):
    return sorted(path for path in data_of(site.federation, node).glob("remnants/eu/*") if path.is_dir())


def unwiped(site):
    """The former holders that receipts wait for."""
    rows = site.json("placement epochs eu")["formerHolders"]
    return {(row["node"], row["incarnation"]) for row in rows if row["confirmed"] is None}


def await_finding(site, words):
    """Returns the doctor's finding about a remnant, once it has these words."""

    def find():
        findings = json.loads(site.claviger("doctor --output json", check=False).stdout)["findings"]
        return next((row for row in findings if row["check"] == "remnant" and words in row["text"]), None)

    return wait_for(f"the doctor finds a remnant {words}", find)


def await_no_remnant(site):
    wait_for("no node has a remnant", lambda: not any(remnants(site, node) for node in (WEST, CENTRAL, NORTH)))
    site.insist("doctor")


def go_on_from_north(site):
    """Recovers at NORTH, which must be down. The disk of CENTRAL is lost, and that of WEST stays."""
    lose(site.federation, CENTRAL)
    site.federation.kill(WEST)
    launch(site.federation, NORTH)
    recover(site.federation, "eu")


def bring_west_back(site):
    launch(site.federation, WEST)
    await_fence(site.federation, WEST)
    site.insist(f"node rejoin {WEST} --keep-stores")


def bring_both_back(site):
    bring_west_back(site)
    launch(site.federation, CENTRAL)
    await_voters(site.federation, "eu")


def test_the_only_copy_of_a_key_outlasts_a_rejoin_a_restart_and_a_change_of_seals(site):
    site.federation.kill(NORTH)
    site.insist("key create eu/acme/late")
    site.claviger("secret put eu/acme/secret/payroll password=second")
    go_on_from_north(site)
    bring_both_back(site)

    finding = await_finding(site, "with 1 key version and 1 secret version that the placement lacks")
    (folder,) = remnants(site)
    assert (finding["severity"], finding["subject"]) == ("failure", WEST)
    assert "claviger recover" in finding["advice"]
    assert OF_REMNANTS in unwiped(site)
    assert any(
        line.split()[:2] == [WEST, "remnants"] for line in site.claviger("placement epochs eu").text.splitlines()
    )
    assert "keeps a remnant" in site.refusal(f"placement attest-wipe eu {WEST} --incarnation remnants")
    assert site.claviger("doctor", check=False).code == 1
    assert "keeps a remnant" in site.refusal(ATTEST)
    stored = b"".join(file.read_bytes() for file in folder.iterdir())
    assert not any(name in stored for name in (b"acme", b"late", b"payroll"))

    site.claviger(f"seal rotate --data {data_of(site.federation, WEST)}")
    site.federation.kill(WEST)
    site.federation.start(WEST)
    await_finding(site, "with 1 key version and 1 secret version that the placement lacks")

    site.claviger(f"recover eu --discard {WEST}/{folder.name} --yes")

    await_no_remnant(site)
    wait_for("receipts no longer wait for the remnant", lambda: OF_REMNANTS not in unwiped(site))
    site.insist(ATTEST)


def test_other_material_under_the_same_number_is_kept_until_it_is_merged(site):
    site.federation.kill(NORTH)
    site.insist("key rotate eu/acme/orders")
    go_on_from_north(site)
    bring_both_back(site)
    site.insist("key rotate eu/acme/orders")
    site.federation.kill(WEST)
    site.federation.start(WEST)
    await_finding(site, "with 1 key version that the placement lacks")

    site.claviger("recover --yes")

    await_no_remnant(site)
    assert len(site.json("key show eu/acme/orders")["versions"]) == 3


def test_a_remnant_with_a_lost_write_stays_although_it_has_no_other_key(site):
    site.federation.kill(NORTH)
    site.insist("key disable eu/acme/orders")
    go_on_from_north(site)
    bring_both_back(site)
    await_finding(site, "with writes that the placement lacks")

    site.claviger("recover --yes")

    site.expect_refused("orders", "disabled")
    await_no_remnant(site)


def test_a_remnant_that_adds_nothing_waits_for_the_last_voter(site):
    site.federation.kill(NORTH)
    go_on_from_north(site)
    bring_west_back(site)

    assert await_finding(site, SETTLED)["severity"] == "warning"
    assert len(remnants(site)) == 1

    launch(site.federation, CENTRAL)
    await_no_remnant(site)
    site.claviger(ATTEST)


def test_a_replica_stays_while_no_remnant_can_be_written(site):
    site.federation.kill(NORTH)
    site.insist("key create eu/acme/late")
    go_on_from_north(site)
    obstacle = data_of(site.federation, WEST) / "remnants"
    obstacle.write_text("not a folder")
    bring_west_back(site)
    log = site.federation.directory / "nodes" / WEST / "log"
    wait_for("the node says why the replica stays", lambda: "no remnant of them could be" in log.read_text())
    assert await_finding(site, "because the files cannot be written")["severity"] == "failure"

    obstacle.unlink()

    await_finding(site, "with 1 key version that the placement lacks")


def test_a_damaged_remnant_is_reported_and_stays_until_it_is_discarded(site):
    site.federation.kill(NORTH)
    go_on_from_north(site)
    bring_west_back(site)
    await_finding(site, SETTLED)
    site.federation.kill(WEST)
    (folder,) = remnants(site)
    next(file for file in folder.iterdir() if len(file.name) == 64).write_bytes(b"damage")
    launch(site.federation, WEST, CENTRAL)
    await_voters(site.federation, "eu")

    assert await_finding(site, "that cannot be read")["severity"] == "failure"
    assert remnants(site) == [folder]

    site.claviger(f"recover eu --discard {WEST}/{folder.name} --yes")
    await_no_remnant(site)


def test_a_later_backup_of_another_branch_does_not_replace_the_survivor(site):
    federation = site.federation
    federation.kill(NORTH)
    site.insist("key create eu/acme/late")
    site.seal("late")
    site.expect_opens("late", " ".join(at(federation, WEST)))
    go_on_from_north(site)
    site.insist("key create eu/acme/new")
    site.back_up()
    lose(federation, NORTH)
    launch(federation, WEST)
    site.insist("placement recover --directory --yes")
    site.insist("placement recover eu --hold --yes")

    refusal = site.refusal(f"{site.release(WEST)} --replace --yes")

    assert "the survivor has version 1 of eu/acme/late, which backup" in refusal
    site.insist("placement open eu")
    site.expect_opens("late")


def test_a_replaced_survivor_is_merged_without_the_secret_that_the_backup_has_destroyed(site):
    site.federation.kill(NORTH)
    site.insist("secret destroy eu/acme/secret/payroll --all --yes")
    site.back_up()
    lose(site.federation, WEST, CENTRAL)
    launch(site.federation, NORTH)
    site.insist("placement recover --directory --yes")
    site.insist("placement recover eu --hold --yes")
    launch(site.federation, WEST, CENTRAL)
    await_voters(site.federation, "eu")

    site.claviger(f"{site.release(NORTH)} --replace --yes")

    # The recovery has written to the survivor, so the backup does not contain it.
    assert await_finding(site, "with 1 secret version that the placement lacks")["subject"] == NORTH
    site.claviger("recover --yes")
    await_no_remnant(site)
    site.refusal("secret get eu/acme/secret/payroll")
    site.expect_opens("orders")
