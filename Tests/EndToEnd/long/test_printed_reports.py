"""Every cell of an HTML report reaches the paper."""

import json
from pathlib import Path

import pytest
from conftest import start
from evidence import KINDS, Exporter
from printing import PAPERS, needs_printing, tables_cut_in_print
from restore_site import EVERYTHING, RestoreSite

from local_federation import ROOT, Programs
from local_federation.federation import OPERATOR, TRUST_DOMAIN

pytestmark = needs_printing

LONG_TENANT = "w" * 63
LONG_KEY = f"eu/{LONG_TENANT}/{'m' * 128}"
COMMANDS = [*(f"report {kind} eu --policy strict.yaml" for kind in KINDS), "key receipt eu/acme/exported"]


@pytest.fixture(scope="module")
def site(programs: Programs, request: pytest.FixtureRequest) -> RestoreSite:
    """Fills the tables with the longest names, and with the longest words that do not break."""
    site = RestoreSite(start(programs, ROOT / "topology/three.yaml", request))
    exporter = Exporter(site)
    statement = {"id": "all", "effect": "allow", "principals": [OPERATOR], "actions": EVERYTHING}
    (site.folder / "all.json").write_text(json.dumps({"statements": [statement]}))
    (site.folder / "strict.yaml").write_text("{algorithms: [ed25519], allowExportable: false}")
    site.claviger("policy put eu all all.json")
    site.claviger(f"key create {LONG_KEY} " + " ".join(f"{number}{'W' * 120}={'M' * 256}" for number in range(12)))
    site.claviger(f"key create eu/acme/{'m' * 12} --algorithm ecdsa-secp256k1 {'W' * 9}={'W' * 10}")
    # A ligature at the end of a line would lose a letter, which happens to random ids only now and then.
    for length in range(60, 64):
        site.claviger(f"key create eu/acme/{'a' * (length - 59)}{'f' * length}")
    site.claviger("key create eu/acme/kem --algorithm ml-kem-768")
    site.claviger(f"key auto-rotate {LONG_KEY} --age 90d --uses 1000000000000 --bytes 10000000000000000000")
    site.claviger(f"encrypt {LONG_KEY}", stdin=b"secret")
    site.claviger(f"key usage {LONG_KEY}")
    grantee = f"spiffe://{TRUST_DOMAIN}/workload/{'g' * 600}"
    site.claviger(f"grant create {LONG_KEY} --principal {grantee} --action decrypt --until 2099-01-01")
    site.claviger("key create eu/acme/exported --exportable")
    site.back_up()
    site.name_approvers()
    exporter.export("exported")
    exporter.destroy("exported")
    return site


@pytest.mark.parametrize("paper", PAPERS)
@pytest.mark.parametrize("command", COMMANDS)
def test_every_cell_is_printed(site: RestoreSite, command: str, paper: str, tmp_path: Path) -> None:
    text = site.claviger(f"{command} --format html").text
    assert tables_cut_in_print(site.federation, text, paper, tmp_path) == []
