"""Prints HTML reports with Chromium, and reads what has reached the paper."""

import importlib
import importlib.util
import shutil
from pathlib import Path

import pytest
from evidence import Page

from local_federation import Federation

# Some browsers and printers choose the paper themselves.
PAPERS = ["A4 landscape", "letter portrait"]

needs_printing = pytest.mark.skipif(
    not (shutil.which("chromium") and importlib.util.find_spec("pymupdf")),
    reason="SKIPPED: there is no chromium or no PyMuPDF; make deps-interop",
)


def tables_cut_in_print(federation: Federation, html: str, paper: str, folder: Path) -> list[str]:
    """The names of the tables that have a row which is not whole on this paper."""
    page = folder / "report.html"
    page.write_text(html.replace("A4 landscape", paper))
    found = _printed(federation, page)
    return [name or "facts" for name, table in Page(html).rows.items() if not _is_whole(table, found)]


def _printed(federation: Federation, page: Path) -> str:
    """The text within the edges of the paper, without white space."""
    pymupdf = importlib.import_module("pymupdf")
    paper = page.with_suffix(".pdf")
    federation.run(
        *["chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking"],
        *["--host-resolver-rules=MAP * ~NOTFOUND", f"--user-data-dir={federation.folder}/printer"],
        *["--no-pdf-header-footer", f"--print-to-pdf={paper}", page.as_uri()],
    )
    flags = pymupdf.TEXT_MEDIABOX_CLIP
    return "".join("".join(sheet.get_text(flags=flags).split()) for sheet in pymupdf.open(paper))


def _is_whole(table: list[list[str]], found: str) -> bool:
    rows = [["".join(cell.split()) for cell in row] for row in table]
    # A row that is higher than a sheet is interrupted by the titles, which every sheet repeats.
    body = found.replace("".join(rows[0]), "") if rows else found
    return all("".join(row) in found or "".join(row) in body or _is_split(row, body) for row in rows)


def _is_split(cells: list[str], text: str) -> bool:
    """Whether the text has a row whose longest cell goes on after its later cells, as it does on the next sheet."""
    place = cells.index(max(cells, key=len))
    before, longest, after = "".join(cells[:place]), cells[place], "".join(cells[place + 1 :])
    return any(before + longest[:cut] + after + longest[cut:] in text for cut in range(1, len(longest) + 1))
