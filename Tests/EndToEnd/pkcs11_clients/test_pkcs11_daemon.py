"""The daemon's options, rights and limits, and the rows that it keeps in a placement."""

import socket
from contextlib import ExitStack

import pytest
from audit_searches import records
from console_pages import MARKUP, assert_no_markup, call_as_operator, column, create_keys
from cryptography.hazmat.primitives import serialization
from pkcs11_site import CKM, CKO, CKR, PIN, Host, Refused, Token, certificate_for, der, verify_ecdsa
from restore_site import RestoreSite

from local_federation import wait_for

DIGEST = bytes(range(32))


def field(content: bytes) -> bytes:
    return len(content).to_bytes(4) + content


def connect(token: Token) -> socket.socket:
    link = socket.socket(socket.AF_UNIX)
    link.settimeout(60)
    link.connect(str(token.socket))
    return link


def exchange(token: Token, sent: bytes) -> str:
    """Returns the name of the result, or `closed`."""
    with connect(token) as link, link.makefile("rb") as stream:
        link.sendall(sent)
        head = stream.read(8)
    return CKR(int.from_bytes(head[4:])).name if head else "closed"


def request(kind: int, rest: bytes = b"", pin: str = PIN) -> bytes:
    return field(bytes([1, kind]) + field(pin.encode()) + rest)


@pytest.fixture(scope="module")
def token(shared_federation):
    with Token(shared_federation, "--keys", "web-*", "--keys", "wiki", "--label", "Shop front") as running:
        yield running


@pytest.fixture
def host(token, sanitized_library):
    with Host(sanitized_library, token.socket) as running:
        yield running.start()


def test_the_token_shows_only_its_own_keys_on_all_pages(token, host):
    labels = [f"web-{number:03}" for number in range(130)] + ["wiki"]
    names = [f"{token.tenant}/{label}" for label in [*labels, "wiki-2", "root"]]
    create_keys(token.federation, names, "--algorithm", "ecdsa-p256")
    for label, algorithm in [("web-aes", "aes-256"), ("web-ed", "ed25519"), ("web-k1", "ecdsa-secp256k1")]:
        token.key("create", label, "--algorithm", algorithm)
    found = [host.attributes(handle, "LABEL")[0].decode() for handle in host.find(CLASS=CKO.PRIVATE_KEY)]
    assert found == sorted(labels)
    assert host.find(LABEL="root") == host.find(LABEL="web-0") == host.find(LABEL=b"\xff") == []
    for name, arguments, private in [
        ("ATTRIBUTE_VALUE_INVALID", [], {"LABEL": "other"}),
        ("ATTRIBUTE_VALUE_INVALID", [], {"LABEL": "wiki"}),
        ("MECHANISM_INVALID", [CKM.EC_EDWARDS_KEY_PAIR_GEN, {"EC_PARAMS": b"\6\3\x2b\x65\x70"}], {"LABEL": "web-new"}),
    ]:
        with pytest.raises(Refused, match=f"^{name}$"):
            host.generate(*arguments, **private)
    assert host.attributes(host.generate()[1], "LABEL")[0].startswith(b"web-key-")


def test_a_search_does_not_page_through_keys_that_the_token_hides(token, host):
    def calls_of_a_search():
        lists = f"search eu --principal {token.principal} --action listKeys"
        before = len(records(token.federation, lists))
        host.find(CLASS=CKO.PRIVATE_KEY)
        return len(records(token.federation, lists)) - before

    usual = calls_of_a_search()
    hidden = [f"{token.tenant}/api-{number:03}" for number in range(130)]
    create_keys(token.federation, hidden, "--algorithm", "ecdsa-p256")

    assert calls_of_a_search() == usual > 0


