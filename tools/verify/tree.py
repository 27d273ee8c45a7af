"""Says which files the project has, and what is in them."""

import hashlib
import os
import stat
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from fnmatch import fnmatch
from pathlib import Path

# Conformance suites and released programs stand beside the project. They decide tests like its own files.
SHARED = "../shared"
# Git ignores this file, but it names the versions of the packages that are built.
RESOLVED = "Package.resolved"


@dataclass(frozen=True)
class File:
    # A link has its target here.
    kind: str
    # The digest is of the kind and the content only, so a commit or a rebase leaves it as it is.
    digest: str
    # The stamp also changes when the file was edited and then put back.
    stamp: int


Tree = Mapping[str, File]


def read_tree(root: Path, earlier: Tree | None = None) -> Tree:
    """Returns the files by their paths from the root. It reads only those that were written since `earlier`."""
    listing = _git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    names = _walk(root) if listing is None else listing.split("\0")[:-1]
    files = {}
    for name in sorted({*names, RESOLVED, *_shared_files(root)}):
        path = os.path.join(root, name)
        try:
            status = os.lstat(path)
            known = earlier.get(name) if earlier else None
            is_same = known is not None and known.stamp == status.st_ctime_ns
            files[name] = known if known and is_same else _read_file(path, status)
        except (FileNotFoundError, NotADirectoryError):
            # Git lists a deleted file until the deletion is staged.
            continue
    return files


def commit(root: Path) -> str:
    head = _git(root, "rev-parse", "--short=12", "HEAD")
    if head is None:
        return "unknown"
    is_committed = _git(root, "status", "--porcelain", "--untracked-files=normal") == ""
    return head.strip() if is_committed else f"{head.strip()}+uncommitted"


def not_in_tree(root: Path, tree: Tree) -> list[str]:
    """Returns the ignored files and the empty folders, which a clean clone would not have. Caches are left out."""
    folders = {""} | {parent for name in {os.path.dirname(name) for name in tree} for parent in _and_above(name)}
    inside = [folder for folder in folders if not folder.startswith("..") and (root / folder).is_dir()]
    entries = [os.path.join(folder, name) for folder in inside for name in os.listdir(root / folder)]
    strangers = [path for path in entries if path not in tree and path not in folders]
    return [path for path in strangers if path not in (".build", ".git") and os.path.basename(path) != "__pycache__"]


def _and_above(folder: str) -> Iterator[str]:
    while folder:
        yield folder
        folder = os.path.dirname(folder)


def _read_file(path: str, status: os.stat_result) -> File:
    if stat.S_ISREG(status.st_mode):
        kind, content = "program" if status.st_mode & stat.S_IXUSR else "file", Path(path).read_bytes()
    else:
        kind, content = f"link to {os.readlink(path)}" if stat.S_ISLNK(status.st_mode) else "other", b""
    return File(kind, hashlib.sha256(os.fsencode(f"{kind} ") + content).hexdigest()[:32], status.st_ctime_ns)


def _git(root: Path, *arguments: str) -> str | None:
    """Returns None where git is missing or fails."""
    # A source archive that was unpacked inside another repository must not be taken for a part of it.
    if not (root / ".git").exists():
        return None
    command = ["git", "--no-optional-locks", *arguments]
    try:
        # In a session of its own git outlasts a Ctrl-C, after which the table is written once more.
        done = subprocess.run(command, cwd=root, capture_output=True, check=True, start_new_session=True)
    except (OSError, subprocess.CalledProcessError):
        return None
    return os.fsdecode(done.stdout)


def _shared_files(root: Path) -> Iterator[str]:
    for folder, _, names in os.walk(root / SHARED):
        if "__pycache__" not in folder:
            yield from (os.path.relpath(os.path.join(folder, name), root) for name in names)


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
