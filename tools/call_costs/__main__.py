"""Counts the instructions and allocations that a node spends on a call, and exits with 1 if one is above its limit."""

import argparse
import sys
from pathlib import Path

from call_costs.counted_node import CountedNode
from call_costs.limits import LIMITS, is_within_limit
from call_costs.profile import cost_per_item
from call_costs.workloads import KEY, Client
from local_federation import Federation, Programs, RunError
from local_federation.signals import interrupt_on_signals

_ABOVE_LIMIT = 1
_FAILED = 2
_INTERRUPTED = 130


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="call_costs", description=__doc__, allow_abbrev=False)
    parser.add_argument("programs", type=Path, metavar="BIN_DIR", help="the folder with claviger and clavigerd")
    parser.add_argument("--profiles", type=Path, metavar="FOLDER", help="keep the files for callgrind_annotate there")
    return parser


def _measure(federation: Federation, profiles: Path | None) -> int:
    """Returns the number of calls that are above their limits."""
    federation.up()
    federation.allow(placement="eu", tenant="bench", actions=["use", "createKey"])
    federation.claviger("key", "create", KEY)
    client = Client(federation)
    above = 0
    with CountedNode.replacing_the_node(federation, is_ready=client.is_served) as node:
        workloads = client.workloads()
        # The first calls fill caches, and resolve symbols and type metadata.
        for workload in workloads:
            workload.run()
        print(f"{'call':<14}{'instructions':>14}{'limit':>10}{'allocations':>14}{'limit':>8}")
        for workload in workloads:
            threads = node.profile(workload.run)
            cost = cost_per_item(threads.values(), items=workload.calls * workload.items_per_call)
            limit = LIMITS[workload.name]
            print(
                f"{workload.name:<14}{cost.instructions:>14.0f}{limit.instructions:>10.0f}"
                f"{cost.allocations:>14.1f}{limit.allocations:>8.1f}",
                flush=True,
            )
            above += not is_within_limit(workload.name, cost)
            if profiles:
                profiles.mkdir(parents=True, exist_ok=True)
                for thread, profile in threads.items():
                    (profiles / f"{workload.name}.{thread}").write_text(profile, encoding="utf-8")
    print(f"{len(workloads)} kinds of calls, {above} above their limits")
    return above


def main() -> int:
    arguments = _parser().parse_args()
    interrupt_on_signals()
    try:
        with Federation(Programs(arguments.programs.resolve())) as federation:
            try:
                return _ABOVE_LIMIT if _measure(federation, arguments.profiles) else 0
            except RunError:
                print(federation.logs(lines=10), file=sys.stderr)
                raise
    except RunError as error:
        print(f"call_costs: {error}", file=sys.stderr)
        return _FAILED
    except KeyboardInterrupt:
        return _INTERRUPTED


if __name__ == "__main__":
    sys.exit(main())
