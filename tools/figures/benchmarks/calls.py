"""Benchmarks of Claviger's own rates and latencies."""

from typing import Any

from figures.benchmarks.words import MOMENT, THREE_NODES, call_name
from figures.definitions import bench, simple
from figures.formats import milliseconds, number, table, whole


def _crypto(results: Any) -> str:
    def row(load: Any) -> list[str]:
        latencies = [milliseconds(load["latencyMicroseconds"][name]) for name in ("p50", "p99", "p999")]
        cost = load["serverMicrosecondsPerCall"] / load["itemsPerCall"]
        name = f"{call_name(load['operation'])} {load['shape']}"
        return [name, whole(load["itemsPerSecond"]), *latencies, whole(cost)]

    titles = ["operation and shape", "items per second", "p50, ms", "p99, ms", "p99.9, ms"]
    return table([*titles, "node's CPU time per item, µs"], map(row, results["measurements"]))


def _cores(results: Any) -> str:
    rows = results["rows"]
    # All Encrypts come before all writes. The first setup has one core, and the ratios are over it.
    encrypts, writes = rows[: len(rows) // 2], rows[len(rows) // 2 :]

    def row(encrypt: Any, write: Any) -> list[str]:
        setup = [str(encrypt["setup"][name]) for name in ("cores", "shardThreads", "eventLoops")]
        return [*setup, number(encrypt["rateRatio"]), number(write["rateRatio"])]

    ratios = [f"{load} rate ÷ rate on one core" for load in ("Encrypt", "write")]
    return table(["cores", "shard threads", "event loops", *ratios], map(row, encrypts[1:], writes[1:]))


def _fairness(results: Any) -> str:
    tenants = {"quiet": "sequential", "flood": "flooding", "rare": "light", None: "none"}
    phases = {(row["caller"], row.get("beside")): row for row in results}

    def row(pair: tuple[str, str | None]) -> list[str]:
        caller, beside = pair
        phase = phases[pair]
        ratio = number(phase["p99OverAlone"]) if beside else ""
        figures = [whole(phase["callsPerSecond"]), milliseconds(phase["p99Microseconds"]), ratio]
        return [tenants[caller], tenants[beside], *figures]

    shown = [("quiet", None), ("quiet", "flood"), ("flood", None), ("flood", "quiet"), ("flood", "rare")]
    titles = ["measured tenant", "other active tenant", "calls per second", "p99, ms", "p99 ÷ p99 when alone"]
    return table(titles, map(row, shown))


def _balance(results: Any) -> str:
    holders = {"eu-1": "the first", "eu-2": "the second", "eu-3": "the third"}

    def row(phase: Any) -> list[str]:
        total = sum(phase["calls"].values())
        shares = ", ".join(f"{100 * phase['calls'].get(holder, 0) / total:.1f}" for holder in holders)
        slowed = holders[phase["slowed"]] if "slowed" in phase else "none"
        return [f"`{phase['balance']}`", slowed, shares, whole(phase["callsPerSecond"])]

    titles = ["`balance`", "slowed holder", "shares of the three holders, %", "calls per second"]
    return table(titles, map(row, results))


def _cache(results: Any) -> str:
    policies = {"off": "none", "5m,1000000": "five minutes, a million messages"}
    counts = ("messages", "nodeCalls", "messagesPerSecond")
    rows = [[policies[row["policy"]], *(whole(row[name]) for name in counts)] for row in results]
    return table(["cache policy", "messages", "calls of nodes", "messages per second"], rows)


ALL = [
    simple(bench("crypto", f"crypto {THREE_NODES}", "--seconds 2", MOMENT), 1, _crypto),
    simple(bench("cores", "cores --setups 1 2:1:1 2:2:1 2:1:2", trial_size=MOMENT), 3, _cores),
    simple(bench("fairness", f"fairness {THREE_NODES}", trial_size="--rounds 1"), 1, _fairness),
    simple(bench("balance", "balance", trial_size="--seconds 1"), 0.5, _balance),
    simple(bench("cache", "cache", trial_size="--messages 1000 --uncached-messages 50"), 0.5, _cache),
]
