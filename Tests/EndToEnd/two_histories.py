"""Steps that give the keys of a federation of topology/three.yaml two materials under one version number."""

from disasters import CENTRAL, NORTH, WEST, at, await_fence, insist, launch, recover

from local_federation import Federation, wait_for
from local_federation.waiting import PATIENCE_SECONDS


def leave_north_behind(federation: Federation, last_key: str) -> None:
    """Kills NORTH once it has every write up to the creation of this key."""
    insist(federation, "key", "show", last_key, *at(federation, NORTH))
    federation.kill(NORTH)


def rotate(federation: Federation, *keys: str) -> None:
    for key in keys:
        federation.claviger("key", "rotate", key, "--timeout", str(PATIENCE_SECONDS))
    await_activation(federation, *keys)


def await_activation(federation: Federation, *keys: str) -> None:
    """A holder that is down delays a new version until it is too stale to serve."""

    def is_active() -> bool:
        return all(federation.json("key", "show", key)["versions"][-1]["state"] == "active" for key in keys)

    wait_for("the new versions are active", is_active)


def go_on_from_north(federation: Federation) -> None:
    """The other two nodes come back with their disks, and are fenced."""
    federation.kill(WEST, CENTRAL)
    launch(federation, NORTH)
    recover(federation, "eu")
    launch(federation, WEST, CENTRAL)
    for node in (WEST, CENTRAL):
        await_fence(federation, node)


def merge(federation: Federation) -> None:
    federation.claviger("recover", "--yes")
