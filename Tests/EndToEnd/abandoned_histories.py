"""How tests make a history of the directory, and abandon it with a recovery from a fenced node."""

import shutil
from collections.abc import Callable
from pathlib import Path

from disasters import (
    CENTRAL,
    NORTH,
    WEST,
    at,
    await_fence,
    await_voters,
    data_of,
    give_up_west_and_central,
    insist,
    launch,
    log_of,
    lose,
)

from local_federation import Federation


def recover_from_west(federation: Federation, *others: str) -> str:
    """Lets eu-west learn of its fence, stops the other nodes, and returns the plan of the recovery from it."""
    launch(federation, WEST)
    await_fence(federation, WEST)
    federation.kill(*others)
    command = ["placement", "recover", "--directory", "--from-fenced", WEST, "--yes", *at(federation, WEST)]
    return insist(federation, *command).stderr


def grow_back(federation: Federation, tmp_path: Path) -> None:
    """Recovers from eu-north, and gives the other two new disks. The first one of eu-west is set aside."""
    give_up_west_and_central(federation)
    shutil.move(data_of(federation, WEST), tmp_path / "first")
    shutil.rmtree(data_of(federation, CENTRAL))
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "eu")


def put_first_disk_back(federation: Federation, tmp_path: Path) -> None:
    lose(federation, WEST)
    shutil.move(tmp_path / "first", data_of(federation, WEST))


def bring_back(federation: Federation, *nodes: str) -> None:
    launch(federation, *nodes)
    for node in nodes:
        await_fence(federation, node)
        insist(federation, "node", "rejoin", node, "--keep-stores", *at(federation, WEST)[:-1])


def restart_north(federation: Federation) -> Callable[[], str]:
    """Returns a function that reads what the node has logged since."""
    federation.kill(NORTH)
    written = len(log_of(federation, NORTH))
    launch(federation, NORTH)
    return lambda: log_of(federation, NORTH)[written:]
