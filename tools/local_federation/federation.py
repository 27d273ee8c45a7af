"""A federation of real processes in a temporary folder."""

import json
import re
import shutil
import tempfile
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Self

from local_federation.commands import COMMAND_SECONDS, Result, run_command
from local_federation.nodes import kill_nodes
from local_federation.plugin import Plugin
from local_federation.ports import HOST, Ports
from local_federation.programs import ROOT, Programs
from local_federation.topology import on_free_ports
from local_federation.waiting import PATIENCE_SECONDS

TRUST_DOMAIN = "claviger.local"
OPERATOR = f"spiffe://{TRUST_DOMAIN}/operator/admin"


class Federation:
    """Leaving its `with` block kills all nodes and plugins and removes the folder.

    `up` is a step of its own, so that the logs can still be read after a start that failed. Commands run in `folder`,
    where `claviger` finds the federation in `.local` and acts as its operator.
    """

    def __init__(self, programs: Programs) -> None:
        self.programs = programs
        # The name is short because the path of a plugin's socket may have only 107 bytes.
        self.folder = Path(tempfile.mkdtemp(prefix="claviger-")).resolve()
        self.directory = self.folder / ".local"
        self.trust_domain = TRUST_DOMAIN
        self.ports = Ports()
        self._plugin_count = 0
        self._endpoints_by_topology: dict[bytes, dict[str, str]] = {}
        self._cleanup = ExitStack()
        self._cleanup.callback(shutil.rmtree, self.folder)
        self._cleanup.callback(self.ports.close)
        self._cleanup.callback(kill_nodes, self.directory)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def up(self, topology: Path = ROOT / "topology/three.yaml") -> None:
        """Starts the nodes of the file on free ports, and waits until keys can be used."""
        moved = self.folder / "topology.yaml"
        text = on_free_ports(topology, self.ports)
        moved.write_text(text, encoding="utf-8")
        if named := re.search(r"^trustDomain: ([\w.-]+)", text, re.MULTILINE):
            self.trust_domain = named[1]
        self.claviger("local", "up", "--topology", str(moved), "--timeout", str(PATIENCE_SECONDS))

    @property
    def operator(self) -> str:
        return f"spiffe://{self.trust_domain}/operator/admin"

    def run(self, *command: str, stdin: bytes = b"", check: bool = True, seconds: float = COMMAND_SECONDS) -> Result:
        """Runs any command in the folder, with the programs under test first on PATH."""
        environment = self.programs.environment()
        return run_command(
            command, folder=self.folder, environment=environment, stdin=stdin, check=check, seconds=seconds
        )

    def claviger(self, *arguments: str, stdin: bytes = b"", check: bool = True) -> Result:
        return self.run("claviger", *arguments, stdin=stdin, check=check)

    def json(self, *arguments: str) -> Any:
        """Runs `claviger` with `--output json`, and returns the parsed result."""
        return json.loads(self.claviger(*arguments, "--output", "json").stdout)

    def allow(self, *, placement: str, tenant: str, actions: Sequence[str], principal: str = "") -> None:
        """Stores a policy that allows the actions on the tenant's keys. It replaces the principal's earlier one.

        The default principal is the operator.
        """
        principal = principal or self.operator
        name = f"{tenant}-{principal.rpartition('/')[2]}"
        statement = {
            "id": name,
            "effect": "allow",
            "principals": [principal],
            "actions": list(actions),
            "keys": {"tenant": tenant},
        }
        file = self.folder / f"policy-{name}.yaml"
        file.write_text(json.dumps({"statements": [statement]}), encoding="utf-8")
        self.claviger("policy", "put", placement, name, str(file))

    def kill(self, *nodes: str) -> None:
        self.claviger("local", "kill", *nodes)

    def start(self, *nodes: str) -> None:
        self.claviger("local", "start", *nodes, "--timeout", str(PATIENCE_SECONDS))

    def states(self) -> dict[str, str]:
        """Returns the state of each node's process, such as `running` or `dead`."""
        return {node["node"]: node["state"] for node in self.json("local", "status")}

    def endpoints(self) -> dict[str, str]:
        """Returns the address at which each node serves callers."""
        # Tests ask for each connection, but the answer changes only with the file that `claviger local` last used.
        last_used = (self.directory / "topology").read_text(encoding="utf-8").removesuffix("\n")
        topology = (self.folder / last_used).read_bytes()
        if topology not in self._endpoints_by_topology:
            nodes = self.json("local", "status")
            self._endpoints_by_topology[topology] = {node["node"]: f"{HOST}:{node['apiPort']}" for node in nodes}
        return dict(self._endpoints_by_topology[topology])

    def leader(self, placement: str) -> str | None:
        """Returns the node that leads the placement, or None during an election."""
        # The programs may be those of a release, which know only this name of `claviger federation`.
        groups = self.json("cluster", "status")["groups"]
        return next((group.get("leader") for group in groups if group["name"] == placement), None)

    def start_plugin(self, key: str, *, regions: Sequence[str] = ()) -> Plugin:
        """Starts a plugin for an existing key, with an identity and a policy of its own. `regions` is nearest first."""
        self._plugin_count += 1
        name = f"plugin-{self._plugin_count}"
        principal = f"spiffe://{self.trust_domain}/workload/{name}"
        identity = self.directory / "identities" / name
        self.claviger("ca", "issue", "--ca", str(self.directory / "ca"), "--uri", principal, "--out", str(identity))
        placement, tenant, _ = key.split("/", 2)
        actions = ["encrypt", "decrypt", "describeKey"]
        self.allow(placement=placement, tenant=tenant, actions=actions, principal=principal)
        configuration = {"key": key, "identity": str(identity), "endpoints": list(self.endpoints().values())}
        if self.trust_domain != TRUST_DOMAIN:
            configuration["trustDomain"] = self.trust_domain
        if regions:
            configuration["regions"] = list(regions)
        plugin = Plugin(self.programs, stem=self.folder / name, configuration=configuration)
        self._cleanup.callback(plugin.kill)
        plugin.start()
        return plugin

    def logs(self, *, lines: int = 40) -> str:
        """Returns the last lines of each node's log, and of each *.log in the folder."""
        parts = []
        for log in sorted([*self.directory.glob("nodes/*/log"), *self.folder.glob("*.log")]):
            parts.append(f"==> {log.relative_to(self.folder)} <==")
            parts.extend(log.read_text(encoding="utf-8", errors="replace").splitlines()[-lines:])
        return "\n".join(parts)
