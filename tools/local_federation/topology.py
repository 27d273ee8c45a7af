"""Moves a topology file to free ports."""

import re
from pathlib import Path

from local_federation.errors import RunError
from local_federation.ports import HOST, Ports

PORT_FIELD = re.compile(r"\b(peerPort|apiPort|metricsPort|httpPort): \d+")
HOST_FIELD = re.compile(r"\bhost: ([^\s,}]+)")


def on_free_ports(topology: Path, ports: Ports) -> str:
    """Returns the text of the file, with a reserved port in place of each one that it names."""
    text = topology.read_text(encoding="utf-8")
    hosts = HOST_FIELD.findall(text)
    # A node that names no port would listen on the default one, which the federation of `make up` may have.
    names_every_port = sum(name != "httpPort" for name in PORT_FIELD.findall(text)) == 3 * len(hosts)
    if set(hosts) != {HOST} or not names_every_port:
        raise RunError(
            f"{topology} cannot be moved to free ports. Give each node `host: {HOST}`, peerPort, apiPort and "
            "metricsPort, as topology/three.yaml does."
        )
    return PORT_FIELD.sub(lambda field: f"{field[1]}: {ports.reserve()}", text)
