"""The ports of a key service under test. They record each request, and a test can answer in the service's place."""

import base64
import datetime
import ipaddress
import json
import secrets
import ssl
import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Self
from urllib.parse import parse_qsl, urlsplit

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa

from local_federation.ports import HOST


@dataclass(frozen=True)
class Request:
    method: str
    target: str
    # By their names in lower case.
    headers: Mapping[str, str]
    body: bytes

    @property
    def path(self) -> str:
        return urlsplit(self.target).path

    @property
    def query(self) -> dict[str, str]:
        return dict(parse_qsl(urlsplit(self.target).query))

    @property
    def form(self) -> dict[str, str]:
        is_form = self.headers.get("content-type", "").startswith("application/x-www-form-urlencoded")
        return dict(parse_qsl(self.body.decode())) if is_form else {}

    @property
    def json(self) -> Any:
        return json.loads(self.body) if "json" in self.headers.get("content-type", "") and self.body else {}

    @property
    def is_login(self) -> bool:
        return self.path.endswith(("/token", "/login"))

    @property
    def operation(self) -> str:
        """Returns "wrap", "unwrap", or an empty text for any other request."""
        name = self.headers.get("x-amz-target", self.path).lower()
        if "decrypt" in name or "unwrapkey" in name:
            return "unwrap"
        return "wrap" if "encrypt" in name or "wrapkey" in name else ""


@dataclass(frozen=True)
class Reply:
    status: int
    # Bytes are sent as they are, and anything else as JSON.
    body: Any = b""
    headers: Mapping[str, str] = field(default_factory=dict)


def decoded(text: str) -> bytes:
    """Takes both alphabets of base64, with or without padding."""
    return base64.urlsafe_b64decode(text + "==")


def write_certificate(path: Path, host: str = HOST, *, is_rsa: bool = False) -> None:
    """Writes a self-signed certificate for an address, and its key beside it with the suffix .key."""
    key = rsa.generate_private_key(65537, 2048) if is_rsa else ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, secrets.token_hex(4))])
    now, day = datetime.datetime.now(datetime.UTC), datetime.timedelta(days=1)
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now - day, now + day)
    builder = builder.add_extension(x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(host))]), False)
    builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), True)
    pem = serialization.Encoding.PEM
    path.write_bytes(builder.sign(key, hashes.SHA256()).public_bytes(pem))
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    path.with_suffix(".key").write_bytes(private)


class KeyService:
    """A service with a new key. `url` speaks TLS, and `plain_url` stands for the platform's metadata service."""

    kind = ""
    # The values of the field `credentials`.
    sources: tuple[str, ...] = ()

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.requests: list[Request] = []
        # May answer in the service's place.
        self.intercept: Callable[[Request], Reply | None] = lambda _: None
        self.ca_file = folder / "front.pem"
        self.token_file = folder / "platform-token"
        self.platform_token = secrets.token_hex(16)
        # As an editor on Windows would save it.
        self.token_file.write_text(f"\ufeff{self.platform_token}\r\n", encoding="utf-8")
        write_certificate(self.ca_file)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.ca_file, self.ca_file.with_suffix(".key"))
        self._servers = [self._listen(tls), self._listen(None)]
        self.url = f"https://{HOST}:{self._servers[0].server_port}"
        self.plain_url = f"http://{HOST}:{self._servers[1].server_port}"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for server in self._servers:
            server.shutdown()
            server.server_close()

    def answer(self, request: Request) -> Reply:
        raise NotImplementedError

    def fields(self, source: str) -> dict[str, Any]:
        """Returns the fields of a seal that are not common to all kinds."""
        raise NotImplementedError

    def seal(self, source: str = "", **changes: Any) -> dict[str, Any]:
        """Returns the value of a seals file. A change to None removes the field."""
        source = source or self.sources[0]
        common = {"credentials": source, "jurisdictions": ["EU"], "caFile": str(self.ca_file)}
        fields = common | self.fields(source) | changes
        return {self.kind: {name: value for name, value in fields.items() if value is not None}}

    def secrets(self) -> set[str]:
        """Returns the tokens and root keys that nodes have sent, the keys in several spellings."""
        found = {self.platform_token}
        for request in self.requests:
            names = ("authorization", "x-vault-token", "x-amz-security-token", "x-identity-header")
            found |= {request.headers[name].split()[-1] for name in names if name in request.headers}
            found |= {request.form.get("WebIdentityToken", ""), request.json.get("jwt", "")}
            if request.operation == "wrap":
                text = next(request.json[name] for name in ("plaintext", "Plaintext", "value") if name in request.json)
                found |= {text[:40], decoded(text)[:32].hex(), str(list(decoded(text)[:32]))}
        return found - {""}

    def _listen(self, tls: ssl.SSLContext | None) -> ThreadingHTTPServer:
        service = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def serve(self) -> None:
                headers = {name.lower(): value for name, value in self.headers.items()}
                body = self.rfile.read(int(headers.get("content-length", 0)))
                request = Request(self.command, self.path, headers, body)
                service.requests.append(request)
                reply = service.intercept(request) or service.answer(request)
                content = reply.body if isinstance(reply.body, bytes) else json.dumps(reply.body).encode()
                self.send_response(reply.status)
                for name, value in {"content-type": "application/json", **reply.headers}.items():
                    self.send_header(name, value)
                self.send_header("content-length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)

            do_GET = do_POST = do_PUT = serve

            def log_message(self, *_: Any) -> None:
                pass

        server = ThreadingHTTPServer((HOST, 0), Handler)
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        return server
