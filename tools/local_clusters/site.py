"""Clusters, and the workstation of their administrator."""

import os
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Self

from local_clusters import installed
from local_clusters.cluster import Cluster
from local_clusters.credentials import kubeconfig
from local_clusters.host import obstacle
from local_clusters.images import BUSYBOX, write_busybox
from local_clusters.layout import WORKSTATION, Addresses, ClusterPlan
from local_clusters.machine import Surroundings
from local_clusters.network import Network
from local_clusters.sandbox import Sandbox
from local_clusters.worker import import_image
from local_clusters.workspace import Workspace
from local_federation import RunError


class Site:
    """Leaving its `with` block kills all processes, and removes the folder and the cgroup.

    The workstation has `kubectl` and `helm` with a context for each cluster, and the folder `programs` on its PATH.
    All machines are off at first.
    """

    def __init__(self, plans: Sequence[ClusterPlan], *, programs: Path | None = None) -> None:
        if reason := obstacle():
            raise RunError(f"This host cannot run clusters: {reason}.")
        self.clusters: dict[str, Cluster] = {}
        with ExitStack() as cleanup:
            workspace = Workspace()
            cleanup.callback(workspace.remove)
            workspace.cgroup.create()
            self.folder = workspace.folder
            self.workstation = _workstation(workspace, programs)
            cleanup.callback(self._stop)
            self.workstation.start()
            self._images = {BUSYBOX: write_busybox(self.folder / "busybox.tar")}
            surroundings = Surroundings(workspace, self.workstation, Network(self.workstation, plans), self._images)
            for number, plan in enumerate(plans, start=1):
                self.clusters[plan.name] = Cluster(plan, Addresses(number), surroundings)
            self._write_kubeconfig()
            self._cleanup = cleanup.pop_all()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def up(self, *names: str) -> None:
        """Boots these clusters or all, and waits until they can run pods."""
        clusters = [self.clusters[name] for name in names or self.clusters]
        for cluster in clusters:
            cluster.power_on()
        for cluster in clusters:
            cluster.wait_until_ready()

    def push(self, name: str, archive: Path) -> None:
        """Gives the image in an OCI archive to every machine that runs, and to those that are still blank."""
        self._images[name] = archive
        for cluster in self.clusters.values():
            for machine in cluster.machines:
                if machine.is_running:
                    import_image(machine, name, archive)

    def logs(self, *, lines: int = 25) -> str:
        """Returns the pods and the last warnings of each cluster, and the last lines of each container's log."""
        parts = []
        for cluster in self.clusters.values():
            everywhere = ("--all-namespaces", "--request-timeout=5s")
            warnings = ("--field-selector=type=Warning", "--sort-by=.lastTimestamp")
            if cluster.control_plane.is_running:
                parts.append(f"==> {cluster.name} <==")
                parts += cluster.kubectl("get", "pods", *everywhere, check=False).text.splitlines()
                parts += cluster.kubectl("get", "events", *everywhere, *warnings, check=False).text.splitlines()[
                    -lines:
                ]
            for machine in cluster.machines:
                parts += machine.logs(lines=lines)
        return "\n".join(parts)

    def _write_kubeconfig(self) -> None:
        file = self.workstation.disk / ".kube/config"
        file.parent.mkdir()
        file.touch(mode=0o600)
        file.write_text(kubeconfig({name: cluster.administrator for name, cluster in self.clusters.items()}))

    def _stop(self) -> None:
        with ExitStack() as stopping:
            stopping.callback(self.workstation.stop)
            for cluster in self.clusters.values():
                for machine in cluster.machines:
                    stopping.callback(machine.stop)


def _workstation(workspace: Workspace, programs: Path | None) -> Sandbox:
    environment = installed.environment()
    if programs:
        environment["PATH"] = os.pathsep.join([str(programs), environment["PATH"]])
    disk = workspace.folder / WORKSTATION
    return Sandbox(WORKSTATION, disk=disk, cgroup=workspace.cgroup.child(WORKSTATION), environment=environment)
