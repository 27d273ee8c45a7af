"""Three API servers with keys in two jurisdictions, set up by `claviger kubernetes setup`, while a cloud is lost."""

import itertools
import os
import re
import secrets
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from typing import Any

from control_plane import Machine
from plugin_probes import get, metric

from kubernetes_demo.etcd import Etcd
from kubernetes_demo.exchange import RequestError
from local_federation import Federation, wait_for

CLOUDS = ["aws", "gcp", "azure"]
SIDES = ["eu", "us"]
KEYS = {"secrets": "eu/acme/kubernetes", "configmaps": "us/acme/kubernetes"}
PATH = "/api/v1/namespaces/default"
# The plugins prefer the cloud that is lost, it has the leaders, and its nodes are their first endpoints.
LOST = ["eu-aws", "us-aws"]


def topology() -> str:
    places = [(f"{side}-{cloud}", side, cloud) for cloud in CLOUDS for side in SIDES]
    ports = "host: 127.0.0.1, peerPort: 1, apiPort: 1, metricsPort: 1"
    rules = "replicas: 3, survive: cloud, maxStaleness: 15s"
    lines = [
        "cluster: {name: clouds}",
        "trustDomain: claviger.local",
        "operators: [spiffe://claviger.local/operator/admin]",
        "directory: {voters: [eu-aws, us-gcp, eu-azure]}",
        "regions:",
        *(f"  {name}: {{cloud: {cloud}, jurisdictions: [{side.upper()}]}}" for name, side, cloud in places),
        "nodes:",
        *(f"  - {{name: {name}, number: {n}, region: {name}, {ports}}}" for n, (name, _, _) in enumerate(places, 1)),
        "placements:",
        *(f"  {side}: {{jurisdictions: [{side.upper()}], leaderPreference: [{side}-aws], {rules}}}" for side in SIDES),
    ]
    return "\n".join(lines) + "\n"


class Traffic:
    """Writes through each API server and reads through the next. No request is retried."""

    def __init__(self, machines: list[Machine]) -> None:
        self.failures: list[str] = []
        self.request_count = 0
        self.written: dict[str, object] = {}
        self._machines = list(machines)
        self._lock = threading.Lock()

    def request(self, machine: Machine, path: str, body: object = None) -> Any:
        self.request_count += 1
        try:
            return machine.api_server.request(path, body=body)
        except RequestError as error:
            self.failures.append(str(error))
            return {}

    def round(self) -> None:
        with self._lock:
            for writer, reader in itertools.pairwise([*self._machines, self._machines[0]]):
                for resource in KEYS:
                    name = f"object-{secrets.token_hex(6)}"
                    data = {"value": secrets.token_hex(16)}
                    self.request(writer, f"{PATH}/{resource}", {"metadata": {"name": name}, "data": data})
                    self.written[f"{resource}/{name}"] = data
                    if self.request(reader, f"{PATH}/{resource}/{name}").get("data") != data:
                        self.failures.append(f"{resource}/{name} was not read back")
                self.request(writer, "/readyz")

    @contextmanager
    def flowing(self) -> Iterator[None]:
        stop = threading.Event()

        def work() -> None:
            while not stop.wait(0.5):
                self.round()

        with ThreadPoolExecutor(max_workers=1) as executor:
            worker = executor.submit(work)
            try:
                yield
            finally:
                stop.set()
            worker.result()

    @contextmanager
    def avoiding(self, machine: Machine) -> Iterator[None]:
        """Takes an API server out of service, as a load balancer does before its restart."""
        with self._lock:
            self._machines.remove(machine)
        yield
        with self._lock:
            self._machines.append(machine)

    def check_all_objects(self, machine: Machine) -> None:
        with self._lock:
            lists = {resource: self.request(machine, f"{PATH}/{resource}").get("items", []) for resource in KEYS}
            found = {f"{kind}/{item['metadata']['name']}": item["data"] for kind in KEYS for item in lists[kind]}
            assert found == self.written


