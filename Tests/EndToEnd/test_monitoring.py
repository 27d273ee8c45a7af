"""The alert rules and the dashboard ask only for what a node exports."""

import re
from collections import defaultdict

from drills import running
from health_probes import probe
from key_services.google import Google

from local_federation import ROOT, Federation, wait_for
from local_federation.sealed_node import write_seals

NODE = "eu-west"
# Prometheus adds these labels.
SCRAPED = {"job", "instance"}

Series = dict[str, list[str]]


def unknown(query: str, series: Series) -> list[str]:
    """Returns the names, label values and grouping labels of a query that none of the series has."""
    missing = []
    used = []
    for name, matchers in re.findall(r"((?:claviger|process)_\w+)(?:\{([^}]*)\})?", query):
        lines = series.get(name, [])
        if not lines:
            missing.append(name)
        used += lines
        for label, values in re.findall(r'(\w+)[=!~]+"([^"]*)"', matchers):
            if label not in SCRAPED:
                pairs = [f'{label}="{value}"' for value in values.split("|") if value]
                missing += [pair for pair in pairs if not any(pair in line for line in lines)]
    for labels in re.findall(r"(?:by|on) \(([^)]*)\)", query):
        grouping = [label for label in labels.split(", ") if label and label not in SCRAPED]
        missing += [label for label in grouping if not any(f"{label}=" in line for line in used)]
    return missing


def series_with_exporter(federation: Federation) -> Series:
    export = ["audit", "export", "eu", "--jurisdiction", "EU", "--follow", "--cursor", "cursor", "--file", "eu.jsonl"]
    with running(federation, *export):
        wait_for("the exporter follows", lambda: 'exporter="following"' in probe(federation, NODE, "/metrics")[1])
        text = probe(federation, NODE, "/metrics")[1]
    series = defaultdict(list)
    for line in text.splitlines():
        series[re.split("[{ ]", line)[0]].append(line)
    return series


def test_alert_rules_and_dashboard_name_only_metrics_labels_and_values_that_a_node_exports(federation, tmp_path):
    # Some series exist only at a node with a key service, an exporter and a placement in two regions.
    pair = "  two: {jurisdictions: [EU], regions: [eu-west, eu-central], replicas: 2, newKeysWhileAlone: true}\n"
    text = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    (tmp_path / "two.yaml").write_text(text.replace("placements:\n", f"placements:\n{pair}"), encoding="utf-8")
    federation.claviger("topology", "apply", str(tmp_path / "two.yaml"))
    folder = federation.directory / "nodes" / NODE
    with Google(tmp_path) as service:
        write_seals(folder / "seals.yaml", {"kms": service.seal()})
        federation.kill(NODE)
        federation.start(NODE)
        federation.claviger("seal", "add", "kms", "--data", str(folder / "data"))
        federation.claviger("seal", "rewrap", "--data", str(folder / "data"))
        series = series_with_exporter(federation)

    wrong = 'sum by (tenant) (claviger_errors_total{code=~"stale|odd"}) / claviger_none'
    assert unknown(wrong, series) == ['code="odd"', "claviger_none", "tenant"]
    for name in ("alerts.yaml", "dashboard.json"):
        text = (ROOT / "monitoring" / name).read_text(encoding="utf-8")
        queries = re.split(r'\bexpr\b"?:', text.replace('\\"', '"'))
        assert len(queries) > 10
        assert [word for query in queries for word in unknown(query, series)] == [], name
