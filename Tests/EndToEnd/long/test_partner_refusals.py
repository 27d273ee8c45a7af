"""Whatever shuts a partner's callers out does so at once, and the operator is told."""

from contextlib import closing
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import rsa
from grpc_calls import Connection
from kmip_site import write_certificate
from partner_callers import AUTHORITY, Supplier, await_holders, der, tls_refusal, uri_name

from local_federation import Federation, wait_for

NODE = "eu-west"
KEY = "eu/acme/orders"


def added(federation: Federation) -> Supplier:
    supplier = Supplier(federation)
    supplier.allow("eu", "acme")
    supplier.add("eu")
    return supplier


def encrypts(connection: Connection) -> bool:
    return connection.call("Encrypt", "partner", {"key": KEY, "plaintext": b"x"}).outcome == "ok"


def is_served(federation: Federation, identity: Path) -> bool:
    with closing(Connection(federation, NODE, identity)) as connection:
        return encrypts(connection)


def test_a_revoked_intermediate_shuts_out_its_callers_and_no_others(federation):
    federation.allow(placement="eu", tenant="acme", actions=["manage"])
    federation.claviger("key", "create", KEY)
    supplier = added(federation)
    upper = supplier.new_authority(issuer=supplier.authority)
    lower = supplier.new_authority(issuer=upper)
    below = supplier.identity(chain=[lower, upper])
    beside = supplier.identity(chain=[supplier.new_authority(issuer=supplier.authority)])
    for intermediate in (upper, lower):
        subject = ["--cert", str(intermediate / "cert.pem")]
        wait_for("the caller is served", lambda: is_served(federation, below))
        with closing(Connection(federation, NODE, below)) as connection:
            assert encrypts(connection)
            federation.claviger("ca", "revoke", *subject)
            wait_for("the open connection ends", lambda: not encrypts(connection))
        assert (is_served(federation, below), is_served(federation, beside)) == (False, True)
        federation.claviger("ca", "unrevoke", *subject)


def test_adding_and_the_doctor_name_authorities_that_admit_nobody(federation):
    supplier = added(federation)
    port = int(federation.endpoints()[NODE].rpartition(":")[2])
    extensions = [AUTHORITY, uri_name(f"spiffe://{supplier.domain}")]

    def finding() -> str:
        lines = federation.claviger("doctor", check=False).text.splitlines()
        return next((line for line in lines if f"partner {supplier.name}:" in line), "")

    obstacles: dict[str, x509.ExtensionType] = {
        "critical extension 2.5.29.32": x509.CertificatePolicies(
            [x509.PolicyInformation(x509.ObjectIdentifier("1.2.3.5"), None)]
        ),
        "only name constraints": x509.NameConstraints([x509.RFC822Name(supplier.domain)], None),
        "may not sign": x509.KeyUsage(True, False, False, False, False, False, False, False, False),
    }
    for cause, extension in obstacles.items():
        authority = write_certificate(supplier.folder / cause, extensions=extensions, critical=[extension])
        assert cause in supplier.add("eu", supplier.authority, authority).stderr
        assert tls_refusal(supplier.identity(chain=[authority]), port, "h2")
    log = federation.directory / "nodes" / NODE / "log"
    wait_for("the node names its partners", lambda: "no partner vouches for it" in log.read_text())
    assert "no longer counts" in supplier.add("eu").stderr
    assert supplier.add("eu").stderr == ""

    weak = write_certificate(supplier.folder / "weak", extensions=extensions, key=rsa.generate_private_key(65537, 1024))
    assert "at least 2,048 bits" in supplier.add("eu", weak, check=False).stderr
    later = supplier.new_authority(days=(20, 400))
    assert "none of the authorities is valid before" in supplier.add("eu", later, check=False).stderr
    supplier.add("eu", supplier.new_authority(days=(-1, 10)), later)
    assert finding().startswith("warning")
    supplier.add("eu", supplier.authority, later)
    assert finding().startswith("ok")

    federation.claviger("ca", "revoke", "--cert", str(supplier.authority / "cert.pem"))
    wait_for("the doctor reports a failure", lambda: finding().startswith("failure"))
    wait_for("adding warns", lambda: "it is revoked" in supplier.add("eu").stderr)
    wait_for("the list marks it", lambda: "1 (1 revoked)" in federation.claviger("partner", "list", "eu").text)


def test_a_certificate_in_der_is_read_like_one_in_pem(federation):
    supplier = added(federation)
    file = supplier.folder / "authority.cer"
    file.write_bytes(der(supplier.authority))
    assert "was already a partner" in federation.claviger("partner", "add", "eu", supplier.name, str(file)).text


def test_an_explanation_says_that_a_partner_was_removed(federation):
    supplier = added(federation)
    explain = ["policy", "explain", KEY, "--principal", supplier.principal, "--action", "encrypt"]
    assert "is no partner" not in federation.claviger(*explain).text
    federation.claviger("partner", "remove", "eu", supplier.name)
    await_holders(federation, "eu")
    assert f"{supplier.domain} is no partner here" in federation.claviger(*explain).text
