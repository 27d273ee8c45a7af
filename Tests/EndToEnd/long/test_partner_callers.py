"""The callers of partners over time: renewals, revocations, approvals and restores, and mistakes in their files."""

import json
import socket
import ssl
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from cryptography import x509
from drills import running
from grpc_calls import Connection, search
from guarded_site import GuardedSite
from kmip_probes import UNBOUND, visit
from kmip_site import OUTSIDER, write_certificate
from partner_callers import AUTHORITY, Supplier, as_issuer, await_holders, tls_refusal, tls_settings, uri_name
from partner_site import describe
from restore_site import RestoreSite

from local_federation import Federation, Plugin, wait_for
from local_federation.ports import HOST, listens
from local_federation.waiting import PATIENCE_SECONDS

NODE = "eu-west"


def outcome(federation: Federation, identity: Path, key: str = "eu/acme/orders") -> str:
    """Encrypts on a new connection."""
    with closing(Connection(federation, NODE, identity)) as connection:
        return connection.call("Encrypt", "partner", {"key": key, "plaintext": b"x"}).outcome


def api_port(federation: Federation, node: str = NODE) -> int:
    return int(federation.endpoints()[node].rpartition(":")[2])


def create_key(federation: Federation) -> None:
    federation.allow(placement="eu", tenant="acme", actions=["use", "manage", "read"])
    federation.claviger("key", "create", "eu/acme/orders")


def allowed_supplier(federation: Federation) -> Supplier:
    """Returns a supplier whom a policy allows `eu/acme/orders`, and who is no partner yet."""
    supplier = Supplier(federation)
    supplier.allow("eu", "acme")
    return supplier


@pytest.fixture(scope="module")
def with_key(module_federation) -> Federation:
    create_key(module_federation)
    return module_federation


@pytest.fixture
def shop(with_key) -> Iterator[Federation]:
    """A shared federation with the key `eu/acme/orders`. Each test finds it without partners."""
    yield with_key
    for partner in with_key.json("partner", "list", "eu"):
        with_key.claviger("partner", "remove", "eu", partner["name"])
    await_holders(with_key, "eu")


def test_a_renewal_and_a_revocation_end_what_they_take_away(federation):
    create_key(federation)
    supplier = allowed_supplier(federation)
    assert "check the spelling" in supplier.allow("eu", "acme").stderr
    former, port = supplier.identity(), api_port(federation)
    assert "UNKNOWN_CA" in tls_refusal(former, port, "h2")
    supplier.add("eu")
    assert supplier.allow("eu", "acme").stderr == ""

    successor = supplier.new_authority()
    renewed = supplier.identity(chain=[successor])
    with closing(Connection(federation, NODE, former)) as connection:
        request = {"key": "eu/acme/orders", "plaintext": b"x"}
        supplier.add("eu", supplier.authority, successor)
        assert (connection.call("Encrypt", "both", request).outcome, outcome(federation, renewed)) == ("ok", "ok")
        supplier.add("eu", successor)
        assert connection.call("Encrypt", "dropped", request).outcome != "ok"
    assert tls_refusal(former, port, "h2")
    (record,) = search(federation, "eu", "--request-id", "both")
    assert (record["principal"], record["authentication"]) == (supplier.principal, f"partner:{supplier.domain}")

    (authority,) = federation.json("partner", "list", "eu")[0]["authorities"]
    for subject in (["--uri", supplier.principal], ["--key", authority["key"]]):
        assert "spelling" not in federation.claviger("ca", "revoke", *subject).stderr
        wait_for("the caller is refused", lambda: outcome(federation, renewed) == "StatusCode.UNAUTHENTICATED")
        federation.claviger("ca", "unrevoke", *subject)
        wait_for("the caller is served", lambda: outcome(federation, renewed) == "ok")

    federation.kill(*federation.endpoints())
    federation.start(*federation.endpoints())
    wait_for("the caller is served after a restart", lambda: outcome(federation, renewed) == "ok")


def test_no_session_of_a_partner_is_resumed(shop):
    supplier = allowed_supplier(shop)
    supplier.add("eu")
    context = tls_settings(supplier.identity())
    context.set_alpn_protocols(["h2"])

    def visit_with(session: ssl.SSLSession | None) -> ssl.SSLSession | None:
        plain = socket.create_connection((HOST, api_port(shop)), PATIENCE_SECONDS)
        with context.wrap_socket(plain, session=session) as connection:
            assert connection.recv(1) and not connection.session_reused
            return connection.session

    session = visit_with(None)
    assert session and session.has_ticket
    visit_with(session)
    shop.claviger("partner", "remove", "eu", supplier.name)
    await_holders(shop, "eu")
    with pytest.raises(ssl.SSLError, match="UNKNOWN_CA"):
        visit_with(session)


def test_a_partner_keeps_nobody_from_being_locked_out(shop):
    supplier = Supplier(shop)
    supplier.add("eu")
    statements = [
        {"id": "ours", "effect": "forbid", "principals": [shop.operator], "actions": ["putPolicy"]},
        {"id": "theirs", "effect": "allow", "principals": [supplier.principal], "actions": ["putPolicy"]},
    ]
    (shop.folder / "lock.json").write_text(json.dumps({"statements": statements}))
    assert "nobody could change" in shop.claviger("policy", "put", "eu", "lock", "lock.json", check=False).stderr


