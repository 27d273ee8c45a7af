"""The benchmarks that are written in Python."""

from typing import Any

from figures.benchmarks.words import EARLIER_PROGRAMS
from figures.definitions import PERFORMANCE, Benchmark, Command, Passage, Reporting, Results, simple
from figures.formats import blocks, number, table, whole

_PYTHON = ".build/python/bin/python"

_PIPELINES = {
    "encrypt in a pipe": "`encrypt --stream` in a pipe",
    "both in a pipe": "`encrypt --stream` and `decrypt` in one pipe",
    "encrypt --out": "`encrypt --stream --out`",
    "decrypt --out": "`decrypt --out`",
}
_ENDINGS = {
    "lease expires": "it expires",
    "lease is revoked": "it is revoked",
    "token expires": "its token expires",
    "token is revoked": "its token is revoked",
}
_DATABASES = {"postgresql": "PostgreSQL", "mariadb": "MariaDB"}


def _costs(results: Results) -> str:
    def counts(cost: Any) -> list[str]:
        return [whole(round(cost["instructions"], -3)), whole(cost["allocations"])]

    def row(cost: Any, earlier: Any) -> list[str]:
        name = cost["call"] if cost["itemsPerCall"] == 1 else f"an item of {cost['call']}"
        return [name, *counts(cost), *counts(earlier)]

    titles = ["call", "instructions", "allocations", "instructions in 0.2", "allocations in 0.2"]
    return table(titles, map(row, results["costs"], results["earlier-costs"]))


def _streams(results: Any) -> str:
    def row(pipeline: Any) -> list[str]:
        rates = [whole(pipeline[name] / 1e6) for name in ("bytesPerSecond", "referenceBytesPerSecond")]
        return [_PIPELINES[pipeline["name"]], *rates, number(pipeline["ratio"]), whole(pipeline["peakBytes"] / 1e6)]

    cipher = whole(results["cipherBytesPerSecond"] / 1e6)
    return blocks(
        table(["Pipeline", "MB/s", "Reference, MB/s", "Ratio", "Peak memory, MB"], map(row, results["pipelines"])),
        f"For comparison, `openssl speed -evp aes-256-gcm` reported {cipher} MB/s.",
    )


def _leases(results: Any) -> str:
    slowest = {(row["engine"], row["ending"]): max(row["seconds"]) for row in results}
    rows = [[title, *(number(slowest[engine, ending]) for engine in _DATABASES)] for ending, title in _ENDINGS.items()]
    return table(["what ends the lease", *(f"{name}, s" for name in _DATABASES.values())], rows)


def _sizes(results: Any) -> str:
    rows = [[f"`{row['program']}`", f"{whole(row['bytes'] / 1e6)} MB"] for row in results]
    return table(["program", "size when optimized and stripped"], rows)


_COSTS = [
    Command("costs", f"{_PYTHON} -m call_costs {{bin}} --output json"),
    Command(
        "earlier-costs", f"{_PYTHON} -m call_costs {EARLIER_PROGRAMS} --output json", reporting=Reporting.REFERENCE
    ),
]
_STREAMS = Command("streams", "tools/bench-streams --folder {scratch} --output json", trial_size="--mib 64 --rounds 1")
_LEASES = Command("leases", f"{_PYTHON} Tests/EndToEnd/databases/bench_leases.py --output json")

ALL = [
    Benchmark("costs", 3, _COSTS, [Passage("costs", PERFORMANCE, _costs)], needs=("deps-costs", "released")),
    simple(_STREAMS, 3, _streams, needs=("deps-test",)),
    simple(_LEASES, 1.5, _leases, needs=("deps-databases",)),
    simple(Command("sizes", "python3 -m figures.program_sizes {bin}"), 0.1, _sizes, needs=("deps-test",)),
]
