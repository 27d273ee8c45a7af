"""A bucket in memory on 127.0.0.1, with versions and with traits of real providers. It checks no signature."""

import base64
import hashlib
import itertools
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote, urlsplit


@dataclass(frozen=True)
class Version:
    key: str
    number: int
    body: bytes | None
    """None for a delete marker."""


@dataclass
class Bucket:
    port: int = 0
    versions: list[Version] = field(default_factory=list)
    numbers: Iterator[int] = field(default_factory=lambda: itertools.count(1))
    requests: list[tuple[str, str, dict[str, str]]] = field(default_factory=list)
    is_google: bool = False
    ignores_deletions: bool = False
    fixed_answers: dict[str, tuple[int, dict[str, str], bytes]] = field(default_factory=dict)
    """By method: the status, headers and body of every answer."""

    def location(self, prefix: str) -> str:
        return f"s3://keys/{prefix}?endpoint=http://127.0.0.1:{self.port}"

    def add(self, key: str, body: bytes | None) -> None:
        self.versions.append(Version(key, next(self.numbers), body))

    def current(self) -> dict[str, bytes]:
        latest = {version.key: version.body for version in self.versions}
        return {key: body for key, body in sorted(latest.items()) if body is not None}

    def object_listing(self, query: dict[str, str]) -> str:
        rows = "".join(
            f"<Contents><Key>{key}</Key><Size>{len(body)}</Size></Contents>"
            for key, body in self.current().items()
            if key.startswith(query["prefix"])
        )
        return f"<ListBucketResult>{rows}</ListBucketResult>"

    def version_listing(self, query: dict[str, str]) -> str:
        """Each page has one entry."""
        root, tag, parameter = "ListVersionsResult", "VersionId", "version-id-marker"
        if self.is_google:
            root, tag, parameter = "ListBucketResult", "Generation", "generation-marker"
        after = int(query.get(parameter, 0))
        rest = [each for each in self.versions if each.key.startswith(query["prefix"]) and each.number > after]
        page = ""
        for version in rest[:1]:
            kind = "DeleteMarker" if version.body is None else "Version"
            page = f"<{kind}><Key>{version.key}</Key><{tag}>{version.number}</{tag}></{kind}>"
        if len(rest) > 1:
            page += f"<IsTruncated>true</IsTruncated><Next{tag}Marker>{rest[0].number}</Next{tag}Marker>"
        return f"<{root}>{page}</{root}>"

    def answer(
        self, method: str, target: str, headers: dict[str, str], body: bytes
    ) -> tuple[int, dict[str, str], bytes]:
        self.requests.append((method, target, headers))
        if method in self.fixed_answers:
            return self.fixed_answers[method]
        url = urlsplit(target)
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        key = unquote(url.path[1:] if headers["host"].startswith("keys.") else url.path[len("/keys/") :])
        if not key:
            return (
                200,
                {},
                (self.version_listing(query) if "versions" in query else self.object_listing(query)).encode(),
            )
        if method == "PUT":
            # Amazon S3 does this for a bucket with Object Lock.
            if headers.get("content-md5") != base64.b64encode(hashlib.md5(body).digest()).decode():
                return 400, {}, b"<Error><Code>InvalidRequest</Code></Error>"
            self.add(key, body)
            return 200, {"ETag": '"1"'}, b""
        if method == "DELETE":
            number = query.get("generation" if self.is_google else "versionId")
            if number is None:
                self.add(key, None)
            elif not self.ignores_deletions:
                self.versions = [version for version in self.versions if version.number != int(number)]
            return 204, {}, b""
        if key not in self.current():
            return 404, {}, b"<Error><Code>NoSuchKey</Code></Error>"
        return 200, {"ETag": '"1"'}, self.current()[key]


@contextmanager
def running_bucket() -> Iterator[Bucket]:
    bucket = Bucket()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def serve(self) -> None:
            sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            asked = {name.lower(): value for name, value in self.headers.items()}
            status, headers, body = bucket.answer(self.command, self.path, asked, sent)
            self.send_response(status)
            for name, value in {"Content-Length": str(len(body)), **headers}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

        do_GET = do_PUT = do_DELETE = serve

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        bucket.port = server.server_port
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield bucket
        finally:
            server.shutdown()
