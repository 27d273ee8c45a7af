"""Exports across restores, recoveries and the upgrade from 0.2. What cannot be known is never denied."""

import json
from typing import Any

import pytest
from conftest import start
from disasters import CENTRAL, WEST
from evidence import KINDS, Exporter, without_time
from restore_site import NODES, RestoreSite

from local_federation import ROOT, Federation, Programs

RELEASED = ROOT / ".build/released/b57767f/bin"


def answers(exporter: Exporter) -> dict[str, str]:
    return {name: row["exported"] for (name, _), row in exporter.outside_copies().items()}


def test_a_restore_keeps_exports_and_a_redo_adds_the_later_ones(federation: Federation) -> None:
    site = RestoreSite(federation)
    exporter = Exporter(site)
    for name in ["early", "late", "never", "gone", "gone-inside"]:
        site.claviger(f"key create eu/acme/{name} --exportable")
    site.name_approvers()
    early = exporter.export("early")
    gone = exporter.export("gone")
    exporter.destroy("gone")
    exporter.destroy("gone-inside")
    site.back_up()
    late = exporter.export("late")
    site.claviger("key disable eu/acme/never")
    audit = site.export("disableKey")

    site.lose_everything()
    site.claviger(f"{site.release()} --yes")
    assert answers(exporter) == {"early": "yes", "gone": "yes", "late": "unknown", "never": "unknown"}
    assert "at least once" in exporter.outside_copies()["early", 1]["exportSummary"]
    assert without_time(site.json("key receipt eu/acme/gone")["recordedExports"]) == [gone]
    assert site.json("key receipt eu/acme/gone-inside")["exported"] == "no"

    site.lose_everything()
    site.claviger(f"{site.release()} --redo {audit} --yes")
    recorded = without_time(site.json("report residency eu")["recordedExports"])
    assert recorded[:2] == [early, gone]
    assert recorded[2:] in ([late], [late | {"approval": None}])
    site.claviger("key create eu/acme/new --exportable")
    assert answers(exporter) == {"early": "yes", "gone": "yes", "late": "yes", "never": "unknown"}


def test_a_redo_names_what_it_cannot_repeat_and_a_partial_restore_repeats_that(federation: Federation) -> None:
    site = RestoreSite(federation)
    exporter = Exporter(site)
    site.create("old")
    older = site.back_up()
    site.claviger("key create eu/acme/late --exportable")
    site.seal("late")
    site.claviger(f"grant create eu/acme/late --principal {site.issue('till')} --action decrypt --until 2099-01-01")
    site.claviger("key rotate eu/acme/old")
    site.seal("old", "second")
    site.name_approvers()
    newer = site.back_up()
    exporter.export("late")
    site.claviger("key compromise eu/acme/old --version 2")
    site.claviger(f"grant revoke eu/acme/late {site.json('grant list eu/acme/late')[0]['id']}")
    site.claviger("key disable eu/acme/late")
    audit = site.export("disableKey")
    site.lose_everything()
    restore = site.release()

    whole = site.claviger(f"{restore} --backup {older} --redo {audit} --yes --output json")

    skipped = [change["action"] for change in json.loads(whole.stdout)["redo"]["skipped"]]
    assert skipped == ["exportKey", "compromiseKey", "revokeGrant", "disableKey"]
    assert json.loads(whole.stdout)["redo"]["repeated"] == 0
    assert "NOT REPEATED" in whole.stderr
    part = f"{restore} --backup {newer} --tenant acme"
    assert "a later compromise, disable or revocation is lost" in site.claviger(f"{part} --dry-run").stderr

    site.claviger(f"{part} --redo {audit} --yes")

    site.expect_refused("second", "compromised")
    site.expect_refused("late", "disabled")
    assert site.json("grant list eu/acme/late") == []
    assert answers(exporter) == {"late": "yes"}


def test_a_recovery_may_have_lost_exports(federation: Federation) -> None:
    site = RestoreSite(federation)
    exporter = Exporter(site)
    site.claviger("key create eu/acme/before --exportable")
    site.insist("key show eu/acme/before --endpoint " + federation.endpoints()[NODES[2]] + " --only")
    federation.kill(WEST, CENTRAL)
    site.insist("placement recover --directory --yes")
    site.insist("placement recover eu --yes")
    assert answers(exporter) == {"before": "unknown"}


def fields(value: Any) -> set[str]:
    """The names in a report as `fact` and `table.column`."""
    tables = {name: rows for name, rows in value.items() if isinstance(rows, list)}
    return set(value) | {f"{name}.{column}" for name, rows in tables.items() for row in rows for column in row}


@pytest.mark.skipif(not RELEASED.is_dir(), reason="SKIPPED: the programs of 0.2 are missing; run 'make deps-test'")
def test_exports_and_reports_of_0_2(programs: Programs, request: pytest.FixtureRequest) -> None:
    released = Programs(RELEASED.resolve())
    federation = start(released, ROOT / "topology/three.yaml", request)
    site = RestoreSite(federation)
    exporter = Exporter(site)
    for name in ["old", "living"]:
        site.claviger(f"key create eu/acme/{name} --exportable")
    site.name_approvers()
    exporter.export("old")
    exporter.destroy("old")
    (site.folder / "eu.keys").write_bytes(site.claviger("report public-keys eu").stdout)
    for form in ["text", "json", "html"]:
        site.claviger(f"report residency eu --format {form} --out saved.{form}")
    reports = {kind: site.json(f"report {kind} eu") for kind in KINDS}
    receipt = site.json("key receipt eu/acme/old")

    federation.programs = programs
    for form in ["text", "json", "html"]:
        site.claviger(f"report verify saved.{form} --keys eu.keys")
    assert site.json("key receipt eu/acme/old")["exported"] == "unknown"
    assert "signs no receipts" in site.refusal("key receipt eu/acme/old --out receipt")
    assert "format" in site.refusal("report keys eu --format csv")

    federation.kill(*NODES)
    federation.start(*NODES)
    site.insist("key create eu/acme/unfinished --exportable")
    exporter.export("unfinished")
    site.insist("federation upgrade")
    assert answers(exporter) == {"old": "unknown", "living": "unknown", "unfinished": "unknown"}
    assert "before feature level 5" in site.claviger("key receipt eu/acme/old").text
    assert fields(receipt) <= fields(site.json("key receipt eu/acme/old"))
    for kind, old in reports.items():
        new = site.json(f"report {kind} eu")
        assert {name for name in fields(old) - fields(new) if new.get(name.partition(".")[0]) != []} == set()

    exporter.export("living")
    site.claviger("key rotate eu/acme/living")
    assert ("living", 2) not in exporter.outside_copies()
    assert "at least once" in exporter.outside_copies()["living", 1]["exportSummary"]

    federation.programs = released
    assert json.loads(site.claviger("key receipt eu/acme/old --output json").text).keys() == receipt.keys()
    site.claviger("report residency eu --out new")
    site.claviger("report verify new --keys eu.keys")
