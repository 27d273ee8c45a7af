"""The machines of a federation: their processes, disks, clocks and links."""

import itertools
import os
import shutil
import signal
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path

from disaster_driver.journal import Journal
from disaster_driver.layout import Layout
from disaster_driver.network import Network, address_of
from local_federation import Federation, RunError, wait_for
from local_federation.nodes import running_pid
from local_federation.odd_hosts import OddHosts
from local_federation.ports import HOST, listens

_EXEC_SECONDS = 10


@dataclass(frozen=True)
class Disk:
    """A data directory that is in no machine."""

    name: str
    node: str
    path: Path


class Machines:
    def __init__(self, federation: Federation, layout: Layout, journal: Journal, network: Network | None) -> None:
        self.layout = layout
        # The spare nodes by the lost ones that they are to replace.
        self.successors: dict[str, str] = {}
        # These take effect at a node's next start. Offsets are in seconds.
        self.clock_offsets: dict[str, int] = {}
        self.programs: dict[str, Path] = {}
        self.hidden: set[str] = set()
        self.topology = federation.folder / "topology.json"
        self._federation = federation
        self._journal = journal
        self._network = network
        self._hosts = OddHosts(federation)
        self._ports: dict[tuple[str, str], int] = {}
        # A machine that is not listed gets an empty disk at its start.
        self._disks: dict[str, str] = {}
        self._serials = itertools.count(1)

    def port(self, node: str, field: str) -> int:
        if (node, field) not in self._ports:
            self._ports[node, field] = self._federation.ports.reserve()
        return self._ports[node, field]

    def only(self, node: str) -> list[str]:
        """Returns the options that send a command to this node alone."""
        identity = self._federation.directory / "identities/admin"
        return ["--endpoint", f"{HOST}:{self.port(node, 'apiPort')}", "--identity", str(identity), "--only"]

    def write_topology(self) -> None:
        self.topology.write_text(self.layout.text(self.port, self.successors), encoding="utf-8")

    # Processes

    @property
    def running(self) -> list[str]:
        return [node for node in self.layout.nodes if running_pid(self._folder(node))]

    @property
    def reachable(self) -> list[str]:
        return [node for node in self.running if node not in self.hidden]

    def start(self, *nodes: str, salvaging: Disk | None = None) -> None:
        """Waits until the nodes listen. After a disaster they may never be ready without help."""
        stopped = [node for node in nodes if node not in self.running]
        if not stopped:
            return
        self.write_topology()
        for node in stopped:
            self._disks.setdefault(node, self._new_name(node))
            program = self.programs.get(node, self._federation.programs.folder) / "clavigerd"
            offset = self.clock_offsets.get(node, 0)
            self._hosts.describe(node, clock_offset=offset, source_address=address_of(node), program=str(program))
        disks = ", ".join(self._disks[node] for node in stopped)
        self._journal.note(f"start {disks}" + (f", salvaging {salvaging.name}" if salvaging else ""))
        options = ["--topology", str(self.topology), "--daemon", str(self._hosts.daemon), "--timeout", "1"]
        options += ["--salvage", str(salvaging.path)] if salvaging else []
        said = self._federation.claviger("local", "start", *stopped, *options, check=False).stderr

        def is_listening(node: str) -> bool:
            # A process has no command line for a moment while it changes its program.
            wait_for(f"{node} runs, after this:\n{said}", lambda: node in self.running, seconds=_EXEC_SECONDS)
            return node in self.hidden or listens(self.port(node, "apiPort"))

        wait_for(f"{disks} listen", lambda: all(map(is_listening, stopped)))

    def stop(self, *nodes: str) -> None:
        """Cuts their power at the same moment."""
        running = [node for node in nodes if node in self.running]
        if running:
            self._journal.note(f"kill {', '.join(running)}")
            self._federation.kill(*running)

    def set_clock(self, node: str, offset: int) -> None:
        self._journal.note(f"the clock of {node} is off by {offset} s")
        self.clock_offsets[node] = offset
        if node in self.running:
            self.stop(node)
            self.start(node)

    # Disks

    def disks(self, nodes: Collection[str]) -> list[str]:
        return [self._disks[node] for node in nodes if node in self._disks]

    def take_disk(self, node: str) -> Disk | None:
        self.stop(node)
        if node not in self._disks:
            return None
        disk = self._shelved(self._disks.pop(node), node)
        (self._folder(node) / "data").rename(disk.path)
        return disk

    def insert(self, disk: Disk) -> None:
        """The machine must have no disk."""
        data = self._folder(disk.node) / "data"
        # `claviger local` makes an empty folder for every node of the topology.
        if data.exists():
            data.rmdir()
        disk.path.rename(data)
        self._disks[disk.node] = disk.name

    def snapshot(self, node: str) -> Disk:
        """Copies the disk of a running node at one moment, as a hypervisor does."""
        copy = self._shelved(self._new_name(node), node)
        pid = running_pid(self._folder(node))
        if pid is None:
            raise RunError(f"{node} has ended by itself.")
        os.kill(pid, signal.SIGSTOP)
        try:
            self._federation.run("cp", "--archive", "--sparse=always", str(self._folder(node) / "data"), str(copy.path))
        finally:
            os.kill(pid, signal.SIGCONT)
        self._journal.note(f"{copy.name} is a snapshot of {self._disks[node]}")
        return copy

    def destroy(self, disk: Disk) -> None:
        self._journal.note(f"{disk.name} is destroyed")
        shutil.rmtree(disk.path)

    # Links

    def cut_off(self, side: Collection[str]) -> None:
        self._journal.note(f"{', '.join(side)} cannot reach the other nodes")
        self._links().cut(side, [node for node in self.layout.nodes if node not in side], self.port)

    def look_from(self, side: Collection[str]) -> None:
        """From now on, commands reach only these nodes."""
        self._journal.note(f"commands reach {', '.join(side)}")
        self.hidden = set(self.layout.nodes).difference(side)
        self._links().hide(self.hidden, self.port)

    def heal(self) -> None:
        if self._network:
            self._journal.note("all links work")
            self.hidden = set()
            self._network.hide([], self.port)
            self._network.cut([], [], self.port)

    def _links(self) -> Network:
        if not self._network:
            raise RunError("A partition needs a network of its own. Play it as a seed of the driver.")
        return self._network

    def _folder(self, node: str) -> Path:
        return self._federation.directory / "nodes" / node

    def _new_name(self, node: str) -> str:
        return f"{node}{next(self._serials)}"

    def _shelved(self, name: str, node: str) -> Disk:
        return Disk(name, node, self._federation.folder / f"disk-{name}")
