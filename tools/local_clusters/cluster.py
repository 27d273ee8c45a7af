"""A Kubernetes cluster whose first machine runs the control plane."""

import json
from pathlib import Path
from typing import Any

from local_clusters.control_plane import ControlPlane
from local_clusters.credentials import Credentials
from local_clusters.layout import Addresses, ClusterPlan
from local_clusters.machine import Machine, Surroundings
from local_clusters.worker import VOLUMES, Worker
from local_federation import Result, wait_for

# Kubernetes waits up to five minutes before it starts a container again that has failed several times.
BOOT_SECONDS = 600


class Cluster:
    """Its authorities exist at once, and its machines are off until `power_on`.

    It has local volumes, DNS and NodePorts. It enforces no NetworkPolicy, and has no load balancer. `user_data` is a
    script that each control-plane machine runs at its first boot.
    """

    def __init__(self, plan: ClusterPlan, addresses: Addresses, surroundings: Surroundings) -> None:
        self.name = plan.name
        self.addresses = addresses
        self.user_data: Path | None = None
        self._plan = plan
        self._surroundings = surroundings
        folder = surroundings.workspace.folder / f"{plan.name}.cluster"
        folder.mkdir()
        self.credentials = Credentials(folder / "pki", addresses, surroundings.workstation)
        self.administrator = self.credentials.account("admin", "system:masters")
        self._control_plane = ControlPlane(
            addresses, self.credentials, volume=folder / "etcd", encryption=plan.encryption
        )
        self._replacements = 0
        self.machines: list[Machine] = []
        for region in plan.regions:
            self.add_machine(region)

    @property
    def control_plane(self) -> Machine:
        return self.machines[0]

    def add_machine(self, region: str) -> Machine:
        """Returns a blank machine that is off."""
        number = len(self.machines) + 1
        self.machines.append(self._new_machine(f"{self.name}-{number}", number, region))
        return self.machines[-1]

    def power_on(self) -> None:
        """Boots the machines that are off, and waits for none of their programs."""
        for machine in self.machines:
            if not machine.is_running:
                machine.power_on(user_data=self.user_data if machine is self.control_plane else None)

    def power_off(self) -> None:
        for machine in self.machines:
            if machine.is_running:
                machine.power_off()

    def replace_control_plane(self) -> None:
        """Discards that machine, and boots a blank one with another name. It takes the address and etcd's volume."""
        if self.control_plane.is_running:
            self.control_plane.power_off()
        self._replacements += 1
        self.machines[0] = self._new_machine(f"{self.name}-1-{self._replacements}", 1, self._plan.regions[0])
        self.control_plane.power_on(user_data=self.user_data)

    def restart_api_server(self) -> None:
        """Kills the API server, which starts again with empty caches."""
        self._control_plane.restart_api_server(self.control_plane)

    def wait_until_ready(self) -> None:
        """Waits until the cluster can run a pod with a volume on each machine."""
        nodes = [f"node/{machine.name}" for machine in self.machines]
        self._insist("its API server is ready", "get", "--raw", "/readyz")
        volumes = {"apiVersion": "v1", "kind": "List", "items": [_STORAGE_CLASS, *self._volumes()]}
        self.kubectl("apply", "--server-side", "--validate=false", "--filename=-", stdin=json.dumps(volumes).encode())
        self._insist("its machines are ready", "wait", "--for=condition=Ready", "--timeout=20s", *nodes)
        self._insist("its controllers work", "get", "serviceaccount", "default")
        lookup = ("getent", "hosts", "kubernetes.default.svc.cluster.local")
        wait_for(f"the DNS of {self.name} answers", lambda: self.control_plane.run(*lookup, check=False).code == 0)

    def kubectl(self, *arguments: str, stdin: bytes = b"", check: bool = True) -> Result:
        workstation = self._surroundings.workstation
        return workstation.run("kubectl", f"--context={self.name}", *arguments, stdin=stdin, check=check)

    def json(self, *arguments: str) -> Any:
        """Runs `kubectl` with `--output json`, and returns the parsed result."""
        return json.loads(self.kubectl(*arguments, "--output=json").stdout)

    def _insist(self, description: str, *arguments: str) -> None:
        def succeeds() -> bool:
            return self.kubectl(*arguments, check=False).code == 0

        wait_for(f"{self.name} says that {description}", succeeds, seconds=BOOT_SECONDS)

    def _new_machine(self, name: str, number: int, region: str) -> Machine:
        return Machine(
            name,
            self._surroundings,
            addresses=self.addresses,
            number=number,
            worker=Worker(self.addresses, self.credentials, number=number, region=region),
            control_plane=self._control_plane if number == 1 else None,
        )

    def _volumes(self) -> list[dict[str, object]]:
        return [_volume(machine.name, path) for machine in self.machines for path in VOLUMES]


_STORAGE_CLASS = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
    "provisioner": "kubernetes.io/no-provisioner",
    "volumeBindingMode": "WaitForFirstConsumer",
}


def _volume(machine: str, path: str) -> dict[str, object]:
    on_machine = {"key": "kubernetes.io/hostname", "operator": "In", "values": [machine]}
    specification = {
        "storageClassName": "local",
        "capacity": {"storage": "20Gi"},
        "accessModes": ["ReadWriteOnce"],
        "local": {"path": path},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_machine]}]}},
    }
    metadata = {"name": f"{machine}-volume-{Path(path).name}"}
    return {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": specification}
