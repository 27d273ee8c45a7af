"""A server on loopback as the source of a migration, and a relay in front of it that can misbehave."""

import base64
import json
import secrets
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from vault_servers import DevelopmentServer, OpenBao
from vault_site import Answer, Caller

from local_federation import Result, wait_for
from local_federation.commands import run_command

# The status, the headers and the JSON body of an answer.
Reply = tuple[int, Mapping[str, str], Any]


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


@dataclass(frozen=True)
class Source:
    """A namespace of a server. The empty name is the root namespace."""

    server: DevelopmentServer
    name: str = ""

    def request(self, method: str, path: str, body: Any = None) -> Answer:
        return self.server.root.request(method, path, body, headers={"X-Vault-Namespace": self.name})

    def get(self, path: str) -> Answer:
        return self.request("GET", path)

    def post(self, path: str, body: Any = None) -> Answer:
        return self.request("POST", path, body).ok()

    def delete(self, path: str) -> Answer:
        return self.request("DELETE", path).ok()

    def mount_secrets(self, path: str) -> None:
        self.post(f"sys/mounts/{path}", {"type": "kv", "options": {"version": "2"}})
        wait_for("the mount serves", lambda: self.get(f"{path}/config").status == 200)

    def key(self, name: str, *, versions: int = 1, **settings: Any) -> None:
        self.post(f"transit/keys/{name}", {"exportable": True, **settings})
        for _ in range(versions - 1):
            self.post(f"transit/keys/{name}/rotate")

    def secret(self, name: str, *values: str, mount: str = "secret") -> None:
        for value in values:
            self.post(f"{mount}/data/{name}", {"data": {"value": value}})

    def token(self, policy: str) -> str:
        self.post("sys/policies/acl/limited", {"policy": policy})
        return str(self.post("auth/token/create", {"policies": ["limited"]}).auth["client_token"])


def namespace(server: OpenBao) -> Source:
    """Returns a new namespace with the mounts transit/ and secret/."""
    source = Source(server, f"team-{secrets.token_hex(4)}")
    server.root.post(f"sys/namespaces/{source.name}").ok()
    source.post("sys/mounts/transit", {"type": "transit"})
    source.mount_secrets("secret")
    return source


@dataclass(frozen=True)
class Migration:
    """Runs `claviger migrate vault` from a source into the tenant of `target`."""

    source: Source
    target: Caller

    def command(self, *options: str, url: str = "") -> list[str]:
        return ["claviger", "migrate", "vault", "--from", url or self.source.server.url, self.target.scope, *options]

    def variables(self) -> dict[str, str]:
        variables = self.target.site.environment()
        return {**variables, "VAULT_TOKEN": self.source.server.token, "VAULT_NAMESPACE": self.source.name}

    def run(self, *options: str, url: str = "", **variables: str) -> Result:
        return run_command(
            self.command(*options, url=url),
            folder=self.target.site.folder,
            environment={**self.variables(), **variables},
            stdin=b"",
            check=False,
        )

    def report(self, *options: str, url: str = "", **variables: str) -> Any:
        result = self.run(*options, "--output", "json", url=url, **variables)
        assert result.code in (0, 3), result.stderr
        report = json.loads(result.stdout)
        assert report["complete"] == (result.code == 0) == (not report["problems"])
        return report


def reasons(findings: Any) -> set[tuple[str, str]]:
    return {(finding["path"], finding["reason"]) for finding in findings}


def total(report: Any, count: str) -> int:
    return sum(int(mount[count]) for mount in report["mounts"])


@contextmanager
def relay(server: OpenBao, interfere: Callable[[str], Reply | None]) -> Iterator[str]:
    """Yields a URL that passes GET requests on, unless `interfere` has a reply for the path. Status 0 hangs up."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            path = self.path.removeprefix("/v1/")
            reply = interfere(path)
            if reply is None:
                passed = {name: value for name, value in self.headers.items() if name.startswith("x-vault-")}
                answer = server.root.with_token(None).get(path, headers=passed)
                reply = (answer.status, {}, answer.body)
            status, headers, body = reply
            if status == 0:
                return
            content = json.dumps(body).encode()
            self.send_response(status)
            for name, value in {**headers, "Content-Length": str(len(content))}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(content)

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as listener:
        thread = threading.Thread(target=listener.serve_forever, args=(0.05,))
        thread.start()
        try:
            yield f"http://127.0.0.1:{listener.server_port}"
        finally:
            listener.shutdown()
            thread.join()
