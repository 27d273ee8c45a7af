"""Is loaded into pytest, where it notes the paths that tests look for.

The kernel cannot say which test files a test looks for, because pytest itself looks at all of them.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import pytest

_paths: set[bytes] = set()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--lookups", help="the file for the paths")


def pytest_collectstart(collector: pytest.Collector) -> None:
    # Before it loads the test's file, pytest itself looks at every neighbour of that file.
    if collector.path.suffix == ".py":
        _begin()


@cache
def _begin() -> None:
    sys.addaudithook(_note_event)
    for name in ("stat", "lstat", "access"):
        setattr(os, name, _noting(getattr(os, name)))


def _note(path: object, ending: bytes = b"") -> None:
    if isinstance(path, str | bytes | os.PathLike):
        _paths.add(os.fsencode(os.path.abspath(path)) + ending)


def _note_event(event: str, arguments: tuple[Any, ...]) -> None:
    if event == "open":
        _note(arguments[0])
    elif event in ("os.listdir", "os.scandir") and "importlib" not in sys._getframe(1).f_code.co_filename:
        _note(arguments[0] or ".", ending=b"/.")


def _noting(plain: Callable[..., Any]) -> Callable[..., Any]:
    def noting(path: Any, *arguments: Any, **options: Any) -> Any:
        if options.get("dir_fd") is None:
            _note(path)
        return plain(path, *arguments, **options)

    for abilities in (os.supports_fd, os.supports_dir_fd, os.supports_follow_symlinks, os.supports_effective_ids):
        if plain in abilities:
            abilities.add(noting)
    return noting


def pytest_unconfigure(config: pytest.Config) -> None:
    with Path(config.getoption("--lookups")).open("ab") as file:
        file.write(b"".join(path + b"\0" for path in _paths))
