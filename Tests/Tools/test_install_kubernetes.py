"""tools/install-kubernetes misses each program that the tests run, whichever others are on PATH."""

import shutil
import subprocess

import pytest

from local_federation import ROOT

SCRIPT = ROOT / "tools/install-kubernetes"


def look_for_programs(folder, present):
    """Runs a copy of the script that installs nothing, with only the given programs and its own utilities on PATH."""
    tools = folder / "tools"
    tools.mkdir()
    for utility in ("dirname", "uniq"):
        (tools / utility).symlink_to(shutil.which(utility))
    for program in present:
        (tools / program).touch(mode=0o755)
    environment = {"PATH": str(tools), "INSTALL": "no"}
    return subprocess.run([shutil.copy(SCRIPT, tools)], env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("present", "missing"),
    [
        (["kube-apiserver", "etcd"], "etcdctl"),
        (["kube-apiserver"], "etcd etcdctl"),
        (["etcd", "etcdctl"], "kube-apiserver"),
    ],
)
def test_missing_programs_are_named_with_their_package(tmp_path, present, missing):
    result = look_for_programs(tmp_path, present)

    assert result.returncode == 1
    packages = result.stderr.partition(f"missing: {missing} (conda-forge: ")[2].partition(")")[0]
    assert len(packages.split()) == 1, result.stderr


def test_programs_on_path_are_enough(tmp_path):
    result = look_for_programs(tmp_path, ["kube-apiserver", "etcd", "etcdctl"])

    assert (result.returncode, result.stderr) == (0, "")
