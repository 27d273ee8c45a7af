"""Topologies and steps that the tests of the console's map share."""

from collections.abc import Mapping
from pathlib import Path

from local_console import Browser
from local_federation import Federation

CLOUDS = ("aws", "gcp", "azure")
EU_AND_ONE_MORE = {"eu-west": "EU", "eu-central": "EU", "eu-north": "EU", "us-east": "US"}


def write_topology(folder: Path, regions: Mapping[str, str], placements: Mapping[str, str]) -> Path:
    """One node in each region. Both mappings lead from a name to its jurisdiction."""
    lines = ["cluster: {name: console}", "trustDomain: claviger.local"]
    lines += ["operators: [spiffe://claviger.local/operator/admin]", f"clouds: [{', '.join(CLOUDS)}]", "regions:"]
    for index, (name, jurisdiction) in enumerate(regions.items()):
        lines.append(f"  {name}: {{cloud: {CLOUDS[index % 3]}, jurisdictions: [{jurisdiction}]}}")
    lines.append("nodes:")
    for number, name in enumerate(regions, start=1):
        ports = "peerPort: 1, apiPort: 2, metricsPort: 3"
        lines.append(f"  - {{name: {name}, number: {number}, region: {name}, host: 127.0.0.1, {ports}}}")
    lines += [f"directory: {{voters: [{', '.join(list(regions)[:3])}]}}", "placements:"]
    for name, jurisdiction in placements.items():
        lines.append(f"  {name}: {{jurisdictions: [{jurisdiction}], replicas: 3, survive: region}}")
    file = folder / "console.yaml"
    file.write_text("\n".join(lines) + "\n", encoding="utf-8")
    return file


def cell(row: str, region: str) -> str:
    return f"[data-row={row}] [data-region={region}]"


def shown_leader(browser: Browser, row: str, *, other_than: str = "") -> str:
    """Waits until the row shows a leader, and returns its region."""
    source = "return document.querySelector(arguments[0])?.closest('td').dataset.region"

    def probe() -> str | None:
        region = browser.script(source, f"[data-row={row}] .leader")
        return region if region != other_than else None

    return browser.wait_for(f"{row} has a leader", probe)


def wait_until_well(browser: Browser) -> None:
    browser.find(".summary", "Every placement has all its voters")


def allow_drills(federation: Federation) -> None:
    federation.allow(placement="eu", tenant="drill", actions=["use", "createKey", "describeKey", "tagKey"])
