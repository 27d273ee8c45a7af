"""A partner's authority counts for its own trust domain, at the API port, in one placement."""

import base64
import json
import re
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
import raw_grpc
from cryptography import x509
from grpc_calls import Connection, issue_identity, methods
from kmip_site import read_key, write_certificate
from partner_callers import Supplier, await_holders, der, tls_refusal, uri_name
from partner_site import SHOP_NODES, PartnerSite

from local_federation import ROOT, Federation, wait_for

NODE = SHOP_NODES[0]
ALL_PROTOS = tuple(sorted(file.name for file in (ROOT / "Sources/Messages/ClientMessages/Protos").glob("*.proto")))
OPEN_METHODS = {
    *("Check", "Describe", "Pull", "DescribeKey", "DescribeTransitKey", "GetAutoRotation", "GetCachePolicy"),
    *("Encrypt", "Decrypt", "EncryptBatch", "DecryptBatch", "ReEncrypt", "GenerateDataKey", "GenerateDataKeyPair"),
    *("GenerateRandom", "Sign", "Verify", "GenerateMac", "VerifyMac", "GetPublicKey", "ListPublicKeys"),
    *("AsymmetricEncrypt", "AsymmetricDecrypt", "DeriveSharedSecret", "Encapsulate", "Decapsulate"),
}


@pytest.fixture(scope="module")
def shop(partners: PartnerSite) -> Federation:
    """It has the key `supplied/orders` in both of its placements."""
    for placement in ("eu", "internal"):
        partners.shop.allow(placement=placement, tenant="supplied", actions=["use", "manage", "read"])
        partners.shop.claviger("key", "create", f"{placement}/supplied/orders")
    return partners.shop


@pytest.fixture(scope="module")
def supplier(shop: Federation) -> Iterator[Supplier]:
    """A partner of `eu` alone. The policies of both placements allow its principal everything."""
    supplier = Supplier(shop)
    for placement in ("eu", "internal"):
        supplier.allow(placement, "supplied", ["use", "manage", "read", "admin", "destroy", "exportKey"])
    supplier.add("eu")
    yield supplier
    shop.claviger("partner", "remove", "eu", supplier.name)


def ports(shop: Federation) -> Any:
    return next(node for node in shop.json("local", "status") if node["node"] == NODE)


def encrypt(connection: Connection, placement: str) -> str:
    return connection.call("Encrypt", "partner", {"key": f"{placement}/supplied/orders", "plaintext": b"x"}).outcome


def test_both_sides_see_one_fingerprint_and_a_client_with_the_file_uses_a_key(partners, shop):
    bank = partners.bank
    (known,) = bank.json("partner", "list", "dr")
    assert known["fingerprint"] in shop.claviger("partner", "describe", "eu").stderr
    assert (known["trustDomain"], known["placement"], known["operatedUnder"]) == ("shop.example", "eu", ["EU"])
    assert sorted(known["endpoints"]) == sorted(shop.endpoints().values())

    principal = f"spiffe://{bank.trust_domain}/workload/till"
    as_partner = ["--trust", str(partners.shop_file), "--identity", str(issue_identity(bank, principal))]
    encrypt_order = ["encrypt", "eu/supplied/orders", *as_partner]
    assert "lacks the right encrypt" in bank.claviger(*encrypt_order, stdin=b"order", check=False).stderr
    shop.allow(placement="eu", tenant="supplied", actions=["use"], principal=principal)
    await_holders(shop, "eu")
    by_variable = ["env", f"CLAVIGER_TRUST={partners.shop_file}", "claviger", "encrypt", "eu/supplied/orders"]
    sealed = bank.run(*by_variable, *as_partner[2:], stdin=b"order").stdout
    assert shop.claviger("decrypt", stdin=sealed).stdout == b"order"

    # The file takes the place of the client's own authorities, and does not join them.
    at_home = [*encrypt_order, "--endpoint", next(iter(bank.endpoints().values())), "--timeout", "1"]
    cause = f"was not issued by an authority in {partners.shop_file}"
    wait_for("the client refuses its own node", lambda: cause in bank.claviger(*at_home, check=False).stderr)


