"""The link between the workstation and the machines. It has no route out, and the host sees none of it."""

from collections.abc import Sequence

from local_clusters.layout import LINK_BITS, WORKSTATION_ADDRESS, Addresses, ClusterPlan, hosts_file
from local_clusters.sandbox import Sandbox

_SWITCH = "switch"


class Network:
    """The workstation reaches the pods and Services of every cluster, and resolves the Services of the first one.

    It forwards nothing, so clusters reach each other only at the addresses of their machines.
    """

    def __init__(self, workstation: Sandbox, plans: Sequence[ClusterPlan]) -> None:
        self._workstation = workstation
        self._hosts = hosts_file(plans)
        routes = []
        for addresses in map(Addresses, range(1, len(plans) + 1)):
            routes += [*addresses.routes_to_pods(), f"route add {addresses.services} via {addresses.control_plane}"]
        workstation.configure_links(
            "link set lo up",
            f"link add {_SWITCH} address {Addresses(0).hardware(1)} up type bridge",
            f"address add {WORKSTATION_ADDRESS}/{LINK_BITS} dev {_SWITCH}",
            *routes,
        )
        # A new namespace copies this setting from the host.
        workstation.run("sh", "-c", "echo 0 >/proc/sys/net/ipv4/ip_forward")
        workstation.write("/etc/hosts", self._hosts)
        workstation.write("/etc/resolv.conf", f"nameserver {Addresses(1).control_plane}\nsearch cluster.local\n")

    def plug(self, machine: Sandbox, addresses: Addresses, number: int) -> None:
        far_end = f"eth0 address {addresses.hardware(number)} netns {machine.pid}"
        self._workstation.configure_links(
            f"link add {_port(addresses, number)} up master {_SWITCH} type veth peer {far_end}"
        )
        machine.configure_links(
            "link set lo up",
            "link set eth0 up",
            f"address add {addresses.machine(number)}/{LINK_BITS} dev eth0",
            # A packet for a Service needs some route before kube-proxy's rules can redirect it.
            f"route add default via {WORKSTATION_ADDRESS}",
            *addresses.routes_to_pods(without=number),
        )
        machine.write("/etc/hosts", f"{self._hosts}{addresses.machine(number)} {machine.name}\n")
        machine.write("/etc/resolv.conf", f"nameserver {addresses.control_plane}\n")

    def unplug(self, addresses: Addresses, number: int) -> None:
        self._workstation.configure_links(f"link delete {_port(addresses, number)}")


def _port(addresses: Addresses, number: int) -> str:
    return f"port-{addresses.cluster}-{number}"
