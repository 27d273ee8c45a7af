"""The files and situations that several stories need."""

import json
import shutil
from collections.abc import Mapping, Sequence

from promises.steps import Action, Item, prepare, wait, write

DOMAIN = "spiffe://claviger.local"
REGIONS = {"west": "aws", "central": "gcp", "north": "azure"}
# Reports name the region that served a call. With all nodes in one, they do not depend on the client's choice.
ONE_REGION = {"west": "west", "central": "west", "north": "west"}
THREE_REGIONS = {"west": "west", "central": "central", "north": "north"}


def topology(
    nodes: Mapping[str, str] = ONE_REGION, *, name: str = "shop", domain: str = "claviger.local", placement: str = "eu"
) -> str:
    """`nodes` has the region of each node. Every release reads this file."""
    goal, voters = ("node", "west") if nodes == ONE_REGION else ("region", "west, central, north")
    base = 7000 if name == "shop" else 8000
    lines = [
        f"cluster: {{name: {name}}}",
        f"trustDomain: {domain}",
        f"operators: [spiffe://{domain}/operator/admin]",
        "clouds: [aws, gcp, azure]",
        "regions:",
        *(f"  {region}: {{cloud: {cloud}, jurisdictions: [EU]}}" for region, cloud in REGIONS.items()),
        "nodes:",
        *(
            f"  - {{name: {node}, number: {n}, region: {region}, host: 127.0.0.1, "
            f"peerPort: {base + 100 + n}, apiPort: {base + 200 + n}, metricsPort: {base + 300 + n}}}"
            for n, (node, region) in enumerate(nodes.items(), start=1)
        ),
        f"directory: {{voters: [{voters}]}}",
        "placements:",
        f"  {placement}: {{jurisdictions: [EU], replicas: 3, leaderPreference: [west], survive: {goal}}}",
    ]
    return "\n".join(lines) + "\n"


def policy(name: str, principal: str, actions: Sequence[str], **selectors: object) -> Action:
    """Writes NAME.yaml with one statement that allows the actions."""
    statement = {"id": name, "effect": "allow", "principals": [principal], "actions": list(actions), **selectors}
    return write(f"{name}.yaml", json.dumps({"statements": [statement]}) + "\n")


def allow(name: str, *actions: str) -> list[Item]:
    """Allows the operator the actions in `eu`."""
    return [policy(name, f"{DOMAIN}/operator/admin", actions), prepare(f"policy put eu {name} {name}.yaml")]


def federation(nodes: Mapping[str, str] = ONE_REGION) -> list[Item]:
    return [
        lambda stage: stage.write_topology("topology.yaml", topology(nodes)),
        prepare("local up --topology topology.yaml"),
        healthy(),
    ]


def healthy() -> Item:
    def is_healthy(status):
        return all(node["health"] == "good" for node in status["nodes"])

    return wait("cluster status", is_healthy)


def lose_disks(*nodes: str) -> list[Item]:
    def remove(stage):
        for node in nodes:
            shutil.rmtree(stage.folder / ".local/nodes" / node / "data")

    return [prepare(f"local kill {' '.join(nodes)}"), remove]


def pending_request(placement: str = "eu") -> Item:
    """Keeps the ID of the one request that waits for approvers as `{request}`."""

    def waiting(requests):
        return [request["id"] for request in requests if request["state"] == "pending"]

    return wait(f"approval list {placement}", waiting, request=lambda requests: waiting(requests)[0])


def approve() -> list[Item]:
    return [pending_request(), prepare("approval approve eu {request} --key ann.approver --yes")]
