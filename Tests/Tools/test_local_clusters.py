"""What tools/local_clusters decides without starting anything."""

import shutil
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest

from local_clusters.cgroups import Membership, memberships
from local_clusters.host import Host, obstacle_of
from local_clusters.installed import KUBERNETES_VERSION
from local_clusters.workspace import remove_abandoned
from local_federation import ROOT

CONTROLLERS = frozenset({"cpu", "cpuacct", "cpuset", "memory", "devices", "freezer", "pids"})
CAPABLE = Host(
    is_root=True, controllers=CONTROLLERS, missing_programs=(), lockable_bytes=8 << 20, free_bytes=5 << 30, refusal=""
)
MOUNTS = """\
24 1 0:22 / /sys rw shared:7 - sysfs sysfs rw
30 24 0:26 / /sys/fs/cgroup/unified rw shared:10 master:3 - cgroup2 cgroup2 rw
31 24 0:27 / /sys/fs/cgroup/cpuset rw - cgroup cgroup rw,cpuset
32 24 0:28 / /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct
33 24 0:29 /jobs /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory
34 24 0:30 / /sys/fs/cgroup/systemd rw - cgroup cgroup rw,xattr,name=systemd
"""


def test_a_capable_host_has_no_obstacle():
    assert obstacle_of(CAPABLE) is None


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"is_root": False}, "require root; run"),
        ({"controllers": frozenset()}, "only cgroup v2; use"),
        ({"controllers": CONTROLLERS - {"memory"}}, "lacks the controllers memory; mount"),
        ({"missing_programs": ("unshare", "nsenter", "ip")}, "; apt-get install util-linux iproute2"),
        ({"refusal": "Operation not permitted"}, "(Operation not permitted); use"),
        ({"lockable_bytes": 64 << 10}, "8 MiB of memory; raise"),
        ({"free_bytes": 1 << 30}, "5 GiB; make room"),
    ],
)
def test_an_obstacle_has_a_cause_and_a_remedy(change, words):
    assert words in obstacle_of(replace(CAPABLE, **change))


@pytest.mark.parametrize(
    ("line", "folder", "controllers"),
    [
        ("0::/user", "unified/user", ()),
        ("2:cpu,cpuacct:/", "cpu,cpuacct", ("cpu", "cpuacct")),
        ("3:memory:/jobs/7", "memory/7", ("memory",)),
        ("4:name=systemd:/a:b", "systemd/a:b", ("name=systemd",)),
    ],
)
def test_a_cgroup_is_found_below_the_mount_of_its_hierarchy(line, folder, controllers):
    assert list(memberships(line, MOUNTS)) == [Membership(Path("/sys/fs/cgroup", folder), controllers)]


@pytest.mark.parametrize("line", ["5:pids:/", "3:memory:/elsewhere"])
def test_a_cgroup_that_no_mount_shows_is_left_out(line):
    assert list(memberships(line, MOUNTS)) == []


def test_only_the_folders_of_ended_runs_are_removed(tmp_path):
    for name in ("claviger-clusters-ended/admin", "other"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "claviger-clusters-link").symlink_to("other")

    remove_abandoned(tmp_path)

    assert sorted(path.name for path in tmp_path.iterdir()) == ["claviger-clusters-link", "other"]


def test_the_installer_names_what_it_may_not_install(tmp_path):
    (tmp_path / "tools").mkdir()
    script = shutil.copy(ROOT / "tools/install-cluster", tmp_path / "tools")

    done = subprocess.run(
        [script], env={"PATH": "/usr/bin", "INSTALL": "no"}, capture_output=True, text=True, check=False
    )

    assert done.returncode == 1
    assert f"kubernetes-node={KUBERNETES_VERSION.removeprefix('v')} " in done.stderr
    assert not (tmp_path / ".build").exists()
