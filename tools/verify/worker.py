"""The process that runs one part. Its argument is a folder with the order, into which it writes the outcome."""

import os
import pickle
import resource
import sys
import time
import traceback
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from test_runner.processes import Supervisor
from verify import isolation
from verify.context import Context, Figure, Interrupted, PartFailed
from verify.folders import BUILD

ORDER = "order"
OUTCOME = "outcome"


@dataclass(frozen=True)
class Order:
    check: Callable[[Context], Figure]
    log: Path
    commit: str
    limit_minutes: float
    niceness: int = 0
    has_own_network: bool = False
    # With these folders beside the project, the part is watched.
    watched: tuple[Path, ...] | None = None
    # A watched part does not see these paths of the project.
    hidden: tuple[str, ...] = ()
    # The outcome says which of these folders a watched part has reached.
    folders: tuple[str, ...] = ()


@dataclass(frozen=True)
class Outcome:
    has_passed: bool
    figure: Figure
    seconds: float
    cpu_seconds: float
    # The paths are from the project's folder.
    opened: frozenset[str] = frozenset()
    reached: frozenset[str] = frozenset()
    looked_up: frozenset[str] = frozenset()


def do_nothing(_context: Context) -> Figure:
    """This check shows whether the machine can carry out an order."""
    return Figure()


def carry_out(folder: Path) -> None:
    order: Order = pickle.loads((folder / ORDER).read_bytes())
    supervisor = Supervisor()
    context = Context(supervisor, order.log, folder / "scratch", order.commit, order.limit_minutes)
    context.scratch.mkdir()
    context.lookups.touch()
    os.nice(order.niceness)
    if order.has_own_network:
        isolation.leave_network()
    watch = None if order.watched is None else _watch(order.watched, order.hidden, folder / "layers")

    began = time.monotonic()
    try:
        has_passed, figure = _attempt(order, context)
    except Interrupted:
        return
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    reached = _reached(watch, order) if watch else frozenset()
    # This process has searched and loaded its own modules before the watch began.
    modules = [getattr(module, "__file__", None) or "" for module in list(sys.modules.values())]
    outcome = Outcome(
        has_passed=has_passed,
        figure=figure,
        seconds=time.monotonic() - began,
        cpu_seconds=usage.ru_utime + usage.ru_stime + time.process_time(),
        opened=_in_project([*sys.path, *modules, *(watch.opened() if watch else ())], order.watched or ()),
        reached=reached,
        looked_up=_in_project(os.fsdecode(context.lookups.read_bytes()).split("\0"), order.watched or ()),
    )
    (folder / OUTCOME).write_bytes(pickle.dumps(outcome))


def _watch(others: Iterable[Path], hidden: Sequence[str], layers: Path) -> isolation.Watch:
    layers.mkdir()
    existing = [folder.resolve() for folder in (BUILD, *others) if folder.is_dir()]
    return isolation.Watch(Path.cwd(), hidden, writable=Path(".build").resolve(), others=existing, layers=layers)


def _reached(watch: isolation.Watch, order: Order) -> frozenset[str]:
    found = watch.reached(Path.cwd(), [folder for folder in order.folders if not folder.startswith("..")])
    for other in (other for other in order.watched or () if other.is_dir()):
        inside = [
            str(Path(folder).relative_to(other)) for folder in order.folders if Path(folder).is_relative_to(other)
        ]
        found |= {str(other / folder) for folder in watch.reached(other.resolve(), inside)}
    return frozenset(found)


def _attempt(order: Order, context: Context) -> tuple[bool, Figure]:
    try:
        return True, order.check(context)
    except PartFailed as failure:
        return False, failure.figure
    except OSError as error:
        return False, Figure(str(error))
    except (LookupError, TypeError, ValueError) as error:
        context.note("".join(traceback.format_tb(error.__traceback__)))
        return False, Figure(f"its result cannot be read: {error!r}")


def _in_project(paths: Iterable[str], others: Iterable[Path]) -> frozenset[str]:
    """Names each path as the project does. The build folder, for one, is a link."""
    names = {f"{folder.resolve()}/": f"{folder}/" for folder in (BUILD, *others)} | {f"{Path.cwd()}/": ""}
    found = set()
    for path in set(paths):
        if real := next((real for real in names if f"{path}/".startswith(real)), None):
            found.add((names[real] + f"{path}/".removeprefix(real)).rstrip("/"))
    return frozenset(found)


if __name__ == "__main__":
    # Pickle names a class by its module, which must be the same in both processes.
    from verify import worker

    worker.carry_out(Path(sys.argv[1]))
