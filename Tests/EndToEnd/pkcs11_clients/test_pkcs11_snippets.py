"""Runs the snippets of the guide to PKCS #11 with the real programs."""

import re
import ssl
import zipfile

import pytest
from conftest import start
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding
from pkcs11_host import Number, Room
from pkcs11_programs import GUIDE, Reader, Website, needs_programs, snippets
from pkcs11_site import CKM, CKO, PIN, Host, Token, verify_ecdsa

from local_federation import ROOT

pytestmark = needs_programs


@pytest.fixture(scope="module")
def reader(programs, request):
    """Has followed the first three snippets, which make the keys and the certificate, with the guide's PIN."""
    with Token(start(programs, ROOT / "topology/three.yaml", request), name="acme") as token:
        making = snippets("Try it")[0].splitlines()[0]
        pin = Reader(token, PIN).run(f"{making}; cat pin").text
        token.pin_file.write_text(pin, encoding="utf-8")
        token.restart()
        reader = Reader(token, pin)
        assert "Verified OK" in reader.follow("pkcs11-tool", "p11tool", "OpenSSL")
        yield reader


def test_the_first_commands_start_a_daemon_that_ends_cleanly(reader):
    first, variables = snippets("Try it")
    variables = re.sub(r"export MODULE=.*", "", variables)
    script = f"""mkdir first; cd first; export CLAVIGER_DIR=../.local
        {first} daemon=$!; trap 'kill $daemon' ERR
        until [ -S pkcs11.sock ]; do kill -0 $daemon; sleep 0.1; done
        {variables} pkcs11-tool --module $MODULE --login --pin env:PIN --list-objects --type privkey
        stat -c %a pkcs11.sock; kill $daemon; wait $daemon; test ! -e pkcs11.sock"""
    printed = reader.run(script).text
    assert "token eu.acme listens on" in printed and "release" in printed and printed.endswith("660\n")


def test_openssl_has_signed_with_pss_and_its_certificate_is_stored(reader):
    scheme = padding.PSS(padding.MGF1(hashes.SHA256()), 32)
    signature = (reader.folder / "order.pss").read_bytes()
    reader.token.public_key("release").verify(signature, b"order 7\n", scheme, hashes.SHA256())
    (stored,) = reader.token.key("show", "web")["certificates"]
    assert stored["pem"].strip() == (reader.folder / "web.pem").read_text().strip()


def test_the_log_explains_the_pin_files_that_openssl_misreads(reader):
    assert len(set(re.findall(r"openssl rand -hex \d+", GUIDE))) == 1
    for content, cause in [("7" * 32, "read only 31 bytes"), (reader.variables["PIN"] + "\n", "ends in a line break")]:
        (reader.folder / "misread").write_text(content, encoding="utf-8")
        key = "pkcs11:token=eu.acme;object=web;pin-source=file:$PWD/misread"
        reader.run(f'! OPENSSL_CONF=pkcs11.cnf openssl dgst -engine pkcs11 -keyform engine -sign "{key}" order.txt')
        assert cause in reader.token.log() and content.strip() not in reader.token.log()


def test_a_certificate_authority_issues_and_revokes_with_its_key_in_claviger(reader):
    request = "openssl req -new -newkey ed25519 -nodes -keyout shop.key -subj /CN=shop.example -out shop.csr"
    reader.run(request)
    reader.follow("A certificate authority")
    root = x509.load_pem_x509_certificate((reader.folder / "root.pem").read_bytes())
    assert root.public_key() == reader.token.public_key("root")
    verify = "openssl verify -CAfile root.pem -purpose sslserver -verify_hostname shop.example"
    assert reader.run(f"{verify} shop.pem").text == "shop.pem: OK\n"
    assert "certificate revoked" in reader.run(f"! {verify} -crl_check -CRLfile root.crl shop.pem").stderr


def test_openssh_signs_a_certificate(reader):
    prompt = """printf '#!/bin/sh\\necho $PIN\\n' >askpass; chmod +x askpass
        export SSH_ASKPASS=./askpass SSH_ASKPASS_REQUIRE=force; ssh-keygen -q -t ed25519 -N '' -f id_ed25519\n"""
    reader.run(prompt + snippets("OpenSSH")[0])
    issued = serialization.load_ssh_public_identity((reader.folder / "id_ed25519-cert.pub").read_bytes())
    issued.verify_cert_signature()
    assert issued.signature_key() == reader.token.public_key("release")


def test_java_signs_a_jar(reader):
    with zipfile.ZipFile(reader.folder / "app.jar", "w") as jar:
        jar.writestr("order.txt", "order 7")
    assert re.search(r"^web,.*PrivateKeyEntry", reader.follow("Java"), re.MULTILINE)
    assert "jar verified" in reader.run("jarsigner -J-Duser.language=en -verify app.jar").text


def test_nss_makes_a_request_and_imports_its_certificate(reader):
    request, storing = snippets("NSS")
    reader.run(request)
    reader.run("""openssl req -x509 -newkey rsa:2048 -nodes -keyout issuer.key -subj /CN=issuer -out issuer.pem
        openssl x509 -req -in mail.csr -CA issuer.pem -CAkey issuer.key -out mail.pem""")
    assert re.search(r"^eu.acme:Mail +u,u,u", reader.run(storing).text, re.MULTILINE)


def test_nginx_serves_both_versions_of_tls_across_a_restart_of_the_daemon(reader):
    with Website(reader).running() as website:
        assert website.visit(ssl.TLSVersion.TLSv1_2).isdigit()
        reader.token.restart()
        assert website.visit(ssl.TLSVersion.TLSv1_3).isdigit()


def test_the_table_of_mechanisms_is_the_library_s(reader, sanitized_library):
    with Host(sanitized_library, reader.token.socket) as host:
        listed, count = host.start(logs_in=False).call("C_GetMechanismList", 0, Room(8 * 64), Number(64))
    documented = {CKM[name] for name in re.findall(r"`CKM_(\w+)`", GUIDE)}
    assert sorted(memoryview(listed).cast("Q")[:count]) == sorted(documented)


def test_the_policy_for_systemd_suffices_to_sign_and_shows_no_other_key(reader, sanitized_library):
    federation = reader.token.federation
    with Token(federation, rights=["verify"]) as token, Host(sanitized_library, token.socket) as host:
        policy = re.search(r"<<END\n(.*?)END\n", snippets("Under systemd")[0], re.DOTALL)[1]
        policy = policy.replace("$URI", token.principal).replace("acme", token.tenant.removeprefix("eu/"))
        (federation.folder / "web.yaml").write_text(policy, encoding="utf-8")
        federation.claviger("policy", "put", "eu", "web", "web.yaml")
        public = token.create("web")
        token.create("other")
        (key,) = host.start().find(CLASS=CKO.PRIVATE_KEY)
        assert host.private_key("web") == key and host.find(LABEL="other") == host.find(LABEL="web-2") == []
        verify_ecdsa(public, host.sign(key, bytes(32)), bytes(32))
