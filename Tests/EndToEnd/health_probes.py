"""Asks a federation's doctor, metrics and probes."""

import http.client
import json
import re

from local_federation import Federation, wait_for
from local_federation.waiting import PATIENCE_SECONDS

FAILURE = 3


def probe(federation: Federation, node: str, path: str) -> tuple[int, str]:
    """Returns the status and the body of the node's answer, or 0 while its port is closed."""
    topology = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    port = int(re.search(rf"name: {node},.*metricsPort: (\d+)", topology)[1])
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_SECONDS)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    except ConnectionError:
        return 0, ""
    finally:
        connection.close()


def metric(federation: Federation, node: str, check: str, placement: str = "") -> int | None:
    series = f'claviger_health{{check="{check}",placement="{placement}"}} '
    lines = probe(federation, node, "/metrics")[1].splitlines()
    return next((int(float(line.removeprefix(series))) for line in lines if line.startswith(series)), None)


def await_finding(federation: Federation, severity: str, check: str, subject: str, *options: str) -> dict[str, str]:
    """Waits until the doctor reports this, and checks its exit code."""

    def look() -> dict[str, str] | None:
        result = federation.claviger("doctor", "--output", "json", *options, check=False)
        findings = json.loads(result.stdout)["findings"]
        assert result.code == any(finding["severity"] == "failure" for finding in findings)
        wanted = (severity, check, subject)
        return next((row for row in findings if (row["severity"], row["check"], row["subject"]) == wanted), None)

    return wait_for(f"the doctor finds {severity} {check} {subject}", look)
