"""Benchmarks of placements with many keys, and of a long audit log."""

from typing import Any

from figures.benchmarks.words import THREE_NODES, call_name
from figures.definitions import bench, simple
from figures.formats import blocks, duration, number, paragraph, table, whole

# The title of a row, the figure's name in the JSON, and how many of its units make one of the title's.
_KEY_ROWS = [
    ("creation by CreateKeys, s", "creation of all, s", 1),
    ("memory of the largest holder, MB", "memory of the largest holder, MB", 1),
    ("memory after a start, MB", "memory after the start, MB", 1),
    ("start, s", "start to first answer, s", 1),
    ("snapshot to an emptied node, s", "snapshot to an emptied node, s", 1),
    ("first list page, p50, ms", "first list page, p50 ms", 1),
    ("longest list page, ms", "longest list page, ms", 1),
    ("Encrypt under random keys, p50, ms", "Encrypt, random keys, p50 us", 1000),
    ("Encrypt under one key, p50, ms", "Encrypt, one key, p50 us", 1000),
]

_RESTORE_STEPS = {
    "full backup": "The first backup",
    "incremental backup": "A further backup, after ten rotations",
    "drill": "A restore drill",
    "empty nodes and shares": "Bringing the emptied holders back, and releasing the shares",
    "restore": "The restore, including its rehearsal",
}


def _figures(size: Any) -> dict[str, float]:
    return {figure["name"]: figure["value"] for figure in size["figures"]}


def _keys(results: Any) -> str:
    few, many = map(_figures, results["sizes"])
    rows = [
        [title, number(few[name] / unit), number(many[name] / unit), f"{many[name] / few[name]:.1f}"]
        for title, name, unit in _KEY_ROWS
    ]
    return table(["measurement", *(f"{whole(size['keys'])} keys" for size in results["sizes"]), "ratio"], rows)


def _keys_headline(results: Any) -> str:
    many = _figures(results["sizes"][-1])
    memory, start = whole(many["memory of the largest holder, MB"]), duration(many["start to first answer, s"])
    return f"The node uses {memory} MB, and answers {start} after its start."


def _growth(results: Any) -> str:
    def row(step: Any) -> list[str]:
        few, many = step["few"], step["many"]
        memory = [whole(many[name]) if name in many else "" for name in ("nodeMegabytes", "commandMegabytes")]
        return [f"`{step['step']}`", number(few["seconds"]), number(many["seconds"]), f"{step['ratio']:.1f}", *memory]

    sizes = [f"{whole(keys)} keys, s" for keys in results["keys"]]
    return table(["step", *sizes, "ratio", "added to a node, MB", "the command, MB"], map(row, results["steps"]))


def _disturbance(results: Any, cause: str) -> str:
    def row(operation: Any) -> list[str]:
        fields = [(phase, name) for name in ("p99Milliseconds", "longestMilliseconds") for phase in ("without", "with")]
        return [call_name(operation["name"]), *(f"{operation[phase][name]:.1f}" for phase, name in fields)]

    titles = [f"{figure} {phase} {cause}, ms" for figure in ("p99", "longest call") for phase in ("without", "with")]
    return table(["call", *titles], map(row, results["operations"]))


def _snapshot(results: Any) -> str:
    snapshot, wipe = duration(results["snapshotSeconds"]), duration(results["wipeSeconds"])
    elections = results["electionsDuringSnapshot"] + results["electionsDuringWipe"]
    times = f"The snapshot took {snapshot}, and the wipe {wipe} more."
    return blocks(
        _disturbance(results, "snapshot"), paragraph(f"{times} Elections in the small placements: {elections}.")
    )


def _turnover(results: Any) -> str:
    return blocks(_disturbance(results, "turnover"), f"The turnover lasted {duration(results['turnoverSeconds'])}.")


def _restore(results: Any) -> str:
    def row(step: Any) -> list[str]:
        written = f"{number(step['bytesWritten'] / 1e6)} MB" if "bytesWritten" in step else ""
        return [_RESTORE_STEPS[step["name"]], number(step["seconds"]), written]

    return table(["step", "seconds", "data written"], map(row, results["steps"]))


def _audit(results: Any) -> str:
    def row(search: Any) -> list[str]:
        name = {"the latest of one key": "`audit tail` for one key"}.get(search["name"], search["name"])
        return [name, whole(search["records"]), number(search["seconds"]["p50"]), number(search["seconds"]["worst"])]

    log, index = whole(results["logBytes"] / 1e6), whole(results["indexBytes"] / 1e6)
    return blocks(
        table(["search", "records found", "median, s", "longest, s"], map(row, results["searches"])),
        f"The log had {log} MB, and the node built its index of {index} MB in {duration(results['indexSeconds'])}.",
    )


_FEW_KEYS = "--keys 200 --tenants 5"

ALL = [
    simple(bench("audit", "audit", trial_size="--records 20000 --keys 100"), 3, _audit),
    simple(bench("restore", "restore --limit 3600", trial_size=_FEW_KEYS), 3, _restore),
    simple(bench("turnover", f"turnover {THREE_NODES}", "", f"{_FEW_KEYS} --rate 50 --seconds 1"), 4, _turnover),
    simple(bench("snapshot", "snapshot", trial_size="--keys 20000 --placements 2 --seconds 1"), 5, _snapshot),
    simple(bench("keys", "keys", trial_size="--count 100 1000 --tenants 5 --seconds 0.3"), 6, _keys, _keys_headline),
    simple(bench("growth", "growth", trial_size="--count 20 200 --tenants 5"), 45, _growth),
]
