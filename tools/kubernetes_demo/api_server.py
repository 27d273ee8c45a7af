"""Runs kube-apiserver with a KMS v2 plugin."""

import json
import secrets
import ssl
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any

from kubernetes_demo.exchange import TIMEOUT_SECONDS, RequestError, exchange
from kubernetes_demo.installed import find_program
from local_federation import Federation, Server
from local_federation.ports import HOST

PROVIDER = "claviger"


class APIServer:
    """An API server without nodes or controllers, whose files are in the federation's folder."""

    def __init__(self, federation: Federation, *, etcd_url: str, plugin_socket: Path) -> None:
        folder = federation.folder
        self._port = federation.ports.reserve()
        self._token = secrets.token_hex(16)
        (folder / "tokens.csv").write_text(f"{self._token},demo,demo,system:masters\n", encoding="utf-8")
        (folder / "encryption.json").write_text(json.dumps(_encryption(plugin_socket)), encoding="utf-8")
        _make_keys(federation)
        self._tls = ssl.create_default_context(cafile=folder / "serving.crt")
        command = [
            find_program("kube-apiserver"),
            f"--encryption-provider-config={folder / 'encryption.json'}",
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
        ]
        log = folder / "kube-apiserver.log"
        self._server = Server(command, log=log, environment=federation.programs.environment())

    def start(self) -> None:
        self._server.start(is_ready=self._is_ready)

    def kill(self) -> None:
        self._server.kill()

    def request(self, path: str, *, body: object = None) -> Any:
        connection = HTTPSConnection(HOST, self._port, timeout=TIMEOUT_SECONDS, context=self._tls)
        return exchange(connection, path, body=body, headers={"Authorization": f"Bearer {self._token}"})

    def _is_ready(self) -> bool:
        try:
            self.request("/readyz")
        except RequestError:
            return False
        return True


def _encryption(plugin_socket: Path) -> dict[str, object]:
    """Has no `identity` provider, so the API server can neither write nor read a Secret in the clear."""
    kms = {"apiVersion": "v2", "name": PROVIDER, "endpoint": f"unix://{plugin_socket}", "timeout": "3s"}
    return {
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": [{"kms": kms}]}],
    }


def _make_keys(federation: Federation) -> None:
    for file in ("serving.key", "accounts.key"):
        federation.run("openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", file)
    names = ["-subj", "/CN=kube-apiserver", "-addext", f"subjectAltName=IP:{HOST}"]
    federation.run("openssl", "req", "-x509", "-key", "serving.key", *names, "-out", "serving.crt")
