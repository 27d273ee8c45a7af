"""A partner changes nothing for the federation's own callers, also where verifiers of certificates disagree."""

import secrets
from contextlib import closing
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from grpc_calls import Connection
from kmip_site import read_key, write_certificate
from partner_callers import AUTHORITY, Supplier, as_issuer, tls_refusal, uri_name

from local_federation import Federation, wait_for

NODE = "eu-west"
PSS = padding.PSS(padding.MGF1(hashes.SHA256()), padding.PSS.DIGEST_LENGTH)
UNKNOWN = x509.UnrecognizedExtension(x509.ObjectIdentifier("1.2.3.4"), b"\x05\x00")


class Chains:
    """Makes identities of the operator. `anchors` collects the authorities that the node must trust for them."""

    def __init__(self, federation: Federation) -> None:
        self.federation = federation
        self.anchors: list[Path] = []
        self.company = self.anchor(self.authority())

    def new_folder(self, name: str = "") -> Path:
        """A certificate has the name of its folder."""
        return self.federation.folder / "chains" / secrets.token_hex(4) / (name or secrets.token_hex(4))

    def anchor(self, authority: Path) -> Path:
        self.anchors.append(authority)
        return authority

    def authority(self, *extensions: x509.ExtensionType, name: str = "", **options: Any) -> Path:
        return write_certificate(self.new_folder(name), extensions=[AUTHORITY, *extensions], **options)

    def intermediate(self, *extensions: x509.ExtensionType, **options: Any) -> Path:
        return self.authority(*extensions, issuer=self.company, **options)

    def operator(self, *chain: Path, extension: x509.ExtensionType | None = None, **options: Any) -> Path:
        """The first of `chain` issues the certificate, and all are sent along."""
        extensions = [uri_name(self.federation.operator), *([extension] if extension else [])]
        folder = write_certificate(self.new_folder("admin"), extensions=extensions, issuer=chain[0], **options)
        (folder / "cert.pem").write_bytes(b"".join((link / "cert.pem").read_bytes() for link in (folder, *chain)))
        (folder / "ca.pem").write_bytes((self.federation.directory / "ca/ca.pem").read_bytes())
        return folder

    def accepted(self) -> dict[str, Path]:
        """The TLS library accepts these. swift-certificates would accept only the first two."""
        deep = [self.intermediate()]
        for _ in range(4):
            deep.insert(0, self.authority(issuer=deep[0]))
        own = as_issuer(self.federation.directory / "ca", self.new_folder())
        policy = x509.CertificatePolicies([x509.PolicyInformation(x509.ObjectIdentifier("1.2.3.5"), None)])
        admin = x509.DirectoryName(x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "admin")]))
        only_admin = x509.NameConstraints([admin], None)
        large = x509.UnrecognizedExtension(UNKNOWN.oid, bytes(9000))
        with_rsa = self.intermediate(key=rsa.generate_private_key(65537, 2048))
        return {
            "an intermediate": self.operator(self.intermediate()),
            "an anchor with an unknown issuer": self.operator(self.anchor(self.authority(issuer=self.authority()))),
            "an intermediate below a root with the path length 0": self.operator(self.authority(issuer=own)),
            "five intermediates": self.operator(*deep),
            "a large intermediate": self.operator(self.intermediate(large)),
            "an issuer with P-224": self.operator(self.intermediate(key=ec.generate_private_key(ec.SECP224R1()))),
            "a signature with RSA-PSS": self.operator(with_rsa, rsa_padding=PSS),
            "a critical policy": self.operator(self.company, critical=[policy]),
            "a root with an unknown critical extension": self.operator(self.anchor(self.authority(critical=[UNKNOWN]))),
            "a root without extensions": self.operator(self.anchor(write_certificate(self.new_folder()))),
            "a constraint on the subject": self.operator(self.intermediate(only_admin)),
        }

    def refused(self) -> dict[str, Path]:
        """The TLS library refuses these. swift-certificates would accept the first three."""
        current = self.intermediate(name="twin")
        expired = self.intermediate(name="twin", key=read_key(current), days=(-2, -1))
        identified = self.intermediate(x509.SubjectKeyIdentifier(b"one"))
        other_key = x509.AuthorityKeyIdentifier(b"two", None, None)
        for_encryption = x509.KeyUsage(False, False, True, False, False, False, False, False, False)
        for_servers = x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.SERVER_AUTH])
        return {
            "an expired issuer before its renewal": self.operator(expired, current),
            "another key identifier": self.operator(identified, extension=other_key),
            "a key for encryption": self.operator(self.company, extension=for_encryption),
            "a certificate for servers": self.operator(self.company, extension=for_servers),
            "an unknown critical extension": self.operator(self.company, critical=[UNKNOWN]),
            "an expired certificate": self.operator(self.company, days=(-2, -1)),
            "an issuer that is no authority": self.operator(write_certificate(self.new_folder(), issuer=self.company)),
            "an unknown root with a known name": self.operator(self.authority(name=self.company.name)),
        }


def test_our_own_callers_are_admitted_alike_with_and_without_partners(federation):
    chains = Chains(federation)
    accepted = chains.accepted()
    identities = accepted | chains.refused()
    node = next(row for row in federation.json("local", "status") if row["node"] == NODE)
    at_node = ["--endpoint", federation.endpoints()[NODE], "--only"]

    def admitted() -> set[str]:
        return {name for name, identity in identities.items() if not tls_refusal(identity, node["apiPort"], "h2")}

    bundle = federation.directory / "nodes" / NODE / "identity/ca.pem"
    bundle.write_text(bundle.read_text() + "".join((anchor / "cert.pem").read_text() for anchor in chains.anchors))
    federation.run("kill", "-HUP", str(node["pid"]))
    wait_for("the node trusts the company's root", lambda: "an intermediate" in admitted())
    assert admitted() == set(accepted)

    supplier = Supplier(federation)
    supplier.add("eu")
    assert tls_refusal(supplier.identity(), node["apiPort"], "h2") == ""
    assert admitted() == set(accepted)
    # Only a caller of our own may list partners.
    for name, identity in accepted.items():
        with closing(Connection(federation, NODE, identity, ("partner_service.proto",))) as connection:
            assert connection.call("ListPartners", "own", {"placement": "eu"}).outcome == "ok", name

    options = ["--trust-domain", supplier.domain, *at_node]
    refused = supplier.add("eu", chains.intermediate(), options=options, check=False)
    assert "was issued by one there" in refused.stderr
