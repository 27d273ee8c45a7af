"""Three clusters with a node each, and a fourth that encrypts its Secrets. Each test leaves all four working."""

import base64
import itertools
import json
import time
from contextlib import ExitStack

import pytest
import yaml
from cluster_administrator import DOMAIN, NAMESPACE, create, is_ready, node_pods, node_runs, pods
from cluster_callers import Gateway, no_failure
from enrolling_pods import ask_as_account, ask_as_kubelet, sidecar_pod
from four_clusters import GUIDE, NODES, PLANS, FourClusters
from socket_callers import PluginCaller, SidecarCaller

from local_federation import wait_for

# Four clusters need the cores, and an API server gives its plugin only three seconds.
pytestmark = pytest.mark.timed

PLUGINS = "workload/kubernetes/shop"
# Longer than an API server believes the last status of its plugin.
OUTAGE_SECONDS = 30
IN_KEYS = f"--namespace={NAMESPACE}"


@pytest.fixture(scope="module")
def installed(new_administrator) -> FourClusters:
    four = FourClusters(new_administrator(*PLANS))
    four.describe_federation()
    four.install_signer()
    four.install_nodes()
    four.start_shop()
    four.secrets.store_and_read()
    return four


@pytest.fixture
def four(installed) -> FourClusters:
    """The clusters with power everywhere, even after a test that failed."""
    installed.site.up()
    installed.administrator.wait_until_whole()
    return installed


def requests_to_shop(four):
    plugin = PluginCaller(four.site, four.shop.control_plane)
    return {
        "Secrets": four.secrets.store_and_read,
        "readiness": four.secrets.check_readiness,
        "plugin": plugin.encrypt_and_decrypt,
    }


def test_the_guide_makes_one_federation_and_nothing_is_carried_by_hand(four):
    administrator = four.administrator
    nodes = administrator.json("federation", "status")["nodes"]
    assert {node["cloud"]: (node["node"], node["region"]) for node in nodes} == NODES
    assert {name: list(node_pods(cluster)) for name, cluster in four.clouds.items()} == {
        name: [node] for name, (node, _) in NODES.items()
    }
    assert four.plugin_name() == f"{DOMAIN}/{PLUGINS}/shop-1"

    # The administrator has never had the key of a node or a plugin, and a node's Secret has no token.
    keys = {str(file.relative_to(administrator.folder)) for file in administrator.folder.rglob("*key.pem")}
    assert keys == {"ca/ca-key.pem", "ann/key.pem"}
    for name, (node, _) in NODES.items():
        assert list(four.clouds[name].json("get", "secret", f"claviger-{node}", IN_KEYS)["data"]) == ["passphrase"]
    in_shop = [pod["metadata"]["name"] for pod in four.shop.json("get", "pods", "--all-namespaces")["items"]]
    assert set(in_shop) <= {"claviger-kms-plugin-shop-1"}

    name, password = next(iter(four.secrets.stored.items()))
    stored = four.stored_in_etcd(name)
    assert b"k8s:enc:kms:v2:claviger-eu-" in stored
    assert base64.b64decode(password) not in stored

    administrator.play(GUIDE, "Before maintenance", "If a pod gets no certificate")


def test_no_request_fails_while_a_cloud_loses_power_and_its_node_returns_by_itself(four):
    # This cloud has the leader, the signer, and the node that the plugin prefers.
    aws = four.clouds["aws"]
    wait_for("the preferred node leads", lambda: four.leader() == "eu-1")

    with no_failure(requests_to_shop(four)):
        time.sleep(2)
        aws.power_off()
        time.sleep(OUTAGE_SECONDS)
    assert four.administrator.findings("node")["eu-1"] == "failure"
    four.administrator.claviger("key", "rotate", "eu/acme/kubernetes")
    four.restart_api_server()
    four.wait_until_secrets_are_readable()
    four.shop.wait_until_ready()

    with no_failure(requests_to_shop(four)):
        aws.power_on()
        four.administrator.wait_until_whole()
        wait_for("the preferred node leads again", lambda: four.leader() == "eu-1")
    assert four.secrets.are_all_readable()


def test_everything_returns_unattended_after_all_four_lose_power(four):
    four.secrets.store_and_read()
    before = {name: node_runs(cluster) for name, cluster in four.clouds.items()}

    four.cut_all_power()

    four.wait_until_secrets_are_readable()
    four.administrator.wait_until_whole()
    four.site.up()
    four.secrets.store_and_read()
    for name, cluster in four.clouds.items():
        wait_for(
            f"the pod in {name} is ready again", lambda name=name, cluster=cluster: has_restarted(cluster, before[name])
        )
    # The pod of `helm test` has to enroll, so the signer is back too.
    four.administrator.run("helm test claviger --kube-context gcp --namespace keys --logs")


def has_restarted(cluster, former_runs) -> bool:
    return node_runs(cluster) != former_runs and all(map(is_ready, node_pods(cluster).values()))


