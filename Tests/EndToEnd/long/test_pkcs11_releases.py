"""The PKCS #11 library, its daemon and the nodes work together while any of them is of release 0.3."""

import shutil
import subprocess

import pytest
from conftest import start
from cryptography.hazmat.primitives.asymmetric import ec
from pkcs11_host import Room
from pkcs11_site import CKM, CKO, LIBRARY, Host, Token, certificate_for, der, refused, verify_ecdsa
from releases import released

from local_federation import ROOT

DIGEST = bytes(range(32))
CKF_VERIFY = 0x2000


@pytest.fixture(scope="module")
def old_library(tmp_path_factory):
    """The builds of earlier releases have only programs, so this one is compiled from the history."""
    folder = tmp_path_factory.mktemp("library")
    tree = f"{released('0.3').folder.parent.name}:Sources/Protocols/CPKCS11Module"
    archive = subprocess.run(["git", "-C", ROOT, "archive", "-o", folder / "sources.tar", tree], check=False)
    if archive.returncode:
        pytest.skip("SKIPPED: the history lacks release 0.3; run git fetch --unshallow")
    shutil.unpack_archive(folder / "sources.tar", folder)
    subprocess.run(["cc", "-shared", "-fPIC", "-Iinclude", "-o", LIBRARY, *folder.glob("*.c")], cwd=folder, check=True)
    return folder / LIBRARY


def works_as_released(host, token, label):
    """Does what 0.3 could do, and returns the handles of the public and the private key."""
    handles = host.generate(LABEL=label, ID=b"\1")
    public = token.public_key(label)
    verify_ecdsa(public, host.sign(host.private_key(label), DIGEST), DIGEST)
    certificate = host.store(der(certificate_for(public)), LABEL=label)
    assert host.find(LABEL=label) == [*handles[::-1], certificate]
    with refused("ATTRIBUTE_VALUE_INVALID"):
        host.generate(LABEL=label)
    with refused("ATTRIBUTE_READ_ONLY"):
        host.set(handles[1], LABEL="other")
    host.destroy(certificate)
    host.destroy(host.generate(LABEL=f"{label}-gone")[1])
    assert host.find(LABEL=f"{label}-gone") == []
    return handles


def refuses_as_released(host, public):
    stranger = ec.generate_private_key(ec.SECP256R1()).public_key()
    for name, attempt in [
        ("ATTRIBUTE_VALUE_INVALID", lambda: host.generate(LABEL="Root CA")),
        ("ATTRIBUTE_VALUE_INVALID", lambda: host.store(der(certificate_for(stranger)))),
        ("ACTION_PROHIBITED", lambda: host.destroy(public)),
    ]:
        with refused(name):
            attempt()


def offers_verification(host):
    (info,) = host.call("C_GetMechanismInfo", 0, CKM.ECDSA, Room(24))
    return memoryview(info).cast("Q")[2] & CKF_VERIFY != 0


def test_the_old_library_works_with_the_new_daemon(shared_federation, old_library):
    with Token(shared_federation) as token, Host(old_library, token.socket) as host:
        works_as_released(host.start(), token, "web")
        public, key = host.generate(LABEL="Root CA")
        host.destroy(public)
        assert host.find(LABEL="Root CA") == [key]


def test_the_new_library_works_with_the_old_daemon_and_notices_its_upgrade(shared_federation, sanitized_library):
    token = Token(shared_federation)
    token.install(released("0.3"))
    with token, Host(sanitized_library, token.socket) as host:
        public, key = works_as_released(host.start(), token, "web")
        refuses_as_released(host, public)
        signature = host.sign(key, DIGEST)
        assert not offers_verification(host)
        with refused("FUNCTION_NOT_SUPPORTED"):
            host.verify(public, DIGEST, signature)
        assert "malformed" not in token.log()

        token.server.kill()
        token.install(shared_federation.programs)
        token.start()
        host.verify(public, DIGEST, signature)
        host.set(key, LABEL="Shop Front")
        assert offers_verification(host) and host.private_key("Shop Front") == key


def test_the_new_daemon_stores_nothing_new_before_the_upgrade_is_complete(programs, request, sanitized_library):
    federation = start(released("0.3"), ROOT / "topology/three.yaml", request)
    token = Token(federation)
    token.install(programs)
    with token, Host(sanitized_library, token.socket) as host:
        refuses_as_released(host, works_as_released(host.start(), token, "old-nodes")[0])
        nodes = list(federation.states())
        federation.kill(*nodes)
        federation.programs = programs
        federation.start(*nodes)
        public, key = works_as_released(host, token, "old-level")
        refuses_as_released(host, public)
        certificate = host.store(der(certificate_for(token.public_key("old-level"))), LABEL="Nickname")
        assert host.find(CLASS=CKO.CERTIFICATE, LABEL="old-level") == [certificate]

        federation.claviger("federation", "upgrade")
        host.generate(LABEL="Root CA")
        host.set(key, LABEL="Shop Front")
