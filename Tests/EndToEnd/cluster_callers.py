"""Callers of what runs in real clusters. Each sends a request once, so that every failure shows."""

import base64
import re
import secrets
import ssl
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from http.client import HTTPSConnection
from typing import Any

from cluster_administrator import NAMESPACE, Administrator

from kubernetes_demo.exchange import TIMEOUT_SECONDS, RequestError, exchange
from local_clusters import Cluster, Site
from local_clusters.layout import API_PORT

_PAUSE_SECONDS = 0.25
_SECRETS = "/api/v1/namespaces/default/secrets"


class Connection(HTTPSConnection):
    """An HTTPS connection from the site's workstation."""

    def __init__(self, site: Site, host: str, port: int, tls: ssl.SSLContext, seconds: float = TIMEOUT_SECONDS) -> None:
        super().__init__(host, port, context=tls)
        self._open = lambda: tls.wrap_socket(site.workstation.connect((host, port), seconds))

    def connect(self) -> None:
        self.sock = self._open()


def trusting(authorities: str) -> ssl.SSLContext:
    """Accepts any name from the authorities in this PEM text, because the callers here connect to addresses."""
    tls = ssl.create_default_context(cadata=authorities)
    tls.check_hostname = False
    return tls


class Secrets:
    """Stores Secrets through a cluster's API server, and remembers those that it has acknowledged."""

    def __init__(self, site: Site, cluster: Cluster) -> None:
        self.stored: dict[str, str] = {}
        self._site = site
        self._address = cluster.addresses.control_plane
        account = cluster.administrator
        file = site.folder / f"{cluster.name}-administrator.pem"
        file.write_bytes(account.certificate + account.key)
        self._tls = trusting(account.authority.decode())
        self._tls.load_cert_chain(file)

    def store_and_read(self) -> None:
        name, password = f"secret-{secrets.token_hex(6)}", _encoded(f"password-{secrets.token_hex(16)}")
        self._request(_SECRETS, {"metadata": {"name": name}, "data": {"password": password}})
        self.stored[name] = password
        assert self._request(f"{_SECRETS}/{name}")["data"] == {"password": password}

    def check_readiness(self) -> None:
        """The API server asks its plugin for this."""
        self._request("/readyz")

    def are_all_readable(self) -> bool:
        try:
            listed = {item["metadata"]["name"]: item["data"]["password"] for item in self._request(_SECRETS)["items"]}
        except RequestError:
            return False
        return self.stored.items() <= listed.items()

    def _request(self, path: str, body: object = None) -> Any:
        return exchange(Connection(self._site, self._address, API_PORT, self._tls), path, body=body, headers={})


class Gateway:
    """A client of the Vault API at the gateway of the release `claviger`, with the key `eu/acme/cards`."""

    def __init__(self, administrator: Administrator, cluster: Cluster) -> None:
        """Makes the key, the client's token and the gateway's certificate. The caller installs the gateway."""
        self._site = administrator.site
        self._cluster = cluster
        self._address = ""
        administrator.allow("cards", "tenant/acme/user/till", "use")
        administrator.claviger("key", "create", "eu/acme/cards")
        script = administrator.claviger("credential", "create", "eu/acme", "till", "--vault").text
        [self._token] = re.findall(r"VAULT_TOKEN='?([^'\s]+)", script)
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "gateway.key"]
        self._site.workstation.run("openssl", "req", "-x509", *key, "-subj", "/CN=gateway", "-out", "gateway.pem")
        files = ["--cert=gateway.pem", "--key=gateway.key"]
        cluster.kubectl("create", "secret", "tls", "kms-tls", f"--namespace={NAMESPACE}", *files)
        self._tls = trusting(administrator.read("gateway.pem"))

    @staticmethod
    def values(nodes: list[str], region: str, replicas: int) -> dict[str, object]:
        """Returns its entry under `proxies`."""
        files = {"caConfigMap": "claviger-authorities", "certificateSecret": "kms-tls"}
        return {
            "placement": "eu",
            "nodes": nodes,
            "regions": [region],
            "jurisdictions": ["EU"],
            "replicas": replicas,
            **files,
        }

    def encrypt_and_decrypt(self) -> None:
        plaintext = _encoded(secrets.token_hex(8))
        ciphertext = self._request("encrypt", plaintext=plaintext)["ciphertext"]
        assert self._request("decrypt", ciphertext=ciphertext)["plaintext"] == plaintext

    def serves(self) -> bool:
        try:
            self.encrypt_and_decrypt()
        except RequestError:
            return False
        return True

    def _request(self, operation: str, **body: str) -> Any:
        if not self._address:
            service = self._cluster.json("get", "service", "claviger-proxy-eu", f"--namespace={NAMESPACE}")
            self._address = service["spec"]["clusterIP"]
        connection = Connection(self._site, self._address, 443, self._tls)
        headers = {"X-Vault-Token": self._token}
        return exchange(connection, f"/v1/transit/{operation}/cards", body=body, headers=headers)["data"]


@dataclass
class Tally:
    calls: int = 0
    failures: list[str] = field(default_factory=list)

    @property
    def is_flawless(self) -> bool:
        return self.calls > 0 and not self.failures

    def __str__(self) -> str:
        return "\n".join([f"{len(self.failures)} of {self.calls} calls failed", *self.failures[:10]])


@contextmanager
def load(calls: Mapping[str, Callable[[], object]]) -> Iterator[dict[str, Tally]]:
    """Repeats each call in a thread of its own until the block ends. A call fails by raising anything."""
    tallies = {name: Tally() for name in calls}
    stop = threading.Event()

    def repeat(call: Callable[[], object], tally: Tally) -> None:
        while not stop.is_set():
            tally.calls += 1
            try:
                call()
            except Exception as error:
                tally.failures.append(f"{time.strftime('%H:%M:%S', time.gmtime())} {error!r}")
            stop.wait(_PAUSE_SECONDS)

    threads = [threading.Thread(target=repeat, args=(calls[name], tallies[name]), daemon=True) for name in calls]
    for thread in threads:
        thread.start()
    try:
        yield tallies
    finally:
        stop.set()
    # After an error nobody waits for a request that hangs.
    for thread in threads:
        thread.join()


@contextmanager
def no_failure(calls: Mapping[str, Callable[[], object]]) -> Iterator[None]:
    """As `load`, but asserts that every call has succeeded."""
    with load(calls) as tallies:
        yield
    flawed = [f"{name}: {tally}" for name, tally in tallies.items() if not tally.is_flawless]
    assert not flawed, "\n".join(flawed)


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()
