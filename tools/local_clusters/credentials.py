"""The authorities and certificates of a cluster. kubeadm makes them, so they have its names, usages and paths."""

import base64
import json
import re
import shutil
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from local_clusters.installed import KUBERNETES_VERSION
from local_clusters.layout import API_PORT, Addresses
from local_clusters.sandbox import Sandbox

# The folder of the certificates on a control-plane machine.
PKI = "/etc/kubernetes/pki"
ISSUER = "https://kubernetes.default.svc.cluster.local"
_KUBEADM_API = "kubeadm.k8s.io/v1beta4"


@dataclass(frozen=True)
class Account:
    """A client of one API server. The certificates and the key are in PEM."""

    server: str
    authority: bytes
    certificate: bytes
    key: bytes


class Credentials:
    """`folder` has what outlasts a machine: the cluster's authority, that of its etcd, and the key of its tokens."""

    def __init__(self, folder: Path, addresses: Addresses, workstation: Sandbox) -> None:
        self.folder = folder
        self.authority = folder / "ca.crt"
        self.etcd_authority = folder / "etcd/ca.crt"
        self._addresses = addresses
        self._workstation = workstation
        self._configuration = folder.with_suffix(".json")
        self._configuration.write_text(self._kubeadm_configuration(str(folder), workstation.name))
        for phase in ("ca", "etcd-ca", "front-proxy-ca", "sa"):
            workstation.run("kubeadm", "init", "phase", "certs", phase, f"--config={self._configuration}")

    def account(self, name: str, *groups: str) -> Account:
        """Issues a certificate of the cluster's authority."""
        options = [f"--config={self._configuration}", f"--client-name={name}", *(f"--org={group}" for group in groups)]
        printed = self._workstation.run("kubeadm", "kubeconfig", "user", *options).text
        data = {field: base64.b64decode(value) for field, value in re.findall(r"client-(\w+)-data: (\S+)", printed)}
        return Account(self._addresses.api_server, self.authority.read_bytes(), data["certificate"], data["key"])

    def equip_control_plane(self, machine: Sandbox) -> None:
        """Gives a blank machine the authorities, from which it issues its own certificates."""
        shutil.copytree(self.folder, machine.path(PKI), dirs_exist_ok=True)
        machine.write("/etc/kubernetes/kubeadm.json", self._kubeadm_configuration(PKI, machine.name))
        machine.run("kubeadm", "init", "phase", "certs", "all", "--config=/etc/kubernetes/kubeadm.json")

    def _kubeadm_configuration(self, folder: str, machine: str) -> str:
        init = {
            "apiVersion": _KUBEADM_API,
            "kind": "InitConfiguration",
            "localAPIEndpoint": {"advertiseAddress": self._addresses.control_plane, "bindPort": API_PORT},
            "nodeRegistration": {"name": machine, "criSocket": "unix:///run/containerd/containerd.sock"},
        }
        cluster = {
            "apiVersion": _KUBEADM_API,
            "kind": "ClusterConfiguration",
            "kubernetesVersion": KUBERNETES_VERSION,
            "certificatesDir": folder,
            "networking": {"serviceSubnet": self._addresses.services},
        }
        return f"---\n{json.dumps(init)}\n---\n{json.dumps(cluster)}\n"


def kubeconfig(accounts: Mapping[str, Account]) -> str:
    """Returns a kubeconfig with a context of each name. The first is the current one."""

    def encoded(pem: bytes) -> str:
        return base64.b64encode(pem).decode()

    clusters, users = [], []
    for name, account in accounts.items():
        server = {"server": account.server, "certificate-authority-data": encoded(account.authority)}
        user = {"client-certificate-data": encoded(account.certificate), "client-key-data": encoded(account.key)}
        clusters.append({"name": name, "cluster": server})
        users.append({"name": name, "user": user})
    contexts = [{"name": name, "context": {"cluster": name, "user": name}} for name in accounts]
    header = {"apiVersion": "v1", "kind": "Config", "current-context": next(iter(accounts))}
    return json.dumps({**header, "clusters": clusters, "users": users, "contexts": contexts})
