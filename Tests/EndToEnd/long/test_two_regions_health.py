"""What commands, reports, metrics and probes tell of a placement in two regions."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from health_probes import await_finding, probe
from two_regions import GENEVA, WITNESS, ZURICH, TwoRegions, topology

from local_federation import wait_for


@pytest.fixture
def site(start_federation, tmp_path) -> TwoRegions:
    site = TwoRegions(start_federation, tmp_path, topology())
    site.await_both()
    return site


def await_survival(site: TwoRegions, region: str) -> None:
    await_finding(site.federation, "ok", "loss", region, "--without", region)


def await_dependence(site: TwoRegions, *regions: str) -> None:
    """Waits until the doctor fails because `ch` would stop without these regions."""
    options = [word for region in regions for word in ("--without", region)]

    def is_named() -> bool:
        finding = await_finding(site.federation, "failure", "loss", " + ".join(regions), *options)
        return "ch" in finding["text"].partition("would be left in ")[2].split(", ")

    wait_for(f"ch depends on {regions}", is_named)


def modes_in_status(site: TwoRegions) -> list[str]:
    return [row["text"] for row in site.json("federation status")["findings"] if row["check"] == "regions"]


def residency(site: TwoRegions) -> dict:
    (row,) = site.json("report residency ch")["twoRegions"]
    return row


def test_the_doctor_knows_which_losses_the_placement_survives(site):
    for region in ("zurich", "geneva", "paris"):
        await_survival(site, region)
    await_dependence(site, "zurich", "paris")

    site.federation.kill(WITNESS)
    await_dependence(site, "zurich")
    await_dependence(site, "geneva")

    site.federation.start(WITNESS)
    site.lose("geneva")
    await_dependence(site, "zurich")
    await_survival(site, "geneva")


def test_all_tell_since_when_a_region_is_alone_and_that_it_is_no_longer(site):
    federation = site.federation
    assert await_finding(federation, "ok", "regions", "ch")["text"] == "both regions have every write"
    assert modes_in_status(site) == []
    assert (residency(site)["regions"], residency(site)["aloneIn"]) == (["geneva", "zurich"], None)

    site.lose("zurich")
    site.create("ch/acme/late")

    state = site.record()["state"]
    assert state.startswith("alone in geneva since 2")
    assert await_finding(federation, "warning", "regions", "ch")["text"] == state
    assert modes_in_status(site) == [state]
    assert f"not now: {state}" in site.claviger("placement list").text
    assert residency(site)["aloneIn"] == "geneva"
    assert residency(site)["since"]
    assert not site.has_failover()
    assert not site.is_alone("zurich")

    site.bring_back("zurich")

    await_finding(federation, "ok", "regions", "ch")
    assert modes_in_status(site) == []
    assert residency(site)["aloneIn"] is None
    assert not site.is_alone("geneva")

    def has_both_records() -> bool:
        records = site.claviger(f"audit search ch --node {ZURICH} --action manageNodes --format json").text
        return "goes on alone in region geneva" in records and "is no longer alone in one region" in records

    wait_for("the region that was away has the audit records of both changes", has_both_records)


def test_only_one_of_two_drains_at_once_succeeds(site):
    with ThreadPoolExecutor() as pool:
        drains = pool.map(lambda node: site.claviger(f"node drain {node} --timeout 4", check=False), [ZURICH, GENEVA])

    assert sorted(drain.code for drain in drains) == [0, 1]
    site.create("ch/acme/late")


def test_the_state_is_not_trusted_while_the_directory_has_no_majority(site):
    site.federation.kill(WITNESS, GENEVA)

    wait_for("the state is marked", lambda: site.record()["state"].startswith("the directory has no majority"))
    assert not site.record()["eitherMayGoOn"]


def test_the_voter_that_is_alone_refuses_a_drain_until_the_other_is_ready(site):
    federation = site.federation
    site.lose("geneva")

    assert f"placement ch would stop without node {ZURICH}" in site.refusal(f"node drain {ZURICH}")
    assert probe(federation, ZURICH, "/readyz")[0] == 200

    federation.start(GENEVA)

    # The start has waited for nothing but readiness.
    assert site.has_failover(GENEVA)
    site.claviger(f"node drain {ZURICH}")
    site.await_alone("geneva")
    site.create("ch/acme/late")
