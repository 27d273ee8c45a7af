"""Counts the instructions and allocations that a node spends on a call, and exits with 1 if one is above its limit."""

import argparse
import sys
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path

from call_costs.counted_node import CountedNode
from call_costs.limits import LIMITS, is_within_limit
from call_costs.profile import Cost, cost_per_item
from call_costs.workloads import KEY, Client, Workload
from figures.verdict import Verdict, add_output_option, as_json, table_printer
from local_federation import Federation, Programs, RunError
from local_federation.signals import interrupt_on_signals

_ABOVE_LIMIT = 1
_FAILED = 2
_INTERRUPTED = 130


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="call_costs", description=__doc__, allow_abbrev=False)
    parser.add_argument("programs", type=Path, metavar="BIN_DIR", help="the folder with claviger and clavigerd")
    parser.add_argument("--profiles", type=Path, metavar="FOLDER", help="keep the files for callgrind_annotate there")
    add_output_option(parser)
    return parser


def _measure(federation: Federation, profiles: Path | None, say: Callable[[str], None]) -> list[tuple[Workload, Cost]]:
    federation.up()
    federation.allow(placement="eu", tenant="bench", actions=["use", "createKey"])
    federation.claviger("key", "create", KEY)
    client = Client(federation)
    costs: list[tuple[Workload, Cost]] = []
    with CountedNode.replacing_the_node(federation, is_ready=client.is_served) as node:
        workloads = client.workloads()
        # The first calls fill caches, and resolve symbols and type metadata.
        for workload in workloads:
            workload.run()
        say(f"{'call':<14}{'instructions':>14}{'limit':>10}{'allocations':>14}{'limit':>8}")
        for workload in workloads:
            threads = node.profile(workload.run)
            cost = cost_per_item(threads.values(), items=workload.calls * workload.items_per_call)
            limit = LIMITS[workload.name]
            say(
                f"{workload.name:<14}{cost.instructions:>14.0f}{limit.instructions:>10.0f}"
                f"{cost.allocations:>14.1f}{limit.allocations:>8.1f}"
            )
            costs.append((workload, cost))
            if profiles:
                profiles.mkdir(parents=True, exist_ok=True)
                for thread, profile in threads.items():
                    (profiles / f"{workload.name}.{thread}").write_text(profile, encoding="utf-8")
    return costs


def _report(costs: list[tuple[Workload, Cost]], output: str) -> int:
    by_call = {workload.name: cost for workload, cost in costs}
    above = [name for name, cost in by_call.items() if not is_within_limit(name, cost)]
    totals = f"{len(costs)} kinds of calls, {len(above)} above their limits"
    encrypt = by_call["Encrypt"]
    counts = f"{encrypt.instructions:.0f} instructions and {encrypt.allocations:.1f} allocations"
    verdict = Verdict(f"an Encrypt takes {counts}; {totals}")
    for name in above:
        if by_call[name].instructions and by_call[name].allocations:
            verdict.missed_bounds.append(f"{name} costs more than its limit")
        else:
            verdict.failures.append(f"nothing was counted for {name}")
    rows = [{"call": one.name, "itemsPerCall": one.items_per_call, **asdict(cost)} for one, cost in costs]
    print(as_json(rows, verdict) if output == "json" else totals)
    return 0 if verdict.has_passed else _ABOVE_LIMIT


def main() -> int:
    arguments = _parser().parse_args()
    interrupt_on_signals()
    try:
        with Federation(Programs(arguments.programs.resolve())) as federation:
            try:
                costs = _measure(federation, arguments.profiles, table_printer(arguments.output))
                return _report(costs, arguments.output)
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
