"""The disasters. Each begins with a healthy federation, and leaves the rest to the operator."""

from collections.abc import Callable, Sequence

from disaster_driver.scene import Scene
from disaster_driver.traffic import placements_with_majority, write_some
from disaster_driver.world import Fate

_FATES = {Fate.POWER_CUT: 4, Fate.DISK_DESTROYED: 3, Fate.DISK_MISLAID: 4, Fate.GONE: 1}


def lost_majority(scene: Scene) -> None:
    """One holder lags, and the others are hit."""
    laggard, others = _leave_behind(scene)
    scene.world.strike(**_fates(scene, others))
    scene.machines.start(laggard)


def forgotten_move(scene: Scene) -> None:
    """A placement moves while a voter of the directory is down, and then the other voters are hit."""
    world, machines = scene.world, scene.machines
    voters = machines.layout.nodes[:3]
    laggard = scene.random.choice(voters)
    machines.stop(laggard)
    _move(scene)
    write_some(scene, placements_with_majority(scene), 3)
    world.strike(**_fates(scene, [node for node in voters if node != laggard]))
    machines.start(laggard)


def lost_survivor(scene: Scene) -> None:
    """The laggard is recovered, takes writes, and is lost in turn. A node of the first history comes back."""
    world, machines = scene.world, scene.machines
    laggard, (returning, other) = _leave_behind(scene)
    world.strike(**{returning: Fate.POWER_CUT}, **_fates(scene, [other]))
    machines.start(laggard)
    _recover_in_haste(scene)
    if scene.random.random() < 0.4:
        world.journal.count("fenced node outlives the survivor")
        machines.start(returning)
    world.strike(**_fates(scene, [laggard]))
    machines.start(returning)


def partition(scene: Scene) -> None:
    """The operator is cut off with one holder, and takes the others for lost. Both sides take writes."""
    machines = scene.machines
    holders = scene.world.holders(scene.random.choice(scene.world.placements))
    outsiders = [node for node in machines.layout.nodes if node not in holders]
    near = [scene.random.choice(holders), *outsiders[: scene.random.randint(0, 1)]]
    far = [node for node in machines.layout.nodes if node not in near]
    machines.cut_off(near)
    machines.look_from(far)
    write_some(scene, placements_with_majority(scene), 3)
    machines.look_from(near)
    scene.world.ledger.serve()
    _recover_in_haste(scene)
    machines.look_from(far)
    scene.world.ledger.serve()
    write_some(scene, placements_with_majority(scene), 2)
    scene.world.ledger.serve()
    machines.heal()


def time_travel(scene: Scene) -> None:
    """Some holders start from snapshots, and nobody has recovered anything."""
    world, machines = scene.world, scene.machines
    holders = world.holders(scene.random.choice(world.placements))
    snapshots = [machines.snapshot(node) for node in scene.random.sample(holders, scene.random.choice([1, 2, 2, 3]))]
    for snapshot in snapshots:
        world.ledger.copy(machines.disks([snapshot.node])[0], to=snapshot.name)
    write_some(scene, world.placements, 4)
    travellers = [snapshot.node for snapshot in snapshots]
    # The nodes with the present state would otherwise bring the travellers up to date at once.
    witnesses = [node for node in machines.layout.nodes if node not in travellers] if len(travellers) > 1 else []
    fates = {node: scene.random.choice([Fate.DISK_DESTROYED, Fate.DISK_MISLAID]) for node in travellers}
    world.strike(**fates, **dict.fromkeys(witnesses, Fate.POWER_CUT))
    for snapshot in snapshots:
        world.journal.count("disk back in time", snapshot.name)
        machines.insert(snapshot)
    machines.start(*travellers)
    write_some(scene, placements_with_majority(scene), scene.random.choice([0, 3, 6]))
    world.ledger.serve()
    machines.start(*witnesses)


def total_loss(scene: Scene) -> None:
    """All disks go, and the federation is set up again. Applications may be faster than the operator."""
    world, random = scene.world, scene.random
    write_some(scene, world.placements, 5)
    nodes = scene.machines.layout.nodes
    fates = {node: random.choice([Fate.DISK_DESTROYED, Fate.DISK_DESTROYED, Fate.DISK_MISLAID]) for node in nodes}
    if random.random() < 0.4:
        world.journal.count("region does not return")
        fates[random.choice(nodes)] = Fate.GONE
    world.strike(**fates)
    world.set_up()
    if random.random() < 0.4:
        world.journal.count("writes before the restore")
        write_some(scene, world.placements, 2)
        world.ledger.serve()


STORIES: tuple[Callable[[Scene], None], ...] = (
    lost_majority,
    partition,
    total_loss,
    lost_survivor,
    time_travel,
    forgotten_move,
)


def _leave_behind(scene: Scene) -> tuple[str, list[str]]:
    """Stops one holder of a placement while writes go on. Returns it, and the other holders."""
    placement = scene.random.choice(scene.world.placements)
    if scene.random.random() < 0.3:
        _move(scene)
    laggard, *others = scene.random.sample(scene.world.holders(placement), 3)
    scene.machines.stop(laggard)
    write_some(scene, placements_with_majority(scene), 4)
    return laggard, others


def _move(scene: Scene) -> None:
    """Moves one replica between running nodes, if some node lacks the placement."""
    world, machines = scene.world, scene.machines
    placement = scene.random.choice(world.placements)
    holders = world.holders(placement)
    targets = [node for node in machines.running if node not in holders]
    if not targets:
        return
    old, new = scene.random.choice([node for node in holders if node in machines.running]), scene.random.choice(targets)
    world.journal.count("move", f"{placement} from {old} to {new}")
    machines.layout = machines.layout.moved(placement, old, new)
    machines.write_topology()
    # The disaster may find the move unfinished.
    world.attempt("topology", "apply", str(machines.topology), "--wait", "20")
    scene.applications.settle()


def _fates(scene: Scene, nodes: Sequence[str]) -> dict[str, Fate]:
    return dict(zip(nodes, scene.random.choices(list(_FATES), list(_FATES.values()), k=len(nodes)), strict=True))


def _recover_in_haste(scene: Scene) -> None:
    """The operator runs the command once and gives it nothing. Applications use what works afterwards."""
    scene.operator.run()
    # A mishap may have struck the only survivor.
    if not scene.machines.reachable:
        return
    groups = scene.world.ask("federation", "status")["groups"]
    led = [group["name"] for group in groups if group.get("leader") and group["name"] in scene.world.placements]
    write_some(scene, led, 3)
