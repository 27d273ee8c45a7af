"""Writes numbers, tables and paragraphs as the manual has them."""

import textwrap
from collections.abc import Iterable, Sequence

_LINE_LENGTH = 120


def whole(value: float) -> str:
    return f"{round(value):,}"


def number(value: float) -> str:
    """Three significant digits, but at most two after the point, and all before it."""
    if round(value, 1) >= 100:
        return whole(value)
    return f"{value:.1f}" if round(value, 2) >= 10 else f"{value:.2f}"


def milliseconds(microseconds: float) -> str:
    """Without the unit, which stands in the column's title."""
    return number(microseconds / 1000)


def duration(seconds: float) -> str:
    return f"{whole(seconds * 1000)} ms" if round(seconds, 3) < 1 else f"{seconds:.1f} s"


def percent(share: float) -> str:
    return f"{share * 100:.1f}".removesuffix(".0") + " %"


def failed_calls(count: float) -> str:
    return {0: "No call failed.", 1: "One call failed."}.get(round(count), f"{whole(count)} calls failed.")


def table(titles: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    lines = [titles, ["---"] * len(titles), *rows]
    if len(lines) == 2 or any(len(line) != len(titles) for line in lines):
        raise ValueError(f"the table with the column '{titles[0]}' has no rows, or a row of another length")
    return "\n".join("|" + "".join(f" {cell} |" if cell else " |" for cell in line) for line in lines)


def paragraph(text: str) -> str:
    return textwrap.fill(text, _LINE_LENGTH, break_long_words=False, break_on_hyphens=False)


def blocks(*parts: str) -> str:
    """Joins tables and paragraphs, and leaves out the empty ones."""
    return "\n\n".join(part for part in parts if part)
