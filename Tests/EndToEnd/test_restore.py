"""Restores after a total loss. Every test leaves the placement empty, but for the last one, which opens it."""

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from conftest import start
from restore_site import RestoreSite

from local_federation import ROOT, Programs

HOUR = 3600 * 10**9


@dataclass
class Loss:
    site: RestoreSite
    # The command without its options, and those that name the exports.
    restore: str
    audit: str

    def plan(self, *files: list[dict[str, Any]]) -> Any:
        """Returns the result of a dry run with these records."""
        names = [self.site.write_records(f"made-{number}.jsonl", records).name for number, records in enumerate(files)]
        return self.site.json(f"{self.restore} --dry-run {' '.join(f'--audit {name}' for name in names)}")

    def record(self, action: str) -> dict[str, Any]:
        """Returns the record inside the log entry of the last such write."""
        return [r for r in self.site.records() if r["action"] == action and r.get("change", {}).get("term")][-1]


def moved(record: dict[str, Any], *, by: int, **fields: Any) -> dict[str, Any]:
    return {**record, "timeNanoseconds": str(int(record["timeNanoseconds"]) + by), **fields}


@pytest.fixture(scope="module")
def loss(programs: Programs, request: pytest.FixtureRequest) -> Loss:
    site = RestoreSite(start(programs, ROOT / "topology/three.yaml", request))
    site.create("kept", "disabled", "destroyed", "spared")
    site.claviger("key rotate eu/acme/destroyed")
    site.seal("destroyed", "second version")
    until = (datetime.now(UTC) + timedelta(days=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
    grant = site.json(f"grant create eu/acme/kept --principal {site.issue('till')} --action decrypt --until {until}")
    site.issue("thief")
    site.claviger("placement configure eu --audit-retention 400d")
    site.back_up()
    site.claviger("placement configure eu --audit-retention 800d")
    site.claviger("key disable eu/acme/disabled")
    site.destroy("destroyed", "--version 1")
    site.claviger("key schedule-destroy eu/acme/spared --even-if-used")
    site.claviger("key cancel-destroy eu/acme/spared")
    site.claviger(f"grant revoke eu/acme/kept {grant['id']}")
    site.claviger("ca revoke --cert thief/cert.pem")
    site.federation.allow(placement="eu", tenant="other", actions=["read"])
    audit = site.export("policy other-admin")
    site.lose_everything()
    return Loss(site, site.release(), audit)


def test_a_dry_run_lists_the_lost_writes_and_says_how_far_the_files_reach(loss: Loss) -> None:
    plan = loss.site.json(f"{loss.restore} {loss.audit} --redo --dry-run")
    repeated = [change["action"] for change in plan["later"] if change["repeatable"]]
    assert repeated == ["disableKey", "scheduleDestruction", "destroyKey", "revokeGrant", "manageNodes"]
    flagged = [change["action"] for change in plan["later"] if change["note"]]
    assert flagged == ["manageEpochs", "cancelDestruction", "putPolicy"]
    reach = "\n".join(plan["auditReach"])
    assert "node eu-north: records of placement eu from" in reach and "the files do not cover writes after" in reach
    assert "GAP" not in reach and "no record" not in reach and "unknown" not in reach
    assert not plan["restored"]


def test_a_dry_run_names_the_protections_of_the_backup(loss: Loss) -> None:
    assert loss.plan()["protections"] == {"approvers": [], "requiredApprovals": 0, "auditRetentionMs": 400 * 86_400_000}
    told = loss.site.claviger(f"{loss.restore} --dry-run")
    assert "the backup has NO APPROVERS\nits minimum audit retention: 400d" in told.text + told.stderr


def test_a_dry_run_checks_the_right_to_restore(loss: Loss) -> None:
    assert "permissionDenied" in loss.site.refusal(f"{loss.restore} --dry-run --identity app")


def test_a_redo_refuses_unmarked_records_of_one_tenant_and_the_output_of_a_search(loss: Loss) -> None:
    loss.site.write_records("tenant.jsonl", [record for record in loss.site.records() if record.get("tenant")])
    assert "look like a partial export" in loss.site.refusal(f"{loss.restore} --redo --yes --audit tenant.jsonl")
    loss.site.write_records("events.jsonl", [{**loss.record("disableKey"), "records": []}])
    assert "specify the output of `audit export`" in loss.site.refusal(f"{loss.restore} --dry-run --audit events.jsonl")


def test_files_that_cannot_know_give_no_all_clear(loss: Loss) -> None:
    records = loss.site.records()
    foreign = [{**record, "log": "elsewhere"} for record in records if record["action"] == "encrypt"]
    reach = "\n".join(loss.plan([], [{**record, "placement": "us"} for record in records], foreign)["auditReach"])
    for text in [
        "made-0.jsonl has no record",
        "made-1.jsonl has no record of placement eu, only of placement us",
        "node elsewhere is not in this federation",
        "no records of placement eu from eu-",
        "earlier than the state that is kept",
        "no record of backup",
        "certificate revocations at",
    ]:
        assert text in reach
    assert "would repeat nothing" in loss.site.refusal(f"{loss.restore} --redo --yes --audit made-1.jsonl")
    loss.site.write_records("ocsf.jsonl", [{"class_uid": 6003}])
    assert "line 1 is not" in loss.site.refusal(f"{loss.restore} --dry-run --audit ocsf.jsonl")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_files_are_read_as_people_save_them(loss: Loss, encoding: str) -> None:
    file = loss.site.write_records("saved.jsonl", [loss.record("disableKey")])
    file.write_bytes((file.read_text().replace("\n", "\r\n") + '{"log": "eu-w').encode(encoding))
    plan = loss.site.json(f"{loss.restore} --dry-run --audit saved.jsonl")
    assert [change["key"] for change in plan["later"]] == ["eu/acme/disabled"]
    assert "saved.jsonl ends with an incomplete line, which is ignored" in plan["auditReach"]


def test_writes_without_a_mark_count_by_their_history_and_not_by_their_index(loss: Loss) -> None:
    write = {name: value for name, value in loss.record("disableKey").items() if name not in ("mark", "redo")}
    entry = write["change"]
    restore = {"action": "restoreBackup", "effect": "backup x restored: 1 keys", "change": {**entry, "index": 1}}
    records = [
        moved(write, by=-2 * HOUR, keyName="of-an-earlier-history", change={**entry, "index": 9000}),
        moved(write, by=-HOUR, **restore),
        moved(write, by=HOUR, **restore),
        moved(write, by=2 * HOUR, keyName="of-a-later-history", change={**entry, "index": 2}),
        moved(write, by=3 * HOUR, keyName="of-another-group", change={**entry, "group": 7, "index": 2}),
    ]
    found = [change["key"] for change in loss.plan(records)["later"]]
    assert found == ["eu/acme/of-a-later-history", "eu/acme/of-another-group"]


def test_a_held_placement_serves_operators_only_and_can_be_replaced_or_abandoned(loss: Loss) -> None:
    site = loss.site
    assert site.json(f"{loss.restore} --hold --yes")["stage"] == "held"
    site.expect_opens("kept")
    site.expect_refused("kept", "serves operators only", "--identity till")
    site.told("key list eu --identity app --timeout 1", "serves operators only")
    assert "--replace" in site.refusal(f"{loss.restore} --dry-run")

    assert site.json(f"{loss.restore} {loss.audit} --replace --redo --hold --yes")["stage"] == "held"
    site.expect_refused("disabled", "disabled")

    assert not site.json("restore eu --abandon --dry-run")["abandoned"]
    assert site.json("restore eu --abandon --yes")["keys"] == 4
    assert "keyNotFound" in site.refusal("key show eu/acme/kept")


def test_a_redo_ends_again_what_was_ended(loss: Loss) -> None:
    site = loss.site
    site.claviger(f"{loss.restore} --hold --yes")
    assert site.json(f"placement open eu --redo {loss.audit}")["opened"]
    for label in ["kept", "second version", "spared"]:
        site.expect_opens(label, "--identity app")
    for label in ["disabled", "destroyed"]:
        site.expect_refused(label, "disabled", "--identity app")
    site.expect_refused("kept", "permissionDenied", "--identity till")
    assert len(site.json("ca revoked")) == 1
    assert "BROUGHT BACK" in site.claviger("key receipt eu/acme/destroyed --version 1").text
    assert "not empty" in site.refusal(f"{loss.restore} --replace --dry-run")
    assert "no restore to abandon" in site.refusal("restore eu --abandon --yes")
