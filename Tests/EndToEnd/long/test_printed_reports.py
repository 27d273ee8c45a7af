"""Every cell of an HTML report reaches the paper."""

import json
import shutil
from pathlib import Path

import pytest
from conftest import start
from evidence import KINDS, Exporter, Page
from restore_site import EVERYTHING, RestoreSite

from local_federation import ROOT, Programs
from local_federation.federation import OPERATOR, TRUST_DOMAIN

pymupdf = pytest.importorskip("pymupdf", reason="SKIPPED: there is no PyMuPDF; make deps-interop")
pytestmark = pytest.mark.skipif(not shutil.which("chromium"), reason="SKIPPED: there is no chromium; make deps-interop")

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


def printed(site: RestoreSite, page: Path) -> str:
    """The text within the edges of the paper, without white space."""
    paper = page.with_suffix(".pdf")
    site.federation.run(
        *["chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking"],
        *["--host-resolver-rules=MAP * ~NOTFOUND", f"--user-data-dir={site.folder}/browser", "--no-pdf-header-footer"],
        *[f"--print-to-pdf={paper}", page.as_uri()],
    )
    flags = pymupdf.TEXT_MEDIABOX_CLIP
    return "".join("".join(sheet.get_text(flags=flags).split()) for sheet in pymupdf.open(paper))


def is_split(cells: list[str], text: str) -> bool:
    """Whether the text has a row whose longest cell goes on after its later cells, as it does on the next sheet."""
    place = cells.index(max(cells, key=len))
    before, longest, after = "".join(cells[:place]), cells[place], "".join(cells[place + 1 :])
    return any(before + longest[:cut] + after + longest[cut:] in text for cut in range(1, len(longest) + 1))


@pytest.mark.parametrize("paper", ["A4 landscape", "letter portrait"])
@pytest.mark.parametrize("command", COMMANDS)
def test_every_cell_is_printed(site: RestoreSite, command: str, paper: str, tmp_path: Path) -> None:
    text = site.claviger(f"{command} --format html").text
    page = tmp_path / "report.html"
    # Some browsers and printers choose the paper themselves.
    page.write_text(text.replace("A4 landscape", paper))
    found = printed(site, page)
    for name, table in Page(text).rows.items():
        rows = [["".join(cell.split()) for cell in row] for row in table]
        # A row that is higher than a sheet is interrupted by the titles, which every sheet repeats.
        body = found.replace("".join(rows[0]), "") if rows else found
        for row in rows:
            assert "".join(row) in found or "".join(row) in body or is_split(row, body), (
                f"a row of {name or 'the facts'} is not whole"
            )
