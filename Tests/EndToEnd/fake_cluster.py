"""A load balancer in front of fake API servers, which answer what `claviger kubernetes rewrite` asks."""

import hashlib
import itertools
import json
import ssl
import threading
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlsplit

from local_federation.ports import HOST

PREFIX = "k8s:enc:kms:v2:claviger:"
PAGE_SIZE = 3


@dataclass
class Answer:
    code: int
    body: object
    headers: dict[str, str] = field(default_factory=dict)


def refusal(code: int, message: str, **fields: object) -> Answer:
    return Answer(code, {"kind": "Status", "message": message, **fields})


def hashed(text: str) -> str:
    return "sha256:" + hashlib.sha256(text.encode()).hexdigest()


@dataclass
class FakeServer:
    host: str
    key_id: str
    is_healthy: bool = True
    is_reachable: bool = True
    # What the first provider puts before a value.
    write_prefix: str = PREFIX
    renewed: str = "2031-05-01T12:00:00.000000Z"
    # The counters of the metrics, by their names and labels.
    samples: Counter[str] = field(default_factory=Counter)

    def metrics(self) -> str:
        labels = f'apiserver_id_hash="{hashed(self.host)}",key_id_hash="{hashed(self.key_id)}",provider_name="claviger"'
        status = f"apiserver_envelope_encryption_key_id_hash_status_last_timestamp_seconds{{{labels}}}"
        return "".join(f"{name} {value}\n" for name, value in {**self.samples, status: 1.9e9}.items())

    def count(self, direction: str, prefix: str) -> None:
        labels = f'resource="secrets",status="OK",transformation_type="{direction}",transformer_prefix="{prefix}"'
        self.samples[f"apiserver_storage_transformation_operations_total{{{labels}}}"] += 1
        labels = f'key_id_hash="{hashed(self.key_id)}",provider_name="claviger",transformation_type="{direction}"'
        self.samples[f"apiserver_envelope_encryption_key_id_hash_total{{{labels}}}"] += 1


class FakeCluster:
    """Two API servers that get the connections in turn. They encrypt Secrets, and have no ConfigMap encrypted."""

    def __init__(self, *, old_key_id: str, key_id: str, tls: ssl.SSLContext | None = None) -> None:
        self.servers = [FakeServer("one", key_id), FakeServer("two", key_id)]
        # The key_id of each Secret, which also serves as its resourceVersion.
        self.secrets = {f"secret-{number}": old_key_id for number in range(8)}
        self.token: str | None = "admin"
        self.patched: list[str] = []
        self.dry_runs: list[str] = []
        # When the patches of each object arrived.
        self.arrivals: dict[str, list[float]] = {}
        # Is called with the method and the target of each request, and may answer it.
        self.intercept: Callable[[str, str], Answer | None] = lambda method, target: None
        self._turns = itertools.count()
        self._tls = tls
        self._listeners: list[ThreadingHTTPServer] = []
        self.url = f"{'https' if tls else 'http'}://{HOST}:{self.listen(self.next_server)}"

    def listen(self, choose: Callable[[], FakeServer]) -> int:
        """Returns a new port. `choose` names the server of each connection."""
        listener = ThreadingHTTPServer((HOST, 0), lambda *arguments: Handler(self, choose(), *arguments))
        if self._tls:
            listener.socket = self._tls.wrap_socket(listener.socket, server_side=True)
        threading.Thread(target=listener.serve_forever, args=(0.01,), daemon=True).start()
        self._listeners.append(listener)
        return listener.server_port

    def close(self) -> None:
        for listener in self._listeners:
            listener.shutdown()
            listener.server_close()

    def next_server(self) -> FakeServer:
        reachable = [server for server in self.servers if server.is_reachable]
        return reachable[next(self._turns) % len(reachable)]

    def answer(self, server: FakeServer, method: str, target: str) -> Answer:
        url = urlsplit(target)
        match [unquote(segment) for segment in url.path.split("/")[1:]]:
            case ["metrics"]:
                return Answer(200, server.metrics())
            case ["readyz"]:
                return Answer(200, "[+]kms-providers ok\n") if server.is_healthy else Answer(500, "[-]kms-providers\n")
            case ["api"]:
                resources = [{"resource": name, "verbs": ["list", "patch"]} for name in ("secrets", "configmaps")]
                return Answer(200, {"items": [{"versions": [{"version": "v1", "resources": resources}]}]})
            case ["apis"]:
                return Answer(200, {"items": []})
            case [*_, "leases"]:
                leases = [{"metadata": {"name": s.host}, "spec": {"renewTime": s.renewed}} for s in self.servers]
                return Answer(200, {"items": leases})
            case ["api", "v1", "configmaps"]:
                return Answer(200, {"metadata": {}, "items": [{"metadata": {"namespace": "a", "name": "map"}}]})
            case [*_, "configmaps", name]:
                return Answer(200, {"metadata": {"name": name}})
            case ["api", "v1", "secrets"]:
                query = parse_qs(url.query)
                return self._page(after=query.get("continue", [""])[0], limit=min(PAGE_SIZE, int(query["limit"][0])))
            case [*_, "secrets", name] if name in self.secrets:
                server.count("from_storage", PREFIX)
                if url.query == "dryRun=All":
                    self.dry_runs.append(name)
                elif method == "PATCH":
                    self._patch(server, name)
                return Answer(200, self._object(name))
            case segments:
                return refusal(404, "not found", details={"name": segments[-1]})

    def _patch(self, server: FakeServer, name: str) -> None:
        self.patched.append(name)
        stored = server.key_id if server.write_prefix else "plaintext"
        if self.secrets[name] != stored:
            self.secrets[name] = stored
            server.count("to_storage", server.write_prefix)

    def _page(self, *, after: str, limit: int) -> Answer:
        names = [name for name in sorted(self.secrets) if name > after]
        metadata = {"continue": names[limit - 1]} if len(names) > limit else {}
        return Answer(200, {"metadata": metadata, "items": [self._object(name) for name in names[:limit]]})

    def _object(self, name: str) -> object:
        return {"metadata": {"namespace": "a", "name": name, "resourceVersion": self.secrets[name]}}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def __init__(self, cluster: FakeCluster, backend: FakeServer, *arguments) -> None:
        self.cluster = cluster
        self.backend = backend
        super().__init__(*arguments)

    def do_GET(self) -> None:
        cluster = self.cluster
        if cluster.token and self.headers["Authorization"] != f"Bearer {cluster.token}":
            answer = refusal(401, "Unauthorized")
        else:
            answer = cluster.intercept(self.command, self.path) or cluster.answer(self.backend, self.command, self.path)
        body = (answer.body if isinstance(answer.body, str) else json.dumps(answer.body)).encode()
        self.send_response(answer.code)
        for name, value in {**answer.headers, "Content-Length": str(len(body))}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def do_PATCH(self) -> None:
        patch = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        assert set(patch.pop("metadata", {})) <= {"resourceVersion"} and not patch
        self.cluster.arrivals.setdefault(self.path.rpartition("/")[2], []).append(time.monotonic())
        self.do_GET()

    def log_message(self, *_: object) -> None:
        pass
