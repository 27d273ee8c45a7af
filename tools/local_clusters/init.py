"""Process 1 of a sandbox. It hides the host, and then keeps programs running as a service manager would.

Its arguments are the sandbox's disk and host name. It prints one line when it is ready. Each line of its standard input
is a JSON array: the name of a service, and its command. The end of that input means that the owner is gone. The process
then exits, and the kernel kills all others in the sandbox. It runs as a script, and imports nothing of the project.
"""

import json
import os
import resource
import select
import signal
import socket
import stat
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

RESTART_SECONDS = 2
# The host's own files of these names would show through.
HIDDEN_IN_ETC = ("claviger", "cni", "containerd", "hosts", "kubernetes", "machine-id", "resolv.conf")
# A kubelet sets these for the whole host unless it finds its values, so it gets files that have them.
KUBELET_SETTINGS = {
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1_000_000,
    "kernel/keys/root_maxbytes": 25_000_000,
}


def mount(*arguments: str | Path) -> None:
    subprocess.run(["mount", "--no-mtab", *arguments], check=True)


def mount_disk(disk: Path) -> None:
    """/etc, /var/lib and /var/log outlast a restart, and /run does not."""
    if not (disk / "etc").exists():
        for name in ("etc", "etc.work", "lib", "log"):
            (disk / name).mkdir(exist_ok=True)
        for name in HIDDEN_IN_ETC:
            # In the upper layer of an overlay, the device 0 says that a name was removed.
            os.mknod(disk / "etc" / name, stat.S_IFCHR, device=0)
    mount("-t", "overlay", "-o", f"lowerdir=/etc,upperdir={disk}/etc,workdir={disk}/etc.work", "overlay", "/etc")
    mount("--bind", disk / "lib", "/var/lib")
    mount("--bind", disk / "log", "/var/log")
    mount("-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")


def protect_settings() -> None:
    """Of the kernel's settings, only those of the network belong to a namespace. The others become read-only."""
    mount("--bind", "/proc/sys/net", "/proc/sys/net")
    mount("--rbind", "/proc/sys", "/proc/sys")
    mount("-o", "remount,bind,ro", "/proc/sys")
    for name, value in KUBELET_SETTINGS.items():
        stand_in = Path("/run/settings", name)
        stand_in.parent.mkdir(parents=True, exist_ok=True)
        stand_in.write_text(f"{value}\n")
        mount("--bind", stand_in, f"/proc/sys/{name}")
    # A new sysfs shows the sandbox's own links. kube-proxy would write to the parameters of modules there.
    mount("-t", "sysfs", "-o", "ro", "sysfs", "/sys")


def mount_cgroups() -> None:
    """In a cgroup namespace, a new mount of a hierarchy has the sandbox's cgroup as its root."""
    top = Path("/sys/fs/cgroup")
    mount("-t", "tmpfs", "-o", "mode=755", "tmpfs", top)
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        controllers = line.split(":")[1]
        folder = top / (controllers.removeprefix("name=") or "unified")
        folder.mkdir()
        if not controllers:
            mount("-t", "cgroup2", "cgroup2", folder)
            continue
        mount("-t", "cgroup", "-o", controllers.replace("name=", "none,name="), "cgroup", folder)
        if "," in controllers:
            for name in controllers.split(","):
                (top / name).symlink_to(folder.name)


@dataclass
class Service:
    name: str
    command: list[str]
    pid: int | None = None
    due: float = 0

    def start(self) -> None:
        streams = [
            (os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
            (os.POSIX_SPAWN_OPEN, 1, f"/var/log/{self.name}.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644),
            (os.POSIX_SPAWN_DUP2, 1, 2),
        ]
        self.pid = os.posix_spawnp(self.command[0], self.command, os.environ, file_actions=streams)


def collect(services: dict[str, Service]) -> None:
    """Waits for every child that has ended. Orphans, such as containerd's shims, are children of process 1 too."""
    while True:
        try:
            pid, _ = os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            return
        if pid == 0:
            return
        for service in services.values():
            if service.pid == pid:
                service.pid = None
                service.due = time.monotonic() + RESTART_SECONDS


def supervise() -> None:
    services: dict[str, Service] = {}
    unread = b""
    while True:
        if select.select([0], [], [], 0.5)[0]:
            received = os.read(0, 1 << 16)
            if not received:
                return
            *lines, unread = (unread + received).split(b"\n")
            for name, *command in map(json.loads, lines):
                service = services.setdefault(name, Service(name, command))
                service.command = command
                if service.pid is not None:
                    os.kill(service.pid, signal.SIGKILL)
        collect(services)
        for service in services.values():
            if service.pid is None and time.monotonic() >= service.due:
                service.start()


def main(disk: str, hostname: str) -> None:
    socket.sethostname(hostname)
    # Containers inherit this limit, and nodes lock memory.
    _, lockable = resource.getrlimit(resource.RLIMIT_MEMLOCK)
    resource.setrlimit(resource.RLIMIT_MEMLOCK, (lockable, lockable))
    mount_disk(Path(disk))
    protect_settings()
    mount_cgroups()
    # Volumes reach containers only through shared mounts. Their peer groups are new, so none reaches the host.
    mount("--make-rshared", "/")
    print("ready", flush=True)
    supervise()


if __name__ == "__main__":
    main(*sys.argv[1:])
