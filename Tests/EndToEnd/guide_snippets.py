"""Takes the code out of the guides, so that tests run what readers copy."""

import re

from local_federation import ROOT


def snippets(page: str, heading: str) -> list[str]:
    """Returns the blocks of code in a section of a guide, without those that show output."""
    return [code for language, code in _blocks(page, heading) if language != "text"]


def shown_output(page: str, heading: str) -> str:
    """Returns the output that a section of a guide shows, whatever the language of its code."""
    return "".join(code for language, code in _blocks(page, heading) if language == "text")


def _blocks(page: str, heading: str) -> list[tuple[str, str]]:
    text = (ROOT / "docs/guides" / page).read_text(encoding="utf-8")
    section = re.search(rf"^##+ {re.escape(heading)}\n(.*?)(?=^##+ |\Z)", text, re.MULTILINE | re.DOTALL)
    assert section, f"{page} has no section {heading!r}"
    return re.findall(r"^```(\w*)\n(.*?)^```$", section[1], re.MULTILINE | re.DOTALL)


def substituted(text: str, replacements: dict[str, object]) -> str:
    """Puts a test's addresses and paths in place of the guide's. Each of those must occur."""
    for old, new in replacements.items():
        assert old in text, f"the snippet lacks {old}"
        text = text.replace(old, str(new))
    return text
