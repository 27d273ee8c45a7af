"""What goes wrong while `claviger recover` runs."""

from collections.abc import Callable

from disaster_driver.on_call import Mishap
from disaster_driver.recovery_run import RecoveryRun
from disaster_driver.scene import Scene
from disaster_driver.world import Fate

MISHAPS = ("command killed", "node killed", "second loss", "two operators")
_LATEST_SECONDS = 15


def mishap(scene: Scene, name: str) -> Mishap:
    """It comes shortly after one of the command's reports of progress, when a step is under way."""
    random = scene.random
    reports, delay, position = random.randint(1, 3), random.choice([0.0, 0.05, 0.2, 0.6]), random.random()
    fate = random.choice([Fate.DISK_DESTROYED, Fate.DISK_MISLAID]) if name == "second loss" else Fate.POWER_CUT

    def befall(run: RecoveryRun, launch: Callable[[], RecoveryRun]) -> None:
        if name == "two operators":
            launch()
            scene.world.journal.count(name)
            return
        is_under_way = run.await_progress(reports, _LATEST_SECONDS) and run.await_progress(1_000, delay)
        scene.world.journal.count(name if is_under_way else f"{name} too late")
        if name == "command killed":
            run.kill()
        elif running := scene.machines.running:
            scene.world.strike(**{running[int(position * len(running))]: fate})
            if not scene.machines.running:
                # It would wait for a long time until some node answers again.
                run.kill()

    return befall
