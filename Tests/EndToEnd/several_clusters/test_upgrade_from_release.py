"""Three clusters with the chart and the image of 0.3 are upgraded to the values of the guide, under load."""

import itertools
import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from cluster_administrator import CHART, NAMESPACE, node_pods, push_image
from cluster_callers import Connection, no_failure, trusting
from four_clusters import NODES, PLANS, FourClusters
from releases import FOLDERS, released
from socket_callers import PluginCaller

from kubernetes_demo.exchange import RequestError, exchange
from local_federation import ROOT, Programs, wait_for

# Four clusters need the cores, and an API server gives its plugin only three seconds.
pytestmark = pytest.mark.timed

PORTS = {"peer": 30101, "api": 30201, "http": 30701}
PROBE_SECONDS = 5


def released_chart() -> bytes:
    """Returns the chart of 0.3 as a tar file, and skips the test without it."""
    done = subprocess.run(["git", "archive", FOLDERS["0.3"], CHART], cwd=ROOT, capture_output=True, check=False)
    if done.returncode != 0:
        pytest.skip("SKIPPED: git lacks the chart of 0.3; use a full clone, and make released")
    return done.stdout


def install_release(four: FourClusters, release: Programs, chart: bytes) -> None:
    """Installs as the manual of 0.3 says: with a signer on a machine, and a token and a passphrase for each node."""
    administrator, workstation = four.administrator, four.site.workstation
    claviger = str(release.folder / "claviger")
    push_image(four.site, release)
    (administrator.folder / "released").mkdir()
    workstation.run("tar", "--extract", "--directory=released", stdin=chart)
    workstation.keep_running("signer", [claviger, "ca", "serve", "--ca=ca", "--listen=0.0.0.0:7401"])
    for cloud, (node, region) in NODES.items():
        nodes = [{"name": node, "region": region}]
        values = {"signer": "admin:7401", "ports": PORTS, "service": {"type": "LoadBalancer"}, "nodes": nodes}
        administrator.write("released.yaml", json.dumps(values))
        # That chart cannot choose node ports, and no load balancer ever gets an address here.
        ports = json.dumps({"spec": {"ports": [{"port": port, "nodePort": port} for port in PORTS.values()]}})
        kubectl = f"kubectl --context {cloud} --namespace {NAMESPACE}"
        administrator.run(f"""
{claviger} node add {node} --region {region} --dns {node}.keys.example --ca ca --signer admin:7401 --out {node}.token
head -c 32 /dev/urandom | base64 > passphrase
{kubectl} create secret generic claviger-{node} --from-file token={node}.token --from-file passphrase
helm install claviger released/{CHART} --kube-context {cloud} --namespace {NAMESPACE} \\
    --values released.yaml --set-file topology=topology.yaml
{kubectl} patch service claviger-{node} --patch '{ports}'
""")
    options = ["--identity=ann", *(f"--endpoint={endpoint}" for endpoint in administrator.endpoints)]
    apply = [claviger, "topology", "apply", "topology.yaml", *options]
    wait_for("the topology is applied", lambda: workstation.run(*apply, check=False).code == 0)
    administrator.wait_until_whole()


class Voters:
    """Asks all nodes at once whether they serve, and remembers those that ever did not."""

    def __init__(self, four: FourClusters) -> None:
        self.were_down: set[str] = set()
        self._four = four
        self._tls = trusting(four.administrator.read("ann/ca.pem"))

    def check_majority(self) -> None:
        with ThreadPoolExecutor(len(NODES)) as threads:
            down = [cloud for cloud, serves in zip(NODES, threads.map(self._serves, NODES), strict=True) if not serves]
        self.were_down.update(down)
        assert len(down) < 2, f"the nodes in {down} are down"

    def _serves(self, cloud: str) -> bool:
        address = self._four.clouds[cloud].control_plane.address
        connection = Connection(self._four.site, address, PORTS["http"], self._tls, PROBE_SECONDS)
        try:
            exchange(connection, "/healthz/eu", body=None, headers={})
        except RequestError:
            return False
        return True


def versions(four: FourClusters) -> set[str]:
    return {node["version"] for node in four.administrator.json("federation", "status")["nodes"]}


def test_no_call_fails_and_never_two_voters_are_down(new_administrator):
    release, chart = released("0.3"), released_chart()
    four = FourClusters(new_administrator(*PLANS))
    administrator = four.administrator
    four.describe_federation()
    install_release(four, release, chart)
    assert versions(four) == {"0.3.0"}
    four.install_signer()
    four.start_shop()
    keys = {row["node"]: row["key"] for row in administrator.json("ca", "status")}

    voters = Voters(four)
    numbers = itertools.count()
    calls = {
        "voters": voters.check_majority,
        "Secrets": four.secrets.store_and_read,
        "readiness": four.secrets.check_readiness,
        "plugin": PluginCaller(four.site, four.shop.control_plane).encrypt_and_decrypt,
        "writes": lambda: administrator.claviger("key", "create", f"eu/acme/load-{next(numbers)}"),
    }
    with no_failure(calls):
        four.install_nodes()
        administrator.claviger("federation", "upgrade")

    assert voters.were_down == set(NODES), "the probes have missed a restart"
    assert versions(four) == {administrator.image.rpartition(":")[2]}
    for cluster in four.clouds.values():
        [pod] = node_pods(cluster).values()
        assert pod["spec"]["containers"][0]["image"] == administrator.image
    assert {row["node"]: row["key"] for row in administrator.json("ca", "status")} == keys
    four.restart_api_server()
    four.wait_until_secrets_are_readable()
