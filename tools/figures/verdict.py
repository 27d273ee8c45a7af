"""The JSON in which a benchmark reports. `claviger-bench` has the same fields."""

import argparse
import json
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial


@dataclass
class Verdict:
    """What a benchmark says of its own figures."""

    # The main figures in one line.
    summary: str
    # What makes the figures worthless, such as failed calls.
    failures: list[str] = field(default_factory=list)
    # The bounds that sound figures do not keep.
    missed_bounds: list[str] = field(default_factory=list)

    @property
    def has_passed(self) -> bool:
        return not self.failures and not self.missed_bounds


def add_output_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--output", choices=["table", "json"], default="table", help="how the results are printed")


def table_printer(output: str) -> Callable[[str], None]:
    """Prints the lines of a table as they come. With JSON it prints nothing, so that the output is one document."""
    return partial(print, flush=True) if output == "table" else lambda _: None


def as_json(results: object, verdict: Verdict) -> str:
    fields = {"summary": verdict.summary, "failures": verdict.failures, "missedBounds": verdict.missed_bounds}
    return json.dumps({"results": results, "verdict": fields}, indent=2)