def test_a_partners_authority_vouches_for_no_other_trust_domain(shop, supplier):
    port = ports(shop)["apiPort"]
    intermediate = supplier.new_authority(issuer=supplier.authority)
    names = [
        shop.operator,
        f"spiffe://shop.example/region/{NODE}/node/{NODE}",
        "spiffe://SHOP.example/operator/admin",
        "spiffe://bank.example/operator/admin",
        f"spiffe://{supplier.domain}.shop.example/workload/till",
        f"spiffe://{supplier.domain}",
    ]
    for chain in ([], [intermediate], [intermediate, supplier.authority]):
        assert tls_refusal(supplier.identity(chain=chain), port, "h2") == ""
        for name in names:
            assert "CERTIFICATE_UNKNOWN" in tls_refusal(supplier.identity(name, chain=chain), port, "h2"), name
    assert "CERTIFICATE_UNKNOWN" in tls_refusal(supplier.identity(days=(-2, -1)), port, "h2")
    assert "CERTIFICATE_UNKNOWN" in tls_refusal(supplier.identity(chain=[supplier.new_authority()]), port, "h2")


@pytest.mark.parametrize("port", ["peerPort", "httpPort"])
def test_a_partners_authority_counts_at_no_other_port(shop, supplier, port):
    node = f"region/{SHOP_NODES[1]}/node/{SHOP_NODES[1]}"
    number = ports(shop)[port]
    for name in (supplier.principal, f"spiffe://{supplier.domain}/{node}", f"spiffe://shop.example/{node}"):
        assert "UNKNOWN_CA" in tls_refusal(supplier.identity(name), number), name


def test_a_partner_sees_and_uses_only_the_placement_that_knows_it(shop, supplier):
    with closing(Connection(shop, NODE, supplier.identity(), ALL_PROTOS)) as connection:
        assert encrypt(connection, "eu") == "ok"
        assert [encrypt(connection, name) for name in ("internal", "nowhere")] == ["permissionDenied"] * 2
        sealed = shop.claviger("encrypt", "internal/supplied/orders", stdin=b"x").stdout
        assert connection.call("Decrypt", "partner", {"ciphertext": sealed}).outcome == "permissionDenied"

        described = connection.call("Describe", "partner", {}).reply
        assert [placement.name for placement in described.placements] == ["eu"]
        assert not described.groups


def test_a_partner_reaches_only_the_methods_that_use_and_describe_keys(shop, supplier):
    with closing(Connection(shop, NODE, supplier.identity(), ALL_PROTOS)) as connection:
        assert connection.call("DescribeKey", "partner", {"name": "eu/supplied/orders"}).outcome == "ok"
        for method in sorted(set(methods(ALL_PROTOS)) - OPEN_METHODS - {"Watch"}):
            answer = connection.call(method, "partner", {})
            assert "can only use and describe keys" in answer.message, (method, answer)

    explained = shop.claviger(
        "policy",
        "explain",
        "eu/supplied/orders",
        "--principal",
        supplier.principal,
        "--action",
        "rotateKey",
        check=False,
    )
    assert "denied" in explained.text and "no more than use and describeKey" in explained.text
    warned = shop.claviger("policy", "get", "eu", supplier.name).stderr
    assert f"manage, read, admin, destroy, exportKey to principals of the partner {supplier.name}" in warned


def test_a_removal_holds_on_an_open_connection_and_the_last_one_ends_it(shop):
    supplier = Supplier(shop)
    for placement in ("eu", "internal"):
        supplier.allow(placement, "supplied")
        supplier.add(placement)
    identity = supplier.identity()
    at_node = ["--endpoint", shop.endpoints()[NODE], "--only"]

    with raw_grpc.Connection(shop, NODE, identity=identity) as connection:

        def status(placement: str) -> str | None:
            return connection.call(raw_grpc.ENCRYPT, raw_grpc.encrypt_request(f"{placement}/supplied/orders")).status

        assert (status("eu"), status("internal")) == ("0", "0")
        shop.claviger("partner", "remove", "eu", supplier.name, *at_node)
        assert (status("eu"), status("internal")) == ("7", "0")

        # The name and the trust domain are as before, and the connection's authority is not.
        supplier.add("eu", supplier.new_authority(), options=at_node)
        assert (status("eu"), status("internal")) == ("7", "0")

        shop.claviger("partner", "remove", "internal", supplier.name, *at_node)
        with pytest.raises((AssertionError, OSError), match=r"closed the connection|reset|EOF"):
            connection.until(lambda: False)
    assert tls_refusal(identity, ports(shop)["apiPort"], "h2")
    shop.claviger("partner", "remove", "eu", supplier.name)


