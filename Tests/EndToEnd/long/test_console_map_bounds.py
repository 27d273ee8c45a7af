"""How fast the console's map follows a federation, and how it copes with drills and with many regions."""

import os
import signal
import time

import pytest
from console_sites import allow_drills, cell, shown_leader, wait_until_well, write_topology
from drills import await_health

from local_federation import wait_for

PLACES = ("west", "central", "north", "south", "east")


@pytest.fixture
def healthy(module_federation):
    """For the tests that leave all nodes running."""
    await_health(module_federation)
    return module_federation


@pytest.mark.timed
def test_a_killed_leader_and_its_successor_show_within_two_seconds(federation, start_console, browser):
    browser.log_in(start_console(federation))
    wait_until_well(browser)
    leader = shown_leader(browser, "eu")
    pid = next(node["pid"] for node in federation.json("local", "status") if node["node"] == leader)

    began = time.monotonic()
    os.kill(pid, signal.SIGKILL)
    browser.find(f"button[data-region={leader}]", "no answer")
    shown_leader(browser, "eu", other_than=leader)
    seconds = time.monotonic() - began

    print(f"the loss and the new leader showed after {seconds:.2f} s")
    assert seconds < 2


@pytest.mark.timed
def test_a_frozen_node_delays_no_other(federation, start_console):
    console = start_console(federation)
    update = console.call("map")["result"]
    pid = next(node["pid"] for node in federation.json("local", "status") if node["node"] == "eu-north")

    os.kill(pid, signal.SIGSTOP)
    began = time.monotonic()
    for _ in range(10):
        update = console.call("map", after=update["revision"])["result"]
    seconds = time.monotonic() - began

    nodes = {region["name"]: region["nodes"][0] for region in update["map"]["regions"]}
    assert seconds < 6.5
    assert nodes["eu-north"]["health"] == "unreachable"
    assert nodes["eu-west"]["age"] < 1000
    assert nodes["eu-central"]["age"] < 1000


@pytest.mark.parametrize("ending", ["button", "signal"])
def test_a_drill_that_is_ended_early_returns_its_nodes(healthy, start_console, ending):
    allow_drills(healthy)
    console = start_console(healthy)

    def health():
        return {node["node"]: node["health"] for node in healthy.json("federation", "status")["nodes"]}["eu-west"]

    assert console.call("drill/start", region="eu-west", holdSeconds=900, aroundSeconds=1)["result"]
    assert console.call("drill/start", region="eu-north")["error"]["code"] == "alreadyExists"
    wait_for("eu-west has left service", lambda: health() == "isolated")
    if ending == "button":
        console.call("drill/stop")
        wait_for("the drill has stopped", lambda: console.call("map")["result"]["drill"]["phase"] == "stopped")
    else:
        assert console.stop() == 0

    assert health() != "isolated"


def test_a_hard_drill_shows_as_a_loss_and_has_a_signed_report(healthy, start_console, browser):
    allow_drills(healthy)
    console = start_console(healthy)
    browser.log_in(console)
    wait_until_well(browser)

    assert console.call("drill/start", region="eu-west", hard=True, holdSeconds=6, aroundSeconds=1)["result"]

    browser.find(".events", "Node eu-west does not answer")
    browser.find(".drill", "0 lost")
    file = healthy.folder / "drill.html"
    file.write_text(console.call("drill/report")["result"], encoding="utf-8")
    keys = healthy.folder / "keys.json"
    keys.write_bytes(healthy.claviger("report", "public-keys", "eu").stdout)
    healthy.claviger("report", "verify", str(file), "--keys", str(keys))


def test_a_map_without_its_console_looks_unknown(healthy, start_console, browser):
    console = start_console(healthy)
    browser.log_in(console)
    wait_until_well(browser)

    console.process.send_signal(signal.SIGSTOP)
    try:
        browser.find(".summary", "This map is out of date")
        browser.find(cell("eu", "eu-west") + " .unheard", "s ago")
        assert browser.all(".leader") == []
    finally:
        console.process.send_signal(signal.SIGCONT)

    wait_until_well(browser)


# Twenty nodes take the whole machine. Beside other tests, the browser misses its 30 seconds for a script.
@pytest.mark.timed
def test_twenty_regions_with_fifty_placements_can_be_read(start_federation, start_console, browser, tmp_path):
    jurisdictions = ("EU", "US", "CH", "JP")
    regions = {f"{name.lower()}-{place}": name for name in jurisdictions for place in PLACES}
    placements = {f"{jurisdictions[n % 4].lower()}-unit-{n:02}": jurisdictions[n % 4] for n in range(50)}
    console = start_console(start_federation(write_topology(tmp_path, regions, placements)))
    browser.set_window(width=1440, height=900)
    browser.log_in(console)
    browser.wait_for("all rows have a leader", lambda: len(browser.all(".leader")) == 51)

    browser.script("document.querySelector('.map-scroll').scrollTop = 1e6")
    browser.screenshot(tmp_path / "map.png")
    layout = browser.script("""
        const frame = document.querySelector(".map-scroll");
        const texts = [...frame.querySelectorAll("small, strong, .region-name, .mark")];
        return {
          hiddenWidth: frame.scrollWidth - frame.clientWidth,
          headOffset: frame.querySelector("thead").getBoundingClientRect().top - frame.getBoundingClientRect().top,
          smallestText: Math.min(...texts.map((text) => parseFloat(getComputedStyle(text).fontSize))),
          clipped: [...frame.querySelectorAll(".entry")].filter((box) => box.scrollWidth > box.clientWidth).length,
        };""")

    assert len(browser.all("td.forbidden")) == 50 * 15
    assert layout == {"hiddenWidth": 0, "headOffset": 0, "smallestText": 11, "clipped": 0}
