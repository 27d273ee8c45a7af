"""A majority starts from copies of its disks, and meets the node that has the present state."""

import json
import shutil

import pytest
from disasters import CENTRAL, NORTH, WEST, at, data_of, insist, launch
from restore_site import RestoreSite

from local_federation import wait_for

NODES = (WEST, CENTRAL, NORTH)


def go_back_in_time(site, later_keys):
    """Leaves NORTH stopped with the key `late` and a disabled key `old`. The others go on without both writes."""
    federation = site.federation
    site.create("old")
    federation.kill(*NODES)
    for node in (WEST, CENTRAL):
        shutil.copytree(data_of(federation, node), site.folder / node, ignore=shutil.ignore_patterns("*.sock"))
    federation.start(*NODES)
    site.insist("key disable eu/acme/old")
    site.create("late")
    site.expect_opens("late", " ".join(at(federation, NORTH)))
    federation.kill(*NODES)
    for node in (WEST, CENTRAL):
        shutil.rmtree(data_of(federation, node))
        (site.folder / node).rename(data_of(federation, node))
    federation.start(WEST, CENTRAL)
    site.create(*(f"other-{number}" for number in range(later_keys)))


def await_divergence(site):
    def find():
        findings = json.loads(site.claviger("doctor --output json", check=False).stdout)["findings"]
        return [row for row in findings if row["check"] == "node" and "stopped here" in row["text"]]

    return wait_for("the doctor finds a replica that has diverged", find)


# With the longer log, the copies' entries pass for those of the intact node if both have used one term.
@pytest.mark.parametrize("later_keys", [1, 12], ids=["a shorter log", "a longer log"])
def test_the_intact_node_stops_and_its_keys_are_merged(federation, later_keys):
    site = RestoreSite(federation)
    go_back_in_time(site, later_keys)

    launch(federation, NORTH)

    assert {row["severity"] for row in await_divergence(site)} == {"failure"}
    federation.kill(NORTH)
    launch(federation, NORTH)
    await_divergence(site)

    site.claviger("recover --yes")

    for node in NODES:
        for key in ("late", "other-0"):
            site.expect_opens(key, " ".join(at(federation, node)))
    site.expect_refused("old", "disabled")
    insist(federation, "doctor")
