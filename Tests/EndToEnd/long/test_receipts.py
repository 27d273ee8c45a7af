"""Receipts and the residency report name the copies that a destruction does not reach."""

import json
from dataclasses import dataclass

import pytest
from conftest import start
from evidence import FORMATS, Exporter, without_time
from restore_site import RestoreSite

from local_federation import ROOT, Programs


@dataclass
class Destroyed:
    """Version 1 of `escrowed` was exported and version 2 was not. `legacy` was imported. All are destroyed."""

    site: RestoreSite
    exporter: Exporter
    export: dict[str, str]


@pytest.fixture(scope="module")
def destroyed(programs: Programs, request: pytest.FixtureRequest) -> Destroyed:
    site = RestoreSite(start(programs, ROOT / "topology/three.yaml", request))
    exporter = Exporter(site)
    site.claviger("key create eu/acme/escrowed --exportable")
    site.claviger("key rotate eu/acme/escrowed")
    (site.folder / "material").write_bytes(bytes(range(128, 160)))
    site.claviger("key import eu/acme/legacy --wrapping-key eu/acme/inbound --material material")
    site.destroy("legacy")
    site.name_approvers()
    export = exporter.export("escrowed", "--version 1")
    exporter.destroy("escrowed")
    (site.folder / "eu.keys").write_bytes(site.claviger("report public-keys eu").stdout)
    return Destroyed(site, exporter, export)


def test_a_receipt_says_when_and_to_whom_its_version_was_exported(destroyed: Destroyed) -> None:
    receipt = destroyed.site.json("key receipt eu/acme/escrowed --version 1")
    assert (receipt["exported"], receipt["exportCount"], receipt["imported"]) == ("yes", 1, False)
    assert without_time(receipt["recordedExports"]) == [destroyed.export]
    assert receipt["recordedExports"][0]["exportedAt"] <= receipt["destroyed"]
    for options in ["", *(f"--format {name}" for name in FORMATS)]:
        text = destroyed.site.claviger(f"key receipt eu/acme/escrowed --version 1 {options}").text
        assert all(value in text for value in destroyed.export.values()), options


def test_the_export_of_one_version_is_not_laid_on_another(destroyed: Destroyed) -> None:
    receipt = destroyed.site.json("key receipt eu/acme/escrowed")
    assert (receipt["version"], receipt["exported"], receipt["recordedExports"]) == (2, "no", [])


def test_a_receipt_says_that_its_version_was_imported(destroyed: Destroyed) -> None:
    receipt = destroyed.site.json("key receipt eu/acme/legacy")
    assert receipt["imported"] and receipt["importedAt"] and receipt["exported"] == "no"
    assert (
        "it was imported"
        in json.loads(destroyed.site.claviger("key receipt eu/acme/legacy --format json").text)["verdict"]
    )


def test_the_residency_report_lists_copies_of_destroyed_versions(destroyed: Destroyed) -> None:
    report = destroyed.site.json("report residency eu")
    assert report["verdict"].endswith("; 1 version exported, 1 version imported")
    assert without_time(report["recordedExports"]) == [destroyed.export]
    assert [row["exported"] for row in report["keys"]] == ["yes", "no", "no"]
    copies = destroyed.exporter.outside_copies()
    assert {name: row["state"] for name, row in copies.items()} == {
        ("escrowed", 1): "destroyed",
        ("legacy", 1): "destroyed",
    }


@pytest.mark.parametrize("form", FORMATS)
def test_a_signed_receipt_verifies_only_as_it_was_written(destroyed: Destroyed, form: str) -> None:
    site = destroyed.site
    site.claviger(f"key receipt eu/acme/escrowed --version 1 --format {form} --out receipt")
    assert site.json("report verify receipt --keys eu.keys")["document"] == "receipt"
    assert "receipt: a receipt, signed by eu-" in site.claviger("report verify receipt --keys eu.keys").text
    text = (site.folder / "receipt").read_text()
    (site.folder / "saved").write_text(text, encoding="utf-16", newline="\r\n")
    site.claviger("report verify saved --keys eu.keys")
    for old, new in [(destroyed.export["recipient"], "0" * 64), ("claviger-receipt-", "claviger-report-")]:
        (site.folder / "changed").write_text(text.replace(old, new))
        assert "the file was changed" in site.refusal("report verify changed --keys eu.keys")


def test_the_audit_log_has_the_digest_of_every_signed_receipt(destroyed: Destroyed) -> None:
    site = destroyed.site
    digests = []
    for form in FORMATS:
        site.claviger(f"key receipt eu/acme/legacy --format {form} --out receipt")
        digests.append(site.json("report verify receipt --keys eu.keys")["sha256"])
    site.claviger("audit export eu --jurisdiction EU --file eu.jsonl")
    records = (site.folder / "eu.jsonl").read_text()
    assert all(digest in records for digest in digests)


def test_an_unsigned_receipt_is_refused_with_the_way_to_a_signed_one(destroyed: Destroyed) -> None:
    site = destroyed.site
    (site.folder / "plain").write_bytes(site.claviger("key receipt eu/acme/legacy").stdout)
    assert "--out" in site.refusal("report verify plain --keys eu.keys")


def test_a_signed_receipt_needs_the_right_to_describe_its_key(destroyed: Destroyed) -> None:
    destroyed.site.issue("stranger")
    assert "permissionDenied" in destroyed.site.refusal("key receipt eu/acme/legacy --format json --identity stranger")
    assert "has no destruction receipt" in destroyed.site.refusal("key receipt eu/acme/inbound --out none")
    assert not (destroyed.site.folder / "none").exists()
