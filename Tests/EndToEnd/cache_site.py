"""A sidecar of `claviger cache serve`, and its application."""

import secrets
import socket
import sys
from pathlib import Path
from typing import Any

from grpc_calls import Answer, Method, grpc, issue_identity, methods

from local_federation import ROOT, Federation, Server
from local_federation.waiting import PATIENCE_SECONDS

PROTOS = ROOT / "Sources/Agents/CacheSidecar/Protos"
OPERATING = ["use", "manage", "destroy", "read", "setCachePolicy"]


def cache_method(name: str) -> Method:
    if str(PROTOS) not in sys.path:
        sys.path.append(str(PROTOS))
    return methods(("cache_service.proto",))[name]


class Sidecar:
    """It has an identity of its own, with these actions on the keys of `tenant`, which is `placement/tenant`."""

    def __init__(self, federation: Federation, tenant: str, *options: str, actions: tuple[str, ...] = ()) -> None:
        name = f"app-{secrets.token_hex(3)}"
        placement, _, tenant_name = tenant.partition("/")
        self.principal = f"spiffe://{federation.trust_domain}/workload/{name}"
        self.socket: Path = federation.folder / f"{name}.sock"
        self.metrics_port = federation.ports.reserve()
        rights = actions or ("generateDataKey", "decrypt")
        federation.allow(placement=placement, tenant=tenant_name, actions=rights, principal=self.principal)
        self.command = [
            str(federation.programs.folder / "claviger"),
            *("cache", "serve", "--socket", str(self.socket)),
            *("--identity", str(issue_identity(federation, self.principal))),
            *(f"--endpoint={endpoint}" for endpoint in federation.endpoints().values()),
            *options,
        ]
        self.server = Server(
            [*self.command, f"--metrics-address=127.0.0.1:{self.metrics_port}"],
            log=federation.folder / f"{name}.log",
            environment=federation.programs.environment(),
        )

    def start(self) -> None:
        self.server.start(is_ready=self.is_listening)

    def is_listening(self) -> bool:
        with socket.socket(socket.AF_UNIX) as probe:
            return probe.connect_ex(str(self.socket)) == 0

    def call(self, name: str, request: dict[str, Any] | bytes, *, trace: str = "") -> Answer:
        """Sends a request of these fields, or these very bytes."""
        method = cache_method(name)
        body = request if isinstance(request, bytes) else method.request(**request).SerializeToString()
        metadata = [("traceparent", trace)] if trace else []
        with grpc.insecure_channel(f"unix://{self.socket}") as channel:
            send = channel.unary_unary(method.path, response_deserializer=method.response.FromString)
            try:
                return Answer("ok", send(body, metadata=metadata, timeout=PATIENCE_SECONDS))
            except grpc.RpcError as error:
                return Answer.of_failure(error)

    def seal(self, key: str, plaintext: bytes = b"order", **fields: object) -> bytes:
        answer = self.call("Seal", {"key": key, "plaintext": plaintext, **fields})
        assert answer.outcome == "ok", answer.message
        return bytes(answer.reply.message)

    def open(self, message: bytes, **fields: object) -> bytes | str:
        """Returns the plaintext, or the name of the error."""
        answer = self.call("Open", {"message": message, **fields})
        return bytes(answer.reply.plaintext) if answer.outcome == "ok" else answer.outcome


def wrapped_data_key(message: bytes) -> bytes:
    return message[11 : 11 + int.from_bytes(message[9:11])]
