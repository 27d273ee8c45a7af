"""Remembers each acknowledged write, and which disks, backups and exports are sure to have it.

It never asks the product what a recovery has kept. In doubt it leaves a medium out, so the oracle blames nobody
for a write that was really gone.
"""

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from enum import Enum


class Kind(Enum):
    CREATION = "creation"
    ROTATION = "rotation"
    SECRET = "secret"
    DISABLING = "disabling"
    POLICY_DELETION = "policy deletion"

    @property
    def revokes(self) -> bool:
        return self in (Kind.DISABLING, Kind.POLICY_DELETION)


_KINDS_BY_ACTION = {
    "createKey": Kind.CREATION,
    "rotateKey": Kind.ROTATION,
    "createSecret": Kind.SECRET,
    "updateSecret": Kind.SECRET,
}


@dataclass(eq=False)
class Write:
    kind: Kind
    placement: str
    # The last segment of the name of the key, the secret or the policy.
    name: str
    key_id: str = ""
    # The secret's value, or the plaintext of the ciphertext.
    value: str = ""
    ciphertext: bytes = b""
    # The disks and backups that have it.
    media: set[str] = field(default_factory=set)
    exports: set[str] = field(default_factory=set)
    # Whether the operator was told that it is lost, or for a revocation that it may be.
    is_announced: bool = False

    def __str__(self) -> str:
        return f"the {self.kind.value} {self.value or self.name} in {self.placement}"


class Ledger:
    def __init__(self) -> None:
        self.writes: list[Write] = []
        # A disabling whose call failed may have happened all the same.
        self.maybe_disabled: set[str] = set()
        # The history that takes writes at the moment has at least these.
        self._served: list[Write] = []

    def add(self, write: Write) -> Write:
        self.writes.append(write)
        self._served.append(write)
        return write

    def serve(self, writes: Iterable[Write] = ()) -> None:
        """Another history takes the writes from now on, and is known to have these."""
        self._served = list(writes)

    def served(self, placement: str) -> list[Write]:
        return [write for write in self._served if write.placement == placement]

    def replicate(self, placement: str, disks: Collection[str], running: Collection[str]) -> None:
        """These disks have caught up with the serving history. Other running nodes are now free to wipe theirs."""
        for write in self.served(placement):
            write.media = write.media.difference(running).union(disks)

    def release(self, disks: Collection[str]) -> None:
        """Nothing is left to recover from these disks, so they are sure to have only what serves."""
        for write in self.writes:
            if write not in self._served:
                write.media.difference_update(disks)

    def back_up(self, placement: str, backup: str) -> None:
        for write in self.served(placement):
            write.media.add(backup)

    def copy(self, disk: str, to: str) -> None:
        for write in self.writes:
            if disk in write.media:
                write.media.add(to)

    def announce_loss(self, placement: str, action: str, key: str) -> None:
        """Takes one entry of the list `lost` of `claviger recover`."""
        kind = _KINDS_BY_ACTION.get(action)
        for write in self.writes:
            if (write.kind, write.placement, write.name) == (kind, placement, key.rpartition("/")[2]):
                write.is_announced = True

    def announce_warnings(self, placement: str) -> None:
        """The operator was asked to check the placement, because lost writes may have taken access away."""
        for write in self.writes:
            if write.kind.revokes and write.placement == placement:
                write.is_announced = True
