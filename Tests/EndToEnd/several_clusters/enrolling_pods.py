"""Pods that ask the signer of the four clusters for a name."""

from cluster_administrator import DOMAIN, NAMESPACE, Administrator, Manifest, create

from local_clusters import Cluster, Machine
from local_clusters.worker import KUBELET_CERTIFICATE
from local_federation import wait_for

_TOKEN = ["--token-file=/enrollment/token"]


def sidecar_pod(administrator: Administrator, name: str) -> Manifest:
    """Returns a pod of the account `till` with `claviger cache serve`, whose certificate another container renews."""
    endpoints = [f"--endpoint={endpoint}" for endpoint in administrator.endpoints]
    enrolling = _enrolling("workload/till", _TOKEN)
    serving = ["cache", "serve", "--socket=/state/cache.sock", "--identity=/state/identity", *endpoints]
    cache = _container(administrator, "cache", [*serving, "--metrics-address=0.0.0.0:7313"])
    specification = {
        "serviceAccountName": "till",
        "securityContext": {"fsGroup": 65532},
        "initContainers": [
            # The signer learns of the account only when the kubelet brings its file, and refuses until then.
            _container(administrator, "enroll", [*enrolling, "--wait=1m"]),
            _container(administrator, "renew", [*enrolling, "--follow"]) | {"restartPolicy": "Always"},
        ],
        "containers": [cache | {"readinessProbe": {"httpGet": {"path": "/readyz", "port": 7313}, "periodSeconds": 1}}],
        "volumes": _volumes("claviger-authorities"),
    }
    metadata = {"name": name, "namespace": NAMESPACE, "labels": {"app": "till"}}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": specification}


def ask_as_account(administrator: Administrator, cluster: Cluster, path: str) -> tuple[int, str]:
    """Asks for a name with the token of the account `default/default`. Returns the exit code and the log."""
    container = _container(administrator, "enroll", _enrolling(path, _TOKEN))
    return _ask(administrator, cluster, "as-account", {"containers": [container], "volumes": _volumes("as-account")})


def ask_as_kubelet(administrator: Administrator, cluster: Cluster, machine: Machine, path: str) -> tuple[int, str]:
    """Asks for a name as root of a machine, with its certificate of the cluster's authority."""
    proof = ["--machine-certificate=/kubelet.pem", "--machine-key=/kubelet.pem"]
    container = _container(administrator, "enroll", _enrolling(path, proof))
    container["volumeMounts"].append({"name": "kubelet", "mountPath": "/kubelet.pem", "readOnly": True})
    specification = {
        "nodeName": machine.name,
        "securityContext": {"runAsUser": 0},
        "containers": [container],
        "volumes": [*_volumes("as-kubelet"), {"name": "kubelet", "hostPath": {"path": KUBELET_CERTIFICATE}}],
    }
    return _ask(administrator, cluster, "as-kubelet", specification)


def _ask(administrator: Administrator, cluster: Cluster, name: str, specification: Manifest) -> tuple[int, str]:
    authorities = {"ca.pem": administrator.read("ann/ca.pem")}
    create(cluster, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": authorities})
    once = {**specification, "restartPolicy": "Never"}
    create(cluster, {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": once})

    def ending() -> Manifest | None:
        statuses = cluster.json("get", "pod", name)["status"].get("containerStatuses", [])
        return statuses[0]["state"].get("terminated") if statuses else None

    return wait_for(f"the pod {name} has ended", ending)["exitCode"], cluster.kubectl("logs", name).text


def _enrolling(path: str, proof: list[str]) -> list[str]:
    signer = ["--signer=signer.keys.example:30401", "--ca=/enrollment/ca.pem"]
    return ["ca", "enroll", "--identity=/state/identity", *signer, f"--name={DOMAIN}/{path}", *proof]


def _container(administrator: Administrator, name: str, arguments: list[str]) -> Manifest:
    mounts = [{"name": volume, "mountPath": f"/{volume}"} for volume in ("state", "enrollment")]
    return {"name": name, "image": administrator.image, "command": ["claviger", *arguments], "volumeMounts": mounts}


def _volumes(authorities: str) -> list[Manifest]:
    token = {"serviceAccountToken": {"path": "token", "audience": "claviger-signer"}}
    sources = [{"configMap": {"name": authorities}}, token]
    return [{"name": "state", "emptyDir": {}}, {"name": "enrollment", "projected": {"sources": sources}}]
