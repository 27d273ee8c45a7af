"""Collectors on 127.0.0.1 for the tests of `claviger audit export`, and a way to run that command."""

import contextlib
import json
import re
import socket
import socketserver
import ssl
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from email.message import Message
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from local_federation import Federation, Result, Server


class Exporter:
    """Exports the placement `eu` of one node, with a cursor and metrics in a folder of its own."""

    def __init__(self, federation: Federation, folder: Path) -> None:
        self.federation = federation
        self.folder = folder
        self.cursor = folder / "cursor"
        self.metrics = folder / "metrics.prom"
        self.scope = ["eu", "--node", "eu-west"]

    def command(self, *options: str) -> list[str]:
        tracking = ["--cursor", str(self.cursor), "--metrics", str(self.metrics)]
        return ["claviger", "audit", "export", *self.scope, "--jurisdiction", "EU", *tracking, *options]

    def run(self, *options: str) -> Result:
        return self.federation.run(*self.command(*options), check=False)

    @contextlib.contextmanager
    def following(self, *options: str) -> Iterator[None]:
        command = self.command("--follow", "--dir", str(self.federation.directory), *options)
        process = Server(command, log=self.folder / "exporter.log", environment=self.federation.programs.environment())
        try:
            process.start(is_ready=self.metrics.exists)
            yield
        finally:
            process.kill()

    def position(self) -> int:
        """Returns the number of the last record that counts as delivered."""
        places = json.loads(self.cursor.read_text())["places"]
        return int(places.get("eu-west/eu", {}).get("sequence", 0))

    def metric(self, name: str, node: str = "eu-west") -> int | None:
        sample = rf'^claviger_audit_export_{name}{{node="{node}",placement="eu"}} (\d+)$'
        found = re.search(sample, self.metrics.read_text(), re.MULTILINE)
        return int(found[1]) if found else None

    def assert_nothing_counted(self, result: Result, says: str) -> None:
        assert result.code == 1, result
        assert says in result.stderr
        assert self.position() == 0
        assert self.metric("lag_records")
        assert self.metric("caught_up_timestamp_seconds") == 0
        assert self.metric("up") == 0

    def save_heads(self) -> None:
        for name, options in (("heads", ["--fresh"]), ("keys", [])):
            (self.folder / name).write_bytes(self.federation.claviger("audit", name, "eu", *options).stdout)

    def verify(self, lines: list[bytes]) -> Result:
        """Checks the lines that a collector stored against the saved heads."""
        (self.folder / "stored").write_bytes(b"".join(line + b"\n" for line in lines))
        files = {"file": "stored", "keys": "keys", "heads": "heads"}
        options = [f"--{option}={self.folder / name}" for option, name in files.items()]
        return self.federation.claviger("audit", "verify", *self.scope, *options, check=False)


@contextlib.contextmanager
def serving(handle: Callable[[socket.socket], object], tls: ssl.SSLContext | None = None) -> Iterator[str]:
    """Gives each connection to `handle` and then closes it. Yields `host:port`."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with (
                contextlib.suppress(OSError),
                tls.wrap_socket(self.request, server_side=True) if tls else self.request as connection,
            ):
                handle(connection)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


class SyslogCollector:
    """Keeps the messages of connections that the exporter has ended."""

    def __init__(self) -> None:
        self.messages: list[bytes] = []

    def __call__(self, connection: socket.socket) -> None:
        with connection.makefile("rb") as stream:
            rest = stream.read()
        while rest:
            length, _, rest = rest.partition(b" ")
            self.messages.append(rest[: int(length)])
            rest = rest[int(length) :]

    def lines(self) -> list[bytes]:
        return [message.split(b" ", 7)[7] for message in self.messages]


@dataclass(frozen=True)
class Request:
    path: str
    headers: Message
    body: bytes


Answer = tuple[int, dict[str, str], bytes]
RECEIPT: Answer = (200, {}, b"")


class HTTPCollector:
    """Answers each POST as `answer` says, and keeps the lines of those that got the status 200."""

    def __init__(self, answer: Callable[[Request], Answer] = lambda _: RECEIPT) -> None:
        self.answer = answer
        self.requests: list[Request] = []
        self.lines: list[bytes] = []

    def __call__(self, connection: socket.socket) -> None:
        collector = self

        # It speaks HTTP/1.0, states no length and ends TLS without its closing message, as small servers do.
        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                request = Request(self.path, self.headers, self.rfile.read(int(self.headers["content-length"])))
                collector.requests.append(request)
                status, headers, body = collector.answer(request)
                if status == 200:
                    collector.lines += request.body.splitlines()
                self.send_response_only(status)
                for name, value in headers.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(body)

        Handler(connection, ("127.0.0.1", 0), socketserver.BaseServer(("127.0.0.1", 0), Handler))
