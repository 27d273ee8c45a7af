"""The image and the chart with the guide's values, in one real cluster. Each test leaves three nodes that serve."""

import json

import pytest
from cluster_administrator import CHART, DOMAIN, condition, create, is_ready, node_pods, node_runs, pods
from cluster_callers import Gateway
from installed_chart import HOSTS, KEY, REGIONS, TOPOLOGY
from page_blocks import Step

from local_clusters import BUSYBOX
from local_federation import wait_for

ENDED_BY_SIGTERM = 143


def test_a_drain_spares_the_quorum_while_a_node_is_cut_off(chart):
    administrator, cluster = chart.administrator, chart.cluster
    ciphertext = administrator.claviger("encrypt", KEY, stdin=b"hello").stdout

    def is_decrypted_by_third() -> bool:
        only = {"stdin": ciphertext, "check": False, "endpoint": f"{HOSTS['eu-3']}:7201"}
        return administrator.claviger("decrypt", "--only", **only).stdout == b"hello"

    wait_for("eu-3 has the key", is_decrypted_by_third)
    runs = node_runs(cluster)
    machine = chart.machines["eu-1"].name
    drain = ["drain", machine, "--pod-selector=app.kubernetes.io/name=clavigerd"]
    rule = ["FORWARD", "-p", "tcp", "-m", "multiport", "--ports", "7101", "-j", "DROP"]

    chart.machines["eu-3"].run("iptables", "--table=mangle", "--insert", *rule)
    try:
        wait_for("eu-3 is not ready", lambda: not is_ready(node_pods(cluster)["eu-3"]))
        wait_for(
            "the budget allows no eviction",
            lambda: cluster.json("get", "poddisruptionbudget", "claviger-nodes")["status"]["disruptionsAllowed"] == 0,
        )
        refused = cluster.kubectl(*drain, "--timeout=10s", check=False)

        assert refused.code != 0 and "disruption budget" in refused.stderr, refused
        assert node_runs(cluster) == runs
        administrator.claviger("key", "rotate", KEY)
        assert is_decrypted_by_third(), "a node that is not ready must stay reachable"
    finally:
        chart.machines["eu-3"].run("iptables", "--table=mangle", "--delete", *rule)
        cluster.kubectl("uncordon", machine)

    chart.wait_until_ready()
    cluster.kubectl(*drain, "--timeout=3m", "--dry-run=server")


def test_a_misspelt_topology_fails_the_upgrade_and_restarts_no_node(chart):
    runs = node_runs(chart.cluster)

    with chart.restoring("topology.yaml"):
        chart.administrator.write("topology.yaml", TOPOLOGY.replace("listen:", "lisen:"))
        chart.upgrade(exit_code=1)

    assert "lisen: unknown field" in chart.cluster.kubectl("logs", "job/claviger-check").text
    assert chart.cluster.json("get", "configmap", "claviger-topology")["data"] == {"topology.yaml": TOPOLOGY}
    assert node_runs(chart.cluster) == runs


@pytest.mark.parametrize("count", [1, 0])
def test_a_release_that_drops_working_nodes_is_refused(chart, count):
    runs = node_runs(chart.cluster)

    with chart.restoring("values.yaml"):
        with chart.values() as values:
            del values["nodes"][count:]
        printed = chart.upgrade(exit_code=1)

    assert "eu-2, eu-3, which the federation still has" in printed, printed
    assert node_runs(chart.cluster) == runs


def test_a_release_that_drops_a_member_without_a_pod_is_refused(chart):
    chart.cluster.kubectl("scale", "statefulset", "claviger-eu-3", "--replicas=0")
    try:
        wait_for("eu-3 has no pod", lambda: "eu-3" not in node_pods(chart.cluster))
        with chart.restoring("values.yaml"):
            with chart.values() as values:
                del values["nodes"][2]
            printed = chart.upgrade(exit_code=1)
    finally:
        chart.cluster.kubectl("scale", "statefulset", "claviger-eu-3", "--replicas=1")

    assert "lacks eu-3, which the federation still has" in printed, printed


