"""Plays docs/guides/expired-certificates.md."""

import shutil
from datetime import UTC, datetime, timedelta

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from disasters import CENTRAL, KEY, NORTH, WEST, at, create_key, insist
from page_reader import Reader

from local_federation import wait_for

PAGE = "guides/expired-certificates.md"
SYMPTOM = "If all certificates have expired"


def expire(federation, identity, authority):
    """Gives an identity a certificate for the same name and key that ends at once."""
    old = ["-in", str(identity / "cert.pem"), "-key", str(identity / "key.pem")]
    request = federation.run("openssl", "x509", "-x509toreq", *old, "-copy_extensions", "copy").stdout
    signer = ["-CA", str(authority / "ca.pem"), "-CAkey", str(authority / "ca-key.pem")]
    issued = federation.run("openssl", "x509", "-req", *signer, "-copy_extensions", "copy", "-days", "0", stdin=request)
    (identity / "cert.pem").write_bytes(issued.stdout)


def expire_soon(identity, authority):
    """A running node takes only a valid certificate, so this one leaves it time to do that."""
    old = x509.load_pem_x509_certificate((identity / "cert.pem").read_bytes())
    end = datetime.now(UTC) + timedelta(seconds=20)
    builder = x509.CertificateBuilder(
        old.issuer, old.subject, old.public_key(), x509.random_serial_number(), old.not_valid_before_utc, end
    )
    for extension in old.extensions:
        builder = builder.add_extension(extension.value, extension.critical)
    key = serialization.load_pem_private_key((authority / "ca-key.pem").read_bytes(), None)
    (identity / "cert.pem").write_bytes(builder.sign(key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))


def renew_west(federation):
    with Reader(federation) as reader:
        reader.replacements = {
            "keys.example/region/eu-west/node/eu-1": f"{federation.trust_domain}/region/eu-west/node/{WEST}",
            "/var/lib/claviger/identity": f".local/nodes/{WEST}/identity",
            "/var/lib/claviger-signer/ca": ".local/ca",
            "/etc/claviger/": "etc/",
            "ssh eu-1 runuser -u claviger -- ": "",
            "scp ": "cp ",
            "eu-1:": "",
        }
        reader.run("mkdir -p etc")
        reader.play(PAGE, "If one node's certificate has expired")


def test_one_node_serves_again_whether_it_ran_or_was_down(federation):
    ciphertext = create_key(federation)
    identity, authority = federation.directory / "nodes" / WEST / "identity", federation.directory / "ca"
    (pid,) = (str(node["pid"]) for node in federation.json("local", "status") if node["node"] == WEST)
    decrypt = ["decrypt", *at(federation, WEST), "--timeout", "2"]
    expire_soon(identity, authority)
    federation.run("kill", "-HUP", pid)
    wait_for("it has expired", lambda: "expired" in federation.claviger(*decrypt, stdin=ciphertext, check=False).stderr)

    renew_west(federation)
    federation.run("kill", "-HUP", pid)
    assert insist(federation, *decrypt, stdin=ciphertext).stdout == KEY.encode()

    federation.kill(WEST)
    expire(federation, identity, authority)
    renew_west(federation)
    federation.start(WEST)
    assert insist(federation, *decrypt, stdin=ciphertext).stdout == KEY.encode()


def stop_and_expire(federation):
    federation.kill(WEST, CENTRAL, NORTH)
    authority = federation.directory / "ca"
    identities = [file.parent for file in federation.directory.rglob("cert.pem") if file.parent != authority]
    for identity in identities:
        expire(federation, identity, authority)
    wait_for("the certificates have expired", lambda: "expired" in federation.claviger("doctor", check=False).text)


def test_expired_certificates_are_renewed(federation):
    ciphertext = create_key(federation)
    stop_and_expire(federation)

    with Reader(federation) as reader:
        reader.play(PAGE, SYMPTOM, "Renew with the key of the CA")

    federation.start(WEST, CENTRAL, NORTH)
    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()


def test_expired_certificates_are_replaced_by_those_of_a_new_authority(federation):
    ciphertext = create_key(federation)
    stop_and_expire(federation)
    shutil.rmtree(federation.directory / "ca")

    with Reader(federation) as reader:
        reader.play(PAGE, SYMPTOM, "If the CA has expired or is lost")

    federation.start(WEST, CENTRAL, NORTH)
    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()
