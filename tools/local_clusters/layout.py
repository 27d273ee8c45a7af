"""The names and addresses of clusters. They exist only inside a run's namespaces, so all runs use the same ones."""

from collections.abc import Sequence
from dataclasses import dataclass

WORKSTATION = "admin"
WORKSTATION_ADDRESS = "10.31.0.1"
# The workstation and all machines share one link, whose network has this prefix length.
LINK_BITS = 16
API_PORT = 6443
MACHINE_NUMBERS = range(1, 10)


@dataclass(frozen=True)
class ClusterPlan:
    """A cluster has one machine for each entry of `regions`. The first one also runs the control plane.

    `aliases` are further names of that machine, for its NodePorts. `encryption` is the path on that machine of the API
    server's EncryptionConfiguration.
    """

    name: str
    regions: tuple[str, ...]
    aliases: tuple[str, ...] = ()
    encryption: str | None = None


@dataclass(frozen=True)
class Addresses:
    """Those of the cluster with this number, counted from 1."""

    cluster: int

    @property
    def pods(self) -> str:
        return f"10.{100 + self.cluster}.0.0/16"

    @property
    def services(self) -> str:
        return f"10.231.{self.cluster}.0/24"

    @property
    def control_plane(self) -> str:
        return self.machine(1)

    @property
    def api_server(self) -> str:
        return f"https://{self.control_plane}:{API_PORT}"

    def machine(self, number: int) -> str:
        return f"10.31.{self.cluster}.{number}"

    def hardware(self, number: int) -> str:
        """It stays the same over a restart, so that the neighbours' caches stay right."""
        return f"02:31:00:00:{self.cluster:02x}:{number:02x}"

    def pods_of(self, number: int) -> str:
        return f"10.{100 + self.cluster}.{number}.0/24"

    def routes_to_pods(self, *, without: int | None = None) -> list[str]:
        """Returns commands of `ip`, also for machines that may be added later."""
        numbers = (number for number in MACHINE_NUMBERS if number != without)
        return [f"route add {self.pods_of(number)} via {self.machine(number)}" for number in numbers]


def hosts_file(plans: Sequence[ClusterPlan]) -> str:
    lines = ["127.0.0.1 localhost", f"{WORKSTATION_ADDRESS} {WORKSTATION}"]
    for cluster, plan in enumerate(plans, start=1):
        addresses = Addresses(cluster)
        lines += [f"{addresses.machine(number)} {plan.name}-{number}" for number in MACHINE_NUMBERS]
        lines += [f"{addresses.control_plane} {alias}" for alias in plan.aliases]
    return "\n".join(lines) + "\n"