def without_intermediates(supplier: Supplier) -> Path:
    """Returns another certificate for the name and the key of the supplier's authority, with the path length 0."""
    extensions = [x509.BasicConstraints(ca=True, path_length=0), uri_name(f"spiffe://{supplier.domain}")]
    folder = supplier.folder / "constrained" / supplier.authority.name
    return write_certificate(folder, key=read_key(supplier.authority), extensions=extensions)


def test_each_placement_applies_the_constraints_of_its_own_certificate_for_a_key(shop):
    supplier = Supplier(shop)
    for placement in ("eu", "internal"):
        supplier.allow(placement, "supplied")
    supplier.add("eu", without_intermediates(supplier))
    supplier.add("internal")
    below = supplier.identity(chain=[supplier.new_authority(issuer=supplier.authority)])
    for identity, expected in ((supplier.identity(), "ok"), (below, "permissionDenied")):
        with closing(Connection(shop, NODE, identity)) as connection:
            assert (encrypt(connection, "eu"), encrypt(connection, "internal")) == (expected, "ok")
    for placement in ("eu", "internal"):
        shop.claviger("partner", "remove", placement, supplier.name)


def test_a_new_certificate_for_a_key_is_applied_to_open_connections(shop):
    supplier = Supplier(shop)
    supplier.allow("eu", "supplied")
    supplier.add("eu")
    below = supplier.identity(chain=[supplier.new_authority(issuer=supplier.authority)])
    with (
        closing(Connection(shop, NODE, supplier.identity())) as allowed,
        closing(Connection(shop, NODE, below)) as excluded,
    ):
        assert (encrypt(allowed, "eu"), encrypt(excluded, "eu")) == ("ok", "ok")
        supplier.add("eu", without_intermediates(supplier))
        assert encrypt(excluded, "eu") != "ok"
        wait_for("the other caller has connected again", lambda: encrypt(allowed, "eu") == "ok")
    shop.claviger("partner", "remove", "eu", supplier.name)


def test_a_bundle_is_read_as_people_save_it_and_in_the_format_of_spiffe(shop, supplier):
    pem = (supplier.authority / "cert.pem").read_text().replace("\n", "\r\n")
    certificate = base64.b64encode(der(supplier.authority)).decode()
    keys = [{"use": "jwt-svid", "kid": "a"}, {"use": "x509-svid", "kty": "EC", "x5c": [certificate]}]
    bundle = json.dumps({"spiffe_sequence": 7, "keys": keys}, indent=2)
    file = supplier.folder / "saved"
    for content in (f"# Supplier\r\n{pem}{pem}".encode("utf-8-sig"), bundle.encode(), bundle.encode("utf-16")):
        file.write_bytes(content)
        assert "was already a partner" in shop.claviger("partner", "add", "eu", supplier.name, str(file)).text


def test_partners_share_nothing_with_us_or_with_each_other(partners, shop, supplier):
    def refusal(name: str, file: Path, *options: str) -> str:
        result = shop.claviger("partner", "add", "eu", name, str(file), *options, check=False)
        assert result.code == 1, result.text
        return result.stderr

    before = shop.json("partner", "list", "eu")
    own = supplier.folder / "own.partner"
    own.write_text(re.sub(r'"clusterId": "\w+"', f'"clusterId": "{"0" * 32}"', partners.shop_file.read_text()))
    assert "is the trust domain of this federation" in refusal("self", own, "--operated-under", "EU")
    own.write_text(own.read_text().replace("shop.example", "other.example"))
    assert "is in this node's ca.pem" in refusal("self", own, "--operated-under", "EU")
    assert "has the trust domain" in refusal("twin", supplier.new_authority() / "cert.pem")
    assert "has the trust domain bank.example" in refusal("bank", Supplier(shop).authority / "cert.pem")
    assert shop.json("partner", "list", "eu") == before
