"""`claviger recover` merges, discards and restores the backups and remnants of a history that has lost."""

import json
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from disasters import (
    CENTRAL,
    NORTH,
    WEST,
    await_voters,
    data_of,
    insist,
    launch,
    lose,
    recover,
    rejoin_with_stores,
    start_with_learners,
)
from grpc_calls import PROTOS, Connection
from restore_site import RestoreSite
from two_histories import leave_north_behind, rotate

from local_federation import wait_for
from local_federation.federation import TRUST_DOMAIN

FROM_BACKUPS = f"--backups vault/backups --share ann.{WEST} --share bob.{WEST}"
SECRETS = "eu/acme/secret"
LARGE = "x" * 200_000


class Site(RestoreSite):
    def __init__(self, federation):
        super().__init__(federation)
        self.permit("secrets", federation.operator, ["secrets"], secrets={"tenant": "acme"})
        self.create("orders")

    def permit(self, name, principal, actions, effect="allow", **selector):
        statement = {"id": name, "effect": effect, "principals": [principal], "actions": actions, **selector}
        (self.folder / "policy.yaml").write_text(json.dumps({"statements": [statement]}))
        self.claviger(f"policy put eu {name} policy.yaml")

    def put(self, name, value):
        self.claviger(f"secret put {SECRETS}/{name} value=-", stdin=value.encode())

    def get(self, name, options=""):
        return self.claviger(f"secret get {SECRETS}/{name} --field value {options}").stdout.decode()

    def recover(self, options="", code=0):
        result = self.claviger(f"recover eu --yes --output json {options}", check=False)
        assert result.code == code, result.text + result.stderr
        return json.loads(result.stdout)

    def go_back(self, first):
        """Makes a second backup, and restores the first. Returns the name of the second."""
        self.insist("placement turnover eu --wait")
        skipped = self.back_up()
        self.lose_everything()
        self.insist(f"{self.release()} --backup {first} --yes")
        return skipped

    def go_on_from_north(self):
        self.federation.kill(WEST, CENTRAL)
        launch(self.federation, NORTH)
        recover(self.federation, "eu")

    def bring_others_back(self):
        rejoin_with_stores(self.federation, WEST, CENTRAL)
        await_voters(self.federation, "eu")

    def await_no_remnant(self):
        wait_for(
            "the remnants are erased", lambda: not list(self.federation.directory.glob("nodes/*/data/remnants/eu/*"))
        )


@pytest.fixture
def site(federation):
    return Site(federation)


def names(rows):
    return sorted(row["name"] for row in rows)


def needs(report):
    return [need["kind"] for need in report["needs"]]


def test_a_backup_brings_its_keys_and_secrets_and_no_right(site):
    site.put("both", "first")
    site.put("removed", "gone")
    first = site.back_up()
    site.create("lost", "taken")
    rotate(site.federation, "eu/acme/orders")
    site.seal("orders", "lost version")
    site.put("large", LARGE)
    site.put("both", "theirs")
    site.permit("wide", site.issue("intruder"), ["use"], keys={"tenant": "acme"})
    source = site.go_back(first)
    site.claviger("key create eu/acme/taken")
    rotate(site.federation, "eu/acme/orders")
    site.seal("orders", "kept version")
    site.put("both", "ours")
    site.claviger(f"secret destroy {SECRETS}/removed --all --yes")

    assert "shares" in needs(site.recover("--backups vault/backups", code=3))
    site.recover(f"{FROM_BACKUPS} --dry-run", code=3)
    site.refusal("key show eu/acme/lost")

    (merge,) = site.recover(FROM_BACKUPS, code=3)["merges"]
    (renamed,) = merge["renamed"]
    assert renamed["name"] == "eu/acme/taken" and renamed["detail"].startswith("eu/acme/taken.merged-")
    assert names(merge["added"]) == ["eu/acme/lost", f"{SECRETS}/large", renamed["detail"]]
    assert [(row["versions"], row["newVersions"]) for row in merge["renumbered"]] == [([2], [3])]
    assert (names(merge["left"]), names(merge["listed"])) == ([f"{SECRETS}/both"], ["wide"])
    for label in ("lost", "lost version", "kept version"):
        site.expect_opens(label)
    site.expect_refused("taken", "disabled")
    site.claviger(f"key enable {renamed['detail']}")
    site.expect_opens("taken")
    assert (site.get("large"), site.get("both")) == (LARGE, "ours")
    site.refusal(f"secret get {SECRETS}/removed")
    site.refusal("decrypt --identity intruder", stdin=site.ciphertexts["lost"])

    take = f"{FROM_BACKUPS} --merge {source} --take-secret {SECRETS}/both"
    assert "the whole name" in site.refusal(f"recover eu --yes --merge {source} --take-secret secret/both")
    site.permit("blind", site.federation.operator, ["readSecret"], "forbid", secrets={"tenant": "acme"})
    assert "readSecret" in site.refusal(f"recover eu --yes {take}")
    site.claviger("policy delete eu blind")
    report = site.recover(take, code=3)
    assert names(report["merges"][0]["taken"]) == [f"{SECRETS}/both"] and report["merges"][0]["added"] == []
    assert (site.get("both"), site.get("both", "--version 2")) == ("theirs", "ours")

    # The source has another set of policies, so it may have taken access away.
    assert needs(report) == ["open"]
    assert "may have taken access away" in site.refusal("doctor")
    site.claviger("placement open eu")
    assert site.recover("--backups vault/backups")["done"] == []


