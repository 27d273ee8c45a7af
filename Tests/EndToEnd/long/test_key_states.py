"""Every place that shows the state of a key or a version shows the same one."""

import json
import re
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.request import ProxyHandler, build_opener

import pytest
from conftest import start
from evidence import Page, csv_table

from local_federation import ROOT, Federation, Programs, wait_for

SCHEDULE = "schedule-destroy --even-if-used"
DESTROY = "destroy --even-if-used"
WAITING = "pending destruction"
# By the key's name: the commands, the state of the key, and those of its versions.
CASES: dict[str, tuple[list[str], str, list[str]]] = {
    "active": ([], "active", ["active"]),
    "disabled": (["disable"], "disabled", ["active"]),
    "deactivated": (["deactivate"], "deactivated", ["deactivated"]),
    "compromised": (["compromise"], "compromised", ["compromised"]),
    "scheduled": ([SCHEDULE], WAITING, [WAITING]),
    "destroyed": ([SCHEDULE, DESTROY], "destroyed", ["destroyed"]),
    "disabled-scheduled": (["disable", SCHEDULE], WAITING, [WAITING]),
    "disabled-destroyed": (["disable", SCHEDULE, DESTROY], "destroyed", ["destroyed"]),
    "archived": (["rotate", "floor --version 2"], "active", ["archived", "active"]),
    "old-compromised": (["rotate", "compromise --version 1"], "active", ["compromised", "active"]),
    "primary-destroyed": (
        ["rotate", "deactivate", f"{SCHEDULE} --version 2", DESTROY],
        "deactivated",
        ["deactivated", "destroyed"],
    ),
    "partly-destroyed": (["rotate", SCHEDULE, f"{DESTROY} --version 2"], WAITING, [WAITING, "destroyed"]),
}
KEYS = {name: case[1] for name, case in CASES.items()} | {"expired": "expired", "rotating": "active"}
VERSIONS = {name: case[2] for name, case in CASES.items()} | {"expired": ["expired"], "rotating": ["active", "pending"]}


def import_expiring(federation: Federation) -> None:
    federation.claviger("key", "create", "eu/other/inbound", "--algorithm", "ml-kem-768", "--purpose", "import")
    (federation.folder / "material").write_bytes(bytes(range(128, 160)))

    def is_imported() -> bool:
        end = (datetime.now(UTC) + timedelta(seconds=3)).strftime("%Y-%m-%dT%H:%M:%SZ")
        line = f"key import eu/acme/expired --wrapping-key eu/other/inbound --material material --expires {end}"
        return federation.claviger(*line.split(), check=False).code == 0

    wait_for("a key is imported before its end date", is_imported)


@pytest.fixture(scope="module")
def keys(programs: Programs, request: pytest.FixtureRequest) -> Federation:
    federation = start(programs, ROOT / "topology/three.yaml", request)
    for tenant in ["acme", "other"]:
        federation.allow(placement="eu", tenant=tenant, actions=["use", "manage", "destroy", "read", "importKey"])
    import_expiring(federation)
    for name, (commands, state, _) in CASES.items():
        for command in ["create", *commands]:
            verb, *options = command.split()
            reply = federation.json("key", verb, f"eu/acme/{name}", *options)
        assert reply.get("state", state) == state, name
    wait_for("the key has expired", lambda: federation.json("key", "show", "eu/acme/expired")["state"] == "expired")
    federation.claviger("key", "create", "eu/acme/rotating")
    return federation


@pytest.fixture(scope="module")
def shown(keys: Federation) -> dict[str, Any]:
    """The output of each command, taken while a rotation waits for a holder."""
    (away, *_) = [node for node in keys.states() if node != keys.leader("eu")]
    keys.kill(away)
    keys.claviger("key", "rotate", "eu/acme/rotating")
    lines = ["key list eu/acme/", "key list eu/acme/ --output json", "report residency eu --tenant acme --format json"]
    lines += [f"report keys eu --tenant acme --format {form}" for form in ["text", "json", "html", "csv"]]
    outputs = {line.replace(" eu --tenant acme", ""): keys.claviger(*line.split()).text for line in lines}
    return outputs | {"key show": [keys.json("key", "show", f"eu/acme/{name}") for name in KEYS]}


def by_name(rows: list[dict[str, Any]], name: str, state: str) -> dict[str, str]:
    return {row[name].removeprefix("eu/acme/"): row[state] for row in rows}


def in_text(text: str, column: int) -> dict[str, str]:
    rows = [re.split(" {2,}", line) for line in text.splitlines() if line.startswith("eu/acme/")]
    return {row[0].removeprefix("eu/acme/"): row[column] for row in rows}


def test_keys_have_one_state(shown: dict[str, Any]) -> None:
    places = {
        "show": by_name(shown["key show"], "name", "state"),
        "list": in_text(shown["key list eu/acme/"], 1),
        "list as JSON": by_name(json.loads(shown["key list eu/acme/ --output json"]), "name", "state"),
        "text": in_text(shown["report keys --format text"].partition("== Retired")[0], 4),
        "JSON": by_name(json.loads(shown["report keys --format json"])["keys"], "key", "state"),
        "HTML": by_name(Page(shown["report keys --format html"]).table("keys"), "Key", "State"),
        "CSV": by_name(csv_table(shown["report keys --format csv"], "keys"), "key", "state"),
        "residency": by_name(json.loads(shown["report residency --format json"])["keys"], "key", "state"),
    }
    assert places == dict.fromkeys(places, KEYS)


def test_versions_have_one_state(shown: dict[str, Any]) -> None:
    for rows in [shown["key show"], json.loads(shown["key list eu/acme/ --output json"])]:
        states = {row["name"].removeprefix("eu/acme/"): [entry["state"] for entry in row["versions"]] for row in rows}
        assert states == VERSIONS
    report = json.loads(shown["report keys --format json"])
    rows = report["retiredVersions"] + json.loads(shown["report residency --format json"])["outsideCopies"]
    assert {row["state"] for row in rows} == {"compromised", WAITING, "destroyed", "expired"}
    for row in rows:
        assert row["state"] == VERSIONS[row["key"].removeprefix("eu/acme/")][row["version"] - 1]
    (evidence,) = [row["evidence"] for row in report["controls"] if row["topic"] == "retirement"]
    every = [state for states in VERSIONS.values() for state in states]
    for state in ["deactivated", "archived", "compromised", "expired", WAITING, "destroyed"]:
        assert f"{state}: {every.count(state)}" in evidence


def test_receipts_and_their_refusals_name_that_state(keys: Federation) -> None:
    for name in ["disabled-scheduled", "disabled-destroyed", "archived", "expired"]:
        result = keys.claviger("key", "receipt", f"eu/acme/{name}", "--version", "1", "--format", "json", check=False)
        state = VERSIONS[name][0]
        assert json.loads(result.text)["state"] == state if result.code == 0 else f"is {state}," in result.stderr


def test_the_metric_counts_the_versions_in_that_state(keys: Federation) -> None:
    (node, *_) = [node for node in keys.json("local", "status") if node["state"] == "running"]
    expected = sum(states.count(WAITING) for states in VERSIONS.values())

    def is_counted() -> bool:
        with build_opener(ProxyHandler({})).open(f"http://127.0.0.1:{node['metricsPort']}/metrics") as reply:
            found = re.findall(r"^claviger_versions_pending_destruction\S* (\S+)", reply.read().decode(), re.MULTILINE)
        return sum(map(float, found)) == expected

    wait_for("the metric has them all", is_counted)
