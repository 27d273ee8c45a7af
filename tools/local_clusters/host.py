"""Says whether this machine can run clusters."""

import os
import resource
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from local_clusters import cgroups, installed
from local_clusters.sandbox import NAMESPACES
from local_clusters.workspace import PARENT

# A kubelet does not start without these.
_CONTROLLERS = ("cpu", "cpuacct", "cpuset", "memory", "devices", "freezer", "pids")
_SYSTEM_PROGRAMS = {"unshare": "util-linux", "nsenter": "util-linux", "mount": "mount", "ip": "iproute2"}
_LOCKED_MEBIBYTES = 8
_FREE_GIBIBYTES = 5


@dataclass(frozen=True)
class Host:
    """What `obstacle_of` judges. `refusal` is what the kernel said to new namespaces with a bridge and a veth pair."""

    is_root: bool
    controllers: frozenset[str]
    missing_programs: tuple[str, ...]
    lockable_bytes: float
    free_bytes: int
    refusal: str


def obstacle() -> str | None:
    """Returns why clusters cannot run here now, as `cause; remedy`, or None if they can."""
    lack = None if installed.RECEIPT.exists() else "the programs of a cluster are missing; make deps-cluster"
    return obstacle_of(this_host()) or lack


def obstacle_of(host: Host) -> str | None:
    if not host.is_root:
        return "kubelets require root; run the command as root"
    if not host.controllers:
        return "this host has only cgroup v2; use a host that was booted with systemd.unified_cgroup_hierarchy=0"
    if missing := [name for name in _CONTROLLERS if name not in host.controllers]:
        return f"cgroup v1 lacks the controllers {', '.join(missing)}; mount them below /sys/fs/cgroup"
    if host.missing_programs:
        packages = dict.fromkeys(_SYSTEM_PROGRAMS[name] for name in host.missing_programs)
        return f"{', '.join(host.missing_programs)} cannot be found; apt-get install {' '.join(packages)}"
    if host.refusal:
        return f"the kernel refuses namespaces or virtual links ({host.refusal}); use a machine, and no container"
    if host.lockable_bytes < _LOCKED_MEBIBYTES << 20:
        return f"nodes lock {_LOCKED_MEBIBYTES} MiB of memory; raise the limit that `ulimit -Hl` shows"
    if host.free_bytes < _FREE_GIBIBYTES << 30:
        return f"the machines' disks take {_FREE_GIBIBYTES} GiB; make room in {PARENT}"
    return None


def this_host() -> Host:
    missing = tuple(name for name in _SYSTEM_PROGRAMS if not shutil.which(name, path=installed.SYSTEM_PATH))
    _, lockable = resource.getrlimit(resource.RLIMIT_MEMLOCK)
    is_root = os.geteuid() == 0
    return Host(
        is_root=is_root,
        controllers=frozenset(name for own in cgroups.own() for name in own.controllers),
        missing_programs=missing,
        lockable_bytes=float("inf") if lockable == resource.RLIM_INFINITY else lockable,
        free_bytes=shutil.disk_usage(PARENT).free,
        refusal=_refusal() if is_root and not missing else "",
    )


def _refusal() -> str:
    links = "ip link add switch type bridge && ip link add near type veth peer far"
    command = ["unshare", *NAMESPACES, "--fork", "--mount-proc", "sh", "-c", links]
    done = subprocess.run(
        command, cwd=Path("/"), env={"PATH": installed.SYSTEM_PATH}, capture_output=True, text=True, check=False
    )
    return "" if done.returncode == 0 else done.stderr.strip() or f"exit code {done.returncode}"
