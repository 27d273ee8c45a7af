"""Partners that only have callers, with authorities that another library has made."""

import json
import secrets
import socket
import ssl
from collections.abc import Sequence
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding
from kmip_site import write_certificate

from local_federation import Federation, Result
from local_federation.ports import HOST
from local_federation.waiting import PATIENCE_SECONDS

AUTHORITY = x509.BasicConstraints(ca=True, path_length=None)


def uri_name(uri: str) -> x509.SubjectAlternativeName:
    return x509.SubjectAlternativeName([x509.UniformResourceIdentifier(uri)])


def der(folder: Path) -> bytes:
    return x509.load_pem_x509_certificate((folder / "cert.pem").read_bytes()).public_bytes(Encoding.DER)


def as_issuer(authority: Path, folder: Path) -> Path:
    """Fills a folder from one of `claviger ca init`, so that `write_certificate` can issue with it."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "cert.pem").write_bytes((authority / "ca.pem").read_bytes())
    (folder / "key.pem").write_bytes((authority / "ca-key.pem").read_bytes())
    return folder


class Supplier:
    """A trust domain that calls `federation`. Its `authority` is a folder with cert.pem and key.pem."""

    def __init__(self, federation: Federation) -> None:
        self.federation = federation
        self.name = f"supplier-{secrets.token_hex(4)}"
        self.domain = f"{self.name}.example"
        self.principal = f"spiffe://{self.domain}/workload/till"
        self.folder = federation.folder / self.name
        self.authority = self.new_authority()

    def new_authority(self, *, issuer: Path | None = None, days: tuple[float, float] = (-1, 90)) -> Path:
        extensions = [AUTHORITY, uri_name(f"spiffe://{self.domain}")]
        return write_certificate(self._new_folder(), extensions=extensions, issuer=issuer, days=days)

    def identity(self, uri: str = "", *, chain: Sequence[Path] = (), days: tuple[float, float] = (-1, 90)) -> Path:
        """Returns a folder whose ca.pem is the federation's. The first of `chain` issues it, and all are sent along."""
        issuer = chain[0] if chain else self.authority
        names = [uri_name(uri or self.principal)]
        folder = write_certificate(self._new_folder(), extensions=names, issuer=issuer, days=days)
        (folder / "cert.pem").write_bytes(b"".join((link / "cert.pem").read_bytes() for link in (folder, *chain)))
        (folder / "ca.pem").write_bytes((self.federation.directory / "ca/ca.pem").read_bytes())
        return folder

    def add(self, placement: str, *authorities: Path, options: Sequence[str] = (), check: bool = True) -> Result:
        """Adds the partner, and returns when every holder has it."""
        bundle = self.folder / "bundle.pem"
        bundle.write_bytes(b"".join((one / "cert.pem").read_bytes() for one in authorities or [self.authority]))
        result = self.federation.claviger("partner", "add", placement, self.name, str(bundle), *options, check=check)
        if result.code == 0:
            await_holders(self.federation, placement)
        return result

    def allow(self, placement: str, tenant: str, actions: Sequence[str] = ("use", "describeKey")) -> Result:
        statement = {"id": "all", "effect": "allow", "principals": [self.principal], "actions": list(actions)}
        file = self.folder / "policy.json"
        file.write_text(json.dumps({"statements": [statement | {"keys": {"tenant": tenant}}]}), encoding="utf-8")
        return self.federation.claviger("policy", "put", placement, self.name, str(file))

    def _new_folder(self) -> Path:
        return self.folder / secrets.token_hex(4)


def await_holders(federation: Federation, placement: str) -> None:
    """A list is confirmed by a quorum, so the node that answers it has all earlier changes."""
    holders = federation.json("placement", "show", placement)["holders"]
    for node, endpoint in federation.endpoints().items():
        if node in holders:
            federation.claviger("partner", "list", placement, "--endpoint", endpoint, "--only")


def tls_settings(identity: Path) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(identity / "ca.pem")
    context.load_cert_chain(identity / "cert.pem", identity / "key.pem")
    return context


def tls_refusal(identity: Path, port: int, protocol: str = "") -> str:
    """Returns the alert with which a port refuses the certificate, or an empty text if it accepts that."""
    context = tls_settings(identity)
    if protocol:
        context.set_alpn_protocols([protocol])
    with context.wrap_socket(socket.create_connection((HOST, port), PATIENCE_SECONDS)) as connection:
        # In TLS 1.3 the server judges the certificate after the client's part of the handshake.
        try:
            connection.recv(1)
        except ssl.SSLError as error:
            return str(error.reason)
        return ""
