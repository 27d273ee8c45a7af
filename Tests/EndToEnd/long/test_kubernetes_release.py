"""The commands of the chart's hooks, with real nodes and a stand-in for the API server."""

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

import pytest
import yaml

from local_federation import ROOT, Federation, Result

NODES = ["eu-west", "eu-central", "eu-north"]
TOPOLOGY = (ROOT / "topology/three.yaml").read_text(encoding="utf-8").replace("host:", "listen: 0.0.0.0, host:")
BROKEN = "broken"


class Cluster:
    """The objects of the release `r`. A pod that is stopped comes back at once, with the wanted revision."""

    def __init__(self, federation: Federation) -> None:
        self.federation = federation
        self.wanted = "1"
        self.revisions = dict.fromkeys(NODES, "1")
        self.stops: list[tuple[str, str]] = []
        self.refusals = 0
        self.secrets: dict[str, Any] = {}
        self.claims: set[str] = set()

    def answer(self, method: str, target: str, body: Any) -> tuple[int, Any]:
        kind, *rest = target.partition("/namespaces/keys/")[2].split("/")
        if kind.startswith("secrets"):
            if body["metadata"]["name"] in self.secrets:
                return 409, {}
            if not kind.endswith("?dryRun=All"):
                self.secrets[body["metadata"]["name"]] = body
            return 201, {}
        if kind == "persistentvolumeclaims":
            return (200 if rest[0] in self.claims else 404), {}
        if kind == "statefulsets":
            return 200, {
                "metadata": {"generation": 1},
                "status": {"observedGeneration": 1, "updateRevision": self.wanted},
            }
        node = rest[0].removeprefix("r-").removesuffix("-0")
        if method == "GET":
            return 200, self.pod(node)
        if body.get("deleteOptions", body)["preconditions"]["uid"] != self.pod(node)["metadata"]["uid"]:
            return 409, {}
        if rest[1:] == ["eviction"] and self.refusals:
            self.refusals -= 1
            return 429, {"message": "the budget is used up"}
        self.replace(node, "evicted" if rest[1:] == ["eviction"] else "deleted")
        return 200, {}

    def replace(self, node: str, how: str) -> None:
        self.stops.append((node, how))
        if self.revisions[node] != BROKEN:
            self.federation.kill(node)
        self.revisions[node] = self.wanted
        if self.wanted != BROKEN:
            self.federation.start(node)

    def pod(self, node: str) -> Any:
        runs = self.revisions[node] != BROKEN
        ended = {"terminated": {"exitCode": 64, "reason": "Error", "message": "clavigerd: unknown option\n"}}
        nodes = yaml.safe_load((self.federation.folder / "topology.yaml").read_text(encoding="utf-8"))["nodes"]
        (port,) = (entry["metricsPort"] for entry in nodes if entry["name"] == node)
        return {
            "metadata": {
                "uid": str([stopped for stopped, _ in self.stops].count(node)),
                "labels": {"controller-revision-hash": self.revisions[node]},
            },
            "spec": {"containers": [{"name": "node", "ports": [{"name": "metrics", "containerPort": port}]}]},
            "status": {
                "podIP": "127.0.0.1",
                "conditions": [{"type": "Ready", "status": str(runs)}],
                "containerStatuses": [{"name": "node", "restartCount": 2, "state": {"running": {}} if runs else ended}],
            },
        }

    def run(self, command: str, *options: str, nodes: list[str] = NODES) -> Result:
        names = ["--kubeconfig=kubeconfig", "--namespace=keys", "--release=r", *(f"--node={node}" for node in nodes)]
        words = ["claviger", "kubernetes", "release", command, *names, *options]
        return self.federation.run(*words, check=False, seconds=240)

    def restart(self, *options: str, nodes: list[str] = NODES) -> Result:
        return self.run("restart", "--identity=hook", "--topology=topology.yaml", *options, nodes=nodes)


