"""Benchmarks that measure Claviger in alternation with another system, or with an earlier release."""

from collections.abc import Callable
from dataclasses import dataclass
from statistics import mean
from typing import Any

from figures.benchmarks.words import EARLIER_PROGRAMS, MOMENT, THREE_NODES, call_name
from figures.definitions import bench, simple
from figures.formats import blocks, number, paragraph, table, whole

_OPENBAO = "--against-openbao --openbao .build/openbao/bin/bao"
_PYKMIP = "--against-pykmip --pykmip .build/kmip-python/bin/pykmip-server"
_PEERS = ("deps-bench",)


@dataclass(frozen=True)
class _Pair:
    """One load on both systems, twice each."""

    ours: list[Any]
    theirs: list[Any]

    @property
    def operation(self) -> str:
        return call_name(self.ours[0]["operation"])

    @property
    def shape(self) -> str:
        return str(self.ours[0]["shape"])

    @property
    def rates(self) -> list[str]:
        """A cell for each system, with the rates of both its runs."""
        return [", ".join(whole(run["callsPerSecond"]) for run in runs) for runs in (self.ours, self.theirs)]

    @property
    def rate_ratio(self) -> str:
        return self._ratio(lambda run: run["callsPerSecond"])

    @property
    def cpu_ratio(self) -> str:
        return self._ratio(lambda run: run["serverMicrosecondsPerCall"])

    @property
    def total_cpu_ratio(self) -> str:
        return self._ratio(lambda run: run["allServersMicrosecondsPerCall"])

    def latency_ratio(self, percentile: str) -> str:
        return self._ratio(lambda run: run["latencyMicroseconds"][percentile])

    def our_cost(self, field: str) -> str:
        return whole(mean(run[field] for run in self.ours))

    def _ratio(self, figure: Callable[[Any], float]) -> str:
        return number(mean(map(figure, self.ours)) / mean(map(figure, self.theirs)))


def _pairs(results: Any) -> list[_Pair]:
    """`claviger-bench` measures each load in the order ours, theirs, theirs, ours."""
    runs = results["measurements"]
    return [_Pair([runs[first], runs[first + 3]], runs[first + 1 : first + 3]) for first in range(0, len(runs), 4)]


def _rate_ratios(results: Any) -> dict[str, str]:
    return {pair.shape: pair.rate_ratio for pair in _pairs(results)}


def _over(other: str, *figures: str) -> list[str]:
    return [f"{figure}, Claviger ÷ {other}" for figure in figures]


def _release(results: Any) -> str:
    titles = ["operation and shape", "rate ÷ that of 0.2", "node's CPU time per item ÷ that of 0.2"]
    return table(titles, ([f"{one.operation} {one.shape}", one.rate_ratio, one.cpu_ratio] for one in _pairs(results)))


def _openbao(results: Any) -> str:
    pairs = _pairs(results)
    ratios = _over("OpenBao", "rate", "p50", "node's CPU time")
    rows = [[pair.shape, *pair.rates, pair.rate_ratio, pair.latency_ratio("p50"), pair.cpu_ratio] for pair in pairs]
    widest = pairs[-1]
    generator, node = widest.our_cost("generatorMicrosecondsPerCall"), widest.our_cost("serverMicrosecondsPerCall")
    costs = (
        f"At {widest.shape}, the load generator takes {generator} µs of CPU time for each call and the node {node} µs."
    )
    return blocks(
        table(["shape", "Claviger, Encrypts/s", "OpenBao, Encrypts/s", *ratios], rows),
        paragraph(f"{costs} OpenBao has the version {results['openbaoVersion']}."),
    )


def _openbao_headline(results: Any) -> str:
    ratios = _rate_ratios(results)
    return (
        f"{ratios['8x8']} times OpenBao's rate with 64 calls in flight on eight connections, "
        f"and {ratios['1x1']} times with one call at a time"
    )


def _aws(results: Any) -> str:
    others = ["Claviger's gRPC", "OpenBao's transit engine"]
    pairs = zip(others, _pairs(results), strict=True)
    titles = ["compared with", "AWS KMS API, Encrypts/s", "the other, Encrypts/s"]
    ratios = ["rate, AWS ÷ other", "node's CPU time, AWS ÷ other"]
    return table([*titles, *ratios], ([other, *pair.rates, pair.rate_ratio, pair.cpu_ratio] for other, pair in pairs))


