"""`claviger drill region-loss --hard` and its signed report."""

import json

import pytest
from console_people import issue_identity
from drills import allow_drills, hard, is_silent, objectives

from local_federation import Federation


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        (["--hard", "--region", "eu-west", "--force"], "--force is not allowed with --hard"),
        (["--region", "eu-west", "--cloud", "aws"], "exactly one of --region and --cloud"),
        (["--hard"], "exactly one of --region and --cloud"),
        (["--region", "eu-west", "--audit-rpo", "1s"], "--audit-rpo requires --hard"),
        (["--hard", "--region", "eu-west", "--out", "drill.pdf"], "does not end in .txt, .json, .html or .csv"),
        (["--hard", "--region", "eu-west", "--out", "missing/drill.html"], "cannot be written"),
        (["--hard", "--region", "eu-west", "--metrics", "missing/drill.prom"], "cannot be written"),
        (["--hard", "--region", "eu-west", "--out", "d.txt", "--metrics", "d.txt"], "give each a file of its own"),
        (["--hard", "--region", "eu-west", "--hold", "61s"], "the maxStaleness of placement eu"),
        (["--hard", "--cloud", "ibm"], "there is no cloud 'ibm'; the clouds are aws, azure, gcp"),
    ],
)
def test_a_wrong_drill_does_not_begin(shared_federation: Federation, options: list[str], problem: str) -> None:
    result = shared_federation.claviger("drill", "region-loss", *options, check=False)

    assert result.code != 0
    assert problem in result.stderr
    assert "probes run" not in result.stderr


def test_a_caller_without_manage_nodes_is_told_so(shared_federation: Federation) -> None:
    principal = "spiffe://claviger.local/tenant/acme/user/driller"
    identity = issue_identity(shared_federation, principal)
    drill = ["drill", "region-loss", "--region", "eu-west", "--hold", "10m", "--around", "1s", "--identity", identity]

    assert "requires the action manageNodes" in shared_federation.claviger(*drill, check=False).stderr
    shared_federation.allow(placement="eu", tenant="drill", actions=["use", "manage", "read"], principal=principal)
    result = shared_federation.claviger(*drill, check=False)

    assert (result.code, result.text) == (1, "")
    assert f"the drill is refused by eu-west: {principal} lacks the right manageNodes" in result.stderr


def test_the_report_has_the_figures_and_a_signature_that_covers_them(federation: Federation) -> None:
    allow_drills(federation)
    leader = federation.leader("eu")
    assert leader
    files = ["drill.txt", "drill.html", "drill.csv"]
    options = [word for name in files for word in ("--out", name)]

    result = federation.claviger(*hard(leader, "6s", *options, "--metrics", "drill.prom", "--output", "json"))

    report = json.loads(result.stdout)
    found = objectives(report)
    assert report["passed"]
    assert (report["mode"], report["nodes"]) == ("hard", [leader])
    assert (found["RPO"]["measured"], found["Lost writes"]["measured"]) == (0, 0)
    assert found["RTO"]["measured"] > 0
    (writes,) = report["writes"]
    assert writes["acknowledged"] > writes["beforeSilence"] > writes["missingInSilence"] == 0
    assert found["Audit RPO"]["verdict"] == "not measured"
    assert any("no exporter has read" in row["subject"] for row in report["notMeasured"])
    assert f"{leader} has caught up" in [row["event"] for row in report["timeLine"]]
    assert not is_silent(federation, leader)
    metrics = (federation.folder / "drill.prom").read_text()
    assert f'claviger_drill_rpo_seconds{{drill="region-loss-hard",region="{leader}",placement="eu"}} 0\n' in metrics
    page = (federation.folder / "drill.html").read_text()
    assert "<svg" in page
    assert "<script" not in page

    (federation.folder / "drill.json").write_bytes(result.stdout)
    (federation.folder / "keys").write_bytes(federation.claviger("report", "public-keys", "eu").stdout)
    for name in [*files, "drill.json"]:
        assert "a report on a drill, signed" in federation.claviger("report", "verify", name, "--keys", "keys").text
        file = federation.folder / name
        file.write_bytes(file.read_bytes().replace(b"RTO", b"RTA", 1))
        assert "was changed" in federation.claviger("report", "verify", name, "--keys", "keys", check=False).stderr
