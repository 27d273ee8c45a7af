"""A machine of a cluster."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from local_clusters import installed
from local_clusters.control_plane import ControlPlane
from local_clusters.layout import Addresses
from local_clusters.network import Network
from local_clusters.sandbox import Sandbox
from local_clusters.worker import Worker, import_image
from local_clusters.workspace import Workspace


@dataclass(frozen=True)
class Surroundings:
    """What all machines of a run share. `images` has an OCI archive for each name."""

    workspace: Workspace
    workstation: Sandbox
    network: Network
    images: Mapping[str, Path]


class Machine(Sandbox):
    """It is blank and off at first. It has the programs of Kubernetes, and none of Claviger's."""

    def __init__(
        self,
        name: str,
        surroundings: Surroundings,
        *,
        addresses: Addresses,
        number: int,
        worker: Worker,
        control_plane: ControlPlane | None,
    ) -> None:
        workspace = surroundings.workspace
        cgroup = workspace.cgroup.child(name)
        super().__init__(name, disk=workspace.folder / name, cgroup=cgroup, environment=installed.environment())
        self.address = addresses.machine(number)
        self._surroundings = surroundings
        self._addresses = addresses
        self._number = number
        self._worker = worker
        self._control_plane = control_plane
        self._is_blank = True

    def power_on(self, *, user_data: Path | None = None) -> None:
        """Boots the machine, and waits for none of its programs. A blank one runs the script `user_data` as root."""
        self.start()
        self._surroundings.network.plug(self, self._addresses, self._number)
        if self._is_blank:
            self._install(user_data)
        if self._control_plane:
            self._control_plane.start(self)
        self._worker.start_runtime(self)
        if self._is_blank:
            for name, archive in self._surroundings.images.items():
                import_image(self, name, archive)
        self._is_blank = False
        self._worker.start_kubelet(self)

    def power_off(self) -> None:
        """Cuts the power. The host's page cache outlasts that, so writes that were not synced are kept too."""
        # Otherwise the kernel would tell the peers of each process that dies.
        self._surroundings.network.unplug(self._addresses, self._number)
        self.stop()

    def logs(self, *, lines: int) -> list[str]:
        """Returns the last lines of each container's log."""
        parts = []
        for log in sorted(self.disk.glob("log/pods/*/*/*.log")):
            parts.append(f"==> {self.name}: {log.relative_to(self.disk / 'log/pods')} <==")
            parts.extend(log.read_text(encoding="utf-8", errors="replace").splitlines()[-lines:])
        return parts

    def _install(self, user_data: Path | None) -> None:
        if self._control_plane:
            self._control_plane.install(self)
        self._worker.install(self)
        if user_data:
            self.run("sh", str(user_data))
