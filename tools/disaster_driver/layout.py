"""The topology that the operator wants, as a value."""

import json
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from local_federation.federation import OPERATOR, TRUST_DOMAIN
from local_federation.ports import HOST

REPLICAS = 3
PORTS = ("peerPort", "apiPort", "metricsPort")
_NAMES = "abcdefghijklmnopqrstuvwxyz"
_POLICY = {
    "statements": [
        {"id": "all", "effect": "allow", "principals": [OPERATOR], "actions": ["use", "manage", "read", "secrets"]}
    ]
}


def number_of(node: str) -> int:
    return _NAMES.index(node) + 1


@dataclass(frozen=True)
class Layout:
    """Each node has a letter and a region of its own. The first three vote in the directory."""

    nodes: tuple[str, ...]
    holders: Mapping[str, tuple[str, ...]]
    # No node may get the number of an earlier one.
    used_names: int

    @classmethod
    def of(cls, size: int, placements: Sequence[str] = ("eu", "pay")) -> "Layout":
        """The first placement is on the first three nodes, and any other on the last three."""
        nodes = tuple(_NAMES[:size])
        holders = {
            name: nodes[-REPLICAS:] if position else nodes[:REPLICAS] for position, name in enumerate(placements)
        }
        return cls(nodes, holders, size)

    def moved(self, placement: str, old: str, new: str) -> "Layout":
        return replace(self, holders={**self.holders, placement: _swapped(self.holders[placement], old, new)})

    def with_spare(self) -> "Layout":
        """The new node is the last one."""
        return replace(self, nodes=(*self.nodes, _NAMES[self.used_names]), used_names=self.used_names + 1)

    def replaced(self, old: str, spare: str) -> "Layout":
        nodes = _swapped([node for node in self.nodes if node != spare], old, spare)
        return replace(self, nodes=nodes, holders={name: _swapped(it, old, spare) for name, it in self.holders.items()})

    def without(self, lost: str) -> "Layout":
        """The other nodes take its replicas. A new node joins only if too few are left."""
        if len(self.nodes) == REPLICAS:
            larger = self.with_spare()
            return larger.replaced(lost, larger.nodes[-1])
        nodes = tuple(node for node in self.nodes if node != lost)
        holders = {
            name: _swapped(present, lost, next((node for node in nodes if node not in present), lost))
            for name, present in self.holders.items()
        }
        return replace(self, nodes=nodes, holders=holders)

    def text(self, port: Callable[[str, str], int], successors: Mapping[str, str]) -> str:
        """Returns the topology file. `successors` has the spare nodes by the nodes that they are to replace."""
        nodes = [
            {"name": node, "number": number_of(node), "region": f"r{node}", "host": HOST}
            | {field: port(node, field) for field in PORTS}
            for node in self.nodes
        ]
        placements = {
            name: {
                "jurisdictions": ["EU"],
                "regions": [f"r{node}" for node in (*holders, *(successors[it] for it in holders if it in successors))],
                # A rotation waits this long for a holder that is down.
                "maxStaleness": "5s",
                "policy": json.dumps(_POLICY),
            }
            for name, holders in self.holders.items()
        }
        topology = {
            "cluster": {"name": "shop"},
            "trustDomain": TRUST_DOMAIN,
            "operators": [OPERATOR],
            "regions": {f"r{node}": {"cloud": "aws", "jurisdictions": ["EU"]} for node in self.nodes},
            "nodes": nodes,
            "directory": {"voters": self.nodes[:REPLICAS]},
            "placements": placements,
        }
        return json.dumps(topology, indent=1)


def _swapped(nodes: Sequence[str], old: str, new: str) -> tuple[str, ...]:
    return tuple(new if node == old else node for node in nodes)