def set_up(federation: Federation, etcd: Etcd, cleanup: ExitStack) -> list[Machine]:
    """Follows the printed steps in their order."""
    options = ["prod", "--topology=topology.yaml", "--image=registry.example/claviger:0.4.0"]
    options += [f"--key={key}={resource}" for resource, key in KEYS.items()]
    options += [f"--region={region}" for region in LOST] + [f"--api-server-uid={os.getuid()}"]
    machines = [Machine(federation, f"kube-{number}", options=options, cleanup=cleanup) for number in (1, 2, 3)]
    variables = {"CA": ".local/ca", "ETCD": etcd.url}
    for name in [step["id"] for step in machines[0].report["steps"]]:
        is_once = machines[0].step(name)["place"] == "operator"
        for machine in machines[:1] if is_once else machines:
            step = machine.step(name)
            if name == "rewrite":
                # API servers on a loopback address cannot announce themselves in the Service `kubernetes`.
                step["commands"][0] += "".join(f" --api-server {each.api_server.url}" for each in machines)
            machine.follow(step, variables=variables)
            if name == "plugin":
                machine.start_pod()
            if step["flags"]:
                machine.start_api_server(step, etcd_url=etcd.url)
                variables["KUBECONFIG"] = str(machine.api_server.kubeconfig)
    return machines


def total(machines: list[Machine], name: str, **labels: str) -> list[float | None]:
    return [metric(machine.metrics_port, name, **labels) for machine in machines]


def writes_with_current_keys(machine: Machine) -> bool:
    """Whether the API server has written with the key_id that each socket of its plugin has now."""
    current = re.findall(r'key_id_hash="([^"]+)"', get(machine.metrics_port, "/metrics")[1])
    lines = machine.api_server.request("/metrics").decode().splitlines()
    writes = "".join(line for line in lines if "key_id_hash_total" in line and "to_storage" in line)
    return len(current) == len(KEYS) and all(key_hash in writes for key_hash in current)


def test_no_request_fails_while_a_cloud_is_lost(start_federation, tmp_path, request) -> None:
    (tmp_path / "clouds.yaml").write_text(topology(), encoding="utf-8")
    federation = start_federation(tmp_path / "clouds.yaml")
    cleanup = ExitStack()
    request.addfinalizer(cleanup.close)
    for side in SIDES:
        federation.allow(placement=side, tenant="acme", actions=["manage", "read"])
    etcd = Etcd(federation)
    cleanup.callback(etcd.kill)
    etcd.start()
    machines = set_up(federation, etcd, cleanup)
    first, second, third = machines
    providers = {provider["resources"][0]: provider for provider in first.report["providers"]}
    # The API server checks the pod as it would check the kubelet's mirror of it.
    mirror = first.pod | {"spec": first.pod["spec"] | {"nodeName": "kube-1"}}
    mirror["metadata"] = mirror["metadata"] | {"annotations": {"kubernetes.io/config.mirror": "1"}}
    first.api_server.request("/api/v1/namespaces/kube-system/pods?dryRun=All&fieldValidation=Strict", body=mirror)

    traffic = Traffic(machines)
    traffic.round()
    with traffic.flowing():
        federation.kill(*LOST)
        wait_for("each socket has lost a holder", lambda: total(machines, "reachable_holders") == [4, 4, 4])
        assert total(machines, "holders") == [6, 6, 6]
        wait_for("each plugin has failed over", lambda: all(total(machines, "failovers_total")))

        for key in KEYS.values():
            federation.claviger("key", "rotate", key)
        # A machine that starts again has no seed in its memory, and its plugin knows only its endpoints.
        with traffic.avoiding(third):
            third.api_server.kill()
            third.plugin.kill()
            third.plugin.start(is_ready=third.passes_probes)
            third.api_server.start()
        traffic.check_all_objects(third)
        wait_for("each socket uses version 2", lambda: total(machines, "key_version") == [4, 4, 4])
        wait_for("each API server writes with version 2", lambda: all(map(writes_with_current_keys, machines)))
        traffic.round()

        with traffic.avoiding(second):
            second.api_server.kill()
            second.api_server.start()
        for machine in machines:
            traffic.check_all_objects(machine)

    print(f"{len(traffic.failures)} of {traffic.request_count} requests failed")
    assert traffic.failures == []
    # An API server retries some calls by itself, which would hide a refusal from its clients.
    for machine in machines:
        assert " refused " not in machine.plugin.log.read_text(encoding="utf-8")
    assert all(total(machines, "calls_total", method="Decrypt", result="ok"))
    assert [federation.states()[node] for node in LOST] == ["dead", "dead"]
    for key in KEYS.values():
        assert "prod" in federation.claviger("key", "usage", key).text
    for resource, provider in providers.items():
        assert provider["key"] == KEYS[resource]
        values = etcd.values(f"/registry/{resource}/default").values()
        assert values and all(value.startswith(f"k8s:enc:kms:v2:{provider['provider']}:".encode()) for value in values)