def test_a_partners_confined_authority_stays_confined(shop):
    supplier = allowed_supplier(shop)
    node = f"spiffe://{supplier.domain}/region/paris/node/paris"

    def identity(scope: str, uri: str) -> Path:
        authority = shop.folder / scope.replace(" ", "")
        if not authority.exists():
            shop.claviger("ca", "init", "--dir", str(authority), "--trust-domain", supplier.domain, *scope.split())
            supplier.add("eu", as_issuer(authority, authority))
        return supplier.identity(uri, chain=[authority])

    assert outcome(shop, identity("--jurisdiction EU", supplier.principal)) == "ok"
    assert outcome(shop, identity("--jurisdiction US", supplier.principal)) == "permissionDenied"
    assert outcome(shop, identity("--callers-only", supplier.principal)) == "ok"
    assert tls_refusal(identity("--callers-only", node), api_port(shop), "h2")


def test_a_partner_gets_nothing_at_a_kmip_port_at_another_node_at_a_signer_or_from_a_console(
    own_kmip_site, start_console
):
    federation = own_kmip_site.federation
    create_key(federation)
    supplier = allowed_supplier(federation)
    supplier.add("eu")
    identity = supplier.identity()
    own_kmip_site.claviger(f"kmip bind eu till --tenant acme --principal {supplier.principal}")
    ours = own_kmip_site.caller()
    assert outcome(federation, identity) == "ok"
    for certificate in (identity, supplier.identity(ours.principal)):
        assert visit(own_kmip_site, certificate).startswith(UNBOUND)
    assert "UNKNOWN_CA" in tls_refusal(identity, api_port(federation, OUTSIDER), "h2")

    port = federation.ports.reserve()
    with running(federation, "ca", "serve", "--ca", str(federation.directory / "ca"), "--listen", f"{HOST}:{port}"):
        wait_for("the signer listens", lambda: listens(port))
        for certificate in (identity, supplier.identity(federation.operator)):
            assert "UNKNOWN_CA" in tls_refusal(certificate, port, "h2")

    console = start_console(federation, "--identity", str(identity), "--trust", str(describe(federation, "eu")))
    assert console.call("approvals/history", placement="eu")["error"]["code"] == "permissionDenied"


def test_a_plugin_uses_a_key_of_a_federation_that_has_it_as_a_partner(shop):
    supplier = allowed_supplier(shop)
    supplier.add("eu")
    identity = supplier.identity()
    (identity / "ca.pem").write_bytes((supplier.authority / "cert.pem").read_bytes())
    configuration = {"key": "eu/acme/orders", "identity": str(identity), "trust": str(describe(shop, "eu"))}
    endpoints = {"endpoints": list(shop.endpoints().values())}
    plugin = Plugin(shop.programs, stem=shop.folder / "plugin", configuration=configuration | endpoints)
    try:
        plugin.start()
        wait_for(
            "the plugin encrypts",
            lambda: search(shop, "eu", "--action", "encrypt", "--principal", supplier.principal),
        )
    finally:
        plugin.kill()


def test_adding_waits_for_approvers_who_read_the_terms_and_removing_does_not(federation, partners):
    guarded = GuardedSite(federation)
    guarded.name_approvers()
    fingerprint = partners.shop.json("partner", "list", "eu")[0]["fingerprint"]
    add = f"partner add eu bank {partners.bank_file} --fingerprint {fingerprint} --operated-under"

    ((_, request),) = guarded.requests(f"{add} EU")
    shown = guarded.claviger(f"approval show eu {request}").text
    for words in ('create partner "bank"', "bank.example", fingerprint, "operated under: EU", "placement dr", "paris"):
        assert words in shown
    assert guarded.json("partner list eu") == []
    guarded.sign("eu", request)
    # The approval is for these terms, and for no others.
    assert guarded.requests(f"{add} US") != [("eu", request)]
    assert guarded.json(f"{add} EU")["issuer"] == federation.operator
    assert "was already" in guarded.claviger(f"{add} EU").text

    # A bundle renews the authorities, and leaves the rest.
    federation.claviger("ca", "init", "--dir", "next", "--trust-domain", "bank.example")
    guarded.with_approval("partner add eu bank next/ca.pem")
    (renewed,) = guarded.json("partner list eu")
    assert (renewed["placement"], renewed["operatedUnder"]) == ("dr", ["EU"]) and renewed["fingerprint"] != fingerprint

    guarded.claviger("partner remove eu bank")
    assert guarded.json("partner list eu") == []
    assert "has no partner bank" in guarded.refusal("partner remove eu bank")


