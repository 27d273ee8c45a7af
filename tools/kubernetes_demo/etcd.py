"""Runs etcd, and reads it behind the API server's back."""

import base64
from collections.abc import Sequence
from http.client import HTTPConnection

from kubernetes_demo.exchange import TIMEOUT_SECONDS, RequestError, exchange
from kubernetes_demo.installed import find_program
from local_federation import Federation, Server
from local_federation.ports import HOST


class Etcd:
    """One member, whose files are in the federation's folder."""

    def __init__(self, federation: Federation, *, name: str = "etcd", tls: Sequence[str] = ()) -> None:
        """With `tls`, which are etcd's options for its certificates, the member also listens at `tls_url`."""
        self._federation = federation
        self.database = federation.folder / name / "member/snap/db"
        self._port = federation.ports.reserve()
        self.url = f"http://{HOST}:{self._port}"
        self.tls_url = f"https://{HOST}:{federation.ports.reserve()}"
        client_urls = f"{self.url},{self.tls_url}" if tls else self.url
        peer_url = f"http://{HOST}:{federation.ports.reserve()}"
        self._member = [
            "--name=demo",
            f"--data-dir={federation.folder / name}",
            f"--initial-advertise-peer-urls={peer_url}",
            f"--initial-cluster=demo={peer_url}",
        ]
        command = [
            find_program("etcd"),
            *self._member,
            f"--listen-client-urls={client_urls}",
            f"--advertise-client-urls={self.url}",
            f"--listen-peer-urls={peer_url}",
            *tls,
        ]
        log = federation.folder / f"{name}.log"
        self._server = Server(command, log=log, environment=federation.programs.environment())

    def start(self) -> None:
        self._server.start(is_ready=self._is_ready)

    def kill(self) -> None:
        self._server.kill()

    def restore(self, snapshot: str) -> None:
        """Makes the member's files from a snapshot, before its first start."""
        self.control("snapshot", "restore", snapshot, *self._member)

    def control(self, *arguments: str, stdin: bytes = b"") -> bytes:
        """Runs etcdctl, and returns what it prints."""
        options = [f"--endpoints={self.url}", "--dial-timeout=60s", "--command-timeout=120s"]
        return self._federation.run(find_program("etcdctl"), *options, *arguments, stdin=stdin).stdout

    def values(self, folder: str) -> dict[str, bytes]:
        """Returns the stored bytes of every key below `folder`, by the rest of the key."""
        prefix = f"{folder}/".encode()
        # The character "0" follows "/", so the range ends behind the last key with the prefix.
        end = f"{folder}0".encode()
        body = {"key": base64.b64encode(prefix).decode(), "range_end": base64.b64encode(end).decode()}
        connection = HTTPConnection(HOST, self._port, timeout=TIMEOUT_SECONDS)
        pairs = exchange(connection, "/v3/kv/range", body=body, headers={}).get("kvs", [])
        return {
            base64.b64decode(pair["key"]).removeprefix(prefix).decode(): base64.b64decode(pair["value"])
            for pair in pairs
        }

    def _is_ready(self) -> bool:
        try:
            self.values("/registry")
        except RequestError:
            return False
        return True
