"""Plays what docs/guides/identities.md says about expired certificates."""

import re
import shutil

from disasters import CENTRAL, KEY, NORTH, WEST, create_key, insist
from recovery_pages import commands, play

from local_federation import wait_for
from local_federation.federation import TRUST_DOMAIN


def expire(federation, identity, authority):
    """Gives an identity a certificate for the same name and key that ends at once."""
    old = ["-in", str(identity / "cert.pem"), "-key", str(identity / "key.pem")]
    request = federation.run("openssl", "x509", "-x509toreq", *old, "-copy_extensions", "copy").stdout
    signer = ["-CA", str(authority / "ca.pem"), "-CAkey", str(authority / "ca-key.pem")]
    issued = federation.run("openssl", "x509", "-req", *signer, "-copy_extensions", "copy", "-days", "0", stdin=request)
    (identity / "cert.pem").write_bytes(issued.stdout)


def stop_and_expire(federation):
    """Returns the directory of the authority, and those of all identities."""
    federation.kill(WEST, CENTRAL, NORTH)
    authority = federation.directory / "ca"
    identities = [file.parent for file in federation.directory.rglob("cert.pem") if file.parent != authority]
    for identity in identities:
        expire(federation, identity, authority)
    wait_for("the certificates have expired", lambda: "expired" in federation.claviger("doctor", check=False).text)
    return authority, identities


def test_expired_certificates_are_renewed(federation):
    ciphertext = create_key(federation)
    authority, identities = stop_and_expire(federation)

    play(
        federation,
        commands("identities", "Expired certificates"),
        AUTHORITY=authority,
        IDENTITIES=" ".join(map(str, identities)),
    )

    federation.start(WEST, CENTRAL, NORTH)
    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()


def test_expired_certificates_are_replaced_by_those_of_a_new_authority(federation):
    ciphertext = create_key(federation)
    authority, identities = stop_and_expire(federation)
    shutil.rmtree(authority)
    federation.claviger("ca", "init", "--dir", str(authority), "--trust-domain", TRUST_DOMAIN)

    for identity in identities:
        names = federation.run("openssl", "x509", "-in", str(identity / "cert.pem"), "-noout", "-ext", "subjectAltName")
        (name,) = re.findall(r"spiffe://[^\s,]+", names.text)
        play(
            federation,
            commands("identities", "Without the authority"),
            AUTHORITY=authority,
            IDENTITY=identity,
            NAME=name,
        )

    federation.start(WEST, CENTRAL, NORTH)
    assert insist(federation, "decrypt", stdin=ciphertext).stdout == KEY.encode()
