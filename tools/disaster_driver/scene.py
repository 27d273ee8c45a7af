"""A federation in use, with the people around it. Stories and tests say what befalls it."""

from random import Random

from disaster_driver.applications import Applications
from disaster_driver.inspection import Inspection
from disaster_driver.on_call import OnCall
from disaster_driver.world import World

# The first key and the first policy of every placement.
ORDERS = "orders"
POLICY = "app"


class Scene:
    def __init__(self, world: World, random: Random, *, gives_evidence: bool = True) -> None:
        self.world = world
        self.machines = world.machines
        self.random = random
        self.applications = Applications(world)
        self.operator = OnCall(world, random, gives_evidence=gives_evidence)
        self.inspection = Inspection(world)

    def begin(self, *, backs_up: bool = True) -> None:
        """Sets the federation up. Each placement gets a key, a policy and custodians."""
        self.world.set_up()
        for placement in self.world.placements:
            self.applications.put_policy(placement, POLICY)
            self.applications.create_key(placement, ORDERS)
            self.world.name_custodians(placement)
            if backs_up:
                self.applications.back_up(placement)
        self.applications.settle()

    def recover(self) -> None:
        """Lets the operator finish, and raises `Failed` unless the oracle is content."""
        self.operator.finish()
        self.inspection.judge()
        self.applications.settle()

    def prove_service(self) -> None:
        """Every placement must take a write and a backup, and those must leave nothing to recover."""
        for placement in self.world.placements:
            self.applications.create_key(placement)
            # A placement that went on from an empty federation has no custodians yet.
            self.world.name_custodians(placement)
            self.applications.back_up(placement)
        self.applications.settle()
        self.inspection.await_health()