def test_a_request_without_the_library_reaches_only_the_named_version_of_a_shown_key(token):
    def reference(label, of=None, *, shift=0):
        key = call_as_operator(token.federation, "DescribeKey", name=f"{token.tenant}/{of or label}").key
        return field(key.id + (1).to_bytes(4) + (key.created + shift).to_bytes(8) + b"\3" + label.encode())

    def sign(key, pin=PIN):
        return exchange(token, request(5, key + int(CKM.ECDSA).to_bytes(8) + bytes(9) + field(DIGEST), pin))

    token.create("web-own")
    token.create("private")
    token.federation.claviger("alias", "set", f"{token.tenant}/web-alias", f"{token.tenant}/private")
    own = reference("web-own")
    assert [sign(own), sign(own, ""), sign(own, "0000")] == ["OK", "USER_NOT_LOGGED_IN", "PIN_INCORRECT"]
    assert sign(reference("web-own", shift=1)) == "KEY_FUNCTION_NOT_PERMITTED"
    for other in [reference("private"), reference("web-alias", "private"), reference("web-own", "private")]:
        assert sign(other) == "KEY_FUNCTION_NOT_PERMITTED"
        assert exchange(token, request(10, bytes(16) + other)) == "OBJECT_HANDLE_INVALID"
    assert token.key("show", "private")["state"] == "active"


def test_malformed_and_idle_connections_disturb_no_host(token, host):
    public = token.create("web-busy")
    key = host.private_key("web-busy")
    assert exchange(token, b"\xff" * 4) == exchange(token, request(1) * 2) == "closed"
    for sent in [field(b""), field(b"\2\1"), request(99), request(1, b"\0"), request(7, b"\xff" * 4)]:
        assert exchange(token, sent) == "DEVICE_ERROR"
    assert "another protocol" in token.log()
    with ExitStack() as links:
        stalled = [links.enter_context(connect(token)) for _ in range(80)]
        for link in stalled:
            link.sendall((1_000_000).to_bytes(4))
        verify_ecdsa(public, host.sign(key, DIGEST), DIGEST)
        assert [link.recv(1) for link in stalled] == [b""] * 80
    assert "too many large requests" in token.log()
    token.socket.unlink()
    wait_for("the daemon has a socket again", token.is_listening)


def test_policies_decide_and_another_pin_ends_the_login(shared_federation, sanitized_library):
    with Token(shared_federation, rights=["read"]) as token, Host(sanitized_library, token.socket) as host:
        public = token.create("web")
        key = host.start().private_key("web")
        for attempt in [
            lambda: host.sign(key, DIGEST),
            lambda: host.generate(LABEL="new"),
            lambda: host.store(der(certificate_for(public))),
            lambda: host.call("C_DestroyObject", host.session, key),
        ]:
            with pytest.raises(Refused, match=r"^KEY_FUNCTION_NOT_PERMITTED$"):
                attempt()
        assert "C_Sign gives 0x68: permissionDenied" in token.log()
        token.allow(["sign"])
        assert host.find() == []
        assert "a search finds nothing" in token.log()

        token.allow(["use", "read"])
        token.pin_file.write_text("another")
        token.restart()
        with pytest.raises(Refused, match=r"^USER_NOT_LOGGED_IN$"):
            host.sign(key, DIGEST)
        host.log_in("another")
        verify_ecdsa(public, host.sign(key, DIGEST), DIGEST)


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("eu --pin-file PIN", "a placement and a tenant"),
        (f"eu/{'a' * 40} --pin-file PIN", "--label"),
        ("eu/acme --pin-file PIN --keys eu/acme/web", "--keys"),
        ("eu/acme --pin-file secret-4711", "takes the name of a file"),
        ("eu/acme --pin-file topology.yaml", "a PIN is one line"),
        ("eu/acme --pin-file PIN --jurisdiction US", "US"),
        ("mars/acme --pin-file PIN", "mars"),
        ("eu/acme --pin-file PIN --socket TAKEN", "in use by a running process"),
    ],
)
def test_a_wrong_setup_is_refused_with_its_cause(token, line, cause):
    words = line.replace("PIN", str(token.pin_file)).replace("TAKEN", str(token.socket)).split()
    result = token.federation.claviger("pkcs11", "serve", "--socket", "unused.sock", *words, check=False)
    assert result.code != 0 and cause in result.stderr and "secret-4711" not in result.stderr
    assert not (token.federation.folder / "unused.sock").exists()


