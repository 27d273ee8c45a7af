"""Makes writes, and enters the acknowledged ones in the ledger."""

import contextlib
import itertools
import json
from typing import Any

from disaster_driver.ledger import Kind, Write
from disaster_driver.world import BACKUPS, SHARES, World
from local_federation import RunError, wait_for

TENANT = "acme"
# The command line repeats a call until then, which outlasts an election.
_PATIENCE = ("--timeout", "20")
_CATCH_UP_SECONDS = 10


def key_name(placement: str, name: str) -> str:
    return f"{placement}/{TENANT}/{name}"


def secret_name(placement: str, name: str) -> str:
    return f"{placement}/{TENANT}/secret/{name}"


class Refused(RunError):
    """A write was not acknowledged."""


class Applications:
    def __init__(self, world: World) -> None:
        self._world = world
        self._serials = itertools.count(1)
        self._unexported: list[Write] = []

    def keys(self, placement: str) -> list[dict[str, Any]]:
        return list(self._call("key", "list", f"{placement}/{TENANT}"))

    def create_key(self, placement: str, name: str = "") -> Write:
        name = name or f"k{next(self._serials)}"
        return self._use(Kind.CREATION, placement, name, self._call("key", "create", key_name(placement, name))["id"])

    def rotate(self, placement: str, name: str) -> Write:
        key = self._call("key", "rotate", key_name(placement, name))
        newest = max(version["version"] for version in key["versions"])
        if key["primaryVersion"] != newest:
            wait_for("the rotation ends", lambda: self._call("key", "show", key["name"])["primaryVersion"] == newest)
        return self._use(Kind.ROTATION, placement, name, key["id"])

    def disable(self, placement: str, name: str) -> Write:
        key_id = self._call("key", "show", key_name(placement, name))["id"]
        self._world.ledger.maybe_disabled.add(key_id)
        self._call("key", "disable", key_name(placement, name))
        return self._enter(Write(Kind.DISABLING, placement, name, key_id))

    def put_secret(self, placement: str, name: str = "") -> Write:
        serial = next(self._serials)
        name = name or f"s{serial}"
        self._call("secret", "put", secret_name(placement, name), f"value={name}#{serial}")
        return self._enter(Write(Kind.SECRET, placement, name, value=f"{name}#{serial}"))

    def put_policy(self, placement: str, name: str) -> None:
        principal = f"spiffe://{self._world.federation.trust_domain}/workload/{name}"
        policy = {"statements": [{"id": name, "effect": "allow", "principals": [principal], "actions": ["use"]}]}
        (self._world.federation.folder / "policy.json").write_text(json.dumps(policy), encoding="utf-8")
        self._world.insist("policy", "put", placement, name, "policy.json")

    def delete_policy(self, placement: str, name: str) -> Write:
        self._run("policy", "delete", placement, name)
        return self._enter(Write(Kind.POLICY_DELETION, placement, name))

    def back_up(self, placement: str) -> None:
        self._run("backup", "create", placement, "--to", BACKUPS, "--shares", SHARES)
        name = f"backup{next(self._serials)}"
        self._world.journal.count("backup", f"{name} of {placement}")
        self._world.backups.append(name)
        self._world.ledger.back_up(placement, name)

    def settle(self, *, exports: bool = True) -> None:
        """Notes which disks have the writes, and exports the audit logs of those. Call it before every disaster."""
        world, machines = self._world, self._world.machines
        placements = [name for name in world.placements if world.ledger.served(name)]
        current: dict[str, list[str]] = {}

        def have_caught_up() -> bool:
            groups = {group["name"]: group for group in world.ask("federation", "status")["groups"]}
            replicas = {name: self._replicas(name, groups.get(name, {})) for name in placements}
            current.update({name: [node for node, has_all in it.items() if has_all] for name, it in replicas.items()})
            return all(it and all(it.values()) for it in replicas.values())

        # A holder that stays behind is a part of the disaster. Its disk just does not count.
        with contextlib.suppress(RunError):
            wait_for("the holders have caught up", have_caught_up, seconds=_CATCH_UP_SECONDS)
        files: dict[str, str] = {}
        for placement, nodes in current.items():
            if not nodes:
                continue
            world.ledger.replicate(placement, machines.disks(nodes), running=machines.disks(machines.reachable))
            writes = [write for write in self._unexported if write.placement == placement]
            if exports and writes:
                node = next((node for node in nodes if node in files), nodes[-1])
                files[node] = files.get(node) or self.export(node)
                for write in writes:
                    write.exports.add(files[node])
        self._unexported.clear()

    def _replicas(self, placement: str, group: dict[str, Any]) -> dict[str, bool]:
        """Returns whether each holder within reach has applied all that is committed."""
        nodes = set(self._world.holders(placement)).intersection(self._world.machines.reachable)
        return {
            replica["node"]: bool(group.get("leader")) and (replica.get("applied") or 0) >= group["commit"]
            for replica in group.get("replicas", [])
            if replica["node"] in nodes
        }

    def export(self, node: str) -> str:
        """Returns the name of a new file with all records of the node."""
        file = f"export{next(self._serials)}.jsonl"
        self._world.insist("audit", "export", "--node", node, "--jurisdiction", "EU", "--file", file)
        self._world.journal.note(f"{file} has the audit log of {node}")
        self._world.exports.append(file)
        return file

    def _use(self, kind: Kind, placement: str, name: str, key_id: str) -> Write:
        plaintext = f"{name}#{next(self._serials)}"
        ciphertext = self._run("encrypt", key_name(placement, name), stdin=plaintext.encode())
        return self._enter(Write(kind, placement, name, key_id, plaintext, ciphertext))

    def _enter(self, write: Write) -> Write:
        self._world.journal.count(write.kind.value, f"{write.value or write.name} in {write.placement}")
        self._unexported.append(write)
        return self._world.ledger.add(write)

    def _call(self, *arguments: str) -> Any:
        return json.loads(self._run(*arguments, "--output", "json"))

    def _run(self, *arguments: str, stdin: bytes = b"") -> bytes:
        result = self._world.attempt(*arguments, *_PATIENCE, stdin=stdin)
        if result.code != 0:
            raise Refused(f"`claviger {' '.join(arguments)}` is refused: {result.stderr}")
        return result.stdout
