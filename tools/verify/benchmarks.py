"""The checks of benchmarks that have bounds."""

from collections.abc import Sequence

from verify.context import Context, Figure
from verify.folders import BUILD


def benchmark(context: Context, command: Sequence[str]) -> Figure:
    """The benchmark knows its bounds, and prints its verdict as JSON."""
    result = context.scratch / "result.json"
    environment = {"CLAVIGER_BIN": str(BUILD), "PYTHONPATH": "tools:Tests/EndToEnd"}
    output = context.run([*command, "--output", "json"], environment, stdout=result)
    verdict = output.result(result)["verdict"]
    troubles = [*verdict["failures"], *verdict["missedBounds"]]
    return output.conclude(Figure("; ".join([verdict["summary"], *troubles])), is_good=not troubles)
