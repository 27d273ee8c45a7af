"""What the tests of generated secrets share."""

import json
from typing import Any

from disasters import insist

from local_federation import Federation, wait_for

ALL_RIGHTS = ["secrets", "scheduleSecret", "manageSecretRules"]


def fields(federation: Federation, secret: str) -> dict[str, Any]:
    """The fields of the current version. A holder may lag, so it is read by the number that the history has."""
    version = str(history(federation, secret)["currentVersion"])
    return dict(json.loads(insist(federation, "secret", "get", secret, "--version", version, "--raw").stdout))


def history(federation: Federation, secret: str) -> Any:
    """Lists the schedules first, for which the nearest holder catches up with a quorum."""
    insist(federation, "secret", "schedule", "list", secret)
    return json.loads(insist(federation, "secret", "history", secret, "--output", "json").stdout)


def schedules(federation: Federation, scope: str, *options: str) -> dict[str, Any]:
    listed = insist(federation, "secret", "schedule", "list", scope, "--output", "json", *options)
    return {row["name"]: row for row in json.loads(listed.stdout)}


def await_further_versions(federation: Federation, secret: str, count: int = 1) -> None:
    wanted = history(federation, secret)["currentVersion"] + count
    wait_for(f"{secret} has version {wanted}", lambda: history(federation, secret)["currentVersion"] >= wanted)
