"""Plays docs/guides/expired-certificates.md."""

import shutil

from disasters import CENTRAL, KEY, NORTH, WEST, create_key, insist
from page_reader import Reader

from local_federation import wait_for

PAGE = "guides/expired-certificates.md"
SYMPTOM = "Recover from expired certificates"


def expire(federation, identity, authority):
    """Gives an identity a certificate for the same name and key that ends at once."""
    old = ["-in", str(identity / "cert.pem"), "-key", str(identity / "key.pem")]
    request = federation.run("openssl", "x509", "-x509toreq", *old, "-copy_extensions", "copy").stdout
    signer = ["-CA", str(authority / "ca.pem"), "-CAkey", str(authority / "ca-key.pem")]
    issued = federation.run("openssl", "x509", "-req", *signer, "-copy_extensions", "copy", "-days", "0", stdin=request)
    (identity / "cert.pem").write_bytes(issued.stdout)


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
