"""Makes calls over gRPC, and keeps what each one got."""

import re
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

import grpc

from local_federation import Federation, RunError, wait_for
from local_federation.ports import HOST
from local_federation.waiting import PATIENCE_SECONDS
from recorded_calls.api import Fields, methods
from recorded_calls.audit import AuditLogs
from recorded_calls.callers import Caller
from recorded_calls.counters import Counters

LEADER = "a"
HOLDERS = ("a", "b", "c")
OUTSIDER = "d"
REQUEST_ID = "claviger-request-id"

_NODE = re.compile(r"name: (\w+),.*apiPort: (\d+), metricsPort: (\d+)")


@dataclass
class Call:
    """One call. `request` may be raw bytes. `headers` may replace the request ID that the recorder gives it."""

    method: str
    request: Fields | bytes
    caller: Caller = Caller.OWNER
    node: str = LEADER
    headers: dict[str, str] = field(default_factory=dict)
    # Without a deadline the node ends a wait after its own default, so its answer never races with the client's timer.
    has_deadline: bool = True

    # The recorder sets the rest. The times are milliseconds since 1970.
    request_id: str = ""
    sent_at: int = 0
    answered_at: int = 0
    status: str = ""
    message: str = ""
    trailers: dict[str, str] = field(default_factory=dict)
    reply: Any = None

    @property
    def outcome(self) -> str:
        """Is `OK`, the stable name of the error, or the gRPC status of an error without one."""
        return self.trailers.get("claviger-code", self.status)


def milliseconds() -> int:
    return time.time_ns() // 1_000_000


class Recorder:
    """`calls` has the recorded calls by name, in the order of the script."""

    def __init__(self, federation: Federation) -> None:
        self.federation = federation
        self.topology = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
        nodes = _NODE.findall(self.topology)
        self.endpoints = {name: f"{HOST}:{port}" for name, port, _ in nodes}
        self.running = list(self.endpoints)
        self.calls: dict[str, Call] = {}
        self.audit = AuditLogs(federation.directory / "nodes")
        self.counters = Counters({name: int(port) for name, _, port in nodes})
        self._channels: dict[tuple[Caller, str], Any] = {}
        self._sent_count = 0

    def disconnect(self) -> None:
        """Closes all connections, so that the next call connects at once instead of after gRPC's backoff."""
        for channel in self._channels.values():
            channel.close()
        self._channels.clear()

    def send(self, *calls: Call) -> Call:
        """Makes the calls at the same time without recording them, and returns the last one."""
        futures = [self._start(call) for call in calls]
        for call, future in zip(calls, futures, strict=True):
            try:
                error = future.exception(timeout=PATIENCE_SECONDS)
            except grpc.FutureTimeoutError as timeout:
                raise RunError(f"Node {call.node} does not answer {call.method}.") from timeout
            call.answered_at = milliseconds()
            call.status = future.code().name
            call.message = future.details() or ""
            call.trailers = dict(future.trailing_metadata() or ())
            call.reply = None if error else future.result()
        return calls[-1]

    def succeeds(self, call: Call) -> bool:
        return self.send(call).reply is not None

    def keep(self, label: str, call: Call) -> Call:
        """Adds a call to the recording."""
        name = f"{call.method}: {label}"
        if name in self.calls:
            raise RunError(f"The script has two calls with the name '{name}'.")
        self.calls[name] = call
        return call

    def play(self, label: str, call: Call) -> Call:
        return self.send(self.keep(label, call))

    def require(self, label: str, call: Call) -> Any:
        """Plays a call without which the script cannot go on, and returns its reply."""
        if self.play(label, call).reply is None:
            raise RunError(f"'{call.method}: {label}' must succeed, but got {call.outcome}: {call.message}")
        return call.reply

    @contextmanager
    def uncounted(self) -> Iterator[None]:
        """Leaves calls out of the counters, because their number depends on timing."""
        if not self.counters.is_counting:
            yield
            return
        self.counters.stop()
        yield
        self.counters.start(self.running)

    def play_until_allowed(self, label: str, call: Call) -> Any:
        """Retries a call that is refused until the nodes have noticed a change. Only the last attempt is recorded."""
        with self.uncounted():
            try:
                wait_for(f"'{call.method}: {label}' succeeds", lambda: self.succeeds(call))
            except RunError as error:
                error.add_note(f"The last attempt got {call.outcome}: {call.message}")
                raise
        return self.keep(label, call).reply

    def read_audit(self, placements: Sequence[str]) -> None:
        """Reads all records so far. Holders write the rows of changes after the reply, in the order of the log."""
        holders = [node for node in HOLDERS if node in self.running]
        limit = {"scope": "tenant", "subject": "marker", "rate": 1, "burst": 1}
        markers = [Call("SetLimit", {"placement": placement, "limit": limit}) for placement in placements]
        for marker in markers:
            if self.send(marker).reply is None:
                raise RunError(f"The change that ends an audit log got {marker.outcome}: {marker.message}")
        wait_for(
            "all holders have written the rows of all changes",
            lambda: all(self.audit.has(node, marker.request_id) for node in holders for marker in markers),
        )
        for node in self.running:
            self.audit.read(node)

    def _start(self, call: Call) -> Any:
        method = methods()[call.method]
        body = call.request if isinstance(call.request, bytes) else self._encode(call.method, call.request)
        self._sent_count += 1
        call.request_id = f"call-{self._sent_count:06}"
        headers = {REQUEST_ID: call.request_id, **call.headers}
        stub = self._channel(call.caller, call.node).unary_unary(
            method.path, response_deserializer=method.reply.FromString
        )
        if REQUEST_ID in call.headers:
            # The records of such a call are found by their time, so no earlier call may share its first millisecond.
            previous = milliseconds()
            while milliseconds() == previous:
                time.sleep(0)
        call.sent_at = milliseconds()
        return stub.future(
            body, metadata=list(headers.items()), timeout=PATIENCE_SECONDS if call.has_deadline else None
        )

    @staticmethod
    def _encode(method: str, fields: Fields) -> bytes:
        return bytes(methods()[method].request(**fields).SerializeToString(deterministic=True))

    def _channel(self, caller: Caller, node: str) -> Any:
        if (caller, node) not in self._channels:
            identities = self.federation.directory / "identities"
            credentials = grpc.ssl_channel_credentials(
                root_certificates=(identities / Caller.OWNER / "ca.pem").read_bytes(),
                private_key=(identities / caller / "key.pem").read_bytes(),
                certificate_chain=(identities / caller / "cert.pem").read_bytes(),
            )
            options = {"grpc.ssl_target_name_override": node, "grpc.enable_http_proxy": 0, "grpc.enable_retries": 0}
            self._channels[caller, node] = grpc.secure_channel(self.endpoints[node], credentials, list(options.items()))
        return self._channels[caller, node]
