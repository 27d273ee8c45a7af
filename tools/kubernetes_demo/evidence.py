"""Reads what the plugin and the nodes have recorded."""

import json
from dataclasses import dataclass

from local_federation import Federation, Plugin


@dataclass(frozen=True)
class PluginLog:
    """The log of a plugin, over all its runs. A line has a time, a level, a program, a message and name=value pairs."""

    plugin: Plugin

    def key_id(self, *, version: int) -> str | None:
        """Returns the key_id that the plugin has announced for a version of the key, or None if it has not yet."""
        announced = (fields["key.id"] for fields in self._events("key in use") if fields["key.version"] == str(version))
        return next(announced, None)

    def decrypt_uids(self) -> set[str]:
        """Returns the API server's `uid` of each Decrypt that the plugin has answered."""
        return {fields["request.id"] for fields in self._events("Decrypt")}

    def refusal_count(self) -> int:
        return sum(len(self._events(f"{call} refused")) for call in ("Encrypt", "Decrypt"))

    def call_count(self) -> int:
        return len(self._events("Encrypt")) + len(self._events("Decrypt")) + self.refusal_count()

    def _events(self, message: str) -> list[dict[str, str]]:
        events = []
        # The last line may be half written.
        for line in self.plugin.server.log.read_text(encoding="utf-8", errors="replace").split("\n")[:-1]:
            words = line.split()[3:]
            length = next((index for index, word in enumerate(words) if "=" in word), len(words))
            if " ".join(words[:length]) == message:
                events.append(dict(word.split("=", 1) for word in words[length:] if "=" in word))
        return events


@dataclass(frozen=True)
class AuditedDecrypt:
    """A Decrypt that a node has served. `uid` is that of the API server's call, if one caused it."""

    node: str
    version: int
    uid: str


def audited_decrypts(federation: Federation, *, nodes: list[str], key: str) -> list[AuditedDecrypt]:
    """Returns the successful Decrypts with the key that the audit logs of the nodes hold."""
    placement, tenant, name = key.split("/")
    conditions = ["--action", "decrypt", "--outcome", "ok", "--tenant", tenant, "--key", name]
    decrypts = []
    for node in nodes:
        result = federation.claviger("audit", "search", placement, "--node", node, *conditions, "--format", "json")
        for record in map(json.loads, result.text.splitlines()):
            # The plugin appends a dot and the number of the attempt.
            uid = record["requestID"].rpartition(".")[0]
            decrypts.append(AuditedDecrypt(node=node, version=record["keyVersion"], uid=uid))
    return decrypts
