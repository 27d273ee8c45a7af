"""Every link of the manual, and every page that a program or package names, leads to a page that exists."""

import os
import re

import pytest
from page_blocks import steps

from local_federation import ROOT

DOCS = ROOT / "docs"
PAGES = sorted(DOCS.glob("*/*.md"))
INDEX = DOCS / "README.md"
TOP_PAGES = [*sorted(ROOT.glob("*.md")), INDEX]
CONTRIBUTING = ROOT / "CONTRIBUTING.md"
FOR_CONTRIBUTORS = [
    DOCS / f"design/{name}.md" for name in ("chaos", "compatibility", "modules", "simulation", "testing")
]
# Earlier READMEs, packages and error messages name these paths.
REDIRECTS = sorted(set(DOCS.glob("*.md")) - {INDEX})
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


def targets(page):
    return {target for target, _ in links(page)}


def test_the_index_lists_every_page_for_users():
    assert PAGES
    assert set(PAGES) - targets(INDEX) == set(FOR_CONTRIBUTORS)


def test_only_contributors_are_led_to_their_pages():
    assert set(FOR_CONTRIBUTORS) <= targets(CONTRIBUTING)
    for_users = set(PAGES + TOP_PAGES) - {CONTRIBUTING, *FOR_CONTRIBUTORS}
    assert [page for page in for_users if targets(page) & set(FOR_CONTRIBUTORS)] == []


def test_every_guide_shows_output():
    guides = [f"guides/{page.name}" for page in PAGES if page.parent.name == "guides"]
    assert guides
    assert [guide for guide in guides if not any(step.shown for step in steps(guide))] == []


def test_the_list_of_modules_has_exactly_those_of_each_folder():
    sections = re.findall(r"^## (\w+)\n(.*?)(?=^## )", prose(DOCS / "design/modules.md"), re.MULTILINE | re.DOTALL)
    first_cells = {name: " ".join(re.findall(r"^\| (`.*?) \|", text, re.MULTILINE)) for name, text in sections}
    for folder in (ROOT / "Sources").iterdir():
        assert set(re.findall(r"`([\w-]+)`", first_cells[folder.name])) == {module.name for module in folder.iterdir()}


def test_the_paths_that_releases_named_lead_to_their_pages():
    assert [page.stem for page in REDIRECTS] == NAMED_BY_RELEASES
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
