"""Enrollment while the nodes or the signer are away, with pins that outlast the signer, and with nodes of 0.3."""

import shutil
import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from enrollment_site import Signer, assert_done, assert_refused
from releases import released

from local_federation import Federation, Server, wait_for

NODE = "region/eu-west/node/new"
MEMBER = "region/eu-north/node/eu-north"


@pytest.fixture
def alone(programs) -> Iterator[Signer]:
    """The signer of a federation in which no node has run yet."""
    with Federation(programs) as site:
        site.claviger("ca", "init", "--dir=ca", "--trust-domain=claviger.local")
        with Signer(site, "ca", [f"127.0.0.1:{site.ports.reserve()}"]) as signer:
            signer.give([NODE, "workload/job"])
            signer.start()
            yield signer


def set_term(signer: Signer, folder: Path, *, days_left: int) -> None:
    """Replaces the certificate by one of a year that is otherwise the same."""
    present = x509.load_pem_x509_certificate((folder / "cert.pem").read_bytes())
    key = serialization.load_pem_private_key((signer.site.folder / "ca/ca-key.pem").read_bytes(), None)
    assert isinstance(key, ec.EllipticCurvePrivateKey)
    end = datetime.now(UTC) + timedelta(days=days_left)
    begin = end - timedelta(days=365)
    aged = x509.CertificateBuilder(
        present.issuer, present.subject, present.public_key(), 1, begin, end, list(present.extensions)
    )
    (folder / "cert.pem").write_bytes(aged.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))


def test_one_of_several_keys_gets_the_name_until_it_is_unpinned(alone, tmp_path):
    token = alone.token()
    with ThreadPoolExecutor() as pool:
        results = list(pool.map(lambda number: alone.enroll(NODE, tmp_path / str(number), *token), range(4)))
    assert sorted(result.code for result in results) == [0, 1, 1, 1]

    alone.kill()
    alone.start()
    assert_refused(alone.enroll(NODE, tmp_path / "second"), "belongs to the key")
    assert "ca revoke --key sha256:" in alone.site.claviger("ca", "unpin", "new", "--state=state").text
    assert_done(alone.enroll(NODE, tmp_path / "second"))
    assert_refused(alone.enroll(NODE, tmp_path / "third"), "belongs to the key")
    assert sorted(path.name for path in (alone.site.folder / "ca").iterdir()) == ["ca-key.pem", "ca.pem"]


def test_a_join_token_pins_its_key(alone, tmp_path):
    add = ["node", "add", "new", "--region=eu-west", "--ca=ca", "--state=state", f"--signer={alone.address}"]
    alone.site.claviger(*add, "--out=token")
    alone.site.claviger("node", "join", "--token-file=token", f"--identity={tmp_path}/joined")
    assert_refused(alone.enroll(NODE, tmp_path / "other"), "belongs to the key")

    # A signer of 0.3 has left only the record of the token.
    (alone.site.folder / "state/pins/new").unlink()
    assert_refused(alone.enroll(NODE, tmp_path / "other"), "belongs to the key")


def test_a_workload_waits_for_the_nodes(alone, tmp_path):
    result = alone.enroll("workload/job", tmp_path, *alone.token(), "--wait=5s")

    assert_refused(result, "cannot get the revocation list")


def test_only_an_expired_identity_needs_the_signer(alone, tmp_path):
    assert_done(alone.enroll(NODE, tmp_path))
    key = (tmp_path / "key.pem").read_bytes()
    alone.kill()

    assert "the present certificate stays" in alone.enroll(NODE, tmp_path, *alone.token(), "--wait=1h").text
    set_term(alone, tmp_path, days_left=-1)
    assert_refused(alone.enroll(NODE, tmp_path), "the signer at")
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(alone.enroll, NODE, tmp_path, *alone.token(), "--wait=1m")
        alone.start()
        assert "valid for 365 days" in waiting.result().text
    assert (tmp_path / "key.pem").read_bytes() == key


def test_a_sidecar_renews_and_follows_the_authorities(alone, tmp_path):
    site, folder = alone.site, tmp_path / "identity"
    options = [*alone.arguments(NODE, folder), *alone.token(), "--follow", "--interval=1"]
    command = [str(site.programs.folder / "claviger"), *options]
    sidecar = Server(command, log=site.folder / "sidecar.log", environment=site.programs.environment())

    def issued() -> int:
        return sidecar.log.read_text().count("certificate issued")

    try:
        sidecar.start(is_ready=lambda: issued() == 1)
        set_term(alone, folder, days_left=100)
        wait_for("the certificate is renewed", lambda: issued() == 2)

        site.claviger("ca", "init", "--dir=next", "--trust-domain=claviger.local")
        site.claviger("ca", "trust", "--ca=ca", "--add=next/ca.pem")
        wait_for("both authorities are trusted", lambda: (folder / "ca.pem").read_text().count("BEGIN") == 2)
        sidecar.send_signal(signal.SIGTERM)
        wait_for("the sidecar ends in order", lambda: "enrollment stopped" in sidecar.log.read_text())
    finally:
        sidecar.kill()


def test_the_signer_remembers_members_and_revocations_while_no_node_answers(federation, tmp_path):
    federation.claviger("ca", "revoke", f"--uri=spiffe://claviger.local/{NODE}")
    federation.kill("eu-north")
    with Signer(federation, ".local/ca", list(federation.endpoints().values())) as signer:
        signer.give([NODE, MEMBER, "workload/job"])
        signer.start()
        wait_for("a quorum answers the signer", lambda: signer.enroll("workload/job", tmp_path / "job").code == 0)
        assert_refused(signer.enroll(MEMBER, tmp_path / "new"), "the key with which it has run")
        federation.kill("eu-west", "eu-central")
        signer.kill()
        signer.start()

        assert_refused(signer.enroll(NODE, tmp_path), "is revoked")
        assert_refused(signer.enroll(MEMBER, tmp_path / "new"), "the key with which it has run")
        own = shutil.copytree(federation.directory / "nodes/eu-north/identity", tmp_path / "own")
        assert_done(signer.enroll(MEMBER, own))
        assert (federation.folder / "state/pins/eu-north").read_text().startswith("sha256:")


def test_nodes_of_0_3_need_the_operators_in_the_file(programs, tmp_path):
    with Federation(released("0.3")) as site:
        site.up()
        endpoints = list(site.endpoints().values())
        site.programs = programs
        with Signer(site, ".local/ca", endpoints) as signer:
            signer.give(["workload/job"])
            signer.start()
            assert_refused(signer.enroll("workload/job", tmp_path), "list them under 'operators'")

            signer.give(["workload/job"], operators=["operator/admin"])
            wait_for("the job has enrolled", lambda: signer.enroll("workload/job", tmp_path).code == 0)
