"""Calls nodes with gRPC's own Python client, and reads what they recorded."""

import dataclasses
import io
import json
import sqlite3
import sys
from contextlib import closing
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Self

import pytest

from local_federation import ROOT, Federation
from local_federation.waiting import PATIENCE_SECONDS

grpc = pytest.importorskip("grpc", reason="SKIPPED: there is no grpcio; make deps-interop")

Record = dict[str, Any]
PROTOS = tuple(f"{name}_service.proto" for name in ("key", "crypto", "lifecycle", "access", "alias"))
# It only parses the caller's own text, so it needs no right and leaves no record.
UNRECORDED = "CheckPolicy"


@dataclass(frozen=True)
class Method:
    path: str
    request: Any
    response: Any


@cache
def methods(protos: tuple[str, ...] = PROTOS) -> dict[str, Method]:
    """Returns the methods by name. By default these are about keys, aliases, policies, grants, limits and approvals."""
    from google.protobuf.message_factory import GetMessageClass

    sys.path.append(str(ROOT / "Sources/Messages/ClientMessages/Protos"))
    return {
        method.name: Method(
            f"/{service.full_name}/{method.name}",
            GetMessageClass(method.input_type),
            GetMessageClass(method.output_type),
        )
        for proto in protos
        for service in grpc.protos(proto).DESCRIPTOR.services_by_name.values()
        for method in service.methods
        if method.name != UNRECORDED
    }


@dataclass(frozen=True)
class Answer:
    """`outcome` is `ok` or the name of the error."""

    outcome: str
    reply: Any = None
    message: str = ""
    trailers: dict[str, str] = dataclasses.field(default_factory=dict, compare=False)

    @classmethod
    def of_failure(cls, error: Any) -> Self:
        trailers = dict(error.trailing_metadata())
        return cls(trailers.get("claviger-code", str(error.code())), None, error.details(), trailers)

    @property
    def reason(self) -> str | None:
        return self.trailers.get("claviger-reason")


class Connection:
    """One identity at one node."""

    def __init__(self, federation: Federation, node: str, identity: Path, protos: tuple[str, ...] = PROTOS) -> None:
        self.node = node
        self._protos = protos
        files = SimpleNamespace(**{name: (identity / f"{name}.pem").read_bytes() for name in ("ca", "key", "cert")})
        credentials = grpc.ssl_channel_credentials(files.ca, files.key, files.cert)
        options = [("grpc.ssl_target_name_override", node), ("grpc.enable_http_proxy", 0), ("grpc.enable_retries", 0)]
        self._channel = grpc.secure_channel(federation.endpoints()[node], credentials, options)

    def close(self) -> None:
        self._channel.close()

    def call(self, name: str, request_id: str, request: dict[str, Any] | bytes, *, trace: str = "") -> Answer:
        """Sends a request of these fields, or these very bytes."""
        method = methods(self._protos)[name]
        body = request if isinstance(request, bytes) else method.request(**request).SerializeToString()
        send = self._channel.unary_unary(method.path, response_deserializer=method.response.FromString)
        metadata = [("claviger-request-id", request_id), *([("traceparent", trace)] if trace else [])]
        try:
            return Answer("ok", send(body, metadata=metadata, timeout=PATIENCE_SECONDS))
        except grpc.RpcError as error:
            return Answer.of_failure(error)

    def call_unknown_method(self) -> Answer:
        try:
            return Answer("ok", self._channel.unary_unary("/claviger.v1.KeyService/Absent")(b"", PATIENCE_SECONDS))
        except grpc.RpcError as error:
            return Answer.of_failure(error)


def issue_identity(federation: Federation, principal: str) -> Path:
    folder = federation.folder / f"identity-{principal.rpartition('/')[2]}"
    federation.claviger(
        "ca", "issue", "--ca", str(federation.directory / "ca"), "--uri", principal, "--out", str(folder)
    )
    return folder


def search(federation: Federation, *arguments: str) -> list[Record]:
    lines = federation.claviger("audit", "search", *arguments, "--format", "json").text.splitlines()
    return [json.loads(line) for line in lines]


def stored_records(federation: Federation, node: str) -> list[Record]:
    """Reads a node's audit files, as far as the outcome of each record. docs/reference/formats.md has the layout."""
    records = []
    for file in sorted(federation.directory.glob(f"nodes/{node}/data/audit/audit-*.sqlite")):
        with closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as database:
            records += [{"log": node, **_decode(row)} for (row,) in database.execute("SELECT record FROM record")]
    return records


def _decode(row: bytes) -> Record:
    reader = io.BytesIO(row[17:])

    def field() -> str:
        return reader.read(int.from_bytes(reader.read(2))).decode(errors="replace")

    names = ("requestID", "principal", "authentication", "source", "door", "action", "placement", "tenant", "keyName")
    record: Record = {name: field() for name in (*names, "keyID")}
    rule_count = reader.read(10)[-1]
    record["rules"] = [field() for _ in range(rule_count)]
    record["outcome"] = field()
    return record
