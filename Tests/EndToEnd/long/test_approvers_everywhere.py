"""Every command that docs/reference/approvals.md lists, in a placement with approvers."""

import json
import shutil

import pytest
from disasters import CENTRAL, NORTH, WEST, at, await_voters, back_up, launch, log_of, lose, name_custodians, release
from guarded_site import PEOPLE, GuardedSite

from local_federation import ROOT, wait_for
from local_federation.federation import OPERATOR, TRUST_DOMAIN

APP = f"spiffe://{TRUST_DOMAIN}/workload/app"
PRUNE = "audit prune eu --older-than 0m"
GRANT = f"grant create eu/acme/orders --principal {APP} --action decrypt --until 2099-01-01"


@pytest.fixture
def site(federation) -> GuardedSite:
    return GuardedSite(federation)


def expect_guarded(site: GuardedSite, after: str, minimum: str = "30d") -> None:
    approvers = json.loads(site.insist("approval approvers eu --output json").stdout)["approvers"]
    assert [approver["principal"] for approver in approvers] == [f"{PEOPLE}/dora"], after
    assert site.minimum() == minimum, after
    site.requests("policy put eu more more.yaml")


def test_what_weakens_a_protection_waits_for_approval(site):
    site.federation.run("openssl", "genpkey", "-algorithm", "RSA", "-out", "recipient.key")
    site.federation.run("openssl", "pkey", "-in", "recipient.key", "-pubout", "-out", "recipient.pem")
    name_custodians(site.federation)
    site.claviger("key create eu/acme/portable --exportable")
    site.claviger("key create eu/acme/doomed")
    site.claviger("key rotate eu/acme/orders")
    back_up(site.federation)
    site.claviger("key schedule-destroy eu/acme/doomed --even-if-used")
    site.insist("key floor eu/acme/orders --version 2")
    site.claviger("key auto-rotate eu/acme/orders --age 30d")
    site.claviger("key auto-rotate eu/acme --age 30d")
    site.name_approvers()
    looser = site.write("looser.yaml", site.topology.replace("maxStaleness: 60s", "maxStaleness: 90s"))
    assert "keeps its stricter" in wait_for(
        "the rule is held back", lambda: site.claviger(f"topology apply {looser}").stderr
    )
    custodians = " ".join(
        f"--custodian {PEOPLE}/{name}={key}.key.pub" for name, key in [("ann", "ann"), ("eve", "bob")]
    )

    for line in [
        "policy put eu more more.yaml",
        "key tag eu/acme/orders open=yes",
        "policy delete eu more",
        GRANT,
        "key floor eu/acme/orders --version 1",
        "key auto-rotate eu/acme/orders --off",
        "key auto-rotate eu/acme --age 90d",
        "key export eu/acme/portable --to recipient.pem",
        "key destroy eu/acme/doomed --even-if-used",
        f"{' '.join(release(site.federation, WEST))} --key eu/acme/doomed --yes",
        "placement configure eu --epoch-period 7d",
        "placement configure eu --backup-retention 0d",
        "placement configure eu --audit-retention 1d",
        "approval adopt-rule eu",
        "backup destination eu elsewhere --jurisdiction EU",
        f"backup custodians eu --required 2 {custodians}",
        PRUNE,
        f"approval configure eu --required 1 --approver {PEOPLE}/doris=dora.key.pub",
        "approval configure eu --off",
    ]:
        site.with_approval(line)


