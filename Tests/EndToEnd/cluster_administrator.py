"""Somebody who installs Claviger in real Kubernetes clusters, by the manual."""

import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from page_reader import Shell

from local_clusters import Cluster, Site, obstacle
from local_clusters.cluster import BOOT_SECONDS
from local_clusters.images import architecture
from local_federation import ROOT, Programs, Result, wait_for

CHART = "topology/kubernetes/chart"
NAMESPACE = "keys"
DOMAIN = "spiffe://keys.example"
# Helm's own limit comes first, because its message names the cause.
_BLOCK_SECONDS = 1500

Manifest = dict[str, Any]


class Administrator(Shell):
    """A shell on the site's workstation, in a folder with the chart. `image` has the programs under test."""

    def __init__(self, site: Site, programs: Programs) -> None:
        self.site = site
        self.folder = site.workstation.disk
        self.image = push_image(site, programs)
        shutil.copytree(ROOT / CHART, self.folder / CHART)
        workstation = site.workstation
        super().__init__(
            workstation.entered("bash"), folder=self.folder, environment=workstation.environment, seconds=_BLOCK_SECONDS
        )
        # Commands that a test runs beside the shell ask these nodes.
        self.endpoints: list[str] = []

    def claviger(self, *arguments: str, stdin: bytes = b"", check: bool = True, endpoint: str = "") -> Result:
        """Runs the command as the operator of the guides."""
        variables = [
            f"CLAVIGER_IDENTITY={self.folder}/ann",
            f"CLAVIGER_ENDPOINT={endpoint or ','.join(self.endpoints)}",
        ]
        return self.site.workstation.run("env", *variables, "claviger", *arguments, stdin=stdin, check=check)

    def json(self, *arguments: str) -> Any:
        """Returns what the command prints, whatever its exit code, or None if it prints nothing."""
        return json.loads(self.claviger(*arguments, "--output=json", check=False).stdout or "null")

    def findings(self, check: str) -> dict[str, str]:
        """Returns the doctor's worst result of a check for each subject."""
        severities = ("ok", "note", "warning", "failure")
        rows = [row for row in (self.json("doctor") or {"findings": []})["findings"] if row["check"] == check]
        return {
            row["subject"]: row["severity"] for row in sorted(rows, key=lambda row: severities.index(row["severity"]))
        }

    def wait_until_whole(self) -> None:
        """Waits until every voter works."""
        whole = {"directory": "ok", "eu": "ok"}
        wait_for("every voter works", lambda: self.findings("quorum") == whole, seconds=BOOT_SECONDS)

    def allow(self, name: str, path: str, *actions: str) -> None:
        """Stores a policy of `eu` for the identity with this path."""
        statement = {"id": name, "effect": "allow", "principals": [f"{DOMAIN}/{path}"], "actions": actions}
        self.write(f"{name}-policy.yaml", json.dumps({"statements": [statement]}))
        self.claviger("policy", "put", "eu", name, f"{name}-policy.yaml")

    def write(self, name: str, text: str) -> None:
        (self.folder / name).write_text(text, encoding="utf-8")

    def read(self, name: str) -> str:
        return (self.folder / name).read_text(encoding="utf-8")


def obstacle_for(programs: Programs) -> str | None:
    """Returns why these programs cannot run in clusters here, as `cause; remedy`."""
    if "unoptimized" in _version_line(programs):
        return "the chart's nodes refuse unoptimized programs; make test-cluster, or make verify-all"
    return obstacle()


def push_image(site: Site, programs: Programs) -> str:
    """Makes the image of the programs as `make package` does, gives it to the machines, and returns its name."""
    version = _version_line(programs).split()[1]
    archive = site.folder / f"claviger-{version}.oci.tar"
    with tempfile.TemporaryDirectory(dir=site.folder) as folder:
        names = ("claviger", "clavigerd", "claviger-kms-plugin")
        subprocess.run(["install", "--strip", *(programs.folder / name for name in names), folder], check=True)
        files = [ROOT / "LICENSE", ROOT / "Sources/Messages/ClientMessages/Protos/claviger.protoset"]
        command = [ROOT / "packaging/image.py", archive, version, architecture(), *files, *Path(folder).iterdir()]
        subprocess.run(command, env={**os.environ, "SOURCE_DATE_EPOCH": "0"}, check=True)
    name = f"registry.example/claviger:{version}"
    site.push(name, archive)
    return name


def _version_line(programs: Programs) -> str:
    return subprocess.check_output([programs.folder / "claviger", "--version"], text=True)


def create(cluster: Cluster, manifest: Manifest) -> None:
    cluster.kubectl("create", "--filename=-", stdin=json.dumps(manifest).encode())


def pods(cluster: Cluster, selector: str, namespace: str = NAMESPACE) -> dict[str, Manifest]:
    listed = cluster.json("get", "pods", f"--namespace={namespace}", f"--selector={selector}")["items"]
    return {pod["metadata"]["name"]: pod for pod in listed}


def node_pods(cluster: Cluster) -> dict[str, Manifest]:
    """Returns the pods of the release `claviger` by the names of their nodes."""
    found = pods(cluster, "app.kubernetes.io/name=clavigerd,app.kubernetes.io/instance=claviger")
    return {pod["metadata"]["labels"]["claviger/node"]: pod for pod in found.values()}


def node_runs(cluster: Cluster) -> dict[str, str | None]:
    """Returns the id of each node's container, which changes with any restart."""
    statuses = {node: pod["status"].get("containerStatuses", [{}]) for node, pod in node_pods(cluster).items()}
    return {node: containers[0].get("containerID") for node, containers in statuses.items()}


def condition(pod: Manifest, kind: str) -> dict[str, str]:
    return next((found for found in pod["status"].get("conditions", []) if found["type"] == kind), {})


def is_ready(pod: Manifest) -> bool:
    return condition(pod, "Ready").get("status") == "True" and "deletionTimestamp" not in pod["metadata"]
