"""Plays the Kubernetes tutorial and the guides to the plugin with a real API server."""

import os
import shutil
from contextlib import ExitStack
from pathlib import Path

import pytest
import yaml
from page_blocks import assert_shown, shown_output, steps

from kubernetes_demo.api_server import APIServer
from kubernetes_demo.etcd import Etcd
from kubernetes_demo.installed import find_program
from local_federation import Server

TUTORIAL = "getting-started/kubernetes-tutorial.md"


@pytest.fixture
def administrator(reader):
    """A reader who has the programs of Kubernetes, and no cluster but that of the test."""
    names = ("kube-apiserver", "kubectl", "etcd", "etcdctl")
    folders = os.pathsep.join(str(Path(find_program(name)).parent) for name in names)
    # kubectl keeps a cache in the home folder.
    reader.run(f"export PATH={folders}:$PATH HOME=$PWD")
    return reader


def test_the_cluster_of_the_tutorial_outlives_two_restores_and_a_rotation(administrator):
    reader, federation = administrator, administrator.federation
    reader.replacements |= {port: federation.ports.reserve() for port in ("12379", "12380", "16443")}
    reader.replacements["topology/local.yaml"] = "topology.yaml"
    *building, cleaning = steps(TUTORIAL)
    for step in building:
        reader.play_step(step, is_repeated=step.commands.startswith("cat kube/plugin.log"))

    # The API server keeps running through this restore, whose backup lacks version 2.
    reader.run("claviger key rotate eu/acme/kubernetes; claviger kubernetes rewrite eu/acme/kubernetes")
    reader.play_step(next(step for step in building if "claviger restore" in step.commands))
    printed = reader.play("guides/kubernetes-restore.md")
    log = (federation.folder / "kube/plugin.log").read_text(encoding="utf-8")
    assert_shown(shown_output("kubernetes-restore.md", "2. Look for a lost version"), log + printed)
    assert "WARNING" not in reader.run("claviger kubernetes inspect --etcd $ETCD")

    reader.play("guides/kubernetes-rotation.md")
    reader.play_step(next(step for step in building if step.commands.startswith("kill $api; wait $api\nstart_api")))
    reader.play_step(cleaning)


def test_a_running_cluster_gets_the_plugin(administrator, request):
    """A folder stands for the machine's disk. The test does the part of its kubelet, and copies the files."""
    reader, federation = administrator, administrator.federation
    cleanup = ExitStack()
    request.addfinalizer(cleanup.close)
    disk = federation.folder / "kube-1"
    files = disk / "etc/claviger"
    machine = f"--machine kube-1 --api-server-uid {os.getuid()} --out {files} --socket-dir {disk}/run"
    reader.replacements |= {
        "setup prod": f"setup prod {machine} --manifest-dir {disk}/etc/kubernetes/manifests",
        "/etc/": f"{disk}/etc/",
        "7312": federation.ports.reserve(),
        "$CA": ".local/ca",
    }
    setup, certificate, key, pod, probe, *with_api_server = steps("guides/kubernetes.md")

    reader.play_step(setup)
    reader.run(f"mkdir -p {disk}/run; cp /etc/claviger/identity/request.pem /etc/claviger/policy-*.yaml .")
    reader.play_step(certificate)
    reader.play_step(pod)
    (manifest,) = (disk / "etc/kubernetes/manifests").iterdir()
    (container,) = yaml.safe_load(manifest.read_text(encoding="utf-8"))["spec"]["containers"]
    log = federation.folder / "plugin.log"
    plugin = Server(container["command"] + container["args"], log=log, environment=federation.programs.environment())
    cleanup.callback(plugin.kill)
    plugin.start(is_ready=lambda: "permissionDenied" in log.read_text(encoding="utf-8"))
    assert_shown(shown_output("kubernetes.md", "If the plugin does not serve"), log.read_text(encoding="utf-8"))
    reader.play_step(key)
    reader.play_step(probe, is_repeated=True)

    etcd = Etcd(federation)
    cleanup.callback(etcd.kill)
    etcd.start()
    encryption = Path(shutil.copy(files / "apiserver/read-only-configuration.yaml", federation.folder))
    api_server = APIServer(federation, etcd_url=etcd.url, encryption=encryption)
    cleanup.callback(api_server.kill)
    api_server.start()
    for name in ("database", "payment"):
        api_server.request("/api/v1/namespaces/default/secrets", body={"metadata": {"name": name}})
    api_server.kill()
    shutil.copy(files / "apiserver/encryption-configuration.yaml", encryption)
    api_server.start()
    reader.run(f"export KUBECONFIG={api_server.kubeconfig}; ETCD={etcd.url}")
    for step in with_api_server:
        reader.play_step(step)
    reader.play("reference/kubernetes-plugin.md")
