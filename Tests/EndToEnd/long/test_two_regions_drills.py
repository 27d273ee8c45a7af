"""`claviger drill region-loss` on a placement in two regions."""

import json
import secrets

import drills
import pytest
from drills import LENIENT, allow_drills, await_health, hard, objectives, running
from raw_grpc import Connection
from two_regions import GENEVA, LOSSES, ZURICH, TwoRegions, topology

from local_federation import wait_for
from local_federation.waiting import PATIENCE_SECONDS


def prepare(start_federation, tmp_path, replicas: int = 2) -> TwoRegions:
    site = TwoRegions(start_federation, tmp_path, topology(replicas=replicas))
    allow_drills(site.federation, "ch")
    site.await_both()
    return site


def drill_hard(site: TwoRegions, lost: str, left: str) -> dict:
    """Returns the report of a drill during which the other region was alone."""
    await_health(site.federation)
    with running(site.federation, *hard(lost, "15s", "--out", f"{lost}.json")) as drill:
        wait_for(f"{left} is alone", lambda: site.is_alone(left) or drill.poll() is not None)
        assert drill.poll() is None, drill.communicate()
        output = drill.communicate(timeout=PATIENCE_SECONDS)
    assert drill.returncode == 0, output
    return json.loads((site.federation.folder / f"{lost}.json").read_text())


@pytest.mark.parametrize("replicas", [2, 6])
def test_a_hard_drill_of_each_region_gives_a_signed_report_without_a_loss(start_federation, tmp_path, replicas):
    site = prepare(start_federation, tmp_path, replicas)

    for lost, left in LOSSES:
        report = drill_hard(site, lost, left)

        found = objectives(report)
        assert report["passed"]
        assert (report["mode"], sorted(report["nodes"])) == ("hard", sorted(site.nodes(lost)))
        assert (found["RPO"]["measured"], found["Lost writes"]["measured"]) == (0, 0)
        (writes,) = report["writes"]
        assert writes["acknowledged"] > writes["beforeSilence"] > writes["missingInSilence"] == 0
        assert "placement ch: both regions have every write" in [row["event"] for row in report["timeLine"]]
        (site.federation.folder / "keys").write_bytes(site.claviger("report public-keys ch").stdout)
        assert "a report on a drill, signed" in site.claviger(f"report verify {lost}.json --keys keys").text
        site.await_both()


def test_a_soft_drill_of_each_region_stays_in_both(start_federation, tmp_path):
    site = prepare(start_federation, tmp_path)
    before = site.record()

    for region, _ in LOSSES:
        await_health(site.federation)
        # The hold outlasts the silence after which a region would go alone.
        summary = site.federation.json("drill", "region-loss", "--region", region, "--hold", "6s", *LENIENT)

        assert (summary["isolated"], summary["isGood"]) == (site.nodes(region), True)
        # Any change of the mode would have left a later date.
        assert site.record() == before


def test_no_drill_takes_the_region_that_is_alone(start_federation, tmp_path):
    site = prepare(start_federation, tmp_path)
    site.lose("geneva")

    refused = site.federation.claviger(*hard("zurich", "5s"), check=False)

    assert refused.code == 1
    assert "placement ch: alone in zurich;" in refused.stderr
    assert "probes run" not in refused.stderr


def test_no_drain_counts_on_a_node_that_is_about_to_fall_silent(start_federation, tmp_path):
    site = prepare(start_federation, tmp_path)
    await_health(site.federation)

    with Connection(site.federation, GENEVA) as geneva:
        assert drills.prepare(geneva, GENEVA, secrets.token_bytes(16), 1000).status == "0"
        assert f"placement ch would stop without node {ZURICH}" in site.refusal(f"node drain {ZURICH} --timeout 2")
        assert geneva.call(f"{drills.SERVICE}/EndSilence", b"").status == "0"

    site.claviger(f"node drain {ZURICH}")
