"""`tools/swift-build` has SwiftPM compile the modules whose indirect dependencies have changed."""

import os
import subprocess
import time
from pathlib import Path

import pytest

from local_federation import ROOT

# The first run gives the module Bottom a new interface. Each run logs the date of Top's list of sources.
SWIFT = """#!/bin/sh
[ -e runs ] || touch -d "@$CHANGED_AT" debug/Modules/Bottom.swiftmodule
stat -c %Y debug/Top.build/sources >> runs
exit "$STATUS"
"""
COMPILED_AT = 2000


def write(file: Path, text: str = "") -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, encoding="utf-8")
    os.utime(file, (COMPILED_AT, COMPILED_AT))


def build(folder: Path, *, changed_at: int, status: int = 0) -> tuple[int, list[int]]:
    """Returns the tool's exit code, and the log of all runs so far."""
    environment = {"PATH": f"{folder}:{os.environ['PATH']}", "CHANGED_AT": str(changed_at), "STATUS": str(status)}
    result = subprocess.run([ROOT / "tools/swift-build", "debug.yaml"], cwd=folder, env=environment, check=False)
    return result.returncode, [int(line) for line in (folder / "runs").read_text(encoding="utf-8").split()]


@pytest.fixture(params=["Top.emit-module.d", "Top.d"], ids=["quick", "optimized"])
def folder(request, tmp_path) -> Path:
    folder = tmp_path / "a checkout"
    interfaces = [folder / f"debug/Modules/{name}.swiftmodule" for name in ("Top", "Middle", "Bottom")]
    for interface in interfaces:
        write(interface)
    os.utime(interfaces[0], (COMPILED_AT + 1, COMPILED_AT + 1))
    write(folder / "debug/Top.build/sources")
    write(folder / "debug/Top.build" / request.param, "{} : {} {}\n".format(*interfaces))
    write(folder / "debug.yaml", f'    inputs: ["{folder}/debug/Top.build/sources"]\n')
    write(folder / "swift", SWIFT)
    (folder / "swift").chmod(0o755)
    return folder


def test_one_run_is_enough_while_no_interface_is_newer(folder):
    assert build(folder, changed_at=COMPILED_AT - 1) == (0, [COMPILED_AT])


@pytest.mark.parametrize("changed_at", [COMPILED_AT + 5, int(time.time()) + 86400], ids=["past", "future"])
def test_a_changed_indirect_dependency_causes_one_more_run(folder, changed_at):
    assert build(folder, changed_at=changed_at) == (0, [COMPILED_AT, changed_at])


def test_a_failed_run_fails_the_build_and_the_next_one_begins_with_the_outdated_module(folder):
    assert build(folder, changed_at=COMPILED_AT + 5, status=3) == (3, [COMPILED_AT])
    assert build(folder, changed_at=0) == (0, [COMPILED_AT, COMPILED_AT + 5])
