"""Every link of the manual, and every page that a program or package names, leads to a page that exists."""

import os
import re

import pytest

from local_federation import ROOT

DOCS = ROOT / "docs"
PAGES = sorted(DOCS.glob("*/*.md"))
TOP_PAGES = sorted(ROOT.glob("*.md"))
# Earlier READMEs, packages and error messages name these paths.
REDIRECTS = sorted(DOCS.glob("*.md"))
NAMED_BY_RELEASES = [
    *("algorithms", "approvals", "architecture", "audit", "chaos", "clients", "command-line", "compliance", "formats"),
    *("identities", "kubernetes", "lifecycle", "limits", "operating", "performance", "policies", "promises", "raft"),
    *("recovery", "seals", "security", "testing", "topology"),
]


def prose(page):
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL | re.MULTILINE)


def anchors(page):
    headings = re.findall(r"^#+ (.*)", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page):
    """The file and the anchor of each link within the project."""
    found = []
    for address in re.findall(r"\]\(([^)\s]+)\)", prose(page)):
        if not address.startswith("https://"):
            path, _, anchor = address.partition("#")
            found.append(((page.parent / path).resolve() if path else page, anchor))
    return found


def test_every_link_leads_to_a_page_and_a_heading():
    broken = [
        f"{page.relative_to(ROOT)}: {os.path.relpath(target, ROOT)}#{anchor}"
        for page in PAGES + TOP_PAGES + REDIRECTS
        for target, anchor in links(page)
        if not target.exists() or target in REDIRECTS or (anchor and anchor not in anchors(target))
    ]
    assert broken == []


def test_the_readme_lists_every_page():
    listed = {target for target, _ in links(ROOT / "README.md")}
    assert PAGES
    assert [page for page in PAGES if page not in listed] == []


def test_the_paths_that_releases_named_lead_to_their_pages():
    for name in NAMED_BY_RELEASES:
        [(target, _)] = links(DOCS / f"{name}.md")
        assert target in PAGES
        assert target.stem == name


@pytest.mark.parametrize("folder", ["Sources", "packaging", "monitoring", "topology", "examples"])
def test_programs_and_packages_name_the_current_pages(folder):
    files = [path for path in (ROOT / folder).rglob("*") if path.is_file()]
    written = [path for path in files if not {".build", "__pycache__"} & set(path.relative_to(ROOT).parts)]
    named = {name for path in written for name in re.findall(rb"docs/[a-z/-]+\.md", path.read_bytes())}
    assert named
    assert {name for name in named if ROOT / name.decode() not in PAGES} == set()


def test_the_source_files_that_the_architecture_names_exist():
    named = re.findall(r"`(\w+/[\w/+]+\.swift)`", prose(DOCS / "design/architecture.md"))
    assert len(named) > 10
    assert [path for path in named if not (ROOT / "Sources" / path).exists()] == []


def test_the_folders_and_files_of_the_project_that_any_page_names_exist():
    pattern = r"`((?:Sources|Tests|tools|packaging)/[\w/+.-]+)`"
    named = {path for page in PAGES + TOP_PAGES for path in re.findall(pattern, prose(page))}
    assert len(named) > 10
    assert {path for path in named if not (ROOT / path).exists()} == set()
