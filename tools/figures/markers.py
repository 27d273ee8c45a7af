"""Finds and replaces the generated passages of a page.

A passage stands between `<!-- figures NAME -->` and `<!-- end -->`. Either both markers have a line to themselves, or
they stand within one line.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass

from figures.errors import FiguresError

_MARKER = re.compile(r"<!-- (?:figures (?P<name>[a-z0-9-]+)|end) -->")


@dataclass(frozen=True)
class Span:
    """The place of the text between two markers."""

    name: str
    start: int
    end: int
    is_phrase: bool


def spans(text: str) -> list[Span]:
    """Raises FiguresError if the markers do not form pairs."""
    found: list[Span] = []
    opening: re.Match[str] | None = None
    for marker in _MARKER.finditer(text):
        if bool(opening) == bool(marker["name"]):
            line = text.count("\n", 0, marker.start()) + 1
            problem = "begins before the passage above it has ended" if opening else "ends no passage"
            raise FiguresError(f"the marker in line {line} {problem}")
        if opening:
            is_phrase = "\n" not in text[opening.end() : marker.start()]
            found.append(Span(opening["name"], opening.end(), marker.start(), is_phrase))
        opening = marker if marker["name"] else None
    if opening:
        raise FiguresError(f"the passage {opening['name']} has no `<!-- end -->`")
    return found


def replace(text: str, passages: Mapping[str, str]) -> str:
    """Returns the page with these passages, by name. Everything else stays as it is."""
    found = spans(text)
    if missing := sorted(set(passages) - {span.name for span in found}):
        raise FiguresError(f"there is no marker `<!-- figures {missing[0]} -->`")
    for span in reversed(found):
        if span.name in passages:
            passage = passages[span.name] if span.is_phrase else f"\n\n{passages[span.name]}\n\n"
            text = text[: span.start] + passage + text[span.end :]
    return text
