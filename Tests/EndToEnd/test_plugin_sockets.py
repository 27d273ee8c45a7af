"""A plugin with several sockets, a metrics port and a health port."""

import fcntl
import hashlib
import json
import os
import re
import shutil
import signal
import socket
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from plugin_probes import get, metric

from local_federation import ROOT, Federation, Result, Server, wait_for
from local_federation.waiting import PATIENCE_SECONDS

grpc = pytest.importorskip("grpc", reason="SKIPPED: there is no grpcio; make deps-interop")


class Site:
    """A plugin's file with the sockets `first` and `second`, whose keys have the same names and do not exist yet."""

    def __init__(self, federation: Federation, tenant: str) -> None:
        self.federation = federation
        self.tenant = tenant
        name = tenant.rpartition("/")[2]
        self.folder = federation.folder / name
        self.folder.mkdir()
        self.principal = f"spiffe://claviger.local/workload/{name}"
        self.issue(self.principal, self.folder / "identity")
        actions = ["encrypt", "decrypt", "describeKey"]
        federation.allow(placement="eu", tenant=name, actions=actions, principal=self.principal)
        self.metrics = federation.ports.reserve()
        self.health = federation.ports.reserve()
        self.sockets: list[dict[str, Any]] = [
            {"name": name, "socket": str(self.path(name)), "key": f"{tenant}/{name}"} for name in ("first", "second")
        ]
        self.configuration: dict[str, Any] = {
            "identity": str(self.folder / "identity"),
            "endpoints": list(federation.endpoints().values()),
            "statusRefresh": "100ms",
            "metricsAddress": f"127.0.0.1:{self.metrics}",
            "sockets": self.sockets,
        }
        self._file = self.folder / "plugin.yaml"
        program = str(federation.programs.folder / "claviger-kms-plugin")
        self.command = [program, "--config", str(self._file), f"--health-address=127.0.0.1:{self.health}"]
        log = federation.folder / f"{name}.log"
        self.server = Server(self.command, log=log, environment=federation.programs.environment())

    def issue(self, principal: str, folder: Path) -> None:
        self.federation.claviger("ca", "issue", "--ca", ".local/ca", "--uri", principal, "--out", str(folder))

    def path(self, name: str) -> Path:
        return self.folder / f"{name}.sock"

    def key(self, command: str, name: str) -> None:
        self.federation.claviger("key", command, f"{self.tenant}/{name}")

    def start(self) -> None:
        self._file.write_text(json.dumps(self.configuration), encoding="utf-8")
        self.server.start(is_ready=lambda: get(self.health, "/livez")[0] == 200)

    def run(self) -> Result:
        """Runs a plugin that must end by itself."""
        self._file.write_text(json.dumps(self.configuration), encoding="utf-8")
        return self.federation.run(*self.command, check=False)

    def await_state(self, name: str, state: str) -> None:
        wait_for(f"{name} is {state}", lambda: metric(self.metrics, "health", socket=name, state=state) == 1)

    def call(self, name: str, method: str, **fields: object) -> Any:
        sys.path.append(str(ROOT / "Sources/Agents/KubernetesKMS/Protos"))
        messages, services = grpc.protos_and_services("kmsv2.proto")
        with grpc.insecure_channel(f"unix://{self.path(name)}") as channel:
            request = getattr(messages, f"{method}Request")(**fields)
            return getattr(services.KeyManagementServiceStub(channel), method)(request, timeout=PATIENCE_SECONDS)


@pytest.fixture
def site(shared_federation, tenant) -> Iterator[Site]:
    site = Site(shared_federation, tenant)
    yield site
    site.server.kill()


