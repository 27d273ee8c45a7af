"""A Secret of the type kubernetes.io/tls is an identity, with the files that cert-manager writes."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from enrollment_site import assert_refused, make_authority, make_certificate

from local_federation import Federation, Server, wait_for
from local_federation.nodes import running_pid

NAMES = ("ca.crt", "tls.crt", "tls.key")


def mount(folder: Path, files: dict[str, bytes]) -> None:
    """Makes an identity of links into `..data`, as a kubelet makes them."""
    (folder / "..data").mkdir(parents=True)
    for name in NAMES:
        (folder / "..data" / name).write_bytes(files[name])
        (folder / name).symlink_to(f"..data/{name}")


def issue(site: Federation, name: str, uri: str) -> dict[str, bytes]:
    """A key of RSA in PKCS #1, and a certificate that its issuing authority follows."""
    extensions = ["basicConstraints=critical,CA:FALSE", "keyUsage=critical,digitalSignature,keyEncipherment"]
    make_certificate(site, name, "issuing", "/O=cert-manager", *extensions, f"subjectAltName=URI:{uri}")

    def read(*files: str) -> bytes:
        return b"".join((site.folder / file).read_bytes() for file in files)

    return {
        "ca.crt": read("root.crt", ".local/ca/ca.pem"),
        "tls.crt": read(f"{name}.crt", "issuing.crt"),
        "tls.key": read(f"{name}.key"),
    }


@pytest.fixture(scope="module")
def site(module_federation) -> Iterator[Federation]:
    """The node eu-west runs with a Secret, and the operator has one in `secret`."""
    site = module_federation
    make_authority(site, "root")
    make_certificate(site, "issuing", "root", "/CN=issuing", "basicConstraints=critical,CA:TRUE")
    nodes = list(site.states())
    # `local start` issues the nodes' identities itself, so the test starts the node that has a Secret.
    pid = running_pid(site.directory / "nodes/eu-west")
    command = Path(f"/proc/{pid}/cmdline").read_text().removesuffix("\0").split("\0")
    command[command.index("--identity") + 1] = str(site.folder / "node-secret")
    server = Server(command, log=site.folder / "eu-west.log", environment=site.programs.environment())
    site.kill("eu-west")
    for node in nodes:
        site.claviger("ca", "trust", f"--identity=.local/nodes/{node}/identity", "--add=root.crt")
    node = issue(site, "node", "spiffe://claviger.local/region/eu-west/node/eu-west")
    mount(site.folder / "node-secret", node)
    mount(site.folder / "secret", issue(site, "operator", site.operator))
    site.claviger("ca", "trust", "--identity=.local/identities/admin", "--add=root.crt")
    try:
        server.start(is_ready=lambda: "node started" in server.log.read_text())
        yield site
    finally:
        server.kill()


def test_a_node_and_a_command_use_a_secret(site):
    assert b"BEGIN RSA PRIVATE KEY" in (site.folder / "secret/tls.key").read_bytes()
    status = ["ca", "status", "--identity=secret", f"--endpoint={site.endpoints()['eu-west']}"]

    wait_for("all nodes answer", lambda: site.claviger(*status, check=False).code == 0)

    assert len(site.json("ca", "trust", "--identity=secret")) == 2


def test_the_doctor_fails_while_a_node_would_not_start_with_its_secret(site):
    key = site.folder / "node-secret/..data/tls.key"
    good = key.read_bytes()

    def doctor_says() -> bool:
        result = site.claviger("doctor", check=False)
        return result.code == 1 and "refuses the new files of its identity" in result.text

    key.write_bytes((site.folder / "secret/tls.key").read_bytes())
    try:
        wait_for("the doctor fails", doctor_says)
    finally:
        key.write_bytes(good)
    wait_for("the doctor has forgotten it", lambda: not doctor_says())


@pytest.mark.parametrize(
    "line",
    [
        "ca issue --ca .local/ca --uri OPERATOR --out secret",
        "ca request --uri OPERATOR --identity secret",
        "ca accept .local/identities/admin/cert.pem --identity secret",
        "ca renew --identity secret --ca .local/ca",
        "ca renew --identity secret --signer SIGNER",
        "ca trust --identity secret --remove .local/ca/ca.pem",
        "ca enroll --identity secret --signer SIGNER --ca .local/ca/ca.pem --name OPERATOR --token-file root.crt",
    ],
)
def test_no_command_changes_a_secret(site, line):
    line = line.replace("OPERATOR", site.operator).replace("SIGNER", f"127.0.0.1:{site.ports.reserve()}")

    assert_refused(site.claviger(*line.split(), check=False), "only their issuer changes")
    assert {path.name for path in (site.folder / "secret").iterdir()} == {"..data", *NAMES}
