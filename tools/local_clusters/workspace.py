"""The folder and the cgroup of one run, which are all that it has on the host.

A run locks its folder. The kernel ends the lock and the run's processes even after SIGKILL, so the next run can tell
what was left behind, and removes it.
"""

import fcntl
import os
import shutil
import tempfile
from pathlib import Path

from local_clusters import cgroups
from local_clusters.cgroups import Cgroup

# The next run must find the folder whatever its TMPDIR. /tmp may be in memory, and the disks take gigabytes.
PARENT = Path("/var/tmp")
_PREFIX = "claviger-clusters-"
_CGROUP_LIST = "cgroups"


class Workspace:
    def __init__(self, parent: Path = PARENT) -> None:
        remove_abandoned(parent)
        lock = None
        # Another run can take a new folder for an abandoned one, until it is locked.
        while lock is None:
            self.folder = Path(tempfile.mkdtemp(prefix=_PREFIX, dir=parent)).resolve()
            lock = _lock(self.folder)
        self._lock = lock
        parents = [own.folder for own in cgroups.own()]
        # The list comes first, so that no cgroup exists of which the next run would not know.
        (self.folder / _CGROUP_LIST).write_text("".join(f"{folder}\n" for folder in parents))
        self.cgroup = _cgroup_of(self.folder)

    def remove(self) -> None:
        try:
            _remove(self.folder)
        finally:
            os.close(self._lock)


def remove_abandoned(parent: Path) -> None:
    for folder in parent.glob(f"{_PREFIX}*"):
        lock = _lock(folder)
        if lock is not None:
            try:
                _remove(folder)
            finally:
                os.close(lock)


def _lock(folder: Path) -> int | None:
    """Returns None unless this is a folder of the user's that no run holds. Everybody can write to its parent."""
    try:
        descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    except OSError:
        return None
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        if os.fstat(descriptor).st_uid == os.geteuid() and folder.exists():
            return descriptor
    except BlockingIOError:
        pass
    os.close(descriptor)
    return None


def _cgroup_of(folder: Path) -> Cgroup:
    listed = folder / _CGROUP_LIST
    parents = listed.read_text().splitlines() if listed.exists() else []
    return Cgroup(tuple(map(Path, parents))).child(folder.name)


def _remove(folder: Path) -> None:
    # An empty cgroup shows that no process writes to the folder any more.
    _cgroup_of(folder).remove()
    shutil.rmtree(folder)
