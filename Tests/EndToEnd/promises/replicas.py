"""Lets the replicas catch up between two commands, so that it does not matter which of them answers."""

import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from grpc_calls import grpc, methods

from local_federation.ports import HOST

# A replica that is leaving its group or awaits a recovery never catches up, and the script goes on without it.
LONGEST_WAIT_SECONDS = 5
NODE_STATUS = methods(("federation_service.proto",))["NodeStatus"]


class Replicas:
    """Asks by gRPC, because a command or a scrape of the metrics would cost more than the step that follows."""

    def __init__(self, api_ports: Mapping[str, int], identity: Path) -> None:
        self._api_ports = api_ports
        self._identity = identity
        self._channels: dict[str, Any] = {}

    def catch_up(self) -> None:
        """Waits until each node that runs has applied what any other one has applied by now."""
        if not self._identity.exists():
            return
        positions = {node: self._applied(node) for node in self._api_ports}
        goals: dict[int, int] = {}
        for applied in positions.values():
            for group, index in applied.items():
                goals[group] = max(index, goals.get(group, 0))
        deadline = time.monotonic() + LONGEST_WAIT_SECONDS
        for node, applied in positions.items():
            while any(index < goals.get(group, 0) for group, index in applied.items()) and time.monotonic() < deadline:
                time.sleep(0.01)
                applied = self._applied(node)

    def close(self) -> None:
        while self._channels:
            self._channels.popitem()[1].close()

    def _applied(self, node: str) -> dict[int, int]:
        """Returns the last applied entry of each group, and nothing for a node that does not answer."""
        if node not in self._channels:
            self._channels[node] = self._connect(node)
        ask = self._channels[node].unary_unary(NODE_STATUS.path, response_deserializer=NODE_STATUS.response.FromString)
        try:
            return {group.id: group.applied for group in ask(b"", timeout=LONGEST_WAIT_SECONDS).groups}
        except grpc.RpcError:
            # A channel that has failed would pause before it tries again, and miss a node that has just started.
            self._channels.pop(node).close()
            return {}

    def _connect(self, node: str) -> Any:
        files = ((self._identity / f"{name}.pem").read_bytes() for name in ("ca", "key", "cert"))
        options = [("grpc.ssl_target_name_override", node), ("grpc.enable_http_proxy", 0)]
        return grpc.secure_channel(f"{HOST}:{self._api_ports[node]}", grpc.ssl_channel_credentials(*files), options)
