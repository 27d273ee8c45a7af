"""The snippets of the guide to Vault's clients, and the environment in which its reader runs them."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from vault_site import Caller

from local_federation import ROOT

PROXY_IN_GUIDE = "http://127.0.0.1:7700"

needs_clients = pytest.mark.skipif(
    not (ROOT / ".build/vault-programs/installed").exists(), reason="SKIPPED: clients are missing; run make deps-vault"
)


def snippets(heading: str, page: str = "vault-clients.md") -> list[str]:
    """Returns the blocks of code in a section of a guide."""
    text = (ROOT / "docs/guides" / page).read_text(encoding="utf-8")
    section = re.search(rf"^##+ {re.escape(heading)}\n(.*?)(?=^##+ |\Z)", text, re.MULTILINE | re.DOTALL)
    assert section, f"{page} has no section {heading!r}"
    return re.findall(r"^```\w*\n(.*?)^```$", section[1], re.MULTILINE | re.DOTALL)


def substituted(text: str, replacements: dict[str, object]) -> str:
    """Puts a test's addresses and paths in place of the guide's. Each of those must occur."""
    for old, new in replacements.items():
        assert old in text, f"the snippet lacks {old}"
        text = text.replace(old, str(new))
    return text


def reader_variables(caller: Caller) -> dict[str, str]:
    """Leaves out OpenBao's own variables, because the guides set only those of Vault."""
    return {name: value for name, value in caller.variables().items() if not name.startswith("BAO_")}


@contextmanager
def supervised(server: Any) -> Iterator[None]:
    """Kills the server at the end of the block."""
    try:
        yield
    finally:
        server.kill()
