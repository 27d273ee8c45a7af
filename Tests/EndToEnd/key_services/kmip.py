"""PyKMIP's server, and a port before it that records each request and at which a test can answer in its place."""

import socket
import socketserver
import ssl
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

from kmip_messages import DECRYPT, ENCRYPT, V20, Client, Enum, Item, Operation, Tag, fields, item, parse

from key_services.front import write_certificate
from local_federation import ROOT, Server
from local_federation.ports import HOST, Ports

PYKMIP = ROOT / ".build/kmip-python/bin/pykmip-server"


def read_message(connection: socket.socket) -> bytes:
    """Returns nothing once the other side has closed the connection."""
    with connection.makefile("rb") as stream:
        head = stream.read(8)
        return head + stream.read(int.from_bytes(head[4:]))


def response(**batch_item: Any) -> bytes:
    header = fields(ProtocolVersion=fields(Major=1, Minor=4), BatchCount=1)
    return bytes(item(Tag.ResponseMessage, fields(ResponseHeader=header, BatchItem=fields(**batch_item))))


def failure(reason: int, message: str = "no") -> bytes:
    return response(ResultStatus=Enum(1), ResultReason=Enum(reason), ResultMessage=message)


def success(operation: str, **payload: Any) -> bytes:
    return response(Operation=Enum(Operation[operation]), ResultStatus=Enum(0), ResponsePayload=fields(**payload))


@dataclass(frozen=True)
class Request:
    message: bytes

    @property
    def batch_item(self) -> Item:
        [request] = parse(self.message, V20)
        return request.one(Tag.BatchItem)

    @property
    def payload(self) -> Item:
        return self.batch_item.one(Tag.RequestPayload)

    @property
    def operation(self) -> str:
        """Returns "wrap", "unwrap", or an empty text for any other request."""
        return {Operation.Encrypt: "wrap", Operation.Decrypt: "unwrap"}.get(self.batch_item[Tag.Operation], "")


class PyKMIP:
    """One server serves many tests. An object belongs to the common name of the certificate that has made it."""

    def __init__(self, folder: Path, port: int) -> None:
        self.port = port
        self.certificate = folder / "server.pem"
        self.client_certificate = folder / "client.pem"
        # With an RSA key, the server offers only ciphers with CBC.
        write_certificate(self.certificate, is_rsa=True)
        write_certificate(self.client_certificate)

    def connect(self, certificate: Path | None = None, key: Path | None = None) -> ssl.SSLSocket:
        certificate = certificate or self.client_certificate
        tls = ssl.create_default_context(cafile=self.certificate)
        tls.load_cert_chain(certificate, key or certificate.with_suffix(".key"))
        return tls.wrap_socket(socket.create_connection((HOST, self.port), timeout=60), server_hostname=HOST)

    def is_ready(self) -> bool:
        with suppress(ConnectionError), self.connect():
            return True
        return False


@contextmanager
def running(folder: Path, node_authority: Path) -> Iterator[PyKMIP]:
    with closing(Ports()) as ports:
        backend = PyKMIP(folder, ports.reserve())
        (folder / "clients.pem").write_text(backend.client_certificate.read_text() + node_authority.read_text())
        (folder / "policies").mkdir()
        settings = {
            "hostname": HOST,
            "port": backend.port,
            "certificate_path": backend.certificate,
            "key_path": backend.certificate.with_suffix(".key"),
            "ca_path": folder / "clients.pem",
            "auth_suite": "TLS1.2",
            "enable_tls_client_auth": False,
            "policy_path": folder / "policies",
            "database_path": folder / "objects.db",
        }
        (folder / "server.conf").write_text("[server]\n" + "".join(f"{n}={v}\n" for n, v in settings.items()))
        command = [str(PYKMIP), "--config_path", str(folder / "server.conf"), "--log_path", str(folder / "server.log")]
        server = Server(command, log=folder / "log", environment={}, has_children=True)
        try:
            server.start(is_ready=backend.is_ready)
            yield backend
        finally:
            server.kill()


class KMIP:
    """A new key of PyKMIP, behind two ports that demand a certificate. `endpoint` is one of them."""

    kind = "kmip"

    def __init__(self, backend: PyKMIP) -> None:
        self.backend = backend
        self.requests: list[Request] = []
        # May answer in the server's place. An empty answer closes the connection.
        self.intercept: Callable[[Request], bytes | None] = lambda _: None
        self.key = self.new_key()
        self._tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=backend.client_certificate)
        self._tls.verify_mode = ssl.CERT_REQUIRED
        self.show(backend.certificate)
        self._servers = [self._listen(), self._listen()]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for server in self._servers:
            server.shutdown()
            server.server_close()

    @property
    def endpoint(self) -> str:
        return f"{HOST}:{self._servers[0].server_address[1]}"

    def show(self, certificate: Path) -> None:
        self._tls.load_cert_chain(certificate, certificate.with_suffix(".key"))

    def move(self) -> None:
        """Gives the server its other address. The former one still serves."""
        self._servers.reverse()

    @contextmanager
    def client(self, *identity: Path) -> Iterator[Client]:
        with self.backend.connect(*identity) as connection:
            yield Client(connection)

    def new_key(self, *identity: Path, mask: int = ENCRYPT | DECRYPT) -> str:
        with self.client(*identity) as client:
            return client.activate(client.create(("Cryptographic Usage Mask", mask)))

    def seal(self, **changes: Any) -> dict[str, Any]:
        """Returns the value of a seals file. A change to None removes the field."""
        certificate = self.backend.client_certificate
        usual = {"key": self.key, "endpoint": self.endpoint, "jurisdictions": ["EU"], "credentials": "keyFile"}
        files = {"certificateFile": certificate, "keyFile": certificate.with_suffix(".key")}
        merged = usual | files | {"caFile": self.backend.certificate} | changes
        return {"kmip": {n: str(v) if isinstance(v, Path) else v for n, v in merged.items() if v is not None}}

    def operations(self) -> list[str]:
        return [request.operation for request in self.requests if request.operation]

    def secrets(self) -> set[str]:
        """Returns the root keys that nodes have sent, in several spellings."""
        keys = [request.payload[Tag.Data] for request in self.requests if request.operation == "wrap"]
        return {spelling for key in keys for spelling in (key.hex(), str(list(key)))}

    def answer(self, request: Request) -> bytes:
        with self.backend.connect() as connection:
            connection.sendall(request.message)
            return read_message(connection)

    def _serve(self, accepted: socket.socket) -> None:
        with suppress(OSError), self._tls.wrap_socket(accepted, server_side=True) as connection:
            while message := read_message(connection):
                request = Request(message)
                self.requests.append(request)
                reply = self.intercept(request)
                if reply == b"":
                    return
                connection.sendall(reply or self.answer(request))

    def _listen(self) -> socketserver.TCPServer:
        serve = self._serve

        class Handler(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                serve(self.request)

        server = socketserver.ThreadingTCPServer((HOST, 0), Handler)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        return server
