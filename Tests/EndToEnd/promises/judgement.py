"""Decides which differences break a promise, and which entries of the list of known ones are out of date."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from itertools import product
from typing import Any

from promises.comparison import Difference, differences, is_same
from promises.steps import Played


class Upgraded(StrEnum):
    """Which programs are today's in the play that is compared with a release's own."""

    ALL = "all programs"
    NODES = "only the nodes"


@dataclass(frozen=True)
class Finding:
    release: str
    upgraded: Upgraded
    # The line of the script, with its placeholders.
    line: str
    difference: Difference

    def __str__(self) -> str:
        change = f"{self.difference.place}: {self.difference.old!r} -> {self.difference.new!r}"
        return f"{self.release}, {self.upgraded} upgraded: `{self.line}`: {change}"


@dataclass(frozen=True)
class Change:
    """The value at a place has changed from exactly this to exactly that."""

    place: str
    old: Any
    new: Any

    def explains(self, found: Difference) -> bool:
        return found.place == self.place and is_same(found.old, self.old) and is_same(found.new, self.new)


class Phrase(Change):
    """One phrase of the text at a place has been replaced, and the rest is as it was."""

    def explains(self, found: Difference) -> bool:
        is_text = found.place == self.place and isinstance(found.old, str)
        return is_text and found.old.replace(self.old, self.new) == found.new


class Shape(Change):
    """The value at a place has changed from exactly this to a text that the regular expression matches whole."""

    def explains(self, found: Difference) -> bool:
        is_text = found.place == self.place and isinstance(found.new, str)
        return is_text and is_same(found.old, self.old) and re.fullmatch(self.new, found.new) is not None


@dataclass(frozen=True)
class Known:
    """Changes that were released in their turn. Each of `commands` is the first words of lines of the script."""

    reason: str
    releases: Sequence[str]
    commands: Sequence[str]
    changes: Sequence[Change]
    upgraded: Sequence[Upgraded] = (Upgraded.ALL,)

    def covers(self, finding: Finding) -> bool:
        return (
            finding.release in self.releases
            and finding.upgraded in self.upgraded
            and any(f"{finding.line} ".startswith(f"{command} ") for command in self.commands)
            and any(change.explains(finding.difference) for change in self.changes)
        )

    def parts(self) -> Iterator[tuple[str, "Known"]]:
        """Describes the narrower entries of which each must still cover something."""
        for release, upgraded, command in product(self.releases, self.upgraded, self.commands):
            part = replace(self, releases=[release], upgraded=[upgraded], commands=[command])
            yield f"{release}, {upgraded} upgraded: `{command}`", part
        for change in self.changes:
            yield str(change), replace(self, changes=[change])


def findings(release: str, upgraded: Upgraded, old: Sequence[Played], new: Sequence[Played]) -> list[Finding]:
    """Compares a release's play with one of today's programs, which goes on with the later chapters."""
    found = []
    for then, now in zip(old, new[: len(old)], strict=True):
        if (then.step, then.form) != (now.step, now.form):
            raise ValueError(f"`{then.step.line}` cannot be compared with `{now.step.line}`.")
        found += [Finding(release, upgraded, then.step.line, one) for one in differences(then.outcome, now.outcome)]
    return found


def unknown(found: Iterable[Finding], known: Sequence[Known]) -> list[str]:
    """Describes each finding that no entry covers, once."""
    uncovered = (str(finding) for finding in found if not any(entry.covers(finding) for entry in known))
    return list(dict.fromkeys(uncovered))


def outdated(found: Sequence[Finding], known: Sequence[Known]) -> list[str]:
    """Describes each part of an entry that allows a difference which is not there."""
    return [
        f"{description} ({entry.reason})"
        for entry in known
        for description, part in entry.parts()
        if not any(part.covers(finding) for finding in found)
    ]


def unexpected(played: Iterable[Played]) -> list[str]:
    """Describes each step that did not end as the script says."""
    return [
        f"`{one.step.line}` as {one.form}: expected exit code {one.step.code} and error code "
        f"{one.step.error}, got {one.outcome.code} and {one.outcome.error}: {one.stderr.strip()}"
        for one in played
        if not one.is_as_expected
    ]
