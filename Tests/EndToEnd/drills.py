"""What the tests of hard drills share."""

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from health_probes import probe
from raw_grpc import Connection, Reply, proto_field

from local_federation import Federation, wait_for

SERVICE = "/claviger.v1.DrillService"
# Tests assert outcomes, so the objectives are ones that a loaded machine meets.
LENIENT = ["--around", "1s", "--writes-back", "5m", "--crypto-gap", "5m", "--failed-calls", "1000"]


def allow_drills(federation: Federation, placement: str = "eu") -> None:
    federation.allow(placement=placement, tenant="drill", actions=["use", "createKey", "describeKey", "tagKey"])


def hard(region: str, hold: str, *options: str) -> list[str]:
    return ["drill", "region-loss", "--hard", "--region", region, "--hold", hold, *LENIENT, *options]


def gauge(federation: Federation, node: str, series: str) -> float | None:
    found = re.search(rf"^{re.escape(series)} (\S+)$", probe(federation, node, "/metrics")[1], re.MULTILINE)
    return float(found[1]) if found else None


def is_silent(federation: Federation, node: str) -> bool:
    return bool(gauge(federation, node, "claviger_silence_remaining_seconds"))


def objectives(report: dict[str, Any]) -> dict[str, dict[str, Any]]:
    return {row["objective"]: row for row in report["objectives"]}


def await_health(federation: Federation) -> None:
    def is_healthy() -> bool:
        result = federation.claviger("federation", "status", "--output", "json", check=False)
        return bool(result.stdout) and {node["health"] for node in json.loads(result.stdout)["nodes"]} == {"good"}

    wait_for("all nodes are healthy", is_healthy)


@contextmanager
def running(federation: Federation, *arguments: str) -> Iterator[subprocess.Popen[str]]:
    """Runs `claviger` in the background, and kills it at the end of the block."""
    environment = federation.programs.environment()
    command = [str(federation.programs.folder / "claviger"), *arguments]
    with subprocess.Popen(
        command, cwd=federation.folder, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def await_silence(federation: Federation, node: str, drill: subprocess.Popen[str]) -> None:
    wait_for(f"{node} is silent", lambda: drill.poll() is not None or is_silent(federation, node))
    assert drill.poll() is None, drill.communicate()


def prepare(connection: Connection, node: str, drill: bytes, milliseconds: int, *others: str) -> Reply:
    length = bytes([0x20, milliseconds & 127 | 128, milliseconds >> 7 & 127 | 128, milliseconds >> 14])
    names = b"".join(proto_field(3, name.encode()) for name in others)
    request = proto_field(1, node.encode()) + proto_field(2, drill) + names + length
    return connection.call(f"{SERVICE}/PrepareSilence", request)
