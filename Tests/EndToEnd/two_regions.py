"""A federation whose placement `ch` is in two regions, with a witness in a third."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from disasters import insist
from drills import gauge

from local_federation import ROOT, Federation, Result, wait_for

ZURICH = "zurich-1"
GENEVA = "geneva-1"
WITNESS = "paris-1"
ORDERS = "ch/acme/orders"
PASSWORD = "ch/acme/secret/payroll"
# Each region, with the one that is left without it.
LOSSES = [("zurich", "geneva"), ("geneva", "zurich")]
_FILES = {2: "two-replicas.yaml", 6: "six-replicas.yaml"}


def edited(text: str, *changes: tuple[str, str]) -> str:
    for old, new in changes:
        assert old in text
        text = text.replace(old, new)
    return text


def topology(*changes: tuple[str, str], replicas: int = 2) -> str:
    """Has the default staleness, which a switch on a busy machine does not outlast."""
    text = (ROOT / "chaos/topologies" / _FILES[replicas]).read_text(encoding="utf-8")
    return edited(text, ("maxStaleness: 15s", "maxStaleness: 60s"), *changes)


def more_regions(jurisdiction: str, *names: str) -> list[tuple[str, str]]:
    """The changes that add these regions to the topology of two replicas, each with one node."""
    ports = "host: 127.0.0.1, peerPort: 1, apiPort: 1, metricsPort: 1"
    regions = "".join(f"  {name}: {{cloud: gcp, jurisdictions: [{jurisdiction}]}}\n" for name in names)
    nodes = "".join(
        f"  - {{name: {name}-1, number: {n}, region: {name}, {ports}}}\n" for n, name in enumerate(names, 4)
    )
    return [("\nnodes:\n", f"{regions}\nnodes:\n"), ("\ndirectory:\n", f"{nodes}\ndirectory:\n")]


class TwoRegions:
    """The operator may do everything in the tenant acme, which has the key `ORDERS`."""

    def __init__(self, start_federation: Callable[[Path], Federation], folder: Path, text: str) -> None:
        file = folder / "two-regions.yaml"
        file.write_text(text, encoding="utf-8")
        self.federation = start_federation(file)
        self.federation.allow(placement="ch", tenant="acme", actions=["use", "manage", "read", "secrets"])
        self._ciphertexts: dict[str, bytes] = {}
        self.create(ORDERS)

    def claviger(self, line: str, *, stdin: bytes = b"", check: bool = True) -> Result:
        return self.federation.claviger(*line.split(), stdin=stdin, check=check)

    def refusal(self, line: str, *, stdin: bytes = b"") -> str:
        """Returns what a command says that must fail."""
        result = self.claviger(line, stdin=stdin, check=False)
        assert result.code == 1, result
        return result.text + result.stderr

    def json(self, line: str) -> Any:
        """Reports and findings are printed with any exit code."""
        return json.loads(self.claviger(f"{line} --output json", check=False).stdout)

    def create(self, key: str) -> None:
        """Makes a key and a ciphertext of its name. Neither command is repeated."""
        self.claviger(f"key create {key} --timeout 60")
        self._ciphertexts[key] = self.claviger(f"encrypt {key} --timeout 60", stdin=key.encode()).stdout

    def ciphertext(self, key: str) -> bytes:
        return self._ciphertexts[key]

    def opens(self, key: str, *options: str) -> bool:
        return insist(self.federation, "decrypt", *options, stdin=self._ciphertexts[key]).text == key

    def nodes(self, region: str) -> list[str]:
        return [node for node in self.federation.endpoints() if node.startswith(f"{region}-")]

    def record(self) -> dict[str, Any]:
        """What the directory has on record. It is empty unless the placement is in two regions."""
        shown = insist(self.federation, "placement", "show", "ch", "--output", "json")
        return dict(json.loads(shown.stdout).get("twoRegions", {}))

    def has_failover(self, node: str = WITNESS) -> bool:
        return gauge(self.federation, node, 'claviger_region_failover{placement="ch"}') == 1

    def is_alone(self, region: str, node: str = WITNESS) -> bool:
        return gauge(self.federation, node, f'claviger_region_alone{{placement="ch",region="{region}"}}') == 1

    def await_both(self) -> None:
        """Waits for every node, because a drill or a drain goes by the copy of the node that it asks."""
        running = [node for node, state in self.federation.states().items() if state != "dead"]
        wait_for("both regions are on record", lambda: all(map(self.has_failover, running)))

    def await_alone(self, region: str) -> None:
        nodes = [WITNESS, *self.nodes(region)]
        wait_for(f"{region} is alone", lambda: all(self.is_alone(region, node) for node in nodes))

    def lose(self, region: str) -> None:
        """Kills the region's nodes once it may be lost, and waits until the other region has its grant."""
        self.await_both()
        self.federation.kill(*self.nodes(region))
        self.await_alone(dict(LOSSES)[region])

    def bring_back(self, region: str) -> None:
        self.federation.start(*self.nodes(region))
        self.await_both()