def test_a_merge_needs_the_right_on_all_tenants_and_the_approvers(site):
    first = site.back_up()
    site.create("lost")
    source = site.go_back(first)
    clerk = f"spiffe://{TRUST_DOMAIN}/operator/clerk"
    site.claviger(f"ca issue --ca .local/ca --uri {clerk} --out clerk")
    site.permit("others", clerk, ["restoreBackup"], "forbid", keys={"tenant": "globex"})
    site.permit("one", site.issue("tenant"), ["restoreBackup"], keys={"tenant": "acme"})
    manifest = (site.folder / "vault/backups/eu/manifests" / source).read_bytes()
    request = {"placement": "eu", "source": source, "manifest": manifest}
    for caller in ("clerk", "tenant"):
        with closing(Connection(site.federation, WEST, site.folder / caller, (*PROTOS, "merge_service.proto"))) as node:
            for method in ("StartMerge", "DiscardSource"):
                assert node.call(method, "", request).outcome == "permissionDenied", (caller, method)
    for policy in ("others", "one"):
        site.claviger(f"policy delete eu {policy}")

    site.name_approvers()
    assert "approvals" in needs(site.recover(FROM_BACKUPS, code=3))
    site.refusal("key show eu/acme/lost")
    assert site.json("approval list eu")[0]["change"] == f"merge backup {source}"
    site.approve()
    site.recover(FROM_BACKUPS)
    site.expect_opens("lost")


def test_a_discard_lists_what_is_given_up_where_the_backup_opens(site):
    first = site.back_up()
    site.create("lost")
    source = site.go_back(first)
    discard = f"recover eu --discard {source} --dry-run"
    assert "key eu/acme/lost, version 1" in site.refusal(f"{discard} {FROM_BACKUPS}")
    assert "cannot be read" in site.refusal(f"{discard} --backups vault/backups")

    # The placement has the backup on record, so its name is enough.
    site.recover("--backups vault/backups", code=3)
    site.name_approvers()
    assert "approvals" in needs(site.recover(f"--discard {source}", code=3))
    site.approve()
    site.recover(f"--discard {source}")
    assert site.recover(FROM_BACKUPS)["done"] == []
    site.refusal("key show eu/acme/lost")


def test_a_remnant_with_approvers_of_its_own_waits_for_their_signatures(site):
    leave_north_behind(site.federation, "eu/acme/orders")
    site.insist("key create eu/acme/lost")
    site.seal("lost")
    site.put("lost", "value")
    site.claviger("key disable eu/acme/orders")
    site.name_approvers()
    site.go_on_from_north()
    site.bring_others_back()

    assert "repeated: key eu/acme/orders (disabled)" in site.refusal("recover eu --dry-run")
    assert "approvals" in needs(site.recover("--request eu.request", code=3))
    site.refusal("key show eu/acme/lost")
    assert "and merge remnant " in (site.folder / "eu.request").read_text()
    site.claviger("approval sign eu.request --key dora.key --out dora.approval --yes")
    report = site.recover("--approval dora.approval", code=3)
    assert [row["kind"] for row in report["merges"][0]["listed"]] == ["approver"] and needs(report) == ["open"]
    site.claviger("placement open eu")
    site.expect_opens("lost")
    assert site.get("lost") == "value"
    site.await_no_remnant()


@pytest.mark.parametrize("fate", ["damaged", "absent"])
def test_a_remnant_that_is_out_of_reach_is_not_discarded_without_its_own_approvers(site, fate):
    leave_north_behind(site.federation, "eu/acme/orders")
    site.insist("key create eu/acme/lost")
    site.name_approvers()
    site.go_on_from_north()
    site.bring_others_back()
    assert "approvals" in needs(site.recover(code=3))
    (folder,) = (data_of(site.federation, WEST) / "remnants/eu").iterdir()
    site.federation.kill(WEST)
    if fate == "damaged":
        (folder / "manifest").write_bytes(b"damage")
        launch(site.federation, WEST)
        wait_for("the damage shows", lambda: "broken-remnant" in needs(site.recover(code=3)))

    discard = f"--discard {WEST}/{folder.name}"
    assert site.recover(f"{discard} --request eu.request", code=3)["done"] == []
    # The remnant of the other node waits for the same approvers, and may have written the file last.
    other = next((data_of(site.federation, CENTRAL) / "remnants/eu").iterdir())
    site.recover(f"{discard} --discard {CENTRAL}/{other.name} --request eu.request", code=3)
    signed = []
    for turn in range(2):
        site.claviger(f"approval sign eu.request --key dora.key --out {turn}.approval --yes")
        signed.append(f"--approval {turn}.approval")
        both = f"{discard} --discard {CENTRAL}/{other.name} --request eu.request {' '.join(signed)}"
        report = site.recover(both, code=3 if turn == 0 or fate == "absent" else 0)
        assert [step["kind"] for step in report["done"]] == ["discard"]
    if fate == "absent":
        launch(site.federation, WEST)
    site.await_no_remnant()


