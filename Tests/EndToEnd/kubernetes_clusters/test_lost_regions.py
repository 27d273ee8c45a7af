"""A real API server whose key is in two regions, while each of them dies in turn."""

from contextlib import ExitStack

from two_regions import LOSSES, ORDERS, TwoRegions, topology

from kubernetes_demo.api_server import PROVIDER, APIServer
from kubernetes_demo.client import NAMESPACE, Client
from kubernetes_demo.etcd import Etcd
from kubernetes_demo.traffic import traffic
from local_federation import wait_for


def await_secrets(client: Client) -> None:
    wanted = len(client.passwords) + 5
    wait_for("further Secrets are written", lambda: len(client.passwords) >= wanted or client.failures)


def test_no_request_fails_while_each_region_dies_and_the_api_server_restarts(start_federation, tmp_path, request):
    site = TwoRegions(start_federation, tmp_path, topology())
    federation = site.federation
    cleanup = ExitStack()
    request.addfinalizer(cleanup.close)
    etcd = Etcd(federation)
    cleanup.callback(etcd.kill)
    etcd.start()
    plugin = federation.start_plugin(ORDERS, regions=["zurich", "geneva"])
    api_server = APIServer(federation, etcd_url=etcd.url, plugin_socket=plugin.socket)
    cleanup.callback(api_server.kill)
    api_server.start()
    client = Client(api_server)
    client.request("/api/v1/namespaces", body={"metadata": {"name": NAMESPACE}})

    for region, _ in LOSSES:
        with traffic(client):
            await_secrets(client)
            site.lose(region)
            await_secrets(client)
        # Neither program has a seed in its memory afterwards, so the region that is left must open them all.
        api_server.kill()
        plugin.kill()
        plugin.start()
        api_server.start()
        assert all(client.reads_back(name) for name in client.passwords), client.failures
        with traffic(client):
            await_secrets(client)
            site.bring_back(region)
            await_secrets(client)

    print(f"{len(client.failures)} of {client.request_count} requests failed")
    assert client.failures == []
    # An API server retries some calls by itself, which would hide a refusal from its clients.
    assert " refused " not in plugin.server.log.read_text(encoding="utf-8")
    stored = etcd.values(f"/registry/secrets/{NAMESPACE}")
    assert len(stored) == len(client.passwords)
    assert all(value.startswith(f"k8s:enc:kms:v2:{PROVIDER}:".encode()) for value in stored.values())
