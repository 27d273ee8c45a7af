"""Makes and removes cgroups below those of this process, whose limits therefore still apply."""

import errno
import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from local_federation import wait_for

# `nice` counts only inside a cgroup. Against other work, all machines together weigh as much as four processes.
_CPU_SHARES = 4096
# The shell moves itself into each cgroup before `--`, and then becomes the command.
_JOIN = 'while [ "$1" != -- ]; do echo 0 >"$1/cgroup.procs" || exit; shift; done; shift; exec "$@"'


@dataclass(frozen=True)
class Membership:
    """The cgroup of a process in one hierarchy. That of cgroup v2 has no controllers here."""

    folder: Path
    controllers: tuple[str, ...]


def own() -> list[Membership]:
    return list(memberships(Path("/proc/self/cgroup").read_text(), Path("/proc/self/mountinfo").read_text()))


def memberships(cgroup_file: str, mountinfo_file: str) -> Iterator[Membership]:
    """Leaves out a hierarchy that is not mounted, or whose mount does not show the process's cgroup."""
    mounts = [line.split() for line in mountinfo_file.splitlines()]
    for line in cgroup_file.splitlines():
        _, names, path = line.split(":", 2)
        controllers = tuple(filter(None, names.split(",")))
        for _, _, _, root, mount_point, *_, kind, _, options in mounts:
            is_hierarchy = kind == ("cgroup" if controllers else "cgroup2") and {*controllers} <= {*options.split(",")}
            if is_hierarchy and Path(path).is_relative_to(root):
                yield Membership(mount_point / Path(path).relative_to(root), controllers)
                break


@dataclass(frozen=True)
class Cgroup:
    """One folder in each hierarchy."""

    folders: tuple[Path, ...]

    def child(self, name: str) -> "Cgroup":
        return Cgroup(tuple(folder / name for folder in self.folders))

    def create(self) -> None:
        for folder in self.folders:
            folder.mkdir()
            # A new cpuset is empty, and would refuse every process.
            for name in ("cpuset.cpus", "cpuset.mems"):
                if (folder / name).exists() and not (folder / name).read_text().strip():
                    (folder / name).write_text((folder.parent / name).read_text())
            if (folder / "cpu.shares").exists():
                (folder / "cpu.shares").write_text(str(_CPU_SHARES))

    def joined(self, command: Sequence[str]) -> list[str]:
        """Returns a command that runs the given one in this cgroup."""
        return ["sh", "-c", _JOIN, "sh", *map(str, self.folders), "--", *command]

    def remove(self) -> None:
        """Removes it with all that the kubelets have made below it. Their processes must be ending."""
        for folder in self.folders:
            wait_for(f"the processes in {folder} have ended", partial(_try_to_remove, folder))


def _try_to_remove(top: Path) -> bool:
    for folder, _, _ in os.walk(top, topdown=False):
        try:
            os.rmdir(folder)
        except OSError as error:
            if error.errno != errno.EBUSY:
                raise
    return not top.exists()
