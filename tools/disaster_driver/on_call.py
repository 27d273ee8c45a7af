"""The operator, who runs `claviger recover` and gives what it asks for. It never learns what the disaster was."""

import itertools
from collections import Counter
from collections.abc import Callable
from random import Random

from disaster_driver.applications import secret_name
from disaster_driver.inspection import Inspection
from disaster_driver.ledger import Kind
from disaster_driver.oracle import Failed, Fault, Finding
from disaster_driver.recovery_run import DONE, FAILED, WAITS, Need, Outcome, RecoveryRun
from disaster_driver.world import BACKUPS, CUSTODIANS, SHARES, World

# What befalls a run of the command. It gets the run, and a way to start the same command once more.
Mishap = Callable[[RecoveryRun, Callable[[], RecoveryRun]], None]

_MOST_RUNS = 25
_MOST_RUNS_IN_VAIN = 3
# An order about a placement is given again while the command asks for one of these.
_FORMALITIES = ("shares", "copy-or-original")


class OnCall:
    def __init__(self, world: World, random: Random, *, gives_evidence: bool = True) -> None:
        """Without `gives_evidence` it keeps exports and former disks to itself, which the oracle must notice."""
        self.outcomes: list[Outcome] = []
        # By the number of the run that each is to befall.
        self.mishaps: dict[int, Mishap] = {}
        # Its answer to the question whether a new federation is a copy.
        self.succession = "--original-is-lost"
        self._world = world
        self._random = random
        self._gives_evidence = gives_evidence
        self._inspection = Inspection(world)
        self._serials = itertools.count(1)
        self._shares: dict[str, list[str]] = {}
        self._was_asked_for_succession = False
        # The arguments of further runs, each for one placement.
        self._orders: list[list[str]] = []
        self._asked: Counter[Need] = Counter()

    def finish(self) -> None:
        """Goes on until the plan is empty, the topology is applied and the doctor passes."""
        world = self._world
        self._asked.clear()
        in_vain = 0
        is_applied = False
        for _ in range(_MOST_RUNS):
            self._prepare()
            self._inspection.check_doctor()
            order = self._orders.pop(0) if self._orders else []
            is_disturbed = len(self.outcomes) in self.mishaps
            outcome = self.run(*order)
            if outcome.code == DONE and not order and not is_disturbed:
                if is_applied or not self._has_tidied_up():
                    self._inspection.await_health()
                    self._forget()
                    return
                is_applied = True
            if order and (outcome.code not in (DONE, WAITS) or any(map(outcome.of_kind, _FORMALITIES))):
                self._orders.insert(0, order)
            self.give(outcome)
            in_vain = 0 if outcome.code == DONE or outcome.done or outcome.needs or is_disturbed else in_vain + 1
            if in_vain == _MOST_RUNS_IN_VAIN:
                break
            if in_vain:
                world.journal.count("run in vain")
        raise Failed(Finding(Fault.DEAD_END, f"`claviger recover` does not get any further:\n{outcome.story}"))

    def was_asked_for(self, kind: str) -> bool:
        return any(outcome.of_kind(kind) for outcome in self.outcomes)

    def run(self, *order: str) -> Outcome:
        """Runs the command once, with all that is at hand."""
        world = self._world
        arguments = [*order, *self._options()]
        world.journal.note(f"claviger recover {' '.join(arguments)}")
        runs: list[RecoveryRun] = []

        def launch() -> RecoveryRun:
            runs.append(RecoveryRun(world.federation, arguments))
            return runs[-1]

        try:
            first = launch()
            if mishap := self.mishaps.pop(len(self.outcomes), None):
                mishap(first, launch)
            outcomes = [run.outcome() for run in runs]
        finally:
            for run in runs:
                run.kill()
        for outcome in outcomes:
            self._take_note(outcome)
        self.outcomes.append(outcomes[0])
        return outcomes[0]

    def _take_note(self, outcome: Outcome) -> None:
        journal, ledger = self._world.journal, self._world.ledger
        journal.note(f"it exits with {outcome.code}\n{outcome.story}")
        journal.counts.update(f"step {kind}" for kind in outcome.done)
        journal.counts.update(f"need {need.kind}" for need in outcome.needs)
        journal.counts.update(["failed run"] * (outcome.code == FAILED))
        # Before a base is chosen, a list of all writes would be true and tell nothing.
        if outcome.code == DONE or {"recover", "restore"}.intersection(outcome.done):
            for lost in outcome.lost:
                ledger.announce_loss(*lost)
        for need in outcome.of_kind("open"):
            ledger.announce_warnings(need.placement)

    def _options(self) -> list[str]:
        world = self._world
        options = ["--backups", BACKUPS] if world.backups and not world.is_store_away else []
        options += [f"--audit={file}" for file in world.exports if self._gives_evidence]
        options += [f"--share={file}" for files in self._shares.values() for file in files]
        options += [f"--replace={old}={new}" for old, new in world.machines.successors.items()]
        return options + [self.succession] * self._was_asked_for_succession

    # What the page on disaster recovery says to do before and after the command

    def _prepare(self) -> None:
        """Sees to it that some node answers, and that the nodes have read the disks that were found."""
        world, machines = self._world, self._world.machines
        if not machines.reachable:
            if with_disks := [node for node in machines.layout.nodes if machines.disks([node])]:
                machines.start(*with_disks)
            else:
                world.set_up()
        for disk in [disk for disk in world.found_disks if self._gives_evidence and disk.node in machines.running]:
            machines.stop(disk.node)
            machines.start(disk.node, salvaging=disk)
            world.journal.count("salvage", disk.name)
            world.found_disks.remove(disk)
            world.salvaged_disks.append(disk)

    def _has_tidied_up(self) -> bool:
        """Returns whether the federation has changed."""
        machines = self._world.machines
        wrong_clocks = [node for node, offset in machines.clock_offsets.items() if offset]
        for node in wrong_clocks:
            machines.set_clock(node, 0)
        self._drop_replaced_nodes()
        machines.write_topology()
        differences = self._world.ask("topology", "plan", str(machines.topology))
        is_applied = not differences["diff"] and not differences["steps"]
        if not is_applied:
            self._world.journal.count("topology applied again", "; ".join(map(str, differences["diff"])))
            self._world.apply_topology()
        return bool(wrong_clocks) or not is_applied

    def _drop_replaced_nodes(self) -> None:
        machines = self._world.machines
        for old, new in machines.successors.items():
            machines.layout = machines.layout.replaced(old, new)
        machines.successors.clear()

    def _forget(self) -> None:
        self._shares.clear()
        self._orders.clear()
        self._was_asked_for_succession = False
        for disk in self._world.salvaged_disks:
            self._world.machines.destroy(disk)
        self._world.salvaged_disks.clear()

    # Needs

    def give(self, outcome: Outcome) -> None:
        """Starts the nodes that are asked for. Only if there are none does it make decisions."""
        world = self._world
        absent = [need.node for need in outcome.of_kind("start-node")]
        for node in absent:
            if node in world.gone and node not in world.machines.successors:
                self._add_successor(node)
        startable = [node for node in absent if node not in world.gone and node not in world.machines.running]
        world.machines.start(*startable)
        for need in outcome.needs:
            if need.kind != "start-node" and (not startable or need.kind in _FORMALITIES):
                self._asked[need] += 1
                self._give(need)

    def _give(self, need: Need) -> None:
        world, machines = self._world, self._world.machines
        match need.kind:
            case "shares":
                self._release_shares(need)
            case "copy-or-original":
                self._was_asked_for_succession = True
            case "open":
                world.attempt("placement", "open", need.placement)
            case "add-node":
                self._admit_successors()
            case "set-clock":
                machines.set_clock(need.node, 0)
            case "network":
                machines.heal()
            case "salvage":
                self._exchange_disk(need.node)
            case "upgrade-node":
                machines.stop(need.node)
                machines.programs.pop(need.node, None)
                machines.start(need.node)
            case "upgrade":
                world.attempt("federation", "upgrade")
            case "set-up":
                world.set_up()
            case "base":
                self._order(need, "--from", self._random.choice(["serving", need.sources[0]]))
            case "naming":
                self._order(need, "--merge", need.sources[0])
            case "leftover":
                self._order(need, "--merge", need.sources[0], *self._secrets_to_take(need.placement))
            case "backups" | "source" if world.has_mislaid:
                world.find_all()
            case "backups" | "source" if self._asked[need] == 1:
                world.journal.note("the operator looks once more before giving anything up")
            case "backups":
                self._order(need, "--from", "serving")
            case "source":
                self._order(need, "--discard", need.sources[0])
        if self._asked[need] > _MOST_RUNS_IN_VAIN + 1:
            raise Failed(Finding(Fault.DEAD_END, f"the operator cannot satisfy {need}:\n{self.outcomes[-1].story}"))

    def _order(self, need: Need, *options: str) -> None:
        if all(order[0] != need.placement for order in self._orders):
            self._orders.append([need.placement, *options])

    def _secrets_to_take(self, placement: str) -> list[str]:
        """The applications know which of their secrets have an outdated value."""
        secrets = [it for it in self._world.ledger.writes if (it.kind, it.placement) == (Kind.SECRET, placement)]
        rewritten = [name for name, count in Counter(write.name for write in secrets).items() if count > 1]
        return [f"--take-secret={secret_name(placement, name)}" for name in rewritten]

    def _release_shares(self, need: Need) -> None:
        self._shares[need.placement] = []
        for name in CUSTODIANS:
            file = f"{name}{next(self._serials)}.{need.node}"
            options = ["--shares", SHARES, "--key", f"{name}.key", "--node", need.node, "--out", file]
            if self._world.attempt("custodian", "release", need.placement, *options).code == 0:
                self._shares[need.placement].append(file)

    def _exchange_disk(self, node: str) -> None:
        """The node gets an empty disk, and salvages the one that it ran on before the next run."""
        world = self._world
        world.found_disks += [disk for disk in world.salvaged_disks if disk.node == node]
        world.salvaged_disks = [disk for disk in world.salvaged_disks if disk.node != node]
        if disk := world.machines.take_disk(node):
            world.found_disks.append(disk)
        world.machines.start(node)

    def _add_successor(self, lost: str) -> None:
        machines = self._world.machines
        machines.layout = machines.layout.with_spare()
        machines.successors[lost] = machines.layout.nodes[-1]
        machines.start(machines.successors[lost])
        self._admit_successors()

    def _admit_successors(self) -> None:
        """The command admits them at once, and then waits in vain for the lost nodes."""
        self._world.attempt("topology", "apply", str(self._world.machines.topology), "--wait", "3")
