"""NSS's certutil and Java's keytool set a signer up on the token: a request, then its certificate with a chain."""

import datetime
import shutil
import zipfile

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from pkcs11_site import CKO, LIBRARY, PIN, Host, Token, certificate_for, der

pytestmark = pytest.mark.skipif(
    not all(map(shutil.which, ["certutil", "keytool", "pkcs11-tool"])),
    reason="SKIPPED: certutil, keytool or pkcs11-tool is missing; run make deps-pkcs11",
)


class Authority:
    """Its name is so long that Java's ID for its certificate has more than 255 bytes."""

    def __init__(self, name, parent=None):
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.name = x509.Name.from_rfc4514_string(f"CN={name},OU={'u' * 60},O={'o' * 60}")
        self.certificate = (parent or self).issue(self.name, self.key.public_key(), is_authority=True)

    def issue(self, name, key, *, is_authority=False):
        now, day = datetime.datetime.now(datetime.UTC), datetime.timedelta(days=1)
        builder = x509.CertificateBuilder(self.name, name, key, x509.random_serial_number(), now - day, now + 300 * day)
        builder = builder.add_extension(x509.BasicConstraints(is_authority, None), critical=True)
        return builder.sign(self.key, hashes.SHA256())


class Signer:
    """Somebody with a token of their own, in a folder of their own."""

    def __init__(self, token, folder):
        self.token = token
        self.folder = folder
        self.module = str(token.federation.programs.folder / LIBRARY)
        self.root = Authority("root")
        self.issuer = Authority("issuer", self.root)

    def run(self, *words):
        command = ["env", "-C", str(self.folder), f"CLAVIGER_PKCS11_SOCKET={self.token.socket}", *words]
        return self.token.federation.run(*command).text

    def write(self, name, *certificates):
        (self.folder / name).write_bytes(b"".join(c.public_bytes(serialization.Encoding.PEM) for c in certificates))
        return name

    def certify(self, request):
        assert request.is_signature_valid
        return self.issuer.issue(request.subject, request.public_key())

    def states(self):
        return list(self.token.states().values())


@pytest.fixture
def signer(shared_federation, tmp_path):
    with Token(shared_federation) as token:
        yield Signer(token, tmp_path)


def certificates_on(token, library):
    with Host(library, token.socket) as host:
        found = host.start(logs_in=False).find(CLASS=CKO.CERTIFICATE)
        return sorted(host.attributes(handle, "VALUE")[0] for handle in found)


@pytest.mark.parametrize("kind", [["rsa", "-g", "2048"], ["ec", "-q", "nistp256"]], ids=["rsa", "ec"])
def test_certutil_makes_a_request_and_imports_the_certificates(signer, sanitized_library, kind):
    def certutil(*words):
        return signer.run("certutil", "-d", ".", "-f", "pin", "-h", signer.token.label, *words)

    (signer.folder / "pin").write_text(PIN)
    (signer.folder / "noise").write_bytes(bytes(64))
    signer.run("certutil", "-N", "-d", ".", "--empty-password")
    signer.run(
        "modutil", "-dbdir", ".", "-add", "claviger", "-libfile", signer.module, "-mechanisms", "FRIENDLY", "-force"
    )
    certutil("-R", "-z", "noise", "-s", "CN=shop.example", "-o", "request.der", "-k", *kind)
    own = signer.certify(x509.load_der_x509_csr((signer.folder / "request.der").read_bytes()))
    chain = [signer.root.certificate, signer.issuer.certificate, own]
    for name, trust, certificate in zip(
        ["Our Root", "Our Issuer", "Shop Front"], ["C,,", ",,", ",,"], chain, strict=True
    ):
        certutil("-A", "-n", name, "-t", trust, "-a", "-i", signer.write("next.pem", certificate))
    assert certificates_on(signer.token, sanitized_library) == sorted(map(der, chain))

    nickname = f"{signer.token.label}:Shop Front"
    assert "certificate is valid" in certutil("-V", "-u", "V", "-n", nickname)
    certutil("-R", "-k", nickname, "-s", "CN=again.example", "-o", "again.der")
    again = x509.load_der_x509_csr((signer.folder / "again.der").read_bytes())
    assert again.is_signature_valid and again.public_key() == own.public_key()
    assert signer.states() == ["active"]
    certutil("-F", "-n", nickname)
    assert signer.states() == ["pending destruction"]


def make_with_pkcs11_tool(signer, _):
    tool = ["pkcs11-tool", "--module", signer.module, "--login", "--pin", PIN, "--label", "Release Key", "--id", "01"]
    signer.run(*tool, "--keypairgen", "--key-type", "EC:prime256v1")
    (key,) = signer.token.states()
    (signer.folder / "first.der").write_bytes(der(certificate_for(signer.token.public_key(key))))
    signer.run(*tool, "--write-object", "first.der", "--type", "cert")


def make_with_keytool(signer, java):
    with (signer.folder / "java.cfg").open("a") as settings:
        settings.write("attributes(generate, *, *) = { CKA_TOKEN = true }\n")
        settings.write("attributes(generate, CKO_PRIVATE_KEY, *) = { CKA_SIGN = true }\n")
    key = ["-providerName", "SunPKCS11-claviger", "-keyalg", "RSA", "-keysize", "2048"]
    java("keytool", "-genkeypair", "-alias", "Release Key", "-dname", "CN=shop", *key)


@pytest.mark.parametrize("make_key", [make_with_pkcs11_tool, make_with_keytool])
def test_keytool_makes_a_request_imports_its_chain_and_renews_it(signer, sanitized_library, make_key):
    def java(program, *words):
        store = ["-keystore", "NONE", "-storetype", "PKCS11", "-storepass", PIN, "-addprovider", "SunPKCS11"]
        return signer.run(program, "-J-Duser.language=en", *store, "-providerArg", "java.cfg", *words)

    (signer.folder / "java.cfg").write_text(f'name = claviger\nlibrary = "{signer.module}"\n')
    make_key(signer, java)
    for _ in range(2):
        own = signer.certify(x509.load_pem_x509_csr(java("keytool", "-certreq", "-alias", "Release Key").encode()))
        chain = [own, signer.issuer.certificate, signer.root.certificate]
        java("keytool", "-importcert", "-noprompt", "-alias", "Release Key", "-file", signer.write("chain.pem", *chain))
        assert certificates_on(signer.token, sanitized_library) == sorted(map(der, chain))

    java("keytool", "-changealias", "-alias", "Release Key", "-destalias", "Nightly")
    assert "Certificate chain length: 3" in java("keytool", "-list", "-v", "-alias", "Nightly")
    with zipfile.ZipFile(signer.folder / "app.jar", "w") as jar:
        jar.writestr("order.txt", "order 7")
    java("jarsigner", "app.jar", "Nightly")
    report = signer.run("jarsigner", "-J-Duser.language=en", "-verify", "-verbose", "-certs", "app.jar")
    assert "jar verified" in report and "X.509, CN=issuer" in report
    assert signer.states() == ["active"]
    java("keytool", "-delete", "-alias", "Nightly")
    assert signer.states() == ["pending destruction"]
