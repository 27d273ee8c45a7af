"""A partner's caller uses a key, and its authority counts for nothing else. Further cases are in `long`."""

from contextlib import closing

from grpc_calls import Connection
from partner_callers import Supplier, tls_refusal


def test_an_authority_counts_for_its_trust_domain_at_the_api_port_in_one_placement(partners):
    shop = partners.shop
    tenant = partners.new_tenant()
    shop.claviger("key", "create", f"eu/{tenant}/orders")
    supplier = Supplier(shop)
    for placement in ("eu", "internal"):
        supplier.allow(placement, tenant)
    supplier.add("eu")
    node = shop.json("local", "status")[0]
    identity = supplier.identity()

    with closing(Connection(shop, node["node"], identity)) as connection:
        request = {"key": f"eu/{tenant}/orders", "plaintext": b"x"}
        assert connection.call("Encrypt", "known", request).outcome == "ok"
        elsewhere = connection.call("Encrypt", "unknown", request | {"key": f"internal/{tenant}/orders"})
        assert "not that of a partner of placement internal" in elsewhere.message
        assert "can only use and describe keys" in connection.call("RotateKey", "closed", {}).message
    assert "CERTIFICATE_UNKNOWN" in tls_refusal(supplier.identity(shop.operator), node["apiPort"], "h2")
    assert "UNKNOWN_CA" in tls_refusal(identity, node["peerPort"])

    shop.claviger("partner", "remove", "eu", supplier.name)
