"""Looks at a federation as its callers do, and hands what it sees to the oracle."""

import re
from collections.abc import Iterable
from typing import Any

from disaster_driver import oracle
from disaster_driver.applications import TENANT, secret_name
from disaster_driver.ledger import Kind, Write
from disaster_driver.oracle import Failed, Fault, Finding, Sight
from disaster_driver.world import World
from local_federation import Result, RunError, wait_for

_ABSENT = ("keyNotFound", "ciphertextRejected")
_AGREEMENT_SECONDS = 15
_HEALTH_SECONDS = 90


class Inspection:
    def __init__(self, world: World) -> None:
        self._world = world

    def passes_doctor(self) -> bool:
        return self._world.federation.claviger("doctor", "--timeout", "5", check=False).code == 0

    def check_doctor(self) -> None:
        """The doctor must fail while a running node has a key or a secret that its placement does not serve."""
        world = self._world
        # It would wait for a silent node, and then fail for that reason.
        if len(world.machines.reachable) < len(world.machines.layout.nodes) or not self.passes_doctor():
            return
        disks = world.machines.disks(world.machines.running)
        writes = [write for write in world.ledger.writes if not write.kind.revokes and write.media.intersection(disks)]
        missing = [write for write, sight in self._sights(writes).items() if sight is Sight.MISSING]
        # A node that has just started may have needed a moment to find out.
        if missing and self.passes_doctor():
            raise Failed(Finding(Fault.BLIND_DOCTOR, f"the doctor passes, and {missing[0]} is only on a running node"))

    def await_health(self) -> None:
        try:
            wait_for("the doctor passes", self.passes_doctor, seconds=_HEALTH_SECONDS)
        except RunError as error:
            findings = self._world.federation.claviger("doctor", check=False)
            lines = [line for line in findings.text.splitlines() if not line.startswith(("ok", "note"))]
            said = "\n".join([*lines, findings.stderr])
            raise Failed(Finding(Fault.DEAD_END, f"the plan is empty, and the doctor fails:\n{said}")) from error

    def judge(self) -> None:
        """Requires all that is due once the operator has finished."""
        world = self._world
        findings = [self._compare_holders(placement) for placement in world.placements]
        for placement in world.placements:
            self._enable_renamed_keys(placement)
        sights = self._sights(world.ledger.writes)
        at_hand = world.at_hand()
        findings += [oracle.judge(*seen, at_hand, world.ledger.maybe_disabled) for seen in sights.items()]
        if any(findings):
            raise Failed(*filter(None, findings))
        in_force = [write for write, sight in sights.items() if oracle.is_in_force(write, sight)]
        world.journal.count("judgement", f"{len(in_force)} of {len(sights)} writes are in force")
        world.ledger.serve(in_force)
        world.ledger.release(world.machines.disks(world.machines.running))

    def sight(self, write: Write) -> Sight:
        return self._sights([write])[write]

    def _sights(self, writes: Iterable[Write]) -> dict[Write, Sight]:
        sights = {}
        keys: dict[str, dict[str, bool]] = {}
        for write in writes:
            if write.kind is Kind.DISABLING:
                if write.placement not in keys:
                    keys[write.placement] = {key["id"]: key["enabled"] for key in self._keys(write.placement)}
                is_enabled = keys[write.placement].get(write.key_id)
                sights[write] = Sight.MISSING if is_enabled is None else Sight.SERVES if is_enabled else Sight.DISABLED
            elif write.kind is Kind.POLICY_DELETION:
                is_present = self._answer("policy", "get", write.placement, write.name).code == 0
                sights[write] = Sight.SERVES if is_present else Sight.MISSING
            else:
                sights[write] = self._read(write) if write.kind is Kind.SECRET else self._decrypt(write)
        return sights

    def _decrypt(self, write: Write) -> Sight:
        result = self._answer("decrypt", stdin=write.ciphertext)
        if _code_of(result) == "invalidKeyState":
            return Sight.DISABLED
        return Sight.SERVES if result.text == write.value else Sight.MISSING

    def _read(self, write: Write) -> Sight:
        """A merge may give the value another version number."""
        command = ["secret", "get", secret_name(write.placement, write.name), "--field", "value", "--version"]
        version = 1
        while (result := self._answer(*command, str(version))).code == 0:
            if result.text == write.value:
                return Sight.SERVES
            version += 1
        return Sight.MISSING

    def _answer(self, *arguments: str, stdin: bytes = b"") -> Result:
        """Returns a success, or a refusal that is about the thing itself."""

        def answer() -> Result | None:
            result = self._world.federation.claviger(*arguments, stdin=stdin, check=False)
            if result.code == 0 or _code_of(result) in (*_ABSENT, "invalidKeyState"):
                return result
            self._world.journal.note(f"`{' '.join(arguments)}` says: {result.stderr}")
            return None

        return wait_for(f"`claviger {' '.join(arguments)}` is answered", answer, seconds=30)

    def _keys(self, placement: str, *options: str) -> list[dict[str, Any]]:
        return list(self._world.ask("key", "list", f"{placement}/{TENANT}", *options))

    def _compare_holders(self, placement: str) -> Finding | None:
        world = self._world

        def difference() -> Finding | None:
            listings = {node: self._keys(placement, *world.machines.only(node)) for node in world.holders(placement)}
            return oracle.compare(placement, listings)

        try:
            wait_for("the holders agree", lambda: difference() is None, seconds=_AGREEMENT_SECONDS)
        except RunError:
            return difference()
        return None

    def _enable_renamed_keys(self, placement: str) -> None:
        """A merge disables a key whose name is taken, and leaves the rest to the key's owner."""
        ledger = self._world.ledger
        created = [write for write in ledger.writes if (write.kind, write.placement) == (Kind.CREATION, placement)]
        twins = {one.key_id for one in created for other in created if one is not other and one.name == other.name}
        for key in self._keys(placement) if twins else []:
            if key["id"] in twins - ledger.maybe_disabled and not key["enabled"] and ".merged-" in key["name"]:
                self._world.journal.count("renamed key", key["name"])
                self._world.insist("key", "enable", key["name"])


def _code_of(result: Result) -> str:
    named = re.match(r"claviger: (\w+): ", result.stderr)
    return named[1] if named else ""
