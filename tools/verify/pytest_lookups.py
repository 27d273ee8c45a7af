"""Is loaded into pytest, where it notes the paths whose existence tests ask for. The kernel reports only openings."""

from __future__ import annotations

import os
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import pytest

_paths: set[bytes] = set()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--lookups", help="the file for the paths")


def pytest_collection_finish() -> None:
    """Before this, pytest itself looks at every neighbour of the test's file."""
    plain = os.stat

    def noting(path: Any, **options: Any) -> os.stat_result:
        if not isinstance(path, int) and options.get("dir_fd") is None:
            _paths.add(os.fsencode(os.path.abspath(path)))
        return plain(path, **options)

    for abilities in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks):
        abilities.add(noting)
    os.stat = noting


def pytest_unconfigure(config: pytest.Config) -> None:
    with Path(config.getoption("--lookups")).open("ab") as file:
        file.write(b"".join(path + b"\0" for path in _paths))