@contextmanager
def serving(federation: Federation) -> Iterator[Cluster]:
    cluster = Cluster(federation)

    class Handler(BaseHTTPRequestHandler):
        def respond(self) -> None:
            body = self.rfile.read(int(self.headers.get("content-length", "0")))
            code, answer = cluster.answer(self.command, self.path, json.loads(body or "{}"))
            text = json.dumps(answer).encode()
            self.send_response(code)
            self.send_header("content-length", str(len(text)))
            self.send_header("connection", "close")
            self.end_headers()
            self.wfile.write(text)

        do_GET = do_POST = do_DELETE = respond

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        kubeconfig = {
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c"}}],
            "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}],
        }
        (federation.folder / "kubeconfig").write_text(json.dumps(kubeconfig), encoding="utf-8")
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield cluster
        finally:
            server.shutdown()


@pytest.fixture
def machine(programs) -> Iterator[Federation]:
    """A folder and the programs, without any node."""
    with Federation(programs) as federation:
        yield federation


@pytest.fixture
def cluster(federation: Federation) -> Iterator[Cluster]:
    """The hook's identity is in no policy, so it has only readCluster."""
    name = f"spiffe://{federation.trust_domain}/workload/upgrade"
    federation.claviger("ca", "issue", "--ca=.local/ca", f"--uri={name}", "--out=hook")
    with serving(federation) as served:
        yield served


def test_a_broken_release_costs_one_node_and_the_next_one_mends_it(cluster: Cluster) -> None:
    assert (cluster.restart().code, cluster.stops) == (0, [])

    cluster.wanted = BROKEN
    result = cluster.restart()
    assert (result.code, cluster.stops) == (1, [("eu-west", "evicted")])
    assert "eu-west does not start: container node ended with 64 (Error): clavigerd: unknown option" in result.stderr

    cluster.wanted = "2"
    cluster.refusals = 1
    result = cluster.restart()
    assert result.code == 0, result.stderr
    assert cluster.stops[1:] == [("eu-west", "deleted"), ("eu-central", "evicted"), ("eu-north", "evicted")]
    assert "the budget is used up" in result.text


def test_no_node_restarts_while_one_in_another_cluster_is_down(cluster: Cluster) -> None:
    cluster.federation.kill("eu-north")
    cluster.wanted = "2"
    result = cluster.restart("--wait=10", nodes=["eu-west"])
    assert (result.code, cluster.stops) == (1, [])
    assert "eu lacks eu-north" in result.text + result.stderr


def test_a_passphrase_is_made_once_and_never_for_a_volume(machine: Federation) -> None:
    with serving(machine) as cluster:
        first = cluster.run("passphrases")
        made = {name: secret["stringData"]["passphrase"] for name, secret in cluster.secrets.items()}
        assert (first.code, len(set(made.values()))) == (0, 3)
        assert not any(passphrase in first.text + first.stderr for passphrase in made.values())

        cluster.claims = {f"data-r-{node}-0" for node in NODES}
        assert cluster.run("passphrases").code == 0
        del cluster.secrets["r-eu-north"], made["r-eu-north"]
        result = cluster.run("passphrases")
        assert (result.code, "the Secret r-eu-north is missing" in result.stderr) == (1, True)
        assert {name: secret["stringData"]["passphrase"] for name, secret in cluster.secrets.items()} == made


@pytest.mark.parametrize(
    ("topology", "seals", "words"),
    [
        (TOPOLOGY, "seals: {}", ""),
        (TOPOLOGY.replace("host:", "hots:"), "seals: {}", "hots"),
        (TOPOLOGY.replace("name: three", "name: tree"), "seals: {}", "changes the cluster of node eu-west"),
        (TOPOLOGY, "seals: {safe: {escrow: safe.pub}}", "the seals of node eu-west cannot be used"),
    ],
    ids=["right", "misspelt field", "misspelt cluster", "faulty seal"],
)
def test_the_check_reads_the_files_as_a_node_does(machine: Federation, topology: str, seals: str, words: str) -> None:
    for name, text in {"new.yaml": topology, "former.yaml": TOPOLOGY, "eu-west.seals.yaml": seals}.items():
        (machine.folder / name).write_text(text, encoding="utf-8")
    options = ["--topology=new.yaml", "--former-topology=former.yaml", "--seals=.", "--node=eu-west", "--api-port=7501"]
    result = machine.claviger("kubernetes", "release", "check", *options, check=False)
    assert (result.code, words in result.stderr) == (1 if words else 0, True), result.stderr
