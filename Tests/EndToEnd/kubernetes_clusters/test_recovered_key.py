"""A cluster's newest Secrets are under a key version that only fenced nodes have."""

from contextlib import ExitStack

from cluster_secrets import read_secrets, write_secrets
from two_histories import go_on_from_north, leave_north_behind, merge, rotate

from kubernetes_demo.api_server import APIServer
from kubernetes_demo.etcd import Etcd

KEY = "eu/acme/kubernetes"


def test_after_one_recovery_a_restarted_api_server_reads_every_secret(federation, request) -> None:
    cleanup = ExitStack()
    request.addfinalizer(cleanup.close)
    federation.allow(placement="eu", tenant="acme", actions=["manage", "read", "destroy"])
    federation.claviger("key", "create", KEY)
    plugin = federation.start_plugin(KEY)
    etcd = Etcd(federation)
    cleanup.callback(etcd.kill)
    etcd.start()
    api_server = APIServer(federation, etcd_url=etcd.url, plugin_socket=plugin.socket)
    cleanup.callback(api_server.kill)
    api_server.start()
    written = write_secrets(api_server, 10)

    def restart() -> None:
        """Neither program keeps a seed, and both go on with the key's primary version."""
        api_server.kill()
        plugin.kill()
        plugin.start()
        api_server.start()

    leave_north_behind(federation, KEY)
    rotate(federation, KEY)
    restart()
    written |= write_secrets(api_server, 20)

    go_on_from_north(federation)
    rotate(federation, KEY)
    inspection = ("kubernetes", "inspect", "--etcd", etcd.url)
    assert "a restore has probably lost theirs" in federation.claviger(*inspection).stderr

    merge(federation)
    restart()
    assert read_secrets(api_server) == written
    written |= write_secrets(api_server, 5)
    restart()
    assert read_secrets(api_server) == written

    assert [row.get("madeAs") for row in federation.json("key", "show", KEY)["versions"]] == [None, None, 2]
    assert "lost" not in federation.claviger(*inspection, "--record", "prod").stderr
    found = federation.json(*inspection)["counts"]
    assert {row["version"]: row["objects"] for row in found if row["resource"] == "secrets"} == {1: 10, 2: 25}
    ending = federation.claviger("key", "schedule-destroy", KEY, "--version", "3", "--even-if-used", check=False)
    assert ending.code == 1
    assert "prod" in ending.stderr
