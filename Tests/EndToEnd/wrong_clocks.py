"""Starts a node whose date is wrong."""

from local_federation import Federation
from local_federation.odd_hosts import OddHosts
from local_federation.waiting import PATIENCE_SECONDS


def start_with_clock_ahead(federation: Federation, node: str) -> None:
    """Restarts the node with a date that is 200 days ahead."""
    hosts = OddHosts(federation)
    hosts.describe(node, clock_offset=200 * 86400)
    federation.kill(node)
    federation.claviger("local", "start", node, "--daemon", str(hosts.daemon), "--timeout", str(PATIENCE_SECONDS))