def test_a_node_that_is_no_member_may_leave_if_the_federation_confirms_it(chart):
    administrator, cluster = chart.administrator, chart.cluster
    # A failed addition leaves such a StatefulSet behind.
    leftover = cluster.json("get", "statefulset", "claviger-eu-3")
    labels = leftover["metadata"]["labels"] | {"claviger/node": "eu-4"}
    leftover["metadata"] = {"name": "claviger-eu-4", "labels": labels}
    leftover["spec"]["replicas"] = 0
    leftover["spec"]["selector"]["matchLabels"]["claviger/node"] = "eu-4"
    leftover["spec"]["template"]["metadata"]["labels"]["claviger/node"] = "eu-4"
    administrator.write("leftover.json", json.dumps(leftover))
    administrator.run("kubectl create --filename leftover.json")
    try:
        confirmed = chart.upgrade()
        with chart.restoring("values.yaml"):
            with chart.values() as values:
                values["upgrade"]["name"] = f"{DOMAIN}/workload/unknown"
            unconfirmed = chart.upgrade(exit_code=1)
    finally:
        cluster.kubectl("delete", "statefulset", "claviger-eu-4")

    assert "drops no member" in confirmed
    assert "cannot be asked" in unconfirmed and "kubectl delete statefulset claviger-eu-4" in unconfirmed, unconfirmed


def test_an_upgrade_that_forgets_its_values_is_refused(chart):
    runs = node_runs(chart.cluster)
    upgrade = f"helm upgrade claviger {CHART} --set image.pullPolicy=Never"

    printed = chart.administrator.play_step(Step("", f"{upgrade} # exits with 1\n"))

    assert "add --values or --reuse-values" in printed
    assert node_runs(chart.cluster) == runs
    chart.administrator.run(f"{upgrade} --set upgrade.enabled=false --dry-run=server")


def test_a_node_changes_from_enrollment_to_a_secret_and_back(chart):
    administrator, cluster = chart.administrator, chart.cluster
    administrator.run(f"""
claviger ca issue --ca ca --uri {DOMAIN}/region/eu-west/node/eu-1 --dns {HOSTS["eu-1"]} --out own
kubectl create secret generic own --from-file own
""")

    with chart.restoring("values.yaml"):
        with chart.values() as values:
            values["nodes"][0]["identitySecret"] = "own"
        chart.upgrade()
    account = node_pods(cluster)["eu-1"]["spec"]["serviceAccountName"]
    chart.upgrade()

    assert [account, node_pods(cluster)["eu-1"]["spec"]["serviceAccountName"]] == ["default", "claviger-eu-1"]


def test_a_faulty_file_of_callers_fails_the_release_of_a_signer(chart):
    administrator = chart.administrator
    signer = {"enabled": True, "authoritySecret": "authority", "endpoints": administrator.endpoints}
    administrator.write("signer.yaml", json.dumps({"signerServer": signer}))
    administrator.run("kubectl create namespace signer")
    administrator.run("kubectl --namespace signer create secret generic authority --from-file ca")
    install = f"helm upgrade --install signer {CHART} --namespace signer --wait --values signer.yaml"
    install += " --set-file signerServer.callers=callers.yaml,signerServer.files."

    try:
        administrator.run(rf"{install}'main\.jwks'=main.jwks")
        printed = administrator.play_step(Step("", f"{install}other=main.jwks # exits with 1\n"))
        files = chart.cluster.json("get", "configmap", "signer-signer", "--namespace=signer")["data"]
    finally:
        administrator.run("helm uninstall signer --namespace signer --ignore-not-found")

    assert "main.jwks" in printed
    assert files.keys() == {"callers.yaml", "main.jwks"}