def test_each_socket_follows_its_own_key(site: Site) -> None:
    site.key("create", "second")
    site.start()
    site.await_state("second", "ok")
    wrapped = site.call("second", "Encrypt", plaintext=b"seed")
    unwrap = {"ciphertext": wrapped.ciphertext, "key_id": wrapped.key_id}
    status, reason = get(site.health, "/readyz")
    assert (status, re.findall(r"^socket (\w+): the socket does not exist", reason, re.MULTILINE)) == (503, ["first"])
    assert [get(site.health, f"/healthz/{name}")[0] for name in ("first", "second", "third")] == [503, 200, 404]
    assert not site.path("first").exists()

    site.key("create", "first")
    site.await_state("first", "ok")
    assert get(site.health, "/readyz") == get(site.metrics, "/readyz") == (200, "ok\n")
    with pytest.raises(grpc.RpcError):
        site.call("first", "Decrypt", **unwrap)

    site.key("disable", "first")
    site.await_state("first", "unusable")
    assert get(site.health, "/healthz/first")[0] == get(site.health, "/readyz")[0] == 503
    assert get(site.health, "/livez")[0] == 200
    assert site.call("second", "Status").healthz == "ok"
    assert site.call("second", "Decrypt", **unwrap).plaintext == b"seed"
    public = get(site.health, "/readyz")[1] + get(site.metrics, "/metrics")[1]
    assert site.tenant.rpartition("/")[2] not in public

    site.server.send_signal(signal.SIGTERM)
    wait_for(
        "the sockets and ports are gone", lambda: not [*site.folder.glob("*.sock")] and not get(site.health, "/")[0]
    )
    assert "serving path=" + f"{site.path('second')} socket=second" in site.server.log.read_text(encoding="utf-8")


@pytest.mark.parametrize("blocks", [True, False])
def test_calls_go_on_while_nobody_reads_the_log(site: Site, tmp_path: Path, *, blocks: bool) -> None:
    site.key("create", "first")
    starter = f"import os, sys; os.set_blocking(2, {blocks}); os.execv(sys.argv[1], sys.argv[1:])"
    command = [sys.executable, "-c", starter, *site.command]
    site.server = Server(command, log=tmp_path / "pipe", environment=site.federation.programs.environment())
    os.mkfifo(site.server.log)
    with open(os.open(site.server.log, os.O_RDONLY | os.O_NONBLOCK), encoding="utf-8") as log:
        fcntl.fcntl(log, fcntl.F_SETPIPE_SZ, 4096)
        site.start()
        site.await_state("first", "ok")

        uids = [f"call-{number}" for number in range(100)]
        for uid in uids:
            site.call("first", "Encrypt", plaintext=b"seed", uid=uid)
        assert site.call("first", "Status").healthz == "ok"

        os.set_blocking(log.fileno(), True)
        site.server.send_signal(signal.SIGTERM)
        assert re.findall(r"call-\d+", log.read()) == uids


def test_a_socket_with_a_balance_spreads_its_calls(site: Site) -> None:
    site.sockets[0]["balance"] = "all"
    site.key("create", "first")
    site.start()
    site.await_state("first", "ok")
    for _ in range(40):
        site.call("first", "Encrypt", plaintext=b"seed")
    found = site.federation.claviger(
        "audit", "search", "eu", "--principal", site.principal, "--action", "encrypt", "--format", "json"
    )
    assert len({json.loads(line)["log"] for line in found.text.splitlines()}) == 3


def test_the_metrics_show_calls_versions_and_certificates(site: Site) -> None:
    site.key("create", "first")
    site.start()
    site.await_state("first", "ok")
    site.call("first", "Encrypt", plaintext=b"seed")
    for _ in range(2):
        with pytest.raises(grpc.RpcError):
            site.call("first", "Decrypt", ciphertext=b"noise", key_id="none")
    site.key("rotate", "first")
    wait_for("version 2 is in use", lambda: metric(site.metrics, "key_version", socket="first") == 2)
    key_id = site.call("first", "Status").key_id

    def first(name: str, **labels: str) -> float | None:
        return metric(site.metrics, name, socket="first", **labels)

    assert first("calls_total", method="Encrypt", result="ok") == first("calls_total", method="Status") == 1
    assert first("calls_total", method="Decrypt", result="invalidArgument") == 2
    assert first("calls_total") == first("call_duration_seconds_count") == 4
    assert metric(site.metrics, "calls_total", socket="second") == 0
    assert first("key_info", key_id_hash=f"sha256:{hashlib.sha256(key_id.encode()).hexdigest()}") == 1
    assert first("lost_versions_total") == 0
    assert round(((first("certificate_expiry_timestamp_seconds") or 0) - time.time()) / 86_400) == 365
    wait_for("all holders are counted", lambda: first("holders") == first("reachable_holders") == 3)
    assert get(site.health, "/metrics")[0] == 404

    text = get(site.metrics, "/metrics")[1]
    for file in ("plugin.yaml", "plugin-dashboard.json"):
        queries = (ROOT / "monitoring" / file).read_text(encoding="utf-8").replace('\\"', '"')
        assert [name for name in re.findall(r"(?:claviger|process)_\w+", queries) if f"\n{name}" not in text] == []
        pairs = re.findall(r'\b(state|method|result)!?=("\w+")', queries)
        assert pairs and [pair for pair in pairs if "=".join(pair) not in text] == []