def test_what_needs_no_approval_leaves_approvers_and_records_in_place(site):
    name_custodians(site.federation)
    site.claviger("key create eu/acme/inbound --algorithm ml-kem-768 --purpose import")
    grant = site.json(GRANT)["id"]
    back_up(site.federation)
    site.claviger("ca init --dir other --trust-domain " + TRUST_DOMAIN)
    site.claviger(f"ca issue --ca .local/ca --uri {APP} --out app")
    site.claviger(f"ca issue --ca .local/ca --uri {PEOPLE}/ann --out ann")
    endpoint = site.federation.endpoints()[WEST]
    site.name_approvers()
    site.leave_evidence("evidence")
    site.write("material", "m" * 32)
    statement = {"id": "all", "effect": "allow", "principals": [APP], "actions": ["applyTopology", "pruneAudit"]}
    site.write("deputy.yaml", json.dumps({"statements": [statement]}))
    site.write("weaker.yaml", site.topology.replace("survive: region", "survive: node"))
    site.write("operators.yaml", site.topology.replace(f"  - {OPERATOR}\n", f"  - {OPERATOR}\n  - {APP}\n"))
    assert site.claviger("key schedule-destroy eu/acme/orders --days 6 --even-if-used", check=False).code != 0

    for line in [
        "key disable eu/acme/orders",
        "key enable eu/acme/orders",
        "key schedule-destroy eu/acme/orders --days 7 --even-if-used",
        "key cancel-destroy eu/acme/orders",
        "key deactivate eu/acme/evidence",
        "key compromise eu/acme/evidence",
        "key create eu/acme/portable --exportable",
        "key import eu/acme/brought --algorithm aes-256 --wrapping-key eu/acme/inbound --material material",
        f"grant revoke eu/acme/orders {grant}",
        "limit set eu tenant acme --rate 1000",
        "limit remove eu tenant acme",
        f"ca revoke --uri {APP}",
        f"ca unrevoke --uri {APP}",
        f"ca request --uri {APP} --identity second",
        f"ca sign --ca .local/ca --request second/request.pem --uri {APP} --out second.pem",
        "node add eu-south --region eu-south --ca .local/ca --signer 127.0.0.1:1 --out token",
        "ca trust --identity app --add other/ca.pem",
        "federation policy put deputy deputy.yaml",
        "federation policy delete deputy",
        "topology apply weaker.yaml",
        "topology apply operators.yaml",
        "backup unschedule eu",
        "backup prune eu --from srv/backups --shares srv/shares",
        f"custodian wipe eu --shares srv/shares --identity ann --endpoint {endpoint}",
        "backup destination eu srv --remove",
        f"seal rotate --data .local/nodes/{WEST}/data",
        "leadership transfer eu",
        f"node drain {NORTH}",
        f"local start {NORTH}",
    ]:
        site.claviger(line)
        expect_guarded(site, line)

    # The drill's exit code judges the machine's speed.
    site.claviger(f"drill region-loss --region {CENTRAL} --hold 1s --around 1s", check=False)
    expect_guarded(site, "drill region-loss")
    site.requests(f"{PRUNE} --endpoint {endpoint} --identity app")
    assert site.witnesses("evidence") == {WEST, CENTRAL, NORTH}
    assert len(site.json("backup list eu --from srv/backups")) == 1


def test_one_approval_of_each_placement_serves_holders_that_are_asked_one_by_one(site):
    site.claviger(f"topology apply {site.with_placements('bank')}")
    for placement in ("bank", "eu"):
        site.name_approvers(placement)
    site.leave_evidence("shared")
    bank, eu = site.requests(PRUNE)
    site.sign(*bank)
    assert site.requests(f"{PRUNE} --node {WEST}") == [eu]
    assert site.witnesses("shared") == {WEST, CENTRAL, NORTH}

    site.sign(*eu)
    for node in (WEST, CENTRAL, NORTH):
        site.claviger(f"{PRUNE} --node {node}")
    assert site.witnesses("shared") == set()


def test_a_node_that_has_left_a_placement_keeps_its_records(start_federation, tmp_path):
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    spare = "  - {name: spare, number: 4, region: eu-south, host: 127.0.0.1, peerPort: 1, apiPort: 2, metricsPort: 3}\n"
    text = text.replace("\nnodes:\n", f"  eu-south: {{cloud: aws, jurisdictions: [EU]}}\n\nnodes:\n{spare}")
    text = text.replace("replicas: 3,", f"replicas: 3, regions: [{WEST}, {CENTRAL}, {NORTH}],")
    text += f"  other: {{jurisdictions: [EU], regions: [{WEST}, {CENTRAL}, {NORTH}]}}\n"
    (tmp_path / "four.yaml").write_text(text, encoding="utf-8")
    site = GuardedSite(start_federation(tmp_path / "four.yaml"))
    site.leave_evidence("evidence")
    moved = site.write("moved.yaml", site.topology.replace(f"{NORTH}], leader", "eu-south], leader"))
    site.claviger(f"topology apply {moved}")
    site.name_approvers()
    first = site.audit_files(NORTH)[0]

    there = f"audit prune other --node {NORTH} --older-than 0m"
    site.claviger(there)
    wait_for("the file is closed", lambda: len(site.audit_files(NORTH)) > 1)
    assert "has records of placement eu, which retains them for 30d" in site.refusal(there)
    assert site.audit_files(NORTH)[0] == first

    site.with_approval(PRUNE)
    site.claviger(there, check=False)
    assert first not in site.audit_files(NORTH)

    site.federation.kill("spare")
    wider = site.write("wider.yaml", site.topology.replace(f"{NORTH}], leader", f"{NORTH}, eu-south], leader"))
    site.claviger(f"topology apply {wider}")
    site.insist(f"node replace spare --with {NORTH} --abandon spare")
    expect_guarded(site, "node replace")
    site.with_approval("placement attest-wipe eu spare")


def test_a_node_warns_where_the_minimum_overrides_its_retention(site):
    site.name_approvers()
    daemon = site.folder / "daemon"
    daemon.write_text('#!/bin/sh\nexec clavigerd "$@" --audit-retention-days 7\n', encoding="utf-8")
    daemon.chmod(0o755)
    site.federation.kill(NORTH)
    site.claviger(f"local start {NORTH} --daemon {daemon} --timeout 180")
    warning = "the minimum audit retention of 30d overrides --audit-retention-days 7"
    wait_for("the node warns", lambda: warning in log_of(site.federation, NORTH))


