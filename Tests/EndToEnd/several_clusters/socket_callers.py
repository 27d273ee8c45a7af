"""Callers of the plugin and of a sidecar, at their sockets on the machines.

An API server rarely calls its plugin, because it keeps its seeds. These callers make a node work for every request.
"""

import secrets
import sys
from pathlib import Path

from cache_site import cache_method
from grpc_calls import grpc

from local_clusters import Machine, Site
from local_federation import ROOT

# An API server gives its plugin so long, by the file that `kubernetes setup` writes.
_PLUGIN_SECONDS = 3
_SIDECAR_SECONDS = 10


class PluginCaller:
    def __init__(self, site: Site, machine: Machine) -> None:
        sys.path.append(str(ROOT / "Sources/Agents/KubernetesKMS/Protos"))
        self._messages, self._services = grpc.protos_and_services("kmsv2.proto")
        [socket] = machine.path("/run/claviger").glob("*.sock")
        self._address = _short_address(site, socket)

    def encrypt_and_decrypt(self) -> None:
        seed = secrets.token_bytes(32)
        with grpc.insecure_channel(self._address) as channel:
            plugin = self._services.KeyManagementServiceStub(channel)
            sealed = plugin.Encrypt(self._messages.EncryptRequest(uid="load", plaintext=seed), timeout=_PLUGIN_SECONDS)
            request = self._messages.DecryptRequest(
                uid="load", ciphertext=sealed.ciphertext, key_id=sealed.key_id, annotations=sealed.annotations
            )
            assert plugin.Decrypt(request, timeout=_PLUGIN_SECONDS).plaintext == seed


class SidecarCaller:
    """`key` must have no cache policy."""

    def __init__(self, site: Site, socket: Path, key: str) -> None:
        self._address = _short_address(site, socket)
        self._key = key
        self._methods = {name: cache_method(name) for name in ("Seal", "Open")}

    def seal_and_open(self) -> None:
        plaintext = secrets.token_bytes(16)
        message = self._call("Seal", key=self._key, plaintext=plaintext).message
        assert self._call("Open", key=self._key, message=message).plaintext == plaintext

    def _call(self, name: str, **fields: object):
        method = self._methods[name]
        with grpc.insecure_channel(self._address) as channel:
            send = channel.unary_unary(method.path, method.request.SerializeToString, method.response.FromString)
            return send(method.request(**fields), timeout=_SIDECAR_SECONDS)


def _short_address(site: Site, socket: Path) -> str:
    """The path of a socket may have only 107 bytes, but it may be a link."""
    link = site.folder / f"{secrets.token_hex(4)}.sock"
    link.symlink_to(socket)
    return f"unix:{link}"
