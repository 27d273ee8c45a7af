"""What the doctor, `federation status`, the metric `claviger_health` and /healthz say of the same state."""

import shutil

from health_probes import FAILURE, await_finding, metric, probe

from local_federation import wait_for


def test_healthz_is_200_only_for_a_placement_that_the_node_serves(shared_federation):
    wait_for("eu is served", lambda: probe(shared_federation, "eu-west", "/healthz/eu") == (200, "ok\n"))
    assert metric(shared_federation, "eu-west", "serving", "eu") == 0
    assert probe(shared_federation, "eu-west", "/healthz/us") == (503, "this node does not hold placement us\n")
    for name in ["", "EU", "eu/", "%1b[2J", "../metrics", "e" * 64]:
        status, text = probe(shared_federation, "eu-west", f"/healthz/{name}")
        assert status == 404
        assert "a-z" in text


def test_a_caller_without_the_right_learns_nothing_of_backups_and_exports(shared_federation, tmp_path):
    identity = str(tmp_path / "app")
    authority = str(shared_federation.directory / "ca")
    principal = "spiffe://claviger.local/workload/curious"
    shared_federation.claviger("ca", "issue", "--ca", authority, "--uri", principal, "--out", identity)

    backup = await_finding(shared_federation, "note", "backup", "eu", "--identity", identity)
    export = await_finding(shared_federation, "note", "export", "eu-west", "--identity", identity)

    assert backup["text"] == "not checked: this requires the permission describeBackups in eu"
    assert export["text"].startswith("not checked: this requires the permission readAudit")


def test_a_caller_with_only_read_cluster_can_ask_whether_a_region_may_be_stopped(shared_federation, tmp_path):
    identity = str(tmp_path / "hook")
    authority = str(shared_federation.directory / "ca")
    principal = "spiffe://claviger.local/workload/upgrade"
    shared_federation.claviger("ca", "issue", "--ca", authority, "--uri", principal, "--out", identity)
    doctor = ["doctor", "--identity", identity, "--without", "eu-north"]

    findings = shared_federation.json(*doctor)["findings"]

    assert ("ok", "loss", "eu-north") in {(row["severity"], row["check"], row["subject"]) for row in findings}
    watches = {"epoch", "compliance", "anomaly"}
    guarded = [row for row in findings if row["check"] in watches | {"backup", "shares", "export", "partner"}]
    assert watches <= {row["check"] for row in guarded}
    assert all(row["text"].startswith("not checked: this requires the permission") for row in guarded), guarded
    assert shared_federation.claviger(*doctor, "--without", "eu-west", check=False).code == 1


def test_every_node_of_a_healthy_federation_counts_towards_its_quorums(shared_federation):
    for node in shared_federation.states():
        wait_for(f"{node} counts", lambda node=node: probe(shared_federation, node, "/quorumz") == (200, "ok\n"))


def test_the_doctor_follows_backups_and_exports_and_a_node_that_is_turned_away(federation):
    assert "no backups are configured" in await_finding(federation, "note", "backup", "eu")["text"]
    custodians = []
    for name in ["ann", "bob"]:
        federation.claviger("custodian", "keygen", f"{name}.key")
        custodians += ["--custodian", f"spiffe://claviger.local/operator/{name}={name}.key.pub"]
    federation.claviger("backup", "custodians", "eu", "--required", "2", *custodians)
    assert "backup create eu" in await_finding(federation, "warning", "backup", "eu")["advice"]

    store = federation.folder / "store"
    federation.claviger("backup", "destination", "eu", str(store), "--jurisdiction", "EU")
    federation.claviger("backup", "create", "eu", "--to", f"{store}/backups", "--shares", f"{store}/shares")
    assert "confirmed 0 of 2 shares" in await_finding(federation, "note", "shares", "eu")["text"]

    federation.claviger("audit", "export", "eu", "--jurisdiction", "EU", "--file", "eu.jsonl", "--cursor", "cursor")
    assert await_finding(federation, "ok", "export", "eu-west")["placement"] == "eu"

    federation.kill("eu-north")
    shutil.rmtree(federation.directory / "nodes/eu-north/data/store")
    federation.claviger("local", "start", "eu-north", "--timeout", "1", check=False)
    wait_for("the metric fails", lambda: metric(federation, "eu-north", "membership") == FAILURE)
    wait_for(
        "the doctor asks for the former disk",
        lambda: "former disk of eu-north" in await_finding(federation, "failure", "membership", "eu-north")["advice"],
    )
    assert probe(federation, "eu-north", "/healthz/eu")[0] == 503
    assert probe(federation, "eu-north", "/quorumz")[0] == 503
    status = federation.json("federation", "status")
    assert next(node["health"] for node in status["nodes"] if node["node"] == "eu-north") == "degraded"
    assert {"membership", "recovery"} <= {finding["check"] for finding in status["findings"]}

    federation.claviger("recover", "--yes")

    wait_for("the node serves", lambda: probe(federation, "eu-north", "/healthz/eu")[0] == 200)
    wait_for("the node counts", lambda: probe(federation, "eu-north", "/quorumz")[0] == 200)
    assert "attest-wipe eu" in await_finding(federation, "warning", "epoch", "eu")["advice"]