def test_approvers_and_the_minimum_survive_lost_disks_and_a_recovery(site):
    site.name_approvers()
    site.claviger("placement configure eu --audit-retention 400d")
    lose(site.federation, NORTH)
    site.insist(f"node rejoin {NORTH}")
    site.federation.start(NORTH)
    await_voters(site.federation, "eu")
    await_voters(site.federation, "directory")
    expect_guarded(site, "node rejoin", "400d")

    lose(site.federation, WEST, CENTRAL)
    survivor = " ".join(at(site.federation, NORTH))
    site.insist(f"placement recover --directory --yes {survivor}")
    recover = f"placement recover eu --request eu.request --yes {survivor}"
    wait_for("the recovery waits for approval", lambda: "0 of 1 valid approvals" in site.refusal(recover))
    site.claviger("approval sign eu.request --key dora.key --out dora.approval --yes")
    site.claviger(f"placement recover eu --approval dora.approval --yes {survivor}")
    launch(site.federation, WEST, CENTRAL)
    expect_guarded(site, "placement recover", "400d")


def test_a_restore_needs_only_shares_and_brings_approvers_and_minimum_back(site):
    name_custodians(site.federation)
    site.claviger("placement configure eu --backup-retention 0d")
    back_up(site.federation)
    (unguarded,) = (backup["backup"] for backup in site.json("backup list eu --from srv/backups"))
    site.name_approvers()
    site.claviger("placement configure eu --audit-retention 400d")
    back_up(site.federation)
    site.federation.kill(WEST, CENTRAL, NORTH)
    for node in (WEST, CENTRAL, NORTH):
        shutil.rmtree(site.federation.directory / "nodes" / node / "data")
    site.claviger("local up --topology topology.yaml --timeout 180")
    restore = " ".join(release(site.federation, WEST)) + " --yes"

    site.claviger(f"{restore} --hold")
    expect_guarded(site, "restore", "400d")
    site.claviger(f"{restore} --hold --replace --backup {unguarded}")
    assert site.minimum() == "400d", "a restore never shortens the minimum"

    site.name_approvers()
    site.requests(f"{restore} --replace")
    site.claviger("restore eu --abandon --yes")
    expect_guarded(site, "restore --abandon", "400d")
    site.with_approval(f"{restore} --hold")
    site.claviger("placement open eu")
    expect_guarded(site, "placement open", "400d")
    back_up(site.federation)
    site.with_approval(f"custodian attest-wipe eu {PEOPLE}/ann")


@pytest.mark.parametrize("option", ["--redo --audit eu.jsonl", "--without-redo"])
def test_opening_a_restored_placement_leaves_its_approvers(site, option):
    name_custodians(site.federation)
    site.name_approvers()
    back_up(site.federation)
    site.claviger("key disable eu/acme/orders")
    wait_for("the disable is on record", lambda: site.claviger("audit search eu --action disableKey").text)
    site.claviger("audit export eu --jurisdiction EU --file eu.jsonl")
    site.federation.kill(WEST, CENTRAL, NORTH)
    for node in (WEST, CENTRAL, NORTH):
        shutil.rmtree(site.federation.directory / "nodes" / node / "data")
    site.claviger("local up --topology topology.yaml --timeout 180")
    site.claviger(" ".join(release(site.federation, WEST)) + " --yes --hold")

    site.claviger(f"placement open eu {option}")

    expect_guarded(site, "placement open")


def test_fewer_replicas_and_a_removed_node_leave_the_approvers(start_federation, tmp_path):
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    for number, region in ((4, NORTH), (5, WEST)):
        place = f"region: {region}, host: 127.0.0.1, peerPort: {number}1, apiPort: {number}2, metricsPort: {number}3"
        text = text.replace("\nnodes:\n", f"\nnodes:\n  - {{name: spare-{number}, number: {number}, {place}}}\n")
    (tmp_path / "five.yaml").write_text(text.replace("replicas: 3,", "replicas: 5,"), encoding="utf-8")
    site = GuardedSite(start_federation(tmp_path / "five.yaml"))
    site.name_approvers()
    fewer = site.write("fewer.yaml", site.topology.replace("replicas: 5,", "replicas: 3,"))

    site.claviger(f"topology apply {fewer} --wait 180")
    assert len(site.json("placement show eu")["holders"]) == 3
    expect_guarded(site, "fewer replicas")

    site.claviger("node remove spare-4 --wait 180")
    expect_guarded(site, "node remove")


def test_a_prune_without_a_quorum_ends_at_its_timeout_and_removes_nothing(site):
    site.leave_evidence("kept")
    site.federation.kill(CENTRAL, WEST)
    only = f"--node {NORTH} --endpoint {site.federation.endpoints()[NORTH]} --only"

    # The outer limit is below the command's default, and makes a command that ignores its option exit with 124.
    prune = f"timeout 180 claviger audit prune eu --older-than 0m --timeout 2 {only}".split()

    # The first prune only closes the open file.
    results = [site.federation.run(*prune, check=False) for _ in range(2)]

    assert results[-1].code == 1
    site.federation.start(CENTRAL, WEST)
    assert NORTH in site.witnesses("kept")