def test_a_restore_brings_partners_back_but_no_removed_one_and_no_dropped_authority(federation):
    site = RestoreSite(federation)
    site.create("orders")
    kept, renewed, removed = suppliers = [Supplier(federation) for _ in range(3)]
    for supplier in suppliers:
        supplier.allow("eu", "acme")
        supplier.add("eu")
    site.back_up()
    successor = renewed.new_authority()
    renewed.add("eu", successor)
    site.claviger(f"partner remove eu {removed.name}")
    audit = site.export(f"resource change: partner removed: {removed.name}")
    site.lose_everything()

    restored = site.claviger(f"{site.release()} {audit} --redo --yes")
    assert f"partner removed: {removed.name}" in restored.stderr
    wait_for("the kept partner is served", lambda: outcome(federation, kept.identity()) == "ok")
    authorities = {row["name"]: len(row["authorities"]) for row in site.json("partner list eu")}
    assert authorities == {kept.name: 1, renewed.name: 0}
    for supplier in (renewed, removed):
        assert tls_refusal(supplier.identity(), api_port(federation), "h2")
    renewed.add("eu", successor)
    assert outcome(federation, renewed.identity(chain=[successor])) == "ok"


def test_a_wrong_file_is_refused_with_its_cause_and_changes_nothing(shop, partners):
    supplier = Supplier(shop)
    good = json.loads(partners.bank_file.read_text())

    def pem(*folders: Path) -> str:
        return "".join((folder / "cert.pem").read_text() for folder in folders)

    def edited(**fields: object) -> str:
        return json.dumps(good | fields)

    nameless = write_certificate(supplier.folder / "nameless", extensions=[AUTHORITY])
    padding = x509.UnrecognizedExtension(x509.ObjectIdentifier("1.2.3.4"), bytes(30_000))
    extensions = [AUTHORITY, uri_name(f"spiffe://{supplier.domain}"), padding]
    large = [write_certificate(supplier.folder / name, extensions=extensions) for name in ("one", "two")]
    texts = {
        "": "neither the output of",
        "{}": "neither the output of",
        '{"keys": [{"use": "jwt-svid"}]}': "no key with the use x509-svid",
        '{"keys": [{"use": "x509-svid", "x5c": [""]}]}': "keys[0].x5c[0]: this is not a certificate",
        partners.bank_file.read_text()[:300]: "this is not JSON",
        pem(supplier.authority)[:300]: "has no END line",
        (supplier.authority / "key.pem").read_text(): "contains a private key",
        pem(supplier.authority) + (supplier.authority / "key.pem").read_text(): "contains a private key",
        "-----BEGIN PKCS7-----\nAAAA\n-----END PKCS7-----\n": "openssl pkcs7 -print_certs",
        pem(supplier.authority, Supplier(shop).authority): "several trust domains",
        pem(supplier.identity()): "is not that of an authority",
        pem(supplier.new_authority(days=(-9, -1))): "expired on",
        pem(nameless): "specify --trust-domain",
        pem(*(supplier.new_authority() for _ in range(17))): "1 to 16 authorities",
        pem(*large): "leave out authorities",
        edited(format="claviger-partner-2"): "use a later release",
        edited(trustdomain="a"): "'trustdomain' is unknown",
        edited(trustDomain="Bank.example"): "the field trustDomain names 'Bank.example', but a trust domain has",
        edited(trustDomain="other.example"): "does not belong to the trust domain other.example",
        edited(trustDomain="third.example"): "the authority sha256:",
        edited(clusterId="00"): "32 hexadecimal digits",
        edited(jurisdictions=["eu"]): "jurisdictions of the partner's placement",
        edited(servePlaintextAt=["US"]): "serves plaintext in a jurisdiction",
        edited(regions=[{"name": "ohio", "cloud": "aws", "jurisdictions": ["US"]}]): "region ohio is under",
        edited(regions=[{"name": "ohio"}]): "regions[0]: the field cloud is missing",
        edited(endpoints=["127.0.0.1:1\n  operated under: EU"]): "each as host:port",
        edited(endpoints=["nowhere"]): "is not host:port",
    }
    file = shop.folder / "wrong.partner"
    add = ["partner", "add", "eu", "bank", str(file)]
    for text, cause in texts.items():
        file.write_text(text, encoding="utf-8")
        result = shop.claviger(*add, "--operated-under", "EU", check=False)
        assert result.code == 1 and cause in result.stderr, (cause, result.stderr)

    file.write_text(edited(), encoding="utf-8")
    options = {
        "": "--operated-under must name",
        "--operated-under eu": "under which the partner is operated",
        "--operated-under EU --trust-domain other.example": "not for other.example",
        f"--operated-under EU --fingerprint sha256:{'0' * 64}": "not the expected one",
        "--operated-under EU --fingerprint sha256:0f": "--fingerprint has the form",
    }
    for line, cause in options.items():
        assert cause in shop.claviger(*add, *line.split(), check=False).stderr, line
    assert shop.json("partner", "list", "eu") == []

    named = ["partner", "add", "eu", "one", str(nameless / "cert.pem"), "--trust-domain", "one.example"]
    shop.claviger(*named)
    twin = [word.replace("one", "two") if word.startswith("one") else word for word in named]
    assert "the partner one has the key sha256:" in shop.claviger(*twin, check=False).stderr
