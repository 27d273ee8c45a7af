"""Ends the nodes of a local federation without the help of the programs under test, which may be broken."""

import contextlib
import os
import signal
from pathlib import Path

from local_federation.waiting import wait_for


def kill_nodes(directory: Path) -> None:
    """Kills every node whose pid `claviger local` has kept in `directory`, and waits until all are gone."""
    nodes = list(directory.glob("nodes/*"))
    for node in nodes:
        pid = running_pid(node)
        if pid is not None:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
    wait_for("the killed nodes are gone", lambda: all(running_pid(node) is None for node in nodes))


def running_pid(node: Path) -> int | None:
    try:
        pid = int((node / "pid").read_text(encoding="utf-8"))
        arguments = Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
    except (OSError, ValueError):
        return None
    # Another process may have the pid of a dead node by now, but none names that node's data directory.
    return pid if os.fsencode(node / "data") in arguments else None
