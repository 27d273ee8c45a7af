"""Renders the chart for its tests, with helm and PyYAML."""

import json
import subprocess
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]

ROOT = Path(__file__).resolve().parent.parent
KUBERNETES = ROOT / "topology/kubernetes"
CHART = KUBERNETES / "chart"
FULL = yaml.safe_load((CHART / "ci/full-values.yaml").read_text())
ENROLLED = yaml.safe_load((CHART / "ci/enrollment-values.yaml").read_text())
SIGNER = yaml.safe_load((CHART / "ci/signer-values.yaml").read_text())
JOB = {"placement": "eu", "endpoints": ["eu-1:7201"], "identitySecret": "id", "to": "/b", "shares": "/s"}
PROXY = FULL["proxies"][0]
ON = {"enabled": True}


def helm(values: dict[str, Any], release: str = "claviger", chart: Path = CHART) -> subprocess.CompletedProcess[str]:
    command = ["helm", "template", release, str(chart), "--namespace", "keys", "--values", "-"]
    return subprocess.run(command, input=json.dumps(values), capture_output=True, text=True, check=False)


def of_kind(kind: str, text: str) -> dict[str, Any]:
    return {item["metadata"]["name"]: item for item in yaml.safe_load_all(text) if item and item["kind"] == kind}


def objects(values: dict[str, Any], release: str = "claviger", chart: Path = CHART) -> dict[tuple[str, str], Any]:
    """All that is rendered, by kind and name."""
    result = helm(values, release, chart)
    if result.returncode != 0:
        raise AssertionError(result.stderr)
    return {(item["kind"], item["metadata"]["name"]): item for item in yaml.safe_load_all(result.stdout) if item}


def render(kind: str, values: dict[str, Any], release: str = "claviger") -> dict[str, Any]:
    return {name: item for (its_kind, name), item in objects(values, release).items() if its_kind == kind}


def nodes(count: int) -> dict[str, Any]:
    return {"nodes": [{"name": f"n{number}", "region": "r"} for number in range(count)]}


def named(items: list[Any], name: str) -> Any:
    return next(item for item in items if item["name"] == name)


def pod(workload: Any) -> Any:
    return workload["spec"].get("jobTemplate", workload)["spec"]["template"]["spec"]