def test_a_plugin_without_a_federation_is_alive_and_not_ready(site: Site) -> None:
    site.configuration["endpoints"] = [f"127.0.0.1:{site.federation.ports.reserve()}"]
    site.start()
    assert get(site.health, "/readyz")[0] == 503
    assert metric(site.metrics, "health", state="closed") == 2


def test_a_socket_can_have_an_identity_of_its_own(site: Site) -> None:
    site.key("create", "first")
    site.key("create", "second")
    site.sockets[0]["identity"] = str(site.folder / "stranger")
    site.issue(f"{site.principal}-stranger", site.folder / "stranger")
    site.start()
    site.await_state("second", "ok")
    refusal = re.compile("the key must not be used.*socket=first")
    wait_for("the stranger is refused", lambda: refusal.search(site.server.log.read_text(encoding="utf-8")))
    assert not site.path("first").exists()


def test_a_start_that_fails_names_the_cause_and_leaves_no_socket(site: Site) -> None:
    site.key("create", "first")
    (site.folder / "link").symlink_to(site.folder)
    (site.folder / "file").write_text("kept", encoding="utf-8")
    good = dict(site.sockets[1])
    with socket.socket(socket.AF_UNIX) as other:
        other.bind(str(site.folder / "taken"))
        other.listen()
        for change, code, message in [
            ({"socket": str(site.path("first"))}, 2, "sockets[1].socket: is also the path of the socket 'first'"),
            ({"socket": f"{site.folder}/link/first.sock"}, 1, "is also the socket 'first'"),
            ({"socket": f"{site.folder}/none/a.sock"}, 1, "socket 'second': cannot open the directory"),
            ({"socket": f"{site.folder}/file"}, 1, "file exists and is not a socket"),
            ({"socket": f"{site.folder}/taken"}, 1, "taken is in use by a running process"),
            ({"identity": f"{site.folder}/none"}, 1, f"socket 'second': {site.folder}/none/ca.pem"),
            ({"name": "first"}, 2, "sockets[1].name: 'first' is the name of an earlier socket"),
            ({"name": "A b"}, 2, "sockets[1].name: 'A b' is not a name"),
            ({"key": "eu/acme"}, 2, "sockets[1].key: 'eu/acme' is not a key's name"),
            ({"logLevel": "info"}, 2, "sockets[1].logLevel: unknown field"),
        ]:
            site.sockets[1] = good | change
            result = site.run()
            assert (result.code, message in result.stderr) == (code, True), result.stderr
            assert [*site.folder.glob("*.sock")] == []
    assert (site.folder / "file").read_text(encoding="utf-8") == "kept"

    site.sockets[1] = good
    whole = site.configuration
    taken = whole["endpoints"][0]
    for top, code, message in [
        ({"metricsAddress": taken}, 1, f"metricsAddress: cannot listen on {taken}: another program"),
        ({"metricsAddress": "7311"}, 2, "metricsAddress: '7311' is not host:port"),
        ({"key": "eu/acme/a"}, 2, "key: cannot stand beside 'sockets'"),
        ({"sockets": []}, 2, "a plugin serves 1 to 16 sockets"),
        ({"sockets": [good] * 17}, 2, "a plugin serves 1 to 16 sockets"),
    ]:
        site.configuration = whole | top
        result = site.run()
        assert (result.code, message in result.stderr) == (code, True), result.stderr
        assert [*site.folder.glob("*.sock")] == []


def test_a_socket_that_cannot_be_made_after_all_takes_the_others_along(site: Site) -> None:
    site.key("create", "first")
    (site.folder / "late").mkdir()
    site.sockets[1]["socket"] = str(site.folder / "late/second.sock")
    site.start()
    site.await_state("first", "ok")
    shutil.rmtree(site.folder / "late")
    site.key("create", "second")
    message = "socket 'second': cannot open the directory"
    wait_for("the plugin exits", lambda: message in site.server.log.read_text(encoding="utf-8"))
    assert not site.path("first").exists()
