"""The snippets of the guide to Vault's clients, and the environment in which its reader runs them."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import page_blocks
import pytest
from vault_site import Caller

from local_federation import ROOT

PROXY_IN_GUIDE = "http://127.0.0.1:7700"

needs_clients = pytest.mark.skipif(
    not (ROOT / ".build/vault-programs/installed").exists(), reason="SKIPPED: clients are missing; run make deps-vault"
)


def snippets(heading: str, page: str = "vault-clients.md") -> list[str]:
    return page_blocks.snippets(page, heading)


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
