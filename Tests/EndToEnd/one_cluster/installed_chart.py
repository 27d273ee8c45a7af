"""Three nodes on three machines, installed and upgraded with the commands of the guides."""

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import yaml
from cluster_administrator import DOMAIN, NAMESPACE, Administrator, is_ready, node_pods
from page_blocks import Step, snippets, substituted

from local_clusters import ClusterPlan
from local_clusters.credentials import ISSUER
from local_federation import wait_for

REGIONS = {"eu-1": "eu-west", "eu-2": "eu-central", "eu-3": "eu-north"}
HOSTS = {node: f"claviger-{node}.{NAMESPACE}.svc" for node in REGIONS}
PLAN = ClusterPlan("main", tuple(REGIONS.values()))
KEY = "eu/acme/orders"

TOPOLOGY = """\
cluster: {name: shop}
trustDomain: keys.example
operators: [spiffe://keys.example/operator/ann]
regions:
  eu-west: {cloud: aws, jurisdictions: [EU]}
  eu-central: {cloud: gcp, jurisdictions: [EU]}
  eu-north: {cloud: azure, jurisdictions: [EU]}
placements:
  eu: {jurisdictions: [EU], maxStaleness: 10m}
nodes:
  - {name: eu-1, number: 1, region: eu-west, host: claviger-eu-1.keys.svc, listen: 0.0.0.0, httpPort: 7701}
  - {name: eu-2, number: 2, region: eu-central, host: claviger-eu-2.keys.svc, listen: 0.0.0.0, httpPort: 7701}
  - {name: eu-3, number: 3, region: eu-north, host: claviger-eu-3.keys.svc, listen: 0.0.0.0, httpPort: 7701}
"""


class InstalledChart:
    """The signer runs on the workstation, and the namespace admits only restricted pods."""

    def __init__(self, administrator: Administrator) -> None:
        self.administrator = administrator
        self.cluster = administrator.site.clusters[PLAN.name]
        self.machines = dict(zip(REGIONS, self.cluster.machines, strict=True))
        administrator.endpoints = [f"{host}:7201" for host in HOSTS.values()]
        administrator.site.up()
        self._prepare()
        self._install()
        self.wait_until_ready()
        administrator.allow("ann", "operator/ann", "use", "manage", "read")
        administrator.claviger("key", "create", KEY)

    def start_signer(self, authority: str) -> None:
        """Replaces the signer that runs."""
        options = [f"--ca={authority}", "--listen=0.0.0.0:7401", "--callers=callers.yaml", "--state=signer"]
        endpoints = [f"--endpoint={endpoint}" for endpoint in self.administrator.endpoints]
        self.administrator.site.workstation.keep_running("signer", ["claviger", "ca", "serve", *options, *endpoints])

    def upgrade(self, *, exit_code: int = 0) -> str:
        """Runs the guide's `helm upgrade` with the files as they are now, and returns what it printed."""
        [block] = snippets("kubernetes-upgrades.md", "2. Upgrade one cluster after another")
        command, _ = commands_of(block)
        ending = f" # exits with {exit_code}" if exit_code else ""
        return self.administrator.play_step(Step("", f"{command}{ending}\n"))

    @contextmanager
    def values(self) -> Iterator[dict[str, Any]]:
        """Lets the block change values.yaml."""
        values = yaml.safe_load(self.administrator.read("values.yaml"))
        yield values
        self.administrator.write("values.yaml", yaml.safe_dump(values))

    @contextmanager
    def restoring(self, name: str) -> Iterator[None]:
        """Puts a file back as it was before the block."""
        text = self.administrator.read(name)
        try:
            yield
        finally:
            self.administrator.write(name, text)

    def wait_until_ready(self) -> None:
        def ready_nodes() -> set[str]:
            return {node for node, pod in node_pods(self.cluster).items() if is_ready(pod)}

        wait_for("all pods are ready", lambda: ready_nodes() == set(REGIONS))
        self.administrator.wait_until_whole()

    def _prepare(self) -> None:
        """Provides what the guide requires."""
        administrator = self.administrator
        administrator.write("topology.yaml", TOPOLOGY)
        names: dict[str, list[object]] = {
            f"{NAMESPACE}/claviger-{node}": [{"name": f"region/{region}/node/{node}", "dns": [HOSTS[node]]}]
            for node, region in REGIONS.items()
        }
        names[f"{NAMESPACE}/claviger-upgrade"] = ["workload/upgrade/aws"]
        names[f"{NAMESPACE}/export-job-eu"] = ["workload/export"]
        accounts = {"issuer": ISSUER, "audience": "claviger-signer", "keys": "main.jwks", "names": names}
        administrator.write("callers.yaml", json.dumps({"clusters": {"main": {"serviceAccounts": accounts}}}))
        administrator.run(f"""
kubectl create namespace {NAMESPACE}
kubectl label namespace {NAMESPACE} pod-security.kubernetes.io/enforce=restricted
kubectl config set-context --current --namespace {NAMESPACE}
kubectl get --raw /openid/v1/jwks > main.jwks
claviger ca init --dir ca --trust-domain keys.example
claviger ca issue --ca ca --uri {DOMAIN}/operator/ann --out ann
cp ca/ca.pem ca.pem
export CLAVIGER_IDENTITY=$PWD/ann CLAVIGER_ENDPOINT={",".join(administrator.endpoints)}
""")
        self.start_signer("ca")

    def _install(self) -> None:
        administrator = self.administrator
        preparing, writing, installing = snippets("kubernetes-nodes.md", "Install with Helm")
        # The machines have the image already.
        administrator.run(substituted(preparing, {"skopeo copy": "# skopeo copy"}))
        administrator.run(writing)
        with self.values() as values:
            values["nodes"] = [{"name": node, "region": region} for node, region in REGIONS.items()]
            values["ports"] = {"http": 7701}
            # The nodes then learn of another authority in seconds.
            values["pods"] = {"nodes": {"args": ["--signer-interval=5"]}}
        install, *checks = commands_of(installing)
        administrator.run(install)
        for command in checks:
            administrator.play_step(Step("", f"{command}\n"), is_repeated=True)


def commands_of(block: str) -> list[str]:
    return re.split(r"(?<!\\)\n", block.strip())
