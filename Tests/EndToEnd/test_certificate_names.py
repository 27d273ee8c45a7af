"""Names in certificates: hosts for other TLS clients, and the trust domains of authorities."""

import json
import re
import shutil
import socket
import ssl
import subprocess
import textwrap
from contextlib import closing
from pathlib import Path

import pytest

from local_federation import Federation, Ports, Programs, Result, wait_for
from local_federation.commands import run_command
from local_federation.ports import listens

NODE = "spiffe://keys.example/region/eu/node/eu-1"


class Desk:
    """A folder with the authority `ca` of keys.example."""

    def __init__(self, programs: Programs, folder: Path) -> None:
        self.programs = programs
        self.folder = folder
        self.run("claviger ca init --dir ca --trust-domain keys.example")

    def run(self, line: str, *more: str, check: bool = True) -> Result:
        command = [*line.split(), *more]
        return run_command(command, folder=self.folder, environment=self.programs.environment(), stdin=b"", check=check)

    def names(self, file: str) -> list[str]:
        """The alternative names, as OpenSSL reads them."""
        return self.run(f"openssl x509 -in {file} -noout -ext subjectAltName").text.splitlines()[1].strip().split(", ")

    def make_authority(self, file: str, names: str | None) -> None:
        extension = ["-addext", f"subjectAltName={names}"] if names else []
        key = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {file}.key"
        self.run(f"openssl req -x509 {key} -subj /CN=other -days 900 -out {file}", *extension)


@pytest.fixture
def desk(programs, tmp_path) -> Desk:
    return Desk(programs, tmp_path)


def handshake(federation: Federation, endpoint: str, name: str) -> None:
    identity = federation.directory / "identities/admin"
    context = ssl.create_default_context(cafile=identity / "ca.pem")
    context.hostname_checks_common_name = False
    context.load_cert_chain(identity / "cert.pem", identity / "key.pem")
    context.set_alpn_protocols(["h2"])
    with socket.create_connection(("127.0.0.1", int(endpoint.rpartition(":")[2]))) as connection:
        context.wrap_socket(connection, server_hostname=name).close()


def test_issued_names_are_kept_by_a_renewal_until_others_are_given(desk):
    desk.run(f"claviger ca issue --ca ca --uri {NODE} --out id --dns KMS.example.org. --ip 192.0.2.7 --ip 2001:db8::7")
    addresses = ["IP Address:192.0.2.7", "IP Address:2001:DB8:0:0:0:0:0:7"]
    wanted = [f"URI:{NODE}", "DNS:kms.example.org", "DNS:eu-1", *addresses]
    assert desk.names("id/cert.pem") == wanted

    renewed = desk.run("claviger ca renew --identity id --ca ca --output json")
    assert desk.names("id/cert.pem") == wanted
    assert json.loads(renewed.stdout)["hostNames"] == ["kms.example.org", "eu-1", "192.0.2.7", "2001:db8::7"]

    replaced = desk.run("claviger ca renew --identity id --ca ca --dns *.kms.example.org")
    assert "no longer has kms.example.org, 192.0.2.7, 2001:db8::7" in replaced.stderr
    assert desk.names("id/cert.pem") == [f"URI:{NODE}", "DNS:*.kms.example.org", "DNS:eu-1"]


def test_a_certificate_has_only_its_uri_by_default(desk):
    desk.run(f"claviger ca issue --ca ca --uri {NODE} --out id")

    assert desk.names("id/cert.pem") == [f"URI:{NODE}"]


def test_a_request_gets_the_names_that_the_operator_gives_and_no_others(desk):
    key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem"
    desk.run(f"openssl req {key} -subj /CN=eu-1 -addext subjectAltName=DNS:bank.example,DNS:eu-1 -out request.pem")

    result = desk.run(f"claviger ca sign --ca ca --request request.pem --uri {NODE} --out signed.pem --dns eu-1")

    assert desk.names("signed.pem") == [f"URI:{NODE}", "DNS:eu-1"]
    assert "asks for bank.example;" in result.stderr


def test_a_node_joins_with_the_names_of_its_token(desk):
    with closing(Ports()) as ports:
        port = ports.reserve()
        desk.run(f"claviger node add eu-1 --region eu --ca ca --signer 127.0.0.1:{port} --out token --ip 192.0.2.7")
        serve = ["claviger", "ca", "serve", "--ca", "ca", "--listen", f"127.0.0.1:{port}"]
        with subprocess.Popen(serve, cwd=desk.folder, env=desk.programs.environment()) as signer:
            try:
                wait_for("the signer listens", lambda: listens(port))
                desk.run("claviger node join --token-file token --identity id")
            finally:
                signer.kill()

    assert desk.names("id/cert.pem") == [f"URI:{NODE}", "DNS:eu-1", "IP Address:192.0.2.7"]


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["--dns", "192.0.2.7"], "--ip"),
        (["--dns", "192.0.2"], "not a DNS name"),
        (["--dns", "kms.example.org:7201"], "without a port"),
        (["--dns", "a.example,b.example"], "repeat the option"),
        (["--dns", "bücher.example"], "xn--"),
        (["--dns", "*.org"], "not a DNS name"),
        (["--dns", ""], "not a DNS name"),
        (["--dns", "a" * 64 + ".example"], "not a DNS name"),
        (["--ip", "localhost"], "--dns"),
        (["--ip", "192.0.2.0/24"], "not an IP address"),
        (["--ip", "0.0.0.0"], "clients cannot connect to"),
        ([f"--dns=n{number}.example" for number in range(33)], "exceed the limit of 32"),
    ],
)
def test_what_no_client_could_call_is_refused(desk, arguments, words):
    result = desk.run(f"claviger ca issue --ca ca --uri {NODE} --out id", *arguments, check=False)

    assert result.code != 0
    assert words in result.stderr.splitlines()[0]
    assert not (desk.folder / "id").exists()


