"""Runs etcd, the API server, the controllers, the scheduler and the cluster's DNS on one machine."""

from pathlib import Path

from local_clusters.credentials import ISSUER, PKI, Credentials, kubeconfig
from local_clusters.layout import API_PORT, Addresses
from local_clusters.sandbox import Sandbox

ETCD_URL = "https://127.0.0.1:2379"
_ADMINISTRATOR = "/etc/kubernetes/admin.conf"
_COREFILE = "/etc/kubernetes/Corefile"


class ControlPlane:
    """etcd has a volume of its own, which moves to the machine that replaces a lost one."""

    def __init__(self, addresses: Addresses, credentials: Credentials, *, volume: Path, encryption: str | None) -> None:
        self._addresses = addresses
        self._credentials = credentials
        self._volume = volume
        self._encryption = encryption

    def install(self, machine: Sandbox) -> None:
        self._credentials.equip_control_plane(machine)
        machine.write(_ADMINISTRATOR, kubeconfig({"admin": self._credentials.account("admin", "system:masters")}))
        # The second zone answers pods from the machine's /etc/hosts.
        machine.write(
            _COREFILE,
            f"cluster.local {{\n  kubernetes {{\n    kubeconfig {_ADMINISTRATOR} admin\n  }}\n}}\n. {{\n  hosts\n}}\n",
        )

    def start(self, machine: Sandbox) -> None:
        """Each program exits or waits until those that it needs answer, so the order does not matter."""
        # With elections, these two would exit whenever the host is too busy to renew their leases.
        alone = [f"--kubeconfig={_ADMINISTRATOR}", "--leader-elect=false", "--secure-port=0"]
        controllers = [
            f"--service-account-private-key-file={PKI}/sa.key",
            f"--root-ca-file={PKI}/ca.crt",
            "--flex-volume-plugin-dir=/var/lib/flex",
            # This feature requires a later etcd, and would fill the log.
            "--feature-gates=WatchListClient=false",
        ]
        machine.keep_running("etcd", self._etcd())
        self.restart_api_server(machine)
        machine.keep_running("kube-controller-manager", ["kube-controller-manager", *alone, *controllers])
        machine.keep_running("kube-scheduler", ["kube-scheduler", *alone])
        machine.keep_running("coredns", ["coredns", "-conf", _COREFILE])

    def restart_api_server(self, machine: Sandbox) -> None:
        command = [
            "kube-apiserver",
            f"--advertise-address={self._addresses.control_plane}",
            f"--secure-port={API_PORT}",
            f"--tls-cert-file={PKI}/apiserver.crt",
            f"--tls-private-key-file={PKI}/apiserver.key",
            f"--client-ca-file={PKI}/ca.crt",
            "--authorization-mode=Node,RBAC",
            "--enable-admission-plugins=NodeRestriction",
            f"--etcd-servers={ETCD_URL}",
            f"--etcd-cafile={PKI}/etcd/ca.crt",
            f"--etcd-certfile={PKI}/apiserver-etcd-client.crt",
            f"--etcd-keyfile={PKI}/apiserver-etcd-client.key",
            f"--kubelet-client-certificate={PKI}/apiserver-kubelet-client.crt",
            f"--kubelet-client-key={PKI}/apiserver-kubelet-client.key",
            "--kubelet-preferred-address-types=InternalIP",
            f"--service-cluster-ip-range={self._addresses.services}",
            f"--service-account-issuer={ISSUER}",
            f"--service-account-key-file={PKI}/sa.pub",
            f"--service-account-signing-key-file={PKI}/sa.key",
            # This feature requires a later etcd, and would fill the log.
            "--feature-gates=SizeBasedListCostEstimate=false",
        ]
        if self._encryption:
            command.append(f"--encryption-provider-config={self._encryption}")
        machine.keep_running("kube-apiserver", command)

    def _etcd(self) -> list[str]:
        return [
            "etcd",
            f"--data-dir={self._volume}",
            f"--listen-client-urls={ETCD_URL}",
            f"--advertise-client-urls={ETCD_URL}",
            f"--cert-file={PKI}/etcd/server.crt",
            f"--key-file={PKI}/etcd/server.key",
            f"--trusted-ca-file={PKI}/etcd/ca.crt",
            "--client-cert-auth",
        ]
