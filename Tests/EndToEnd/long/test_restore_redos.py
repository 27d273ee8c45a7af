"""What the redo of a restore repeats, what it leaves out, and what follows when it fails."""

import pytest
from disasters import CENTRAL, NORTH, WEST, at, await_voters, launch, lose
from restore_questions import asking
from restore_site import NODES, RestoreSite

from local_federation import Federation, wait_for
from local_federation.federation import OPERATOR, TRUST_DOMAIN

EXPORT = f"audit export eu --node {WEST} --jurisdiction EU"


def revoking(site: RestoreSite, *subjects: str) -> str:
    """Writes an export in which the subjects are revoked. Returns the option that names it."""
    record = {**site.records()[-1], "placement": "", "action": "manageNodes", "mark": None, "redo": None}
    site.write_records("revoked.jsonl", [{**record, "effect": f"revoke {subject}"} for subject in subjects])
    return "--audit revoked.jsonl"


def node_id(node: str) -> str:
    return f"spiffe://{TRUST_DOMAIN}/region/{node}/node/{node}"


def fail_redo(site: RestoreSite, line: str) -> None:
    """Runs a restore whose redo would revoke one node, while another is lost after the rehearsal."""
    with asking(site, f"{line} {revoking(site, node_id(CENTRAL))}") as question:
        site.federation.kill(NORTH)
        question.agree()
        code, said = question.outcome()
    assert code == 1 and "the redo has not finished" in said, said
    launch(site.federation, NORTH)


@pytest.fixture
def site(federation: Federation) -> RestoreSite:
    site = RestoreSite(federation)
    site.create("orders")
    return site


def test_a_rehearsal_finds_the_revocations_that_a_redo_could_not_repeat(site: RestoreSite) -> None:
    site.back_up()
    site.export("createKey")
    site.lose_everything()
    restore = f"{site.release()} --redo --audit eu.jsonl"

    site.claviger(f"{restore} --dry-run {revoking(site, node_id(CENTRAL))}")
    both = revoking(site, node_id(CENTRAL), node_id(NORTH))
    assert "1 of the directory's 3 voters" in site.refusal(f"{restore} --dry-run {both}")
    for consent in ("--dry-run", "--yes"):
        assert "lock you out" in site.refusal(f"{restore} {consent} {revoking(site, OPERATOR)}")
    assert "was already open" in site.claviger("placement open eu").text
    assert not site.json("ca revoked")


def test_a_redo_that_fails_leaves_the_placement_closed_to_everybody(site: RestoreSite) -> None:
    site.back_up()
    site.claviger("key disable eu/acme/orders")
    audit = site.export("disableKey")
    site.lose_everything()
    restore = f"{site.release()} --redo {audit}"

    fail_redo(site, restore)
    site.expect_refused("orders", "closed until")
    assert "--without-redo" in site.refusal("placement open eu")
    assert site.json(f"{restore} --yes")["stage"] == "open"
    site.expect_refused("orders", "disabled")

    # The redo's own records are enough for the next loss.
    for node in NODES:
        (site.folder / f"{node}.jsonl").unlink()
    site.export("redo ended")
    site.lose_everything()
    site.claviger(f"{site.release()} --redo --hold --yes --audit eu.jsonl")
    site.expect_refused("orders", "disabled")

    fail_redo(site, f"{site.release()} --replace --redo --audit eu.jsonl")
    site.claviger("placement open eu --without-redo")
    site.expect_opens("orders", "--identity app")


def test_a_held_recovery_is_replaced_by_a_backup_that_is_ahead_and_by_no_other(site: RestoreSite) -> None:
    federation = site.federation
    behind = site.back_up()
    site.create("known")
    site.expect_opens("known", " ".join(at(federation, NORTH)))
    federation.kill(NORTH)
    site.insist("key create eu/acme/late")
    site.seal("late")
    site.back_up()
    site.claviger("key disable eu/acme/orders")
    wait_for("the export has the write", lambda: "disableKey" in site.claviger(EXPORT, check=False).text)
    (site.folder / "eu.jsonl").write_bytes(site.claviger(EXPORT, check=False).stdout)
    lose(federation, WEST, CENTRAL)
    launch(federation, NORTH)
    site.insist("placement recover --directory --yes")
    site.insist("placement recover eu --hold --redo --audit eu.jsonl --yes")
    site.expect_refused("orders", "disabled")
    site.expect_refused("known", "serves operators only", "--identity app")
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "eu")

    restore = f"{site.release(NORTH)} --replace --yes"
    for refused in ["restore eu --abandon --yes", f"{restore} --hold --backup {behind}"]:
        assert "not behind that node" in site.refusal(refused)
    assert "begun with --redo" in site.refusal(restore)
    site.insist(f"{restore} --redo --audit eu.jsonl")
    for label in ["known", "late"]:
        site.expect_opens(label, "--identity app")
    site.expect_refused("orders", "disabled", "--identity app")


def test_records_that_are_missing_from_an_export_are_found_by_its_heads(site: RestoreSite) -> None:
    site.back_up()
    site.claviger("audit heads eu --fresh")
    site.claviger("key disable eu/acme/orders")
    site.export("disableKey")
    site.claviger("audit heads eu --fresh")
    (site.folder / "eu.jsonl").unlink()
    site.claviger("audit export eu --jurisdiction EU --file eu.jsonl")
    site.write_records("cut.jsonl", [record for record in site.records() if record["action"] != "disableKey"])
    site.lose_everything()
    plan = f"{site.release()} --dry-run --audit"
    assert "GAP" not in site.claviger(f"{plan} eu.jsonl").stderr
    assert "GAP: 1 record is missing" in site.claviger(f"{plan} cut.jsonl").stderr


def test_a_redo_spares_the_cancelled_versions_of_a_key_that_was_scheduled_as_a_whole(federation: Federation) -> None:
    site = RestoreSite(federation)
    # A record lists up to four versions, and names more by their range.
    versions = {"few": 2, "many": 7}
    for key, count in versions.items():
        site.create(key)
        for _ in range(1, count):
            site.claviger(f"key rotate eu/acme/{key}")
        site.seal(key, f"last of {key}")
    site.destroy("many", "--version 3")
    site.back_up()
    for key, count in versions.items():
        site.claviger(f"key schedule-destroy eu/acme/{key} --even-if-used")
        site.claviger(f"key cancel-destroy eu/acme/{key} --version {count}")
    site.federation.allow(placement="eu", tenant="other", actions=["read"])
    audit = site.export("policy other-admin")
    site.lose_everything()

    restored = site.claviger(f"{site.release()} {audit} --redo --yes")

    # The files show no lost version, but one may be newer than they are.
    assert "restart their caches" in restored.stderr
    for key in versions:
        site.expect_opens(f"last of {key}")
        site.expect_refused(key, "disabled")
