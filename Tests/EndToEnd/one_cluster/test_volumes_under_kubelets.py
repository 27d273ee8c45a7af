"""The procedures of docs/guides/kubernetes-volumes.md, in one real cluster. Each test leaves three nodes that serve."""

from cluster_administrator import node_runs
from installed_chart import HOSTS, KEY, commands_of
from page_blocks import Step, snippets

from local_clusters.cluster import BOOT_SECONDS
from local_federation import wait_for

GUIDE = "kubernetes-volumes.md"


def log_of(chart, node, container):
    return chart.cluster.kubectl("logs", f"claviger-{node}-0", "-c", container, check=False).text


def admit_new_key(chart, node):
    """Waits until the signer has refused the node's new key, and then lets the node have it."""
    wait_for(f"the new key of {node} is refused", lambda: f"claviger ca unpin {node}" in log_of(chart, node, "enroll"))
    chart.administrator.run(f"claviger ca unpin {node} --state signer")
    wait_for(f"{node} runs", lambda: "node started" in log_of(chart, node, "node"), seconds=BOOT_SECONDS)


def decrypted_by(chart, node, ciphertext):
    options = {"stdin": ciphertext, "check": False, "endpoint": f"{HOSTS[node]}:7201"}
    return chart.administrator.claviger("decrypt", "--only", **options).stdout


def test_a_larger_volume_restarts_no_pod(chart):
    cluster = chart.cluster
    runs = node_runs(cluster)
    cluster.kubectl("patch", "storageclass", "local", '--patch={"allowVolumeExpansion": true}')
    with chart.values() as values:
        values["nodes"][0]["storage"] = {"data": "15Gi"}

    [block] = snippets(GUIDE, "Enlarge a volume")
    # The machines' volumes have 20 GiB, and no driver that could enlarge them.
    chart.administrator.run(block.replace("50Gi", "15Gi"))

    [template, *_] = cluster.json("get", "statefulset", "claviger-eu-1")["spec"]["volumeClaimTemplates"]
    claim = cluster.json("get", "pvc", "data-claviger-eu-1-0")
    assert [found["spec"]["resources"]["requests"]["storage"] for found in (template, claim)] == ["15Gi", "15Gi"]
    assert node_runs(cluster) == runs


def test_a_node_with_a_lost_volume_rejoins(chart):
    administrator = chart.administrator
    ciphertext = administrator.claviger("encrypt", KEY, stdin=b"hello").stdout
    checking, deleting, readmitting = snippets(GUIDE, "Replace a lost volume")

    administrator.run(checking + deleting)
    admit_new_key(chart, "eu-1")
    for command in commands_of(readmitting):
        administrator.play_step(Step("", f"{command}\n"), is_repeated=True)

    wait_for("eu-1 has the key again", lambda: decrypted_by(chart, "eu-1", ciphertext) == b"hello")


def test_a_recovery_salvages_a_volume_after_the_loss_of_a_majority(chart):
    administrator = chart.administrator
    ciphertext = administrator.claviger("encrypt", KEY, stdin=b"hello").stdout
    retaining, _ = snippets(GUIDE, "Recover a federation")
    _, rebinding = snippets(GUIDE, "Salvage a volume")

    administrator.run("kubectl delete pvc data-claviger-eu-2-0 --wait=false; kubectl delete pod claviger-eu-2-0")
    admit_new_key(chart, "eu-2")
    administrator.run(retaining)
    with chart.values() as values:
        values["nodes"][0]["salvage"] = ["old-eu-1"]
    administrator.run(rebinding)
    admit_new_key(chart, "eu-1")
    assert "remnant salvaged" in log_of(chart, "eu-1", "node")

    wait_for(
        "the recovery is complete",
        lambda: administrator.claviger("recover", "--yes", check=False).code == 0,
        seconds=BOOT_SECONDS,
    )
    with chart.values() as values:
        del values["nodes"][0]["salvage"]
    chart.upgrade()

    chart.wait_until_ready()
    assert [decrypted_by(chart, node, ciphertext) for node in HOSTS] == [b"hello"] * 3
