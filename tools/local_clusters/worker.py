"""Runs containerd, a kubelet and kube-proxy, which every machine has."""

import json
import uuid
from pathlib import Path

from local_clusters.credentials import PKI, Credentials, kubeconfig
from local_clusters.images import BUSYBOX
from local_clusters.installed import NETWORK_PLUGINS
from local_clusters.layout import Addresses
from local_clusters.sandbox import Sandbox
from local_federation import wait_for

# A machine has so many local volumes. None is used twice.
VOLUMES = tuple(f"/var/lib/volumes/{number}" for number in range(1, 13))
# This file has the certificate of the cluster's authority that every machine has, and its key.
KUBELET_CERTIFICATE = "/var/lib/kubelet/pki/kubelet-client-current.pem"

_CONTAINERD = f"""\
version = 2
# The first would create /opt/containerd on the host, and the others load kernel modules.
disabled_plugins = [
  "io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.zfs",
]
# containerd 1.6 can collect a blob while it imports it, so it collects nothing in the time of a run.
[plugins."io.containerd.gc.v1.scheduler"]
startup_delay = "24h"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{BUSYBOX}"
# Without CAP_SYS_RESOURCE no process may lower its OOM score.
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = {{bin_dir = {json.dumps(str(NETWORK_PLUGINS))}, conf_dir = "/etc/cni/net.d"}}
"""


class Worker:
    def __init__(self, addresses: Addresses, credentials: Credentials, *, number: int, region: str) -> None:
        self._addresses = addresses
        self._credentials = credentials
        self._number = number
        self._region = region

    def install(self, machine: Sandbox) -> None:
        kubelet = self._credentials.account(f"system:node:{machine.name}", "system:nodes")
        proxy = self._credentials.account("system:kube-proxy")
        machine.write("/etc/machine-id", f"{uuid.uuid4().hex}\n")
        machine.write("/etc/containerd/config.toml", _CONTAINERD)
        machine.write("/etc/cni/net.d/pods.conflist", json.dumps(self._pod_network()))
        machine.write("/etc/kubernetes/kubelet.json", json.dumps(self._kubelet_configuration()))
        machine.write("/etc/kubernetes/kubelet.conf", kubeconfig({"kubelet": kubelet}))
        machine.write("/etc/kubernetes/kube-proxy.conf", kubeconfig({"kube-proxy": proxy}))
        machine.write(f"{PKI}/ca.crt", kubelet.authority.decode())
        machine.write(KUBELET_CERTIFICATE, (kubelet.certificate + kubelet.key).decode())
        machine.path(KUBELET_CERTIFICATE).chmod(0o600)
        machine.path("/etc/kubernetes/manifests").mkdir(exist_ok=True)
        for volume in VOLUMES:
            # A new ext4 disk belongs to root, and has this folder.
            machine.path(f"{volume}/lost+found").mkdir(mode=0o700, parents=True)

    def start_runtime(self, machine: Sandbox) -> None:
        machine.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        # Other clusters have no route to the pods, so a pod reaches them with its machine's address.
        leaving = ["--source", self._addresses.pods_of(self._number), "!", "--destination", self._addresses.pods]
        machine.run("iptables", "--table", "nat", "--append", "POSTROUTING", *leaving, "--jump", "MASQUERADE")
        machine.keep_running("containerd", ["containerd"])

    def start_kubelet(self, machine: Sandbox) -> None:
        kubelet = [
            "--config=/etc/kubernetes/kubelet.json",
            "--kubeconfig=/etc/kubernetes/kubelet.conf",
            f"--node-ip={self._addresses.machine(self._number)}",
            f"--node-labels=topology.kubernetes.io/region={self._region}",
            "--housekeeping-interval=30s",
        ]
        proxy = [
            "--kubeconfig=/etc/kubernetes/kube-proxy.conf",
            f"--cluster-cidr={self._addresses.pods}",
            "--oom-score-adj=0",
            # With these zeros, kube-proxy leaves the host's table of connections alone.
            "--conntrack-max-per-core=0",
            "--conntrack-tcp-timeout-established=0",
            "--conntrack-tcp-timeout-close-wait=0",
        ]
        machine.keep_running("kubelet", ["kubelet", *kubelet])
        machine.keep_running("kube-proxy", ["kube-proxy", *proxy])

    def _pod_network(self) -> dict[str, object]:
        addresses = {
            "type": "host-local",
            "dataDir": "/run/cni",
            "subnet": self._addresses.pods_of(self._number),
            "routes": [{"dst": "0.0.0.0/0"}],
        }
        return {"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": addresses}]}

    def _kubelet_configuration(self) -> dict[str, object]:
        return {
            "apiVersion": "kubelet.config.k8s.io/v1beta1",
            "kind": "KubeletConfiguration",
            "authentication": {"x509": {"clientCAFile": f"{PKI}/ca.crt"}, "webhook": {"enabled": False}},
            "authorization": {"mode": "AlwaysAllow"},
            "staticPodPath": "/etc/kubernetes/manifests",
            "volumePluginDir": "/var/lib/flex",
            "clusterDNS": [self._addresses.control_plane],
            "clusterDomain": "cluster.local",
            "cgroupDriver": "cgroupfs",
            "failCgroupV1": False,
            "failSwapOn": False,
            "oomScoreAdj": 0,
            # A changed ConfigMap or Secret then reaches its pods in seconds, and not in a minute.
            "syncFrequency": "10s",
            # The disk is the host's, and an image that is collected could not be pulled again.
            "evictionHard": {"memory.available": "1Mi"},
            "imageGCHighThresholdPercent": 100,
        }


def import_image(machine: Sandbox, name: str, archive: Path) -> None:
    """Stands for a registry: the kubelet finds the image of an OCI archive under this name, and pulls nothing."""
    wait_for(f"containerd listens on {machine.name}", machine.path("/run/containerd/containerd.sock").exists)
    # An archive names only a tag. Without the base name, ctr invents one by which the kubelet finds nothing.
    names = [f"--base-name={name.rpartition(':')[0]}", f"--index-name={name}"]
    machine.run("ctr", "--namespace=k8s.io", "images", "import", *names, str(archive))
