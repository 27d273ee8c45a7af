"""The real clients of KMIP, which `make deps-kmip` installs."""

import os

import pytest

from local_federation import ROOT, Federation

PYTHON = ROOT / ".build/kmip-python/bin/python"
MONGOD = ROOT / ".build/kmip-programs/bin/mongod"
BAO = ROOT / ".build/openbao/bin/bao"
HAPROXY = ROOT / ".build/collectors/usr/sbin/haproxy"

needs_clients = pytest.mark.skipif(
    not (ROOT / ".build/kmip-programs/installed").exists(), reason="SKIPPED: clients are missing; run make deps-kmip"
)


def environment(federation: Federation) -> dict[str, str]:
    """Has the programs under test and the clients on PATH, and nothing of the user's own configuration."""
    folders = [str(program.parent) for program in (PYTHON, BAO, MONGOD)]
    path = os.pathsep.join([*folders, federation.programs.environment()["PATH"]])
    return {"PATH": path, "HOME": str(federation.folder)}
