"""Kinds of values on the command line."""

import argparse
import math
import re
from collections.abc import Callable, Sequence


def names_among(known: Sequence[str]) -> Callable[[str], list[str]]:
    """Returns a reader for names with commas between them, which refuses those that are not known."""

    def names(text: str) -> list[str]:
        chosen = text.split(",")
        for name in chosen:
            if name not in known:
                raise argparse.ArgumentTypeError(f"'{name}' is unknown; choose among {', '.join(known)}")
        return chosen

    return names


def regular_expression(text: str) -> str:
    try:
        re.compile(text)
    except re.error as error:
        advice = "put a backslash before a character that is meant as it stands"
        raise argparse.ArgumentTypeError(f"'{text}' is no regular expression: {error}; {advice}") from error
    return text


def time_limit(text: str) -> float:
    try:
        value = float(text)
    except ValueError:
        value = math.nan
    if not 0 < value < math.inf:
        raise argparse.ArgumentTypeError(f"'{text}' is no time limit; give a number above 0")
    return value


def count(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"'{text}' is no count; give a whole number above 0")
    return int(text)