def test_other_clients_verify_local_nodes(shared_federation):
    for node, endpoint in shared_federation.endpoints().items():
        for name in ("localhost", "127.0.0.1", node):
            handshake(shared_federation, endpoint, name)
        with pytest.raises(ssl.SSLCertVerificationError):
            handshake(shared_federation, endpoint, "elsewhere.example")


@pytest.mark.parametrize("target", ["--ca ca", "--identity id"])
@pytest.mark.parametrize(
    "names",
    [
        "URI:spiffe://partner.example",
        "URI:SPIFFE://Partner.example/signer",
        "URI:spiffe://keys.example,URI:spiffe://partner.example",
        "URI:spiffe://keys.example.partner.example",
    ],
)
def test_an_authority_of_another_trust_domain_is_refused(desk, target, names):
    desk.run(f"claviger ca issue --ca ca --uri {NODE} --out id")
    desk.make_authority("plain.pem", None)
    desk.make_authority("foreign.pem", names)
    before = desk.run(f"claviger ca trust {target}").text

    result = desk.run(f"claviger ca trust {target} --add plain.pem --add foreign.pem", check=False)

    assert result.code == 1
    assert "foreign.pem" in result.stderr
    assert "partner.example does not belong to keys.example" in result.stderr
    assert desk.run(f"claviger ca trust {target}").text == before


@pytest.mark.parametrize("names", [None, "DNS:ca.example", "URI:https://ca.example", "URI:spiffe://keys.example"])
def test_an_authority_of_this_trust_domain_or_of_none_is_trusted(desk, names):
    desk.make_authority("other.pem", names)

    trusted = desk.run("claviger ca trust --ca ca --add other.pem --output json")

    assert len(json.loads(trusted.stdout)) == 2


def test_a_foreign_authority_that_is_trusted_stays_and_the_doctor_warns(federation):
    federation.claviger("ca", "init", "--dir", "partner", "--trust-domain", "partner.example")
    node = next(iter(federation.endpoints()))
    identity = federation.directory / "nodes" / node / "identity"
    own = federation.directory / "identities/admin"
    for bundle in (identity / "ca.pem", own / "ca.pem"):
        bundle.write_text(bundle.read_text() + (federation.folder / "partner/ca.pem").read_text())
    federation.run(
        "kill", "-HUP", str(next(row["pid"] for row in federation.json("local", "status") if row["node"] == node))
    )

    def warned() -> set[str]:
        findings = json.loads(federation.claviger("doctor", "--output", "json", check=False).stdout)["findings"]
        return {one["subject"] for one in findings if one["severity"] == "warning" and "partner.example" in one["text"]}

    wait_for("the doctor warns", lambda: warned() == {node, "own identity"})
    federation.claviger("ca", "trust", "--identity", str(own), "--add", "partner/ca.pem")
    federation.claviger("ca", "trust", "--identity", str(own), "--remove", "partner/ca.pem")
    assert warned() == {node}


def rewrap(file: Path, width: int) -> None:
    def block(match: re.Match[str]) -> str:
        return match[1] + "\r\n".join(textwrap.wrap("".join(match[2].split()), width)) + "\r\n-----END"

    file.write_text(re.sub(r"(-----BEGIN [A-Z ]+-----\n)([^-]+)-----END", block, file.read_text()))


@pytest.mark.parametrize("width", [60, 76, 100_000])
def test_certificates_and_requests_may_have_lines_of_any_length(shared_federation, tmp_path, width):
    authority = shutil.copytree(shared_federation.directory / "ca", tmp_path / "ca")
    identity = tmp_path / "identity"
    uri = "spiffe://claviger.local/operator/admin"
    shared_federation.claviger("ca", "request", "--uri", uri, "--identity", str(identity))
    for file in [*authority.glob("*.pem"), *identity.glob("*.pem")]:
        rewrap(file, width)

    signed = tmp_path / "signed.pem"
    files = ["--ca", str(authority), "--request", str(identity / "request.pem"), "--out", str(signed)]
    shared_federation.claviger("ca", "sign", "--uri", uri, *files)
    rewrap(signed, width)
    shared_federation.claviger("ca", "accept", str(signed), "--identity", str(identity))
    for file in identity.glob("*.pem"):
        rewrap(file, width)

    assert "eu-west" in shared_federation.claviger("federation", "status", "--identity", str(identity)).text
