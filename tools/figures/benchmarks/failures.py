"""Benchmarks that kill nodes or send them malformed input. Each fails if an acknowledged write is lost."""

from typing import Any

from figures.definitions import PERFORMANCE, Benchmark, Passage, Results, bench, simple
from figures.formats import blocks, duration, failed_calls, paragraph, table, whole

_TITLES = ["measurement", "result"]

# The ports of each run. Some need all nodes, and the peer port needs the certificate of one that is absent.
_HOSTILE_RUNS = {
    "hostile-node": "peer api metrics plugin",
    "hostile-http": "http signatures",
    "hostile-vault": "vault",
    "hostile-kmip": "kmip pkcs11",
}


def _time(milliseconds: float) -> str:
    return duration(milliseconds / 1000)


def _failover(results: Any) -> str:
    gap = results["writeOutageMilliseconds"]
    rows = [
        ["write gap, p50", _time(gap["p50"])],
        ["longest write gap", _time(gap["worst"])],
        ["longest time until the killed node was ready again", _time(results["readyMilliseconds"]["worst"])],
        ["acknowledged writes that were lost", whole(results["acknowledgedWritesLost"])],
        [
            "Encrypt and Decrypt calls that failed",
            f"{whole(results['cryptoFailed'])} of {whole(results['cryptoCalls'])}",
        ],
        ["longest Encrypt or Decrypt call", _time(results["longestCryptoMilliseconds"]["worst"])],
    ]
    return table(_TITLES, rows)


def _failover_headline(results: Any) -> str:
    gap = results["writeOutageMilliseconds"]
    failed_writes = sum(count for run in results["runs"] for count in run["writesFailed"].values())
    return (
        f"Writes resumed after {_time(gap['p50'])} in the median, and after {_time(gap['worst'])} at worst. "
        f"No acknowledged write was lost. {failed_calls(results['cryptoFailed'] + failed_writes)}"
    )


def _killloop(results: Any) -> str:
    lost = f"{whole(results['acknowledgedWritesLost'])} of {whole(results['writesAcknowledged'])}"
    rows = [
        ["restarted nodes that were not ready within 5 s", f"{results['late']} of {len(results['cycles'])}"],
        ["keys that differed between holders afterwards", whole(len(results["divergedKeys"]))],
        ["acknowledged writes that were lost", lost],
        ["Encrypt and Decrypt calls that failed", whole(sum(results["cryptoFailed"].values()))],
    ]
    return table(_TITLES, rows)


def _killloop_headline(results: Any) -> str:
    return f"None of {whole(results['writesAcknowledged'])} acknowledged writes was lost."


def _hostile(results: Results) -> str:
    def row(name: str) -> list[str]:
        report = results[name]["report"]
        callers = report["callers"]
        peaks = {process["process"]: whole(process["peakMB"]) for process in report["processes"]}
        shown = {"node": report["target"], "plugin": "plugin", "pkcs11": "pkcs11"}
        calls = whole(sum(caller["calls"] for caller in callers))
        longest = _time(max(caller["longestMilliseconds"] for caller in callers))
        memory = ", ".join(f"{title} {peaks[process]}" for title, process in shown.items() if process in peaks)
        return [f"`{_HOSTILE_RUNS[name]}`", calls, longest, memory]

    records = results["hostile-http"]["report"]["audit"]["records"]
    return blocks(
        table(["`--ports`", "ordinary calls", "longest of them", "peak memory, MB"], map(row, _HOSTILE_RUNS)),
        paragraph(f"Audit records that the failed authentications added: {records}."),
    )


_HOSTILE = [
    bench(name, f"hostile --ports {ports}", "--inputs 100000", "--inputs 100") for name, ports in _HOSTILE_RUNS.items()
]

ALL = [
    simple(bench("failover", "failover", "--runs 20", "--runs 1 --after 3"), 3.5, _failover, _failover_headline),
    simple(bench("killloop", "killloop", "--cycles 200", "--cycles 2"), 8, _killloop, _killloop_headline),
    Benchmark("hostile", 15, _HOSTILE, [Passage("hostile", PERFORMANCE, _hostile)]),
]
