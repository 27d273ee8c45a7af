"""Asks a plugin's metrics port and health port."""

import http.client
import re
import time
from contextlib import closing

from local_federation.ports import HOST
from local_federation.waiting import PATIENCE_SECONDS


def get(port: int, path: str) -> tuple[int, str]:
    """Returns the status and the body of the answer, or 0 while the port is closed."""
    with closing(http.client.HTTPConnection(HOST, port, timeout=PATIENCE_SECONDS)) as connection:
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except ConnectionError:
            return 0, ""


def metric(port: int, name: str, **labels: str) -> float | None:
    """Returns the sum of the series of `claviger_plugin_NAME` with these labels, or None if there is none."""
    # The port repeats its last text for 20 ms, which could be older than what the test has just done.
    time.sleep(0.025)
    series = re.findall(rf"^claviger_plugin_{name}\{{(.*)\}} (\S+)$", get(port, "/metrics")[1], re.MULTILINE)
    wanted = {f'{label}="{value}"' for label, value in labels.items()}
    values = [float(value) for pairs, value in series if wanted <= set(pairs.split(","))]
    return sum(values) if values else None
