"""What the tests of backups share: a placement with custodians, and a bucket whose answers a test decides."""

import json
import secrets
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit

from local_federation import Federation, Result

CUSTODIANS = ("ann", "bob", "cleo")
CREDENTIALS = ("AWS_ACCESS_KEY_ID=testuser", "AWS_SECRET_ACCESS_KEY=testsecret")


def principal(name: str) -> str:
    return f"spiffe://claviger.local/operator/{name}"


def name_custodians(federation: Federation) -> None:
    """Gives the placement `eu` a key and three custodians, and keeps its backups for no time."""
    options = []
    for name in CUSTODIANS:
        federation.claviger("custodian", "keygen", f"{name}.key")
        options += ["--custodian", f"{principal(name)}={name}.key.pub"]
    federation.claviger("backup", "custodians", "eu", "--required", "2", *options)
    federation.claviger("placement", "configure", "eu", "--backup-retention", "0d")
    federation.allow(placement="eu", tenant="acme", actions=["use", "manage", "read"])
    federation.claviger("key", "create", "eu/acme/orders")


class Site:
    """A pair of locations that an operator has signed for. Directories of its own are the default."""

    def __init__(self, federation: Federation, *, to: str | None = None, shares: str | None = None) -> None:
        self.federation = federation
        self.folder = federation.folder / "vault" / secrets.token_hex(4)
        self.to = to or str(self.folder / "backups")
        self.shares = shares or str(self.folder / "shares")
        self.files = Path(self.to) / "eu"
        for place in filter(None, (str(federation.folder / "vault"), to, shares)):
            federation.claviger("backup", "destination", "eu", place, "--jurisdiction", "EU")

    def run(self, *arguments: str, check: bool = True) -> Result:
        return self.federation.run("env", *CREDENTIALS, "claviger", *arguments, check=check)

    def create(self, *options: str, check: bool = True) -> Result:
        return self.run("backup", "create", "eu", "--to", self.to, "--shares", self.shares, *options, check=check)

    def read(self, command: str, *options: str, check: bool = True) -> Result:
        """Runs a command that has --from, such as `backup verify`."""
        return self.run(*command.split(), "eu", "--from", self.to, *options, check=check)

    def json(self, command: str, *options: str) -> Any:
        return json.loads(self.read(command, *options, "--output", "json").stdout)

    def back_up(self, *options: str) -> str:
        """Makes a backup with a new key in it, and returns its name."""
        self.federation.claviger("key", "create", f"eu/acme/{secrets.token_hex(4)}")
        return str(json.loads(self.create(*options, "--output", "json").stdout)["backup"])

    def manifest(self, backup: str) -> Any:
        return json.loads((self.files / "manifests" / backup).read_bytes().splitlines()[0])

    def names(self, folder: str) -> set[str]:
        return {path.name for path in (self.files / folder).glob("*")}


@dataclass
class Bucket:
    """`intercept` sees the method and the object's name, empty for a listing. It may answer in the bucket's place."""

    location: str = ""
    objects: dict[str, bytes] = field(default_factory=dict)
    intercept: Callable[[str, str], tuple[int, bytes] | None] = lambda method, name: None

    def answer(self, method: str, name: str, query: dict[str, list[str]], body: bytes) -> tuple[int, bytes]:
        if intercepted := self.intercept(method, name):
            return intercepted
        if not name:
            found = sorted(item for item in self.objects.copy().items() if item[0].startswith(query["prefix"][0]))
            root, tag = ("ListVersionsResult", "Version") if "versions" in query else ("ListBucketResult", "Contents")
            rows = "".join(f"<{tag}><Key>{key}</Key><Size>{len(data)}</Size></{tag}>" for key, data in found)
            return 200, f"<{root}>{rows}</{root}>".encode()
        if method == "PUT":
            self.objects[name] = body
        elif method == "DELETE":
            self.objects.pop(name, None)
        else:
            return (200, self.objects[name]) if name in self.objects else refusal(404, "NoSuchKey")
        return 200, b""


def refusal(status: int, code: str, message: str = "") -> tuple[int, bytes]:
    return status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode()


@contextmanager
def serving_bucket() -> Iterator[Bucket]:
    """A bucket in memory on 127.0.0.1, which checks no signature."""
    bucket = Bucket()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def serve(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            url = urlsplit(self.path)
            name = unquote(url.path[1:]).partition("/")[2]
            status, answer = bucket.answer(self.command, name, parse_qs(url.query, keep_blank_values=True), body)
            self.send_response(status)
            self.send_header("ETag", '"1"')
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

        def log_message(self, *_: object) -> None:
            pass

        do_GET = do_PUT = do_DELETE = serve

    class Server(ThreadingHTTPServer):
        request_queue_size = 64

    with Server(("127.0.0.1", 0), Handler) as server:
        bucket.location = f"s3://keys/vault?endpoint=http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield bucket
        finally:
            server.shutdown()
