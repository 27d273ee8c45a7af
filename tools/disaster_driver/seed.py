"""Plays the one or two disasters of a seed."""

from random import Random

from disaster_driver.layout import Layout
from disaster_driver.mishaps import MISHAPS, mishap
from disaster_driver.network import Network
from disaster_driver.scene import Scene
from disaster_driver.stories import STORIES, forgotten_move
from disaster_driver.traffic import write_some
from disaster_driver.world import World
from local_federation import Federation

# A certificate begins fifteen minutes before its issue, so no clock can be further behind.
_CLOCK_OFFSETS = (-840, -240, 240, 3600, 200 * 86400)


def prepare(federation: Federation, seed: int, network: Network, *, gives_evidence: bool) -> Scene:
    random = Random(seed)
    size = 5 if STORIES[seed % len(STORIES)] is forgotten_move else random.choice([3, 3, 5])
    return Scene(World(federation, Layout.of(size), network), random, gives_evidence=gives_evidence)


def play(scene: Scene, seed: int) -> None:
    """Stories and mishaps take turns, so that few seeds bring every pair of them."""
    turn, position = divmod(seed, len(STORIES))
    has_second = scene.random.random() < 0.25
    scene.begin()
    _play_disaster(scene, position, [*MISHAPS, "", ""][(turn + position) % (len(MISHAPS) + 2)])
    if has_second:
        _play_disaster(scene, scene.random.randrange(len(STORIES)), "")


def _play_disaster(scene: Scene, position: int, mishap_name: str) -> None:
    world, random = scene.world, scene.random
    if random.random() < 0.25:
        world.journal.count("wrong clock")
        scene.machines.set_clock(random.choice(scene.machines.layout.nodes), random.choice(_CLOCK_OFFSETS))
    write_some(scene, world.placements, 2)
    story = STORIES[position]
    world.journal.count(f"story {story.__name__}")
    story(scene)
    if random.random() < 0.25:
        world.mislay_exports()
    if random.random() < 0.2:
        world.mislay_store()
    if mishap_name:
        scene.operator.mishaps[len(scene.operator.outcomes) + random.randint(0, 1)] = mishap(scene, mishap_name)
    scene.recover()
    while world.has_mislaid:
        # Meanwhile the serving history gives the names and numbers of the lost writes away.
        write_some(scene, world.placements, 3)
        if world.mislaid_disks and random.random() < 0.4:
            world.put_back(random.choice(world.mislaid_disks))
        world.find_all()
        scene.recover()
    scene.prove_service()
