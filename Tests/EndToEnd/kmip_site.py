"""A federation with KMIP ports, its bound callers, and TLS connections to them."""

import datetime
import re
import secrets
import socket
import ssl
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa

from local_federation import ROOT, Federation, Result
from local_federation.federation import TRUST_DOMAIN
from local_federation.ports import HOST
from local_federation.waiting import PATIENCE_SECONDS

HOLDERS = ["eu-west", "eu-central", "eu-north"]
OUTSIDER = "us-east"
ALL_RIGHTS = ["use", "manage", "read", "destroy", "importKey", "releaseKey"]
DAY = datetime.timedelta(days=1)

PrivateKey = rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey


@dataclass(frozen=True)
class KMIPCaller:
    """`certificate` and `key` are paths."""

    name: str
    tenant: str
    principal: str
    certificate: str
    key: str


def four_nodes(folder: Path, placements: str = "") -> Path:
    """Returns topology/three.yaml with a node outside the EU, and with further lines of placements."""
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    node = f"{{name: {OUTSIDER}, number: 4, region: us-east, host: {HOST}, peerPort: 1, apiPort: 2, metricsPort: 3}}"
    text = text.replace("\nregions:\n", "\nregions:\n  us-east: {cloud: aws, jurisdictions: [US]}\n")
    text = re.sub(r"\n+directory:", f"\n  - {node}\n\ndirectory:", text)
    file = folder / "four.yaml"
    file.write_text(text + placements, encoding="utf-8")
    return file


def write_certificate(
    folder: Path,
    *,
    key: PrivateKey | None = None,
    extensions: Sequence[x509.ExtensionType] = (),
    critical: Sequence[x509.ExtensionType] = (),
    days: tuple[float, float] = (-1, 90),
    issuer: Path | None = None,
    rsa_padding: padding.PSS | None = None,
) -> Path:
    """Writes cert.pem and key.pem, self-signed as an appliance makes them unless `issuer` is such a folder."""
    key = key or ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, folder.name)])
    signer, signer_name = key, subject
    if issuer:
        signer = read_key(issuer)
        signer_name = x509.load_pem_x509_certificate((issuer / "cert.pem").read_bytes()).subject
    now = datetime.datetime.now(datetime.UTC)
    begin, end = (now + DAY * count for count in days)
    builder = x509.CertificateBuilder(signer_name, subject, key.public_key(), x509.random_serial_number(), begin, end)
    for extension in extensions:
        builder = builder.add_extension(extension, critical=isinstance(extension, x509.BasicConstraints))
    for extension in critical:
        builder = builder.add_extension(extension, critical=True)
    certificate = builder.sign(signer, hashes.SHA256(), rsa_padding=rsa_padding)
    pem = serialization.Encoding.PEM
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "cert.pem").write_bytes(certificate.public_bytes(pem))
    (folder / "key.pem").write_bytes(
        key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )
    return folder


def read_key(folder: Path) -> PrivateKey:
    key = serialization.load_pem_private_key((folder / "key.pem").read_bytes(), None)
    assert isinstance(key, PrivateKey)
    return key


class KMIPSite:
    """Every node has a KMIP port for `eu`, also the one that does not hold it."""

    def __init__(self, federation: Federation) -> None:
        self.federation = federation
        self.folder = federation.folder
        self.authority = str(federation.directory / "ca/ca.pem")
        self._addresses = {
            (node["node"], port.partition("=")[0]): port.partition("=")[2]
            for node in federation.json("local", "status")
            for port in node.get("kmipPorts", [])
        }

    @staticmethod
    def prepare(federation: Federation, topology: Path, placements: Sequence[str] = ("eu",)) -> None:
        """Gives each node of the topology a free port for each placement. Call it before `up`."""
        for node in re.findall(r"\{name: ([\w-]+), number:", topology.read_text(encoding="utf-8")):
            folder = federation.directory
            for part in ("", "nodes", node):
                folder /= part
                folder.mkdir(mode=0o700, exist_ok=True)
            ports = [f"{placement}={HOST}:{federation.ports.reserve()}\n" for placement in placements]
            (folder / "kmip-ports").write_text("".join(ports), encoding="utf-8")

    def claviger(self, line: str, *, check: bool = True) -> Result:
        return self.federation.claviger(*line.split(), check=check)

    def endpoint(self, node: str = HOLDERS[0], placement: str = "eu") -> str:
        return str(self._addresses[node, placement])

    def outside_endpoint(self) -> str:
        return self.endpoint(OUTSIDER)

    def caller(
        self,
        name: str = "",
        *,
        tenant: str = "",
        releasable: bool = True,
        pinned: bool = False,
        actions: Sequence[str] = ALL_RIGHTS,
        folder: Path | None = None,
    ) -> KMIPCaller:
        """Makes an identity, binds it in `eu`, and allows it the actions in its tenant."""
        name = name or f"client-{secrets.token_hex(4)}"
        tenant = tenant or f"tenant-{secrets.token_hex(4)}"
        folder = folder or self.folder / "callers" / name
        if pinned:
            write_certificate(folder, key=rsa.generate_private_key(65537, 2048))
            subject = ["--cert", str(folder / "cert.pem")]
        else:
            subject = ["--principal", self.issue(name, folder)]
        release = ["--releasable", "--jurisdiction", "EU"] if releasable else []
        principal = self.federation.json("kmip", "bind", "eu", name, "--tenant", tenant, *subject, *release)[
            "principal"
        ]
        if actions:
            self.federation.allow(placement="eu", tenant=tenant, actions=actions, principal=principal)
            self.await_holders()
        return KMIPCaller(name, tenant, principal, str(folder / "cert.pem"), str(folder / "key.pem"))

    def issue(self, name: str, folder: Path) -> str:
        """Has the federation's authority make the identity of a workload, and returns its SPIFFE ID."""
        principal = f"spiffe://{TRUST_DOMAIN}/workload/{name}"
        folder.parent.mkdir(parents=True, exist_ok=True)
        authority = str(self.federation.directory / "ca")
        self.federation.claviger("ca", "issue", "--ca", authority, "--uri", principal, "--out", str(folder))
        return principal

    def context(self, caller: KMIPCaller | Path | None) -> ssl.SSLContext:
        """Returns the TLS settings of a caller, of a folder with cert.pem and key.pem, or of nobody."""
        context = ssl.create_default_context(cafile=self.authority)
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        if isinstance(caller, Path):
            context.load_cert_chain(caller / "cert.pem", caller / "key.pem")
        elif caller:
            context.load_cert_chain(caller.certificate, caller.key)
        return context

    def connect(
        self,
        caller: KMIPCaller | Path | ssl.SSLContext,
        node: str = HOLDERS[0],
        *,
        placement: str = "eu",
        session: ssl.SSLSession | None = None,
        timeout: float = PATIENCE_SECONDS,
    ) -> ssl.SSLSocket:
        context = caller if isinstance(caller, ssl.SSLContext) else self.context(caller)
        port = int(self.endpoint(node, placement).rpartition(":")[2])
        with socket.create_connection((HOST, port), timeout) as plain:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return context.wrap_socket(plain, server_hostname=HOST, session=session)

    def await_holders(self) -> None:
        """A list is confirmed by a quorum, so the node that answers it has all earlier changes."""
        for node in self.federation.json("local", "status"):
            if node["node"] in HOLDERS and node["state"] == "running":
                self.claviger(f"kmip list eu --endpoint {HOST}:{node['apiPort']} --only")