def _secrets(results: Any) -> str:
    def row(call: str, pair: _Pair) -> list[str]:
        latencies = [pair.latency_ratio("p50"), pair.latency_ratio("p99")]
        return [call, *pair.rates, pair.rate_ratio, *latencies, pair.cpu_ratio]

    write, read = _pairs(results)
    ratios = _over("OpenBao", "rate", "p50", "p99", "node's CPU time")
    costs = [pair.our_cost("allServersMicrosecondsPerCall") for pair in (write, read)]
    return blocks(
        table(["call", "Claviger, calls/s", "OpenBao, calls/s", *ratios], [row("Write", write), row("Read", read)]),
        paragraph(
            f"A write costs Claviger's three nodes {costs[0]} µs of CPU time, and a read {costs[1]} µs. "
            f"OpenBao has the version {results['openbaoVersion']}."
        ),
    )


def _kmip(results: Any) -> str:
    (pair,) = _pairs(results)
    titles = ["Claviger, Gets/s", "PyKMIP, Gets/s", *_over("PyKMIP", "rate", "p99", "server's CPU time")]
    return table(titles, [[*pair.rates, pair.rate_ratio, pair.latency_ratio("p99"), pair.cpu_ratio]])


def _kmip_headline(results: Any) -> str:
    return f"{_rate_ratios(results)['16x1']} times PyKMIP's rate with 16 connections"


def _writes(results: Any) -> str:
    def row(pair: _Pair) -> list[str]:
        return [pair.shape, *pair.rates, pair.rate_ratio, pair.latency_ratio("p50"), pair.total_cpu_ratio]

    titles = ["shape", "Claviger, writes/s", "etcd, writes/s", *_over("etcd", "rate", "p50", "CPU time of all nodes")]
    return blocks(table(titles, map(row, _pairs(results))), f"etcd has the version {results['etcdVersion']}.")


def _writes_headline(results: Any) -> str:
    ratios = _rate_ratios(results)
    return (
        f"{ratios['8x8']} times etcd's rate with 64 calls in flight, and {ratios['1x1']} times with one call at a time"
    )


def _idle(results: Any) -> str:
    def row(size: Any) -> list[str]:
        shares = [number(mean(size[system]["percentOfCore"])) for system in ("claviger", "etcd")]
        return [whole(size["groups"]), *shares, number(size["meanRatio"])]

    titles = ["Raft groups", "Claviger node, % of a core", "etcd member, % of a core", "Claviger ÷ etcd"]
    return table(titles, map(row, results))


def _idle_headline(results: Any) -> str:
    return f"The node uses {number(results[-1]['meanRatio'])} times the CPU of an idle etcd member."


_RELEASE = f"crypto {THREE_NODES} --against-daemon {EARLIER_PROGRAMS}/clavigerd"
_TRANSIT = f"crypto {THREE_NODES} --operations encrypt --shapes 1x1 8x8 64x1 {_OPENBAO}"
_AWS = f"crypto --protocol aws --operations encrypt --shapes 64x1 {_OPENBAO}"
_WRITES = f"writes {THREE_NODES} --shapes 1x1 8x8 --against-etcd --etcd-tls"
_IDLE = bench("idle", "idle --against-etcd", trial_size="--groups 2 5 --settle 0 --seconds 2")

ALL = [
    simple(bench("release", _RELEASE, "--seconds 3", MOMENT), 3, _release, needs=("released",)),
    simple(bench("openbao", _TRANSIT, trial_size=MOMENT), 2, _openbao, _openbao_headline, _PEERS),
    simple(bench("aws", _AWS, trial_size=MOMENT), 1.5, _aws, needs=_PEERS),
    simple(bench("secrets", f"secrets {_OPENBAO}", trial_size=f"{MOMENT} --secrets 20"), 1.5, _secrets, needs=_PEERS),
    simple(bench("kmip", f"kmip {_PYKMIP}", trial_size="--seconds 1 --keys 5"), 1, _kmip, _kmip_headline, _PEERS),
    simple(bench("writes", _WRITES, trial_size=MOMENT), 1, _writes, _writes_headline, _PEERS),
    simple(_IDLE, 2.5, _idle, _idle_headline, _PEERS),
]
