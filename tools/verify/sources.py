"""Says which sources are in the tree, so that a result can be tied to them."""

import hashlib
import os
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum
from fnmatch import fnmatch
from pathlib import Path


class Scope(Enum):
    """The files on which a step depends."""

    CODE = "all files but Markdown pages"
    EVERYTHING = "all files"


@dataclass(frozen=True)
class Sources:
    # A fingerprint is of names and contents only, so a commit or a rebase leaves it as it is.
    fingerprints: dict[Scope, str]
    # A stamp also changes when a file was edited and then put back.
    stamps: dict[Scope, str]
    commit: str


def read_sources(root: Path) -> Sources:
    # A source archive that was unpacked inside another repository must not be taken for a part of it.
    has_git = (root / ".git").exists()
    listing = _git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard") if has_git else None
    names = _walk(root) if listing is None else listing.split("\0")[:-1]
    fingerprints = {scope: hashlib.sha256() for scope in Scope}
    stamps = {scope: hashlib.sha256() for scope in Scope}
    for name in sorted(set(names)):
        try:
            changed = (root / name).lstat().st_ctime_ns
            content = _content(root / name)
        except (FileNotFoundError, NotADirectoryError):
            # Git lists a deleted file until the deletion is staged.
            continue
        entry = os.fsencode(name) + b"\0" + hashlib.sha256(content).digest()
        for scope in [Scope.EVERYTHING] if name.endswith(".md") else Scope:
            fingerprints[scope].update(entry)
            stamps[scope].update(entry + b"%d\0" % changed)
    return Sources(
        fingerprints={scope: digest.hexdigest() for scope, digest in fingerprints.items()},
        stamps={scope: digest.hexdigest() for scope, digest in stamps.items()},
        commit="unknown" if listing is None else _commit(root),
    )


def _content(path: Path) -> bytes:
    if path.is_symlink():
        return b"link " + os.fsencode(os.readlink(path))
    if not path.is_file():
        return b"other"
    kind = b"program " if path.stat().st_mode & 0o100 else b"file "
    return kind + path.read_bytes()


def _commit(root: Path) -> str:
    head = (_git(root, "rev-parse", "--short=12", "HEAD") or "unknown").strip()
    is_committed = _git(root, "status", "--porcelain", "--untracked-files=normal") == ""
    return head if is_committed else f"{head}+uncommitted"


def _git(root: Path, *arguments: str) -> str | None:
    """Returns None where git is missing or fails."""
    command = ["git", "--no-optional-locks", *arguments]
    try:
        # In a session of its own git outlasts a Ctrl-C, after which the table is written once more.
        done = subprocess.run(command, cwd=root, capture_output=True, check=True, start_new_session=True)
    except (OSError, subprocess.CalledProcessError):
        return None
    return os.fsdecode(done.stdout)


def _walk(root: Path) -> Iterator[str]:
    """Lists the files without git. It knows the plain patterns of the topmost .gitignore."""
    ignore_file = root / ".gitignore"
    lines = ignore_file.read_text().splitlines() if ignore_file.exists() else []
    patterns = [".git", ".build", *(line.rstrip("/ ") for line in lines if not line.startswith("#"))]

    def is_ignored(path: Path) -> bool:
        return any(
            fnmatch(str(path), pattern.lstrip("/")) if "/" in pattern else fnmatch(path.name, pattern)
            for pattern in patterns
        )

    waiting = [Path()]
    while waiting:
        for entry in (root / waiting.pop()).iterdir():
            path = entry.relative_to(root)
            if is_ignored(path):
                continue
            if entry.is_dir() and not entry.is_symlink():
                waiting.append(path)
            else:
                yield str(path)
