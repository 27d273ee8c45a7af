"""Reports, backups and restores of a placement whose reports have many pages, and whose backups have many chunks."""

import csv
import io
import json

import pytest
from conftest import start
from evidence import FORMATS
from restore_site import RestoreSite

from local_federation import ROOT

KEYS = 5000
NOTE = "x" * 200


@pytest.fixture(scope="module")
def site(programs, request):
    site = RestoreSite(start(programs, ROOT / "topology/three.yaml", request))
    site.federation.allow(placement="eu", tenant="shop", actions=["secrets"])
    names = "".join(f"eu/acme/k{number:04}\n" for number in reversed(range(KEYS)))
    site.claviger(f"key create --file - note={NOTE}", stdin=names.encode())
    site.seal("k4999")
    return site


@pytest.mark.parametrize("form", FORMATS)
def test_a_report_of_many_pages_verifies_from_a_file_and_from_a_pipe(site, form):
    (site.folder / "keys").write_bytes(site.claviger("report public-keys eu").stdout)
    site.claviger(f"report keys eu --format {form} --out written")
    (site.folder / "piped").write_bytes(site.claviger(f"report keys eu --format {form}").stdout)
    for name in ["written", "piped"]:
        text = (site.folder / name).read_text()
        assert len(text) > 1 << 20 and text.count(NOTE) == KEYS
        assert site.json(f"report verify {name} --keys keys")["document"] == "report"
    (site.folder / "saved").write_text(text, encoding="utf-16", newline="\r\n")
    site.claviger("report verify saved --keys keys")
    (site.folder / "changed").write_text(text.replace("k0001", "k0002"))
    assert "the file was changed" in site.refusal("report verify changed --keys keys")
    assert not list(site.folder.glob("*.tmp"))


def test_a_report_has_every_key_once_in_the_order_of_names(site):
    expected = [f"eu/acme/k{number:04}" for number in range(KEYS)]
    for kind in ["keys", "residency", "access"]:
        report = json.loads(site.claviger(f"report {kind} eu --format json").stdout)
        assert [row["key"] for row in report["keys"]] == expected and report["keyCount"] == KEYS
    rows = csv.DictReader(io.StringIO(site.claviger("report keys eu --format csv").text))
    assert [row["key"] for row in rows if row["table"] == "keys"] == expected
    inventory = json.loads(site.claviger("report crypto-inventory eu --format json").stdout)
    assert [(row["keys"], row["versions"]) for row in inventory["algorithms"]] == [(KEYS, KEYS)]


def test_a_backup_and_its_restore_tell_what_they_have_besides_keys(site):
    create = "backup create eu --to vault/backups --shares vault/shares"
    assert "also" not in site.insist(create).text
    site.claviger("alias set eu/acme/current eu/acme/k4999")
    for name in ["first", "second"]:
        site.claviger(f"secret put eu/shop/secret/{name} password=x")
    assert site.insist(create).text.strip().endswith("; it also has 2 secrets and 1 other resource")
    made = site.json(create)
    assert made["keys"] == KEYS and made["chunks"] > KEYS // 512
    assert made["resourceCounts"] == {"alias": 1, "kv-secret": 2, "kv-value": 2}

    site.lose_everything()
    restore = site.release()
    site.insist(f"{restore} --hold --yes")
    abandoned = site.json("restore eu --abandon --yes")
    assert (abandoned["keys"], abandoned["resourceCounts"]) == (KEYS, made["resourceCounts"])
    result = site.insist(f"{restore} --yes")
    said = result.text + result.stderr
    assert f"opens: {KEYS} keys of placement eu\nit also has 2 secrets and 1 other resource\n" in said
    assert f"restored {KEYS} keys in " in said and "\nalso restored 2 secrets and 1 other resource\n" in said
    site.expect_opens("k4999")