def test_two_operators_merge_one_backup_at_once(site):
    second = f"spiffe://{TRUST_DOMAIN}/operator/second"
    site.permit("second", second, ["recoverPlacement", "restoreBackup"])
    first = site.back_up()
    keys = [f"lost-{number}" for number in range(12)]
    site.create(*keys)
    for key in keys:
        site.put(key, key)
    site.go_back(first)
    site.claviger(f"ca issue --ca .local/ca --uri {second} --out second")

    with ThreadPoolExecutor() as pool:
        reports = list(pool.map(site.recover, [FROM_BACKUPS, f"{FROM_BACKUPS} --identity second"]))

    assert any(report["merges"] for report in reports)
    for key in keys:
        site.expect_opens(key)
        assert site.get(key) == key


def test_files_of_shares_that_do_not_count_are_explained_and_do_no_harm(site):
    site.back_up()
    site.lose_everything()
    site.release(CENTRAL)
    site.release(NORTH)
    start = "--backups vault/backups --original-is-lost"
    given = f"--share ann.{NORTH} --share ./ann.{NORTH} --share bob.{CENTRAL}"
    (need,) = site.recover(f"{start} {given}", code=3)["needs"]
    assert need["node"] == CENTRAL and f"; ./ann.{NORTH} was released to {NORTH}" in need["text"]
    (need,) = site.recover(f"{start} --share ann.{NORTH} --share ./ann.{NORTH}", code=3)["needs"]
    assert need["node"] == NORTH and f"./ann.{NORTH} is of the same custodian as ann.{NORTH}" in need["text"]
    site.recover(f"{start} {given} --share bob.{NORTH}")
    site.expect_opens("orders")


def test_a_backup_that_lacks_a_chunk_names_the_way_to_the_one_before(site):
    first = site.back_up()
    site.create("lost")
    second = site.back_up()
    chunk = (set(site.manifest(second)["chunks"]) - set(site.manifest(first)["chunks"])).pop()
    next((site.folder / "vault/backups/eu").rglob(chunk)).unlink()
    site.lose_everything()
    site.release()

    (need,) = site.recover(f"{FROM_BACKUPS} --original-is-lost", code=1)["needs"]
    way = f"--from {first} --discard {second}"
    assert f"'claviger recover eu {way}'" in need["text"]
    site.recover(f"{FROM_BACKUPS} --original-is-lost {way}")
    site.expect_opens("orders")


def test_a_placement_without_a_replica_or_a_backup_starts_empty_on_an_order(start_federation, tmp_path):
    federation = start_with_learners(
        start_federation, tmp_path, "  us: {jurisdictions: [US], replicas: 3, survive: node}\n"
    )
    federation.allow(placement="us", tenant="acme", actions=["manage", "read"])
    insist(federation, "key", "create", "us/acme/lost")
    holders = ["us-4", "us-5", "us-6"]
    lose(federation, *holders)
    launch(federation, *holders)

    def run(*options):
        result = federation.claviger("recover", *options, "--output", "json", check=False)
        return result.code, json.loads(result.stdout or "{}")

    def backups_needed():
        return [need for need in run("--yes")[1]["needs"] if need["kind"] == "backups"]

    assert "'claviger recover us --from serving'" in wait_for("the plan needs backups", backups_needed)[0]["text"]
    assert run("us", "--from", "serving")[0] != 0 and backups_needed()
    code, report = run("us", "--from", "serving", "--yes")
    assert (code, [step["kind"] for step in report["done"]]) == (0, ["start-empty"]), report
    federation.allow(placement="us", tenant="acme", actions=["manage", "read"])
    insist(federation, "key", "create", "us/acme/lost")
    assert run("--yes")[0] == 0


def test_open_rows_give_way_to_a_remnant_and_are_merged_afterwards(site):
    leave_north_behind(site.federation, "eu/acme/orders")
    site.insist("key create eu/acme/taken")
    site.seal("taken", "theirs")
    site.go_on_from_north()
    site.insist("key create eu/acme/taken")
    site.seal("taken", "ours")
    site.create("only-ours")
    site.bring_others_back()

    def planned():
        steps = json.loads(site.claviger("recover eu --dry-run --output json", check=False).stdout)["steps"]
        return [step["source"] for step in steps if step["kind"] == "merge"]

    report = site.recover(f"--from {wait_for('the plan has a remnant', planned)[0]}")
    assert "restore" in [step["kind"] for step in report["done"]]
    site.expect_opens("theirs")
    site.expect_opens("only-ours")
    site.expect_refused("ours", "disabled")
    assert len([row for merge in report["merges"] for row in merge["renamed"]]) == 1
    site.await_no_remnant()
