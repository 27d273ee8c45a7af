"""The programs of the releases, which `make released` provides."""

import pytest

from local_federation import ROOT, Programs

# Oldest first. `tools/released` names the same folders.
FOLDERS = {"0.1": "c0fddbf", "0.2": "b57767f", "0.3": "f4e32f16"}


def released(version: str) -> Programs:
    """Returns the programs of a release, and skips the test without them."""
    folder = ROOT / ".build/released" / FOLDERS[version] / "bin"
    if not (folder / "clavigerd").exists():
        pytest.skip(f"SKIPPED: the programs of version {version} are missing; make released")
    return Programs(folder)


def since(oldest: str) -> list[str]:
    """Returns this version and all that were released after it."""
    versions = list(FOLDERS)
    return versions[versions.index(oldest) :]
