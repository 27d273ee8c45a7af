"""Runs the snippets of the guides to PKCS #11 with the real programs."""

import re
import ssl

import page_reader
import pytest
from conftest import start
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding
from page_blocks import snippets, steps
from pkcs11_host import Number, Room
from pkcs11_programs import PROGRAMS, Reader, Website, needs_programs
from pkcs11_site import CKM, CKO, PIN, Host, Token, verify_ecdsa

from local_federation import ROOT

pytestmark = needs_programs


@pytest.fixture(scope="module")
def reader(programs, request):
    """Has made the keys and the certificate of the guides, with their PIN."""
    with Token(start(programs, ROOT / "topology/three.yaml", request), name="acme") as token:
        making = snippets("pkcs11.md", "Start the daemon")[0].splitlines()[0]
        pin = Reader(token, PIN).run(f"{making}; cat pin").text
        token.pin_file.write_text(pin, encoding="utf-8")
        token.restart()
        reader = Reader(token, pin)
        reader.make_keys()
        yield reader


def test_the_first_commands_start_a_daemon_that_signs_and_ends_cleanly(reader):
    federation = reader.token.federation
    with page_reader.Reader(federation) as shell:
        # The fixture's daemon has the tenant `acme` and the files of the federation's folder.
        shell.replacements = {"acme": "anew", "$PWD/.build/release": federation.programs.folder}
        shell.run("mkdir first; cd first; export CLAVIGER_DIR=../.local")
        _, policy = steps("getting-started/tour.md", "Start a federation")
        shell.play_step(policy)
        shell.play("guides/pkcs11.md", "Start the daemon", repeating=["--list-slots"])
        shell.play("guides/pkcs11.md", "Create a key and sign", "If the slot is empty")
        printed = shell.run("cat pkcs11.log; stat -c %a pkcs11.sock; kill $!; wait $!; test ! -e pkcs11.sock")
    assert "token eu.anew listens on" in printed and printed.endswith("660\n")


def test_openssl_has_signed_with_pss_and_its_certificate_is_stored(reader):
    scheme = padding.PSS(padding.MGF1(hashes.SHA256()), 32)
    signature = (reader.folder / "order.pss").read_bytes()
    reader.token.public_key("release").verify(signature, b"order 7\n", scheme, hashes.SHA256())
    (stored,) = reader.token.key("show", "web")["certificates"]
    assert stored["pem"].strip() == (reader.folder / "web.pem").read_text().strip()


def test_the_log_explains_the_pin_files_that_openssl_misreads(reader):
    guide = (ROOT / "docs/guides/pkcs11.md").read_text(encoding="utf-8")
    assert len(set(re.findall(r"openssl rand -hex \d+", guide))) == 1
    for content, cause in [("7" * 32, "read only 31 bytes"), (reader.variables["PIN"] + "\n", "ends in a line break")]:
        (reader.folder / "misread").write_text(content, encoding="utf-8")
        key = "pkcs11:token=eu.acme;object=web;pin-source=file:$PWD/misread"
        reader.run(f'! OPENSSL_CONF=pkcs11.cnf openssl dgst -engine pkcs11 -keyform engine -sign "{key}" order.txt')
        assert cause in reader.token.log() and content.strip() not in reader.token.log()


def test_a_certificate_authority_issues_and_revokes_with_its_key_in_claviger(reader):
    with page_reader.Reader(reader.token.federation, environment=reader.variables) as shell:
        shell.play("guides/pkcs11-ca.md", repeating=["key disable"])
    root = x509.load_pem_x509_certificate((reader.folder / "root.pem").read_bytes())
    assert root.public_key() == reader.token.public_key("root")


def test_openssh_signs_a_certificate(reader):
    reader.run("printf '#!/bin/sh\\necho $PIN\\n' >askpass; chmod +x askpass")
    reader.variables |= {"SSH_ASKPASS": "./askpass", "SSH_ASKPASS_REQUIRE": "force"}
    reader.follow(PROGRAMS, "OpenSSH")
    issued = serialization.load_ssh_public_identity((reader.folder / "id_ed25519-cert.pub").read_bytes())
    issued.verify_cert_signature()
    assert issued.signature_key() == reader.token.public_key("release")


def test_java_signs_a_jar(reader):
    reader.follow(PROGRAMS, "Java")
    assert "jar verified" in reader.run("jarsigner -J-Duser.language=en -verify app.jar").text


def test_nss_makes_a_request_and_imports_its_certificate(reader):
    reader.follow(PROGRAMS, "NSS")


def test_nginx_serves_both_versions_of_tls_across_a_restart_of_the_daemon(reader):
    with Website(reader).running() as website:
        assert website.visit(ssl.TLSVersion.TLSv1_2).isdigit()
        reader.token.restart()
        assert website.visit(ssl.TLSVersion.TLSv1_3).isdigit()


def test_the_table_of_mechanisms_is_the_library_s(reader, sanitized_library):
    with Host(sanitized_library, reader.token.socket) as host:
        listed, count = host.start(logs_in=False).call("C_GetMechanismList", 0, Room(8 * 64), Number(64))
    reference = (ROOT / "docs/reference/pkcs11.md").read_text(encoding="utf-8")
    documented = {CKM[name] for name in re.findall(r"`CKM_(\w+)`", reference)}
    assert sorted(memoryview(listed).cast("Q")[:count]) == sorted(documented)


def test_the_policy_for_systemd_suffices_to_sign_and_shows_no_other_key(reader, sanitized_library):
    federation = reader.token.federation
    with Token(federation, rights=["verify"]) as token, Host(sanitized_library, token.socket) as host:
        policy = re.search(r"<<END\n(.*?)END\n", snippets("pkcs11.md", "Under systemd")[0], re.DOTALL)[1]
        policy = policy.replace("$URI", token.principal).replace("acme", token.tenant.removeprefix("eu/"))
        (federation.folder / "web.yaml").write_text(policy, encoding="utf-8")
        federation.claviger("policy", "put", "eu", "web", "web.yaml")
        public = token.create("web")
        token.create("other")
        (key,) = host.start().find(CLASS=CKO.PRIVATE_KEY)
        assert host.private_key("web") == key and host.find(LABEL="other") == host.find(LABEL="web-2") == []
        verify_ecdsa(public, host.sign(key, bytes(32)), bytes(32))
