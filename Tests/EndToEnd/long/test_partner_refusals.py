"""Whatever shuts a partner's callers out does so at once, and the operator is told."""

from contextlib import closing
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import rsa
from grpc_calls import Connection
from kmip_site import write_certificate
from partner_callers import AUTHORITY, Supplier, await_holders, der, tls_refusal, uri_name

from local_federation import ROOT, Federation, wait_for

NODE = "eu-west"
KEY = "eu/acme/orders"
# The only key that exists.
INVOICES = "eu/acme/invoices"


@pytest.fixture
def federation(module_federation) -> Federation:
    """The tests share it, and each keeps to a supplier of its own."""
    return module_federation


def added(federation: Federation) -> Supplier:
    supplier = Supplier(federation)
    supplier.allow("eu", "acme")
    supplier.add("eu")
    return supplier


def encrypts(connection: Connection) -> bool:
    return connection.call("Encrypt", "partner", {"key": INVOICES, "plaintext": b"x"}).outcome == "ok"


def is_served(federation: Federation, identity: Path) -> bool:
    with closing(Connection(federation, NODE, identity)) as connection:
        return encrypts(connection)


def test_a_revoked_intermediate_shuts_out_its_callers_and_no_others(federation):
    federation.allow(placement="eu", tenant="acme", actions=["manage"])
    federation.claviger("key", "create", INVOICES)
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


def test_adding_and_the_doctor_name_authorities_that_admit_nobody(start_federation):
    # The refusals of other tests would be in the log of a shared node.
    federation = start_federation(ROOT / "topology/three.yaml")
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


def said(federation: Federation, line: str) -> str:
    """Returns the standard error of a command, whether it succeeds or not."""
    return federation.claviger(*line.split(), check=False).stderr


def test_a_certificate_without_a_usable_name_is_told_the_rule_that_it_breaks(federation):
    supplier = Supplier(federation)
    causes = {
        "spiffe://Supplier.example/workload/a": "has no valid trust domain",
        "spiffe://supplier.example/workload/a/": "has a path with an empty",
        "https://supplier.example/a": "does not begin with spiffe://",
    }
    for uri, cause in causes.items():
        assert f"'{uri}' {cause}" in said(federation, f"key list eu --identity {supplier.identity(uri)}")

    folder = supplier.identity()
    names = [x509.UniformResourceIdentifier(uri) for uri in (supplier.principal, "https://supplier.example/a")]
    write_certificate(folder, extensions=[x509.SubjectAlternativeName(names)], issuer=supplier.authority)
    assert f"there are 2: '{supplier.principal}', 'https:" in said(federation, f"key list eu --identity {folder}")
    write_certificate(folder, issuer=supplier.authority)
    assert "it has no URI name" in said(federation, f"key list eu --identity {folder}")


def test_each_command_that_takes_a_principal_warns_of_one_that_matches_nobody(federation):
    supplier = added(federation)
    lines = [
        f"policy explain {KEY} --action decrypt --principal",
        "grant create eu/acme/missing --action decrypt --until 2100-01-01 --principal",
        "limit set eu --rate 1000 principal",
    ]
    causes = {
        f"{supplier.domain}/workload/till": "does not begin with spiffe://",
        f"{supplier.principal}/": "has a path with an empty",
        f"spiffe://{supplier.domain}": "has no path",
        f"spiffe://{supplier.name}/workload/till": f"has the trust domain {supplier.domain}",
        "spiffe://misspelled.example/workload/till": "Nor is it that of a partner",
    }
    for line in lines:
        for principal, cause in causes.items():
            assert cause in said(federation, f"{line} {principal}"), (line, principal)
        assert "warning" not in said(federation, f"{line} {supplier.principal}"), line
    assert "claviger partner remove" in said(federation, f"ca revoke --uri spiffe://{supplier.domain}")

    supplier.principal = f"spiffe://{supplier.domain}/*"
    assert "a * matches one segment" in supplier.allow("eu", "acme").stderr


def test_a_partners_principal_in_a_role_of_our_own_is_warned_of(federation):
    supplier = added(federation)
    federation.claviger("approval", "keygen", "outsider.key")
    federation.claviger("custodian", "keygen", "outside-custodian.key")
    # The nodes refuse the first two for their numbers, so the placement stays as it is.
    for line in (
        f"approval configure eu --required 2 --approver {supplier.principal}=outsider.key.pub",
        f"backup custodians eu --required 2 --custodian {supplier.principal}=outside-custodian.key.pub",
        f"kmip bind eu outsider --tenant acme --principal {supplier.principal}",
    ):
        assert f"belongs to the partner {supplier.name}" in said(federation, line), line


def test_a_revocation_that_leaves_a_partners_callers_served_says_so(federation):
    supplier = Supplier(federation)
    supplier.add("eu", supplier.authority, supplier.new_authority())
    (row,) = (row for row in federation.json("partner", "list", "eu") if row["name"] == supplier.name)
    keys = [authority["key"] for authority in row["authorities"]]
    warning = said(federation, f"ca revoke --key {row['fingerprint']}")
    assert "callers are still served" in warning and all(key in warning for key in keys)

    bundle = federation.claviger("ca", "revoke", "--cert", str(supplier.folder / "bundle.pem"))
    (left_out,) = (key for key in keys if key not in bundle.text)
    assert left_out in bundle.stderr
    file = supplier.folder / "authority.cer"
    file.write_bytes(der(supplier.authority))
    assert "was already revoked" in federation.claviger("ca", "revoke", "--cert", str(file)).text


def test_mistaken_forms_of_a_partners_names_are_accepted_or_explained(federation):
    supplier = added(federation)
    (row,) = (row for row in federation.json("partner", "list", "eu") if row["name"] == supplier.name)
    supplier.add("eu", options=["--fingerprint", row["fingerprint"].removeprefix("sha256:").upper()])
    assert f"its partner's name, {supplier.name}" in said(federation, f"partner remove eu {supplier.domain}")
    assert "without spiffe://" in said(federation, "ca init --dir unused --trust-domain spiffe://x.example")

    file = supplier.folder / "wrong.partner"
    file.write_bytes(der(supplier.authority) + der(supplier.new_authority()))
    assert "looks like DER" in said(federation, f"partner add eu other {file}")
    file.write_bytes(federation.claviger("partner", "describe", "eu").stdout)
    assert "the federation's own file" in said(federation, f"partner add eu other {file} --operated-under EU")
    stranger = supplier.identity(chain=[supplier.new_authority()])
    refused = said(federation, f"key show {KEY} --identity {stranger} --trust {file}")
    assert f"the caller's certificate is for {supplier.principal}" in refused
    (stranger / "ca.pem").write_bytes((supplier.authority / "cert.pem").read_bytes())
    assert "specify its file with --trust" in said(federation, f"key show {KEY} --identity {stranger}")
    file.write_text(file.read_text().replace('"trustDomain": "', '"trustDomain": "spiffe://'))
    assert "the field trustDomain names 'spiffe://" in said(federation, f"key show {KEY} --trust {file}")
