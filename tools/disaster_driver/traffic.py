"""Chooses writes at random, in a way that makes two histories collide."""

from collections.abc import Collection

from disaster_driver.applications import Refused
from disaster_driver.layout import REPLICAS
from disaster_driver.ledger import Kind
from disaster_driver.scene import POLICY, Scene

_WEIGHTS = {"create": 3, "rotate": 3, "disable": 3, "secret": 2, "delete policy": 1, "back up": 2}


def placements_with_majority(scene: Scene) -> list[str]:
    reachable = set(scene.machines.reachable)
    return [it for it in scene.world.placements if len(reachable.intersection(scene.world.holders(it))) > REPLICAS // 2]


def write_some(scene: Scene, placements: Collection[str], count: int) -> None:
    """A placement may refuse, because a disaster is under way. It then gets no further writes."""
    willing = sorted(placements)
    for _ in range(count):
        if not willing:
            break
        placement = scene.random.choice(willing)
        try:
            _write(scene, placement, scene.random.choices(list(_WEIGHTS), list(_WEIGHTS.values()))[0])
        except Refused:
            scene.world.journal.count("refused write")
            willing.remove(placement)
    # Exporters lag, so the last writes before a disaster are often in no export.
    scene.applications.settle(exports=scene.random.random() < 0.75)


def _write(scene: Scene, placement: str, choice: str) -> None:
    applications, random = scene.applications, scene.random
    earlier = [write for write in scene.world.ledger.writes if write.placement == placement]
    if choice == "back up" and not scene.world.is_store_away:
        applications.back_up(placement)
    elif choice == "delete policy" and all(write.kind is not Kind.POLICY_DELETION for write in earlier):
        applications.delete_policy(placement, POLICY)
    elif choice == "secret":
        # A merge takes only the newest value of a present secret, so none gets more than two.
        names = [write.name for write in earlier if write.kind is Kind.SECRET]
        applications.put_secret(placement, random.choice(["", *(name for name in names if names.count(name) == 1)]))
    else:
        listed = {key["name"].rpartition("/")[2]: key["enabled"] for key in applications.keys(placement)}
        # The key that all histories have comes first, so both sides of a disaster rotate it.
        enabled = sorted((name for name, is_enabled in listed.items() if is_enabled), reverse=True)
        if choice == "rotate" and enabled:
            applications.rotate(placement, enabled[0])
        elif choice == "disable" and enabled:
            applications.disable(placement, random.choice(enabled))
        else:
            # An application that misses its key creates it again.
            missed = [write.name for write in earlier if write.kind is Kind.CREATION and write.name not in listed]
            applications.create_key(placement, random.choice(["", *missed[:1]]))
