"""A federation with its backups and exports, and what of all that is within the operator's reach."""

import json
from enum import Enum
from typing import Any

from disaster_driver.journal import Journal
from disaster_driver.layout import Layout
from disaster_driver.ledger import Ledger
from disaster_driver.machines import Disk, Machines
from disaster_driver.network import Network
from local_federation import Federation, Result, RunError, wait_for
from local_federation.federation import TRUST_DOMAIN

CUSTODIANS = ("ann", "bob")
STORE = "store"
BACKUPS = f"{STORE}/backups"
SHARES = f"{STORE}/shares"


class Fate(Enum):
    """What becomes of a machine that a disaster hits."""

    POWER_CUT = "power cut"
    DISK_DESTROYED = "disk destroyed"
    DISK_MISLAID = "disk mislaid"
    GONE = "machine gone for good"


class World:
    def __init__(self, federation: Federation, layout: Layout, network: Network | None = None) -> None:
        self.federation = federation
        self.journal = Journal()
        self.ledger = Ledger()
        self.machines = Machines(federation, layout, self.journal, network)
        self.gone: set[str] = set()
        self.backups: list[str] = []
        self.exports: list[str] = []
        # The operator has none of these three until they turn up.
        self.mislaid_disks: list[Disk] = []
        self.mislaid_exports: list[str] = []
        self.is_store_away = False
        # The operator has these disks, and no node has salvaged them yet.
        self.found_disks: list[Disk] = []
        self.salvaged_disks: list[Disk] = []

    @property
    def placements(self) -> list[str]:
        return list(self.machines.layout.holders)

    def holders(self, placement: str) -> list[str]:
        return list(self.machines.layout.holders[placement])

    def at_hand(self) -> set[str]:
        """Returns the names of all disks, backups and exports that the operator has."""
        shelved = [disk.name for disk in self.found_disks + self.salvaged_disks]
        backups = [] if self.is_store_away else self.backups
        return {*self.machines.disks(self.machines.layout.nodes), *shelved, *backups, *self.exports}

    # Commands

    def attempt(self, *arguments: str, stdin: bytes = b"") -> Result:
        result = self.federation.claviger(*arguments, stdin=stdin, check=False)
        if result.code != 0:
            self.journal.note(f"`{' '.join(arguments)}` exits with {result.code}: {result.stderr}")
        return result

    def insist(self, *arguments: str) -> Result:
        """Repeats a command that must work soon, and that does no harm twice."""

        def success() -> Result | None:
            result = self.attempt(*arguments)
            return result if result.code == 0 else None

        return wait_for(f"`claviger {' '.join(arguments)}` succeeds", success, seconds=60)

    def ask(self, *arguments: str) -> Any:
        return json.loads(self.insist(*arguments, "--output", "json").stdout)

    # Setting up

    def set_up(self) -> None:
        """Founds a federation on empty disks, without the machines that are gone."""
        machines = self.machines
        for node in machines.layout.nodes:
            if disk := machines.take_disk(node):
                self.found_disks.append(disk)
        for node in sorted(self.gone.intersection(machines.layout.nodes)):
            machines.layout = machines.layout.without(node)
        machines.successors.clear()
        self.ledger.serve()
        machines.start(*machines.layout.nodes)
        self.apply_topology()

    def apply_topology(self) -> None:
        self.machines.write_topology()
        self.insist("topology", "apply", str(self.machines.topology), "--yes", "--wait", "60")

    def name_custodians(self, placement: str) -> None:
        members = []
        for name in CUSTODIANS:
            if not (self.federation.folder / f"{name}.key").exists():
                self.insist("custodian", "keygen", f"{name}.key")
            members += ["--custodian", f"spiffe://{TRUST_DOMAIN}/operator/{name}={name}.key.pub"]
        self.insist("backup", "custodians", placement, "--required", str(len(CUSTODIANS)), *members)
        self.insist("backup", "destination", placement, STORE, "--jurisdiction", "EU")

    # Losing and finding

    def strike(self, **fates: Fate) -> None:
        self.machines.stop(*fates)
        self.ledger.serve()
        for node, fate in fates.items():
            self.journal.count(fate.value, node)
            if fate is Fate.POWER_CUT:
                continue
            # What was salvaged onto the lost disk has to be salvaged again.
            self.found_disks += [disk for disk in self.salvaged_disks if disk.node == node]
            self.salvaged_disks = [disk for disk in self.salvaged_disks if disk.node != node]
            if disk := self.machines.take_disk(node):
                self.mislaid_disks.append(disk) if fate is Fate.DISK_MISLAID else self.machines.destroy(disk)
            if fate is Fate.GONE:
                self._give_up(node)

    def _give_up(self, node: str) -> None:
        """Its seal goes with the machine, so none of its disks can be read any more."""
        self.gone.add(node)
        self.mislaid_disks = [disk for disk in self.mislaid_disks if disk.node != node]
        self.found_disks = [disk for disk in self.found_disks if disk.node != node]

    def mislay_exports(self) -> None:
        self.journal.count("exports mislaid")
        self.mislaid_exports += self.exports
        self.exports = []

    def mislay_store(self) -> None:
        if not self.is_store_away:
            self.journal.count("backups out of reach")
            (self.federation.folder / STORE).rename(self.federation.folder / "away")
            self.is_store_away = True

    @property
    def has_mislaid(self) -> bool:
        return bool(self.mislaid_disks or self.mislaid_exports or self.is_store_away)

    def find_all(self) -> None:
        self.journal.note("all that was mislaid turns up")
        self.found_disks += self.mislaid_disks
        self.exports += self.mislaid_exports
        self.mislaid_disks, self.mislaid_exports = [], []
        if self.is_store_away:
            (self.federation.folder / "away").rename(self.federation.folder / STORE)
            self.is_store_away = False

    def put_back(self, disk: Disk) -> None:
        """Somebody starts a node on a disk that has turned up, although the node has another one by now."""
        if disk not in self.mislaid_disks:
            raise RunError(f"{disk.name} is not mislaid.")
        self.journal.count("former disk put back", disk.name)
        self.mislaid_disks.remove(disk)
        self.ledger.serve()
        if present := self.machines.take_disk(disk.node):
            self.found_disks.append(present)
        self.machines.insert(disk)
        self.machines.start(disk.node)
