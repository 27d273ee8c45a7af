"""A real API server with the two configurations of `claviger kubernetes setup --running`, which have wildcards."""

import os
from contextlib import ExitStack

from control_plane import Machine

from kubernetes_demo.etcd import Etcd

PATH = "/api/v1/namespaces/default"


def test_plaintext_stays_readable_and_each_resource_gets_its_key(shared_federation, tenant, request) -> None:
    federation = shared_federation
    cleanup = ExitStack()
    request.addfinalizer(cleanup.close)
    etcd = Etcd(federation)
    cleanup.callback(etcd.kill)
    etcd.start()
    # The wildcard's key comes first here and in the alphabet, and an API server refuses that order.
    options = ["no", "--running", f"--key={tenant}/1e3=*.,*.apps", f"--key={tenant}/null=secrets"]
    options += ["--topology=topology.yaml", "--image=claviger", f"--api-server-uid={os.getuid()}"]
    machine = Machine(federation, "kube-1", options=options, cleanup=cleanup)
    for name in ("sign", "accept", "keys", "policies", "plugin"):
        machine.follow(machine.step(name), variables={"CA": ".local/ca"})
    machine.start_pod()
    secrets, rest = machine.report["providers"]
    providers = {"secrets": secrets["provider"], "configmaps": rest["provider"]}

    for step in ("read", "encrypt"):
        machine.start_api_server(machine.step(step), etcd_url=etcd.url)
        for resource in providers:
            machine.api_server.request(f"{PATH}/{resource}", body={"metadata": {"name": step}})
            assert machine.api_server.request(f"{PATH}/{resource}/read")["metadata"]["name"] == "read"
        machine.api_server.kill()

    assert secrets["key"] == f"{tenant}/null"
    for resource, provider in providers.items():
        values = etcd.values(f"/registry/{resource}/default")
        assert values["read"].startswith(b"k8s\0")
        assert values["encrypt"].startswith(f"k8s:enc:kms:v2:{provider}:".encode())
