"""Runs kube-apiserver with a KMS v2 plugin."""

import json
import secrets
import ssl
from collections.abc import Sequence
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any

from kubernetes_demo.exchange import TIMEOUT_SECONDS, RequestError, exchange
from kubernetes_demo.installed import find_program
from local_federation import Federation, Server
from local_federation.ports import HOST

PROVIDER = "claviger"


class APIServer:
    """An API server without nodes or controllers, whose files are in the federation's folder.

    The API servers of one federation share their keys and their token, and each needs a `name` of its own. A server
    either encrypts Secrets with the plugin at `plugin_socket`, or uses the EncryptionConfiguration in `encryption`.
    `hostname` requires root, and gives the server an identity of its own.
    """

    def __init__(
        self,
        federation: Federation,
        *,
        etcd_url: str,
        plugin_socket: Path | None = None,
        encryption: Path | None = None,
        name: str = "kube-apiserver",
        hostname: str | None = None,
        options: Sequence[str] = (),
    ) -> None:
        folder = federation.folder
        self._port = federation.ports.reserve()
        if plugin_socket is not None:
            # Without the provider `identity`, the API server can neither write nor read a Secret in the clear.
            providers = [kms_provider(plugin_socket)]
            encryption = write_encryption(folder / f"{name}.json", resources=["secrets"], providers=providers)
        self.url = f"https://{HOST}:{self._port}"
        self.authority = folder / "serving.crt"
        if not self.authority.exists():
            _make_credentials(federation)
        self.token = (folder / "tokens.csv").read_text(encoding="utf-8").partition(",")[0]
        self.kubeconfig = folder / f"{name}.kubeconfig"
        write_kubeconfig(self.kubeconfig, server=self.url, authority=self.authority, user={"token": self.token})
        self._tls = ssl.create_default_context(cafile=self.authority)
        command = [
            find_program("kube-apiserver"),
            f"--encryption-provider-config={encryption}",
            f"--etcd-servers={etcd_url}",
            f"--bind-address={HOST}",
            f"--advertise-address={HOST}",
            f"--secure-port={self._port}",
            f"--tls-cert-file={folder / 'serving.crt'}",
            f"--tls-private-key-file={folder / 'serving.key'}",
            f"--token-auth-file={folder / 'tokens.csv'}",
            "--authorization-mode=RBAC",
            # The API server requires the following options, although the demo has no pods and no Services.
            f"--service-account-issuer=https://{HOST}:{self._port}",
            f"--service-account-key-file={folder / 'accounts.key'}",
            f"--service-account-signing-key-file={folder / 'accounts.key'}",
            "--service-cluster-ip-range=10.96.0.0/24",
            # Kubernetes refuses a loopback address as the endpoint of its own Service.
            "--endpoint-reconciler-type=none",
            *options,
        ]
        if hostname is not None:
            command = ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', hostname, *command]
        log = folder / f"{name}.log"
        self._server = Server(command, log=log, environment=federation.programs.environment())

    def start(self) -> None:
        self._server.start(is_ready=self._is_ready)

    def kill(self) -> None:
        self._server.kill()

    def request(self, path: str, *, body: object = None, method: str | None = None) -> Any:
        connection = HTTPSConnection(HOST, self._port, timeout=TIMEOUT_SECONDS, context=self._tls)
        return exchange(connection, path, body=body, headers={"Authorization": f"Bearer {self.token}"}, method=method)

    def _is_ready(self) -> bool:
        try:
            self.request("/readyz")
        except RequestError:
            return False
        return True


def kms_provider(plugin_socket: Path) -> dict[str, object]:
    return {"kms": {"apiVersion": "v2", "name": PROVIDER, "endpoint": f"unix://{plugin_socket}", "timeout": "3s"}}


def write_encryption(file: Path, *, resources: Sequence[str], providers: Sequence[object]) -> Path:
    """Writes an EncryptionConfiguration, whose first provider encrypts. Returns `file`."""
    configuration = {
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "EncryptionConfiguration",
        "resources": [{"resources": list(resources), "providers": list(providers)}],
    }
    file.write_text(json.dumps(configuration), encoding="utf-8")
    return file


def write_kubeconfig(file: Path, *, server: str, authority: Path, user: object) -> Path:
    """Writes a kubeconfig with one context. Returns `file`."""
    configuration = {
        "current-context": "demo",
        "contexts": [{"name": "demo", "context": {"cluster": "demo", "user": "demo"}}],
        "clusters": [{"name": "demo", "cluster": {"server": server, "certificate-authority": str(authority)}}],
        "users": [{"name": "demo", "user": user}],
    }
    file.write_text(json.dumps(configuration), encoding="utf-8")
    return file


def _make_credentials(federation: Federation) -> None:
    tokens = f"{secrets.token_hex(16)},demo,demo,system:masters\n"
    (federation.folder / "tokens.csv").write_text(tokens, encoding="utf-8")
    for file in ("serving.key", "accounts.key"):
        federation.run("openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", file)
    names = ["-subj", "/CN=kube-apiserver", "-addext", f"subjectAltName=IP:{HOST},DNS:localhost"]
    federation.run("openssl", "req", "-x509", "-key", "serving.key", *names, "-out", "serving.crt")
