"""A backup with writes that the placement lacks is kept, reported, and stands in the way until an operator decides."""

import json

import pytest
from disasters import CENTRAL, NORTH, WEST, launch, lose, recover
from health_probes import FAILURE, metric
from releases import released
from restore_site import CUSTODIANS, RestoreSite

from local_federation import wait_for
from local_federation.federation import TRUST_DOMAIN

CREATE = "backup create eu --to vault/backups --shares vault/shares"
PRUNE = "backup prune eu --from vault/backups"
RECOVER = "recover eu --backups vault/backups --yes"


@pytest.fixture
def site(federation):
    site = RestoreSite(federation)
    site.claviger("placement configure eu --backup-retention 0d")
    for name in CUSTODIANS:
        site.claviger(f"ca issue --ca .local/ca --uri spiffe://{TRUST_DOMAIN}/operator/{name} --out id-{name}")
    site.create("orders")
    return site


def branches(site):
    return {row["backup"]: row["branch"] for row in site.json("backup list eu --from vault/backups")}


def failures(site):
    findings = json.loads(site.claviger("doctor --output json", check=False).stdout)["findings"]
    return [row for row in findings if row["check"] == "remnant" and row["severity"] == "failure"]


def wipe(site):
    for name in CUSTODIANS:
        site.claviger(f"custodian wipe eu --shares vault/shares --identity id-{name} --also-unlisted")


def has_shares(site, backup):
    return site.claviger(f"backup verify eu --from vault/backups --backup {backup}", check=False).code == 0


def go_back(site):
    """Restores the first of two backups. Returns both names."""
    first = site.back_up()
    site.insist("placement turnover eu --wait")
    site.create("later")
    skipped = site.back_up()
    site.lose_everything()
    restored = site.insist(f"{site.release()} --backup {first} --yes")
    assert f"backup {skipped} has writes that placement eu lacks" in restored.stderr
    return first, skipped


def test_a_skipped_backup_and_its_shares_stay_until_it_is_merged(site):
    first, skipped = go_back(site)
    wait_for("the restore's turnover is complete", lambda: site.json("placement epochs eu")["complete"])
    newest = site.back_up()
    assert site.manifest(newest)["format"] == 3
    assert branches(site) == {first: None, skipped: "other", newest: None}

    found = wait_for("the doctor fails", lambda: failures(site))
    assert any(skipped in row["text"] and "claviger recover eu --backups" in row["advice"] for row in found)
    wait_for("the metric says so", lambda: metric(site.federation, WEST, "remnant", "eu") == FAILURE)

    pruned = site.json(PRUNE)
    assert (pruned["removed"], pruned["spared"]) == ([first], [skipped])
    wipe(site)
    assert has_shares(site, skipped)

    site.release()
    merged = site.claviger(f"{RECOVER} --share ann.{WEST} --share bob.{WEST}", check=False)
    assert merged.code == 0, merged.text + merged.stderr
    site.expect_opens("later")
    wait_for("the doctor is content", lambda: not failures(site))
    site.back_up()
    wipe(site)
    assert not has_shares(site, skipped)
    assert skipped in site.json(PRUNE)["removed"]


def test_a_restore_chooses_as_before_and_warns_of_the_other_branch(site):
    _, skipped = go_back(site)
    newest = site.back_up()
    site.lose_everything()
    planned = site.insist(f"{site.release()} --dry-run --output json")
    assert (json.loads(planned.stdout)["backup"], json.loads(planned.stdout)["otherBranches"]) == (newest, [skipped])
    assert f"backup {skipped} is of another branch" in planned.stderr


def test_a_recovered_placement_notes_the_backup_that_it_has_lost(site):
    federation = site.federation
    site.back_up()
    federation.kill(NORTH)
    site.insist("key create eu/acme/later")
    lost = site.back_up()
    lose(federation, WEST, CENTRAL)
    launch(federation, NORTH)
    recover(federation, "eu")
    assert f"backup {lost} has writes that placement eu lacks" in site.insist(CREATE).stderr
    assert lost not in site.json(PRUNE)["removed"]
    wait_for("the doctor names it", lambda: any(lost in row["text"] for row in failures(site)))


def test_a_placement_that_was_set_up_again_backs_up_once_the_old_backup_is_discarded(site):
    old = site.back_up()
    site.lose_everything()
    members = " ".join(f"--custodian spiffe://{TRUST_DOMAIN}/operator/{name}={name}.key.pub" for name in CUSTODIANS)
    site.insist(f"backup custodians eu --required 2 {members}")
    site.insist("backup destination eu vault --jurisdiction EU")
    assert "claviger recover eu --backups" in site.refusal(CREATE)

    site.insist(f"{RECOVER} --from serving --discard {old}")
    new = site.back_up()
    assert list(branches(site)) == [old, new]


def test_the_command_line_of_0_3_writes_format_2_and_harms_no_backup_of_format_3(site):
    def run(line):
        return site.federation.run(str(released("0.3").folder / "claviger"), *line.split(), check=False)

    older = json.loads(run(f"{CREATE} --output json").stdout)["backup"]
    assert site.manifest(older)["format"] == 2
    site.create("later")
    marked = site.back_up()
    files = sorted((site.folder / "vault").rglob("*"))
    for line in (PRUNE, "backup verify eu --from vault/backups", "drill restore eu --from vault/backups"):
        refused = run(line)
        assert refused.code == 1 and marked in refused.stderr, refused
    assert sorted((site.folder / "vault").rglob("*")) == files

    # Today's command line orders and prunes a backup without marks as before.
    assert site.json(PRUNE)["removed"] == [older]
    site.create("last")
    assert run(CREATE).code == 0
    site.lose_everything()
    site.insist(f"{site.release()} --yes")
    site.expect_opens("last")