class Tills:
    """Two pods with a sidecar in `gcp`. Each is under load from when it is ready until it is told to stop."""

    KEY = "eu/acme/events"

    def __init__(self, four: FourClusters, cleanup: ExitStack) -> None:
        self._four = four
        self._cluster = four.clouds["gcp"]
        self._cleanup = cleanup
        self._numbers = itertools.count(1)
        self.loads: dict[str, ExitStack] = {}
        administrator = four.administrator
        callers = yaml.safe_load(administrator.read("callers.yaml"))
        callers["clusters"]["gcp"]["serviceAccounts"]["names"]["keys/till"] = ["workload/till"]
        administrator.write("callers.yaml", yaml.safe_dump(callers))
        administrator.run("release_signer")
        administrator.allow("till", "workload/till", "generateDataKey", "decrypt")
        administrator.claviger("key", "create", self.KEY)
        self._cluster.kubectl("create", "serviceaccount", "till", IN_KEYS)
        self._start()
        self._start()

    def file(self, pod: str, name: str):
        uid = pods(self._cluster, "app=till")[pod]["metadata"]["uid"]
        folder = f"/var/lib/kubelet/pods/{uid}/volumes/kubernetes.io~empty-dir/state"
        return self._cluster.control_plane.path(f"{folder}/{name}")

    def replace_each(self) -> None:
        for pod in list(self.loads):
            self._start()
            self.loads.pop(pod).close()
            self._cluster.kubectl("delete", "pod", pod, IN_KEYS)

    def _start(self) -> None:
        pod = f"till-{next(self._numbers)}"
        create(self._cluster, sidecar_pod(self._four.administrator, pod))
        wait_for(f"{pod} is ready", lambda: is_ready(pods(self._cluster, "app=till")[pod]))
        caller = SidecarCaller(self._four.site, self.file(pod, "cache.sock"), self.KEY)
        self.loads[pod] = self._cleanup.enter_context(ExitStack())
        self.loads[pod].enter_context(no_failure({pod: caller.seal_and_open}))


def install_gateway(four) -> Gateway:
    administrator = four.administrator
    gateway = Gateway(administrator, four.clouds["gcp"])
    nodes = [f"{node}.keys.example:30701" for node, _ in NODES.values()]
    proxies = json.dumps([Gateway.values(nodes, "eu-central", replicas=2)])
    administrator.write("gcp.yaml", f"{administrator.read('gcp.yaml')}proxies: {proxies}\n")
    administrator.run("release_nodes")
    wait_for("the gateway serves", gateway.serves)
    return gateway


def restart_node(four, cloud):
    node, region = NODES[cloud]
    cluster = four.clouds[cloud]
    former_runs = node_runs(cluster)
    wait_for(
        f"the federation can spare {node}",
        lambda: four.administrator.claviger("doctor", f"--without={region}", check=False).code == 0,
    )
    cluster.kubectl("delete", "pod", f"claviger-{node}-0", IN_KEYS)
    wait_for(f"{node} is ready again", lambda: bool(node_pods(cluster)) and has_restarted(cluster, former_runs))
    four.administrator.wait_until_whole()


def restart_deployment(cluster, namespace, name):
    for action in (["restart"], ["status", "--timeout=5m"]):
        cluster.kubectl("rollout", *action, f"deployment/{name}", f"--namespace={namespace}")


def restart_plugin(four):
    machine = four.shop.control_plane
    manifest = machine.path("/etc/kubernetes/manifests/claviger-kms-plugin.yaml")
    text = manifest.read_text()

    def is_serving() -> bool:
        return any(machine.path("/run/claviger").glob("*.sock"))

    manifest.unlink()
    wait_for("the plugin has removed its socket", lambda: not is_serving())
    manifest.write_text(text)
    wait_for("the plugin has its socket again", is_serving)


def test_no_call_fails_while_the_authority_is_replaced_and_every_pod_restarts_in_turn(four):
    administrator = four.administrator
    gateway = install_gateway(four)
    plugin = PluginCaller(four.site, four.shop.control_plane)

    with ExitStack() as loads:
        loads.enter_context(
            no_failure({"gateway": gateway.encrypt_and_decrypt, "Secrets": four.secrets.store_and_read})
        )
        tills = Tills(four, loads)
        with no_failure({"plugin": plugin.encrypt_and_decrypt, "readiness": four.secrets.check_readiness}):
            administrator.play("guides/several-clusters-ca.md")

            bundles = [tills.file(pod, "identity/ca.pem") for pod in tills.loads]
            bundles.append(four.shop.control_plane.path("/etc/claviger/identity/ca.pem"))
            assert {bundle.read_text().strip() for bundle in bundles} == {administrator.read("ca-2/ca.pem").strip()}

            # Open connections would hide a caller that still trusts the former authority, so the nodes go first.
            for cloud in NODES:
                restart_node(four, cloud)
            restart_deployment(four.clouds["aws"], "signer", "claviger-signer")
            restart_deployment(four.clouds["gcp"], NAMESPACE, "claviger-proxy-eu")
            tills.replace_each()
        # Nobody can call a plugin while it restarts, but its API server goes on with the seed that it has.
        restart_plugin(four)
        with no_failure({"plugin": plugin.encrypt_and_decrypt}):
            time.sleep(2)


def test_a_blank_control_plane_machine_serves_without_a_person(four):
    four.secrets.store_and_read()

    discarded = four.shop.control_plane.name
    four.shop.replace_control_plane()

    four.wait_until_secrets_are_readable()
    # A cloud's controller does this. Otherwise the machine counts as ready for a while, and gets pods.
    four.shop.kubectl("delete", "node", discarded)
    four.shop.wait_until_ready()
    four.secrets.store_and_read()
    assert four.plugin_name() == f"{DOMAIN}/{PLUGINS}/{four.shop.control_plane.name}"
    assert four.shop.control_plane.run("sh", "-c", "command -v claviger", check=False).code != 0


def test_a_worker_and_foreign_accounts_do_not_get_the_name_of_the_plugin(four):
    worker = four.shop.add_machine("eu-west")
    four.site.up("shop")
    name = f"{PLUGINS}/{worker.name}"

    answers = {
        "proves no control-plane machine": ask_as_kubelet(four.administrator, four.shop, worker, name),
        "no key in the signer's file has signed the token": ask_as_account(four.administrator, four.shop, name),
        f"does not give {DOMAIN}/{name}": ask_as_account(four.administrator, four.clouds["gcp"], name),
    }

    for reason, (code, log) in answers.items():
        assert code == 1 and reason in log, log
