"""A partner takes over a cluster from its etcd snapshot, while the owner of the key is down."""

from contextlib import ExitStack

from cluster_secrets import read_secrets, write_secrets
from partner_site import SHOP_NODES
from publication_site import PublicationSite

from kubernetes_demo.api_server import APIServer
from kubernetes_demo.etcd import Etcd
from local_federation import Federation, wait_for


def start_api_server(federation: Federation, etcd: Etcd, key: str, cleanup: ExitStack) -> APIServer:
    """Starts a new plugin too, so that the API server writes with the key's present version from the start."""
    api_server = APIServer(federation, etcd_url=etcd.url, plugin_socket=federation.start_plugin(key).socket)
    cleanup.callback(api_server.kill)
    api_server.start()
    return api_server


def test_an_api_server_at_the_partner_reads_every_secret_of_the_owners_snapshot(own_partners, request) -> None:
    cleanup = ExitStack()
    request.addfinalizer(cleanup.close)
    site = PublicationSite(own_partners)
    shop, bank = site.shop, site.bank
    key = site.key("kubernetes")
    site.create("kubernetes")
    site.publish("kubernetes", "--action encrypt --action decrypt --lease 24h")
    # The policies of the plugins would need approvals.
    site.close()
    # Neither the placement, the tenant nor the name of the copy is that of the original.
    copy = "dr/recovery/shop-cluster"
    bank.allow(placement="dr", tenant="recovery", actions=["subscribeKey", "manage", "read"])
    bank.claviger("subscription", "create", copy, "--partner", "shop", "--from", key)

    etcd = Etcd(shop)
    cleanup.callback(etcd.kill)
    etcd.start()
    original = start_api_server(shop, etcd, key, cleanup)
    written = write_secrets(original, 50)
    original.kill()
    shop.claviger("key", "rotate", key)
    wait_for("version 2 encrypts", lambda: shop.json("key", "show", key)["primaryVersion"] == 2)
    original = start_api_server(shop, etcd, key, cleanup)
    written |= write_secrets(original, 50)
    snapshot = str(bank.folder / "shop.db")
    etcd.control("snapshot", "save", snapshot)
    found = shop.json("kubernetes", "inspect", "--snapshot", snapshot)["counts"]
    assert {row["version"]: row["objects"] for row in found if row["resource"] == "secrets"} == {1: 50, 2: 50}

    original.kill()
    etcd.kill()
    shop.kill(*SHOP_NODES)
    assert set(shop.states().values()) == {"dead"}
    nodes = list(bank.states())
    bank.kill(*nodes)
    bank.start(*nodes)

    restored = Etcd(bank)
    cleanup.callback(restored.kill)
    restored.restore(snapshot)
    restored.start()
    stored = restored.values("/registry/secrets/default")
    assert stored.keys() == written.keys()
    assert all(value.startswith(b"k8s:enc:kms:v2:") for value in stored.values())
    successor = start_api_server(bank, restored, copy, cleanup)
    assert read_secrets(successor) == written

    written |= write_secrets(successor, 5)
    successor.kill()
    successor.start()
    assert read_secrets(successor) == written
