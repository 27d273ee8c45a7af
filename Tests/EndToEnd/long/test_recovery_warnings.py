"""What `placement recover` says of other placements, and of files that may be another federation's."""

import json
import shutil

from disasters import CENTRAL, NORTH, WEST, at, await_voters, create_key, data_of, insist, launch, lose
from restore_site import RestoreSite

from local_federation import ROOT

SHARED_HOLDERS = """directory:
  voters: [eu-north, eu-south, eu-east]
placements:
  eu: {jurisdictions: [EU], replicas: 3, regions: [eu-west, eu-central, eu-north]}
  two: {jurisdictions: [EU], replicas: 3, regions: [eu-west, eu-central, eu-south]}
  three: {jurisdictions: [EU], replicas: 3, regions: [eu-west, eu-east, eu-south]}
"""
HOUR_NANOSECONDS = 3600 * 10**9


def test_a_recovery_names_the_placements_that_need_the_lost_disks(start_federation, tmp_path):
    nodes = (ROOT / "topology/five.yaml").read_text().partition("directory:")[0]
    (tmp_path / "shared.yaml").write_text(nodes + SHARED_HOLDERS)
    federation = start_federation(tmp_path / "shared.yaml")
    federation.kill(WEST, CENTRAL)

    rehearsal = insist(federation, "placement", "recover", "eu", "--dry-run")
    assert "placement two has no majority without" in rehearsal.stderr
    assert f"placement three loses the replicas of {WEST} too" in rehearsal.stderr
    outcome = insist(federation, "placement", "recover", "eu", "--yes").text
    assert "until two is recovered" in outcome
    assert "empty disks" not in outcome


def test_a_recovery_doubts_exports_and_backups_that_are_ahead_but_older(federation):
    site = RestoreSite(federation)
    # The later term puts this history ahead of the next federation's.
    for node in [CENTRAL, WEST] * 5:
        site.insist(f"leadership transfer eu --to {node}")
    site.create("orders")
    site.back_up()
    site.export("createKey")
    own = site.records()
    older = [{**row, "timeNanoseconds": str(int(row["timeNanoseconds"]) - HOUR_NANOSECONDS)} for row in own]
    site.write_records("older.jsonl", older)
    site.lose_everything()
    federation.kill(WEST, CENTRAL)
    site.insist("placement recover --directory --yes")

    def rehearse(options):
        return json.loads(site.insist(f"placement recover eu --dry-run --output json {options}").stdout)

    assert "may come from another federation" in rehearse("--audit older.jsonl")["auditReach"][-1]
    assert "another federation" not in " ".join(rehearse("--audit eu.jsonl")["auditReach"])
    assert "may belong to another federation" in rehearse("--backups vault/backups")["newestBackup"]["text"]


def test_a_backup_from_before_a_recovery_is_not_called_merely_behind(federation):
    site = RestoreSite(federation)
    site.create("orders")
    site.back_up()

    def compare_after_a_loss():
        lose(federation, WEST, CENTRAL)
        site.insist("placement recover --directory --yes")
        result = json.loads(site.insist("placement recover eu --yes --output json --backups vault/backups").stdout)
        launch(federation, WEST, CENTRAL)
        await_voters(federation, "directory")
        await_voters(federation, "eu")
        return result["newestBackup"]["text"]

    assert "keep it" not in compare_after_a_loss()
    assert "is behind the survivor. It may be from a history" in compare_after_a_loss()


def back_up_in_a_late_term(federation):
    site = RestoreSite(federation)
    # The later term puts this history ahead of another federation's.
    for node in [CENTRAL, WEST] * 5:
        site.insist(f"leadership transfer eu --to {node}")
    site.create("orders")
    site.back_up()
    return site


def set_up_anew_behind_a_backup(federation):
    site = back_up_in_a_late_term(federation)
    site.lose_everything()
    return site


def try_to_replace_the_survivor(site):
    """Returns the refusal, after the placement has been opened as it is."""
    site.federation.kill(WEST, CENTRAL)
    site.insist("placement recover --directory --yes")
    site.insist("placement recover eu --hold --yes")
    refusal = site.refusal(f"{site.release(NORTH)} --replace --yes")
    site.insist("placement open eu")
    return refusal


def test_a_backup_of_an_earlier_setup_does_not_replace_newer_keys(federation):
    site = set_up_anew_behind_a_backup(federation)
    sealed = create_key(federation, "eu/acme/new")
    insist(federation, "decrypt", *at(federation, NORTH), stdin=sealed)

    assert "has version 1 of eu/acme/new, which backup" in try_to_replace_the_survivor(site)
    assert insist(federation, "decrypt", stdin=sealed).stdout == b"eu/acme/new"


def test_a_backup_of_an_earlier_setup_does_not_replace_newer_secrets(federation):
    site = set_up_anew_behind_a_backup(federation)
    federation.allow(placement="eu", tenant="acme", actions=["secrets"])
    site.insist("secret put eu/acme/secret/payroll password=newer")
    insist(federation, "secret", "get", "eu/acme/secret/payroll", *at(federation, NORTH))

    refusal = try_to_replace_the_survivor(site)

    assert "a version of a secret of tenant acme, which backup" in refusal
    assert "payroll" not in refusal
    assert "newer" in site.insist("secret get eu/acme/secret/payroll --field password").text


def test_a_later_backup_of_another_setup_does_not_replace_the_survivor(federation):
    nodes = (WEST, CENTRAL, NORTH)
    sealed = create_key(federation, "eu/acme/mine")
    insist(federation, "decrypt", *at(federation, NORTH), stdin=sealed)
    federation.kill(*nodes)
    aside = {node: data_of(federation, node).rename(federation.folder / f"{node}.aside") for node in nodes}
    federation.claviger("local", "up", "--topology", "topology.yaml", "--timeout", "180")
    site = back_up_in_a_late_term(federation)
    federation.kill(*nodes)
    for node in nodes:
        shutil.rmtree(data_of(federation, node))
        aside[node].rename(data_of(federation, node))
    federation.start(*nodes)

    assert "has version 1 of eu/acme/mine, which backup" in try_to_replace_the_survivor(site)
    assert insist(federation, "decrypt", stdin=sealed).stdout == b"eu/acme/mine"
