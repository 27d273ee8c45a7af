"""Finds what a user's script would notice between a release's outcome and today's."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum
from typing import Any

from promises.outcomes import Outcome

EXIT_CODE = "exit code"
ERROR_CODE = "error code"
COLUMNS = "columns"


class Absent(Enum):
    """A key, an item of a list or a table is not there. JSON's null is a value, and is None."""

    ABSENT = "absent"

    def __repr__(self) -> str:
        return "ABSENT"


ABSENT = Absent.ABSENT


@dataclass(frozen=True)
class Difference:
    """`place` is one of the constants above, or a path in the output such as `.versions[].state`."""

    place: str
    old: Any
    new: Any


def differences(old: Outcome, new: Outcome) -> list[Difference]:
    """New keys of an object, new last columns and new tables are no differences."""
    found = []
    if old.code != new.code:
        found.append(Difference(EXIT_CODE, old.code, new.code))
    # A failure that had no error code may gain one.
    if old.error is not None and old.error != new.error and old.code == new.code:
        found.append(Difference(ERROR_CODE, old.error, new.error))
    # Where one of the two failed without a result, the exit code says everything.
    if found and not (_has_result(old) and _has_result(new)):
        return found
    if old.value is not None:
        found += _in_values(old.value, new.value, "")
    return found + list(_in_tables(old.tables, new.tables))


def is_same(old: Any, new: Any) -> bool:
    """Unlike `==`, it tells true from 1. JSON has one type for 1 and 1.0."""
    return old == new and isinstance(old, bool) == isinstance(new, bool)


def _has_result(outcome: Outcome) -> bool:
    return bool(outcome.value or outcome.tables)


def _in_values(old: Any, new: Any, place: str) -> Iterator[Difference]:
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            yield from _in_values(value, new.get(key, ABSENT), f"{place}.{key}")
    elif isinstance(old, list) and isinstance(new, list):
        for old_item, new_item in _paired(old, new):
            yield from _in_values(old_item, new_item, f"{place}[]")
    elif not is_same(old, new):
        yield Difference(place or ".", old, new)


def _paired(old: list[Any], new: list[Any]) -> list[tuple[Any, Any]]:
    """Pairs items by their position. If one list is longer, its items that fit worst are paired with ABSENT.

    One new item thus makes one difference, and not one for each item behind it.
    """
    surplus = len(new) - len(old)
    if surplus == 0 or not old or not new:
        return list(zip(old + [ABSENT] * surplus, new + [ABSENT] * -surplus, strict=True))
    # best[n] has the cost and the pairs for the shorter list's items so far, with n items of the longer one left out.
    shorter, longer = (old, new) if surplus > 0 else (new, old)

    def pair(short: Any, long: Any) -> tuple[Any, Any]:
        return (short, long) if surplus > 0 else (long, short)

    best = [(0, [pair(ABSENT, item) for item in longer[:count]]) for count in range(abs(surplus) + 1)]
    for index, item in enumerate(shorter):
        for count, (cost, pairs) in enumerate(best):
            partner = longer[index + count]
            best[count] = (cost + len(list(_in_values(*pair(item, partner), ""))), [*pairs, pair(item, partner)])
            if count > 0 and best[count - 1][0] <= best[count][0]:
                best[count] = (best[count - 1][0], [*best[count - 1][1], pair(ABSENT, partner)])
    return best[-1][1]


def _in_tables(old: Sequence[tuple[str, ...]], new: Sequence[tuple[str, ...]]) -> Iterator[Difference]:
    """Each old table must be found after the one before it."""
    rest = list(new)
    for headings in old:
        kept = [index for index, other in enumerate(rest) if other[: len(headings)] == headings]
        shared = [len(set(headings) & set(other)) for other in rest]
        if kept:
            del rest[: kept[0] + 1]
        elif any(shared):
            yield Difference(COLUMNS, ", ".join(headings), ", ".join(rest.pop(shared.index(max(shared)))))
        else:
            yield Difference(COLUMNS, ", ".join(headings), ABSENT)