def test_the_daemon_warns_of_slips_that_it_can_live_with(shared_federation, sanitized_library):
    options = ["--region", "eu-west", "--region", "eu-wset"]
    with Token(shared_federation, *options) as token, Host(sanitized_library, token.socket) as host:
        assert "--region eu-wset" in token.log() and "--region eu-west" not in token.log()
        assert "chmod" not in token.log()
        token.pin_file.chmod(0o644)
        token.restart()
        assert "lets everybody read the PIN" in token.log()

        host.start().generate(LABEL="one", ID=b"\1")
        host.generate(LABEL="two", ID=b"\1")
        assert len(host.find(ID=b"\1", LABEL="one")) == 2 and len(host.find()) == 4
        assert "the same ID" not in token.log()
        assert len(host.find(ID=b"\1")) == 4
        assert f"{token.tenant}/one and {token.tenant}/two have the same ID" in token.log()

        with pytest.raises(Refused, match=r"^ATTRIBUTE_VALUE_INVALID$"):
            host.generate(LABEL="one")
        assert "has this label" in token.log() and "--keys" not in token.log()


def test_storing_a_certificate_that_serves_no_program_warns(token):
    def warnings(certificate):
        (token.federation.folder / "dated.der").write_bytes(der(certificate))
        return token.federation.claviger("key", "set-certificate", f"{token.tenant}/dated", "dated.der").stderr

    public = token.create("dated")
    assert warnings(certificate_for(public)) == ""
    assert "expired at 2021-01-02T03:04:05Z" in warnings(certificate_for(public, until=2021))
    token.key("rotate", "dated")
    assert "only the primary version, 2" in warnings(certificate_for(public))


def test_commands_and_the_console_show_the_certificates_of_versions(token, console, browser):
    federation, name = token.federation, f"{token.tenant}/shown"
    first = certificate_for(token.create("shown"), name=MARKUP)
    token.key("rotate", "shown")
    second = certificate_for(token.public_key("shown"), name="\x1b[2Jsecond")
    chain = b"".join(c.public_bytes(serialization.Encoding.PEM) for c in (first, second)).replace(b"\n", b"\r\n")
    (federation.folder / "first.pem").write_bytes(b"\xef\xbb\xbf" + chain)
    (federation.folder / "second.der").write_bytes(der(second))
    assert [token.key("set-certificate", "shown", file)["version"] for file in ("first.pem", "second.der")] == [1, 2]
    printed = federation.claviger("key", "show", name).text
    assert "second" in printed and "\x1b" not in printed

    browser.log_in(console, f"/keys?key={name}")
    assert column(browser, 1, "Certificates") == ["2", "1"]
    assert_no_markup(browser)

    token.create("unrelated")
    for words, cause in [
        (["set-certificate", f"{token.tenant}/unrelated", "first.pem"], "no version"),
        (["set-certificate", name, ".local/identities/admin/key.pem"], "no X.509 certificate"),
        (["remove-certificate", name, "--version", "3"], "has no certificate"),
    ]:
        assert cause in federation.claviger("key", *words, check=False).stderr
    token.key("remove-certificate", "shown")
    assert [row["version"] for row in token.key("show", "shown")["certificates"]] == [1]


def test_a_restore_brings_ids_and_certificates_back(federation, sanitized_library):
    site = RestoreSite(federation)
    with Token(federation) as token, Host(sanitized_library, token.socket) as host:
        _, key = host.start().generate(LABEL="web", ID=b"\1")
        public = token.public_key("web")
        certificate = host.store(der(certificate_for(public)))
        saved = token.key("show", "web")
        site.back_up()
        host.call("C_DestroyObject", host.session, certificate)
        site.claviger(f"restore eu --from vault/backups --tenant {token.tenant.removeprefix('eu/')} --yes")
        assert host.find(CLASS=CKO.CERTIFICATE, ID=b"\1") == [certificate]

        site.lose_everything()
        site.claviger(f"{site.release()} --hold --yes")
        site.claviger("placement open eu --without-redo")
        restored = token.key("show", "web")
        assert (restored["objectId"], restored["certificates"]) == ("01", saved["certificates"])
        verify_ecdsa(public, host.sign(key, DIGEST), DIGEST)