def test_a_release_whose_pods_do_not_start_fails_after_one_node_and_the_next_mends_it(chart):
    runs = node_runs(chart.cluster)

    with chart.restoring("values.yaml"):
        with chart.values() as values:
            values["pods"]["nodes"]["args"].append("--no-such-option")
        chart.upgrade(exit_code=1)
    log = chart.cluster.kubectl("logs", "job/claviger-upgrade", "--tail=-1").text
    untouched = {node: run for node, run in node_runs(chart.cluster).items() if run == runs[node]}
    encrypted = chart.administrator.claviger("encrypt", KEY, stdin=b"hello", check=False)
    chart.upgrade()

    assert "does not start" in log and "--no-such-option" in log, log
    assert len(untouched) == 2
    assert encrypted.code == 0, encrypted.stderr
    assert all(map(is_ready, node_pods(chart.cluster).values()))
    assert untouched.items() <= node_runs(chart.cluster).items()


def test_a_workload_with_a_priority_preempts_no_node(chart):
    cluster = chart.cluster
    runs = node_runs(cluster)
    cores = int(cluster.json("get", "node", cluster.control_plane.name)["status"]["allocatable"]["cpu"])
    # Each replica would fit on a machine only without its node.
    container = {"name": "reports", "image": BUSYBOX, "resources": {"requests": {"cpu": f"{cores * 1000 - 500}m"}}}
    labels = {"app": "reports"}
    template = {"metadata": {"labels": labels}, "spec": {"priorityClassName": "normal", "containers": [container]}}
    specification = {"replicas": 3, "selector": {"matchLabels": labels}, "template": template}
    metadata = {"name": "reports", "namespace": "default"}

    def judged_replicas():
        replicas = list(pods(cluster, "app=reports", namespace="default").values())
        return len(replicas) == 3 and all(condition(pod, "PodScheduled") for pod in replicas) and replicas

    cluster.kubectl("create", "priorityclass", "normal", "--value=1")
    create(cluster, {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": specification})
    try:
        replicas = wait_for("the scheduler has judged every replica", judged_replicas)
    finally:
        cluster.kubectl("delete", "deployment", "reports", "--namespace=default")

    assert [condition(pod, "PodScheduled").get("reason") for pod in replicas] == ["Unschedulable"] * 3
    assert [pod["status"].get("nominatedNodeName") for pod in replicas] == [None] * 3
    assert node_runs(cluster) == runs


def test_a_tls_secret_is_the_identity_of_a_node(chart):
    administrator, cluster = chart.administrator, chart.cluster
    node = {"name": "eu-1", "region": "eu-west", "identitySecret": "issued"}
    administrator.write("other.yaml", json.dumps({"nodes": [node], "resources": {"requests": {"cpu": "100m"}}}))
    administrator.write("other-topology.yaml", TOPOLOGY.replace("claviger-", "other-").replace("shop", "other"))

    try:
        administrator.run(f"""
claviger ca issue --ca ca --uri {DOMAIN}/region/eu-west/node/eu-1 --out issued
kubectl create secret generic issued --type kubernetes.io/tls \\
    --from-file tls.crt=issued/cert.pem --from-file tls.key=issued/key.pem --from-file ca.crt=issued/ca.pem
kubectl create secret generic other-eu-1 --from-literal passphrase=$(head -c 32 /dev/urandom | base64)
helm install other {CHART} --values other.yaml --set-file topology=other-topology.yaml
""")
        wait_for("the node runs", lambda: "node started" in cluster.kubectl("logs", "other-eu-1-0", check=False).text)
    finally:
        administrator.run("helm uninstall other --ignore-not-found")


def test_a_job_enrolls_and_ends_on_sigterm_as_process_1(chart):
    administrator, cluster = chart.administrator, chart.cluster
    administrator.allow("export", "workload/export", "readAudit")
    export = {"enabled": True, "follow": True, "args": ["--jurisdiction=EU", "--file=/var/lib/claviger/export.jsonl"]}
    job = {"placement": "eu", "identityName": f"{DOMAIN}/workload/export", "endpoints": administrator.endpoints}
    only_the_job = {"nodes": [], "proxies": [], "jobs": [job | {"auditExport": export}]}
    administrator.write("export.yaml", json.dumps(only_the_job))

    def has_exported() -> bool:
        files = (file for machine in cluster.machines for file in machine.disk.glob("lib/volumes/*/export.jsonl"))
        return any(file.stat().st_size for file in files)

    def exit_codes():
        status = cluster.json("get", "pod", name)["status"]
        containers = status["initContainerStatuses"] + status["containerStatuses"]
        endings = {container["name"]: container["state"].get("terminated") for container in containers}
        return all(endings.values()) and {container: ending["exitCode"] for container, ending in endings.items()}

    try:
        files = "--values values.yaml --values export.yaml --set-file enrollment.authorities=ca.pem"
        administrator.run(f"helm install export {CHART} {files} --wait")
        wait_for("the job has exported records", has_exported)
        [name] = pods(cluster, "app.kubernetes.io/instance=export")
        # The finalizer keeps the pod's last status.
        cluster.kubectl("patch", "pod", name, '--patch={"metadata": {"finalizers": ["claviger.example/test"]}}')
    finally:
        administrator.run("helm uninstall export --ignore-not-found")
    codes = wait_for("the containers have ended", exit_codes)
    cluster.kubectl("patch", "pod", name, "--type=merge", '--patch={"metadata": {"finalizers": null}}')

    assert codes.keys() == {"enroll", "renew", "audit-export"}
    assert set(codes.values()) <= {0, ENDED_BY_SIGTERM}, codes


def test_a_gateway_follows_a_new_authority_through_a_restart_of_all_nodes(chart):
    administrator, cluster = chart.administrator, chart.cluster
    gateway = Gateway(administrator, cluster)
    with chart.values() as values:
        values["proxies"] = [Gateway.values([f"{host}:7701" for host in HOSTS.values()], "eu-west", replicas=1)]
    chart.upgrade()
    wait_for("the gateway serves", gateway.serves)

    def gateway_runs():
        found = pods(cluster, "app.kubernetes.io/name=claviger-proxy").values()
        return [pod["status"]["containerStatuses"][0]["containerID"] for pod in found]

    def certificates():
        return administrator.json("ca", "status")

    gateways, runs, former = gateway_runs(), node_runs(cluster), certificates()[0]["issuer"]
    administrator.run("""
claviger ca init --dir ca-2 --trust-domain keys.example
claviger ca trust --ca ca-2 --add ca/ca.pem
claviger ca trust --ca ca --add ca-2/ca.pem
claviger ca trust --identity ann --add ca-2/ca.pem
cp ann/ca.pem ca.pem
""")
    wait_for("all nodes trust both", lambda: [len(row["trusts"]) for row in certificates()] == [2] * len(REGIONS))
    chart.start_signer("ca-2")
    wait_for("all nodes have renewed", lambda: all(row["issuer"] not in (None, former) for row in certificates()))
    # Any change of the topology's text makes the hook restart the nodes, which ends the gateway's connections.
    administrator.write("topology.yaml", f"{TOPOLOGY}# changed\n")
    chart.upgrade()

    assert set(node_runs(cluster).values()).isdisjoint(runs.values())
    assert all(map(is_ready, node_pods(cluster).values()))
    wait_for("the gateway serves again", gateway.serves)
    assert gateway_runs() == gateways


def test_the_doctor_notices_a_lost_audit_volume(chart):
    """The warning stays, so this test comes last."""
    administrator, cluster = chart.administrator, chart.cluster
    administrator.claviger("encrypt", KEY, "--only", stdin=b"hello", endpoint=f"{HOSTS['eu-3']}:7201")
    wait_for("the logs are intact", lambda: administrator.claviger("audit", "verify", "eu", check=False).code == 0)
    assert administrator.findings("audit")["eu-3"] in ("ok", "note")

    cluster.kubectl("delete", "persistentvolumeclaim", "audit-claviger-eu-3-0", "--wait=false")
    cluster.kubectl("delete", "pod", "claviger-eu-3-0")
    chart.wait_until_ready()

    wait_for("the doctor warns", lambda: administrator.findings("audit").get("eu-3") == "warning")
    strict = administrator.claviger("doctor", "--strict", check=False)
    assert strict.code == 1 and "the audit log was lost" in strict.text, strict.text
