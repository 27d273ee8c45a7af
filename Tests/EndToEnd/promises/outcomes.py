"""Reads from what a command printed the parts on which a user's script may rely."""

import csv
import json
import re
from dataclasses import dataclass
from enum import StrEnum
from typing import Any

from local_federation import Result

# An error code is one word in camel case. `stale`, `sealed`, `overloaded` and `unsupported` have no capital letter.
ERROR_CODE = re.compile(r"^claviger: ([a-z]+(?:[A-Z][a-z]+)+|stale|sealed|overloaded|unsupported): ", re.MULTILINE)
# Headings are in capitals. Two spaces or more part them, and one space parts the words of a heading.
HEADING = r"[A-Z][A-Z0-9/%()_.-]*(?: [A-Z0-9/%()_.-]+)*"
HEADINGS = re.compile(rf" *{HEADING}(?: {{2,}}{HEADING})+ *")


class Form(StrEnum):
    """What is asked for, and what of standard output is compared."""

    TEXT = "text"  # The headings of its tables.
    JSON = "json"  # Every value, with `--output json`.
    JSON_LINES = "json lines"  # Every value of each line.
    CSV = "csv"  # The headings in its first line.
    DATA = "data"  # Every byte.


@dataclass(frozen=True)
class Outcome:
    """`value` is parsed JSON or the exact output. It is None if the form has neither, or nothing was printed."""

    code: int
    error: str | None = None
    value: Any = None
    tables: tuple[tuple[str, ...], ...] = ()


def read_outcome(result: Result, form: Form) -> Outcome:
    named = ERROR_CODE.search(result.stderr)
    error = named[1] if named and result.code != 0 else None
    match form:
        case Form.TEXT:
            return Outcome(result.code, error, tables=text_tables(result.text))
        case Form.CSV:
            return Outcome(result.code, error, tables=tuple(map(tuple, csv.reader(result.text.splitlines()[:1]))))
        case Form.JSON:
            return Outcome(result.code, error, _json(result.text) if result.stdout else None)
        case Form.JSON_LINES:
            return Outcome(result.code, error, [_json(line) for line in result.text.splitlines()])
        case Form.DATA:
            return Outcome(result.code, error, result.stdout.decode(errors="backslashreplace"))


def text_tables(text: str) -> tuple[tuple[str, ...], ...]:
    """Returns the headings of each table."""
    return tuple(tuple(re.split(r" {2,}", line.strip())) for line in text.splitlines() if HEADINGS.fullmatch(line))


def _json(text: str) -> Any:
    try:
        return json.loads(text)
    except ValueError:
        return NotJSON(text)


@dataclass(frozen=True)
class NotJSON:
    """The output of a command that was asked for JSON, and printed something else."""

    text: str
