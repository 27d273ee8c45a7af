"""Issuers of JWTs, and the steps that the tests of tokens and logins share."""

import json
import ssl
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import jwt
from aws_site import HOLDERS
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from vault_site import Answer, Caller

ISSUER = "https://issuer.test"
AUDIENCE = "claviger"


class Signer:
    """One key of an issuer. A claim whose value is None is left out."""

    def __init__(self, algorithm: str = "ES256", key: Any = None, kid: str | None = None) -> None:
        self.algorithm = algorithm
        self.key = key or ec.generate_private_key(ec.SECP256R1())
        self.kid = kid

    @property
    def pem(self) -> str:
        form = serialization.PublicFormat.SubjectPublicKeyInfo
        return str(self.key.public_key().public_bytes(serialization.Encoding.PEM, form).decode())

    @property
    def jwk(self) -> dict[str, Any]:
        key = json.loads(jwt.get_algorithm_by_name(self.algorithm).to_jwk(self.key.public_key()))
        return {**key, "alg": self.algorithm, **({"kid": self.kid} if self.kid else {})}

    def sign(self, **claims: Any) -> str:
        claims = {"iss": ISSUER, "aud": AUDIENCE, "sub": "ann", "exp": int(time.time()) + 600, **claims}
        payload = json.dumps({name: value for name, value in claims.items() if value is not None}).encode()
        return jwt.PyJWS().encode(payload, self.key, self.algorithm, headers={"kid": self.kid} if self.kid else None)

    def service_account(self, namespace: str, name: str, **claims: Any) -> str:
        details = {"namespace": namespace, "serviceaccount": {"name": name, "uid": "uid-1"}}
        return self.sign(**{"sub": f"system:serviceaccount:{namespace}:{name}", "kubernetes.io": details, **claims})


def jwt_method(role: dict[str, Any] | None = None, **fields: Any) -> dict[str, Any]:
    """Returns a method with the one role `web`."""
    roles = [{"name": "web", "audiences": [AUDIENCE], "subjects": ["ann"], **(role or {})}]
    return {"type": "jwt", "issuer": ISSUER, "roles": roles, **fields}


def approle_method(*names: str, **role: Any) -> dict[str, Any]:
    return {"type": "approle", "roles": [{"name": name, **role} for name in names or ["web"]]}


def secret_id(administrator: Caller, role: str = "web", method: str = "approle", **body: Any) -> dict[str, str]:
    """Returns the body of a login with a new secret id."""
    path = f"auth/{method}/role/{role}"
    secret = administrator.post(f"{path}/secret-id", body).data["secret_id"]
    return {"role_id": administrator.get(f"{path}/role-id").data["role_id"], "secret_id": secret}


def holder_of(caller: Caller, answer: Answer) -> Caller:
    return caller.with_token(answer.auth["client_token"])


def child_of(parent: Caller, **body: Any) -> Caller:
    return holder_of(parent, parent.post("auth/token/create", body))


def own(caller: Caller) -> Any:
    return caller.get("auth/token/lookup-self").data


def is_valid(caller: Caller) -> bool:
    status = caller.get("auth/token/lookup-self").status
    assert status in (200, 403), status
    return status == 200


def at_once(caller: Caller, count: int, call: Callable[[Caller], Answer]) -> list[Answer]:
    """Makes the calls at the same time, spread over all holders."""
    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(call, [caller.at(HOLDERS[number % len(HOLDERS)]) for number in range(count)]))


@dataclass
class IssuerServer:
    """`pages` has a JSON value or a status for each path. `before` runs once, before the next answer."""

    url: str = ""
    pages: dict[str, Any] = field(default_factory=dict)
    authorizations: list[str | None] = field(default_factory=list)
    before: list[Callable[[], Any]] = field(default_factory=list)


@contextmanager
def issuer_server(identity: Path | None = None) -> Iterator[IssuerServer]:
    """Serves on a loopback address, with TLS if `identity` is a folder with cert.pem and key.pem."""
    issuer = IssuerServer()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            issuer.authorizations.append(self.headers["Authorization"])
            if issuer.before:
                issuer.before.pop()()
            page = issuer.pages.get(self.path, 404)
            body = json.dumps(page).encode()
            self.send_response(page if isinstance(page, int) else 200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if identity:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(identity / "cert.pem", identity / "key.pem")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        issuer.url = f"{'https' if identity else 'http'}://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield issuer
        finally:
            server.shutdown()
