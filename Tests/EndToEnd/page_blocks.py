"""Reads the commands of a page of the manual, and compares the output that it shows with real output.

A block marked `sh` has commands. The blocks marked `text` after it have their output. A line of commands that ends in
`# exits with N` must fail with that code.
"""

import re
import textwrap
from collections.abc import Sequence
from dataclasses import dataclass

from local_federation import ROOT

# Shown text that matches one of these stands for any text that matches the same one.
VARYING = (
    r"\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?Z?)?",
    r"\b\d{8}T\d{9}Z\b",
    r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b",
    r"\b(?:[0-9a-f]{8,}|\d{4,})\b",
    r"\b\d+(?:\.\d+)? ?(?:ms|s)\b",
    r"\b(?:eu|us)-(?:west|central|north|east)\b",
)
_OMISSION = r"\s*\.\.\.\s*"
_SPACING = r"\s+"
_HEADING_OR_BLOCK = re.compile(r"^#+ ([^\n]*)$|^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)


@dataclass
class Step:
    """A block of commands, and the output that the page shows after it."""

    heading: str
    commands: str
    shown: str = ""

    @property
    def exit_codes(self) -> list[int]:
        """The codes of the commands that must fail, in their order."""
        return [int(code) for code in re.findall(r"# exits with (\d+)$", self.commands, re.MULTILINE)]


def steps(page: str, *headings: str) -> list[Step]:
    """Returns the steps of a page such as `guides/aliases.md`, or only those directly below the headings."""
    found: list[Step] = []
    heading = ""
    for title, language, block in _HEADING_OR_BLOCK.findall((ROOT / "docs" / page).read_text(encoding="utf-8")):
        heading = title or heading
        if language == "sh":
            found.append(Step(heading, textwrap.dedent(block)))
        elif language == "text" and found and found[-1].heading == heading:
            found[-1].shown += textwrap.dedent(block)
    for wanted in headings:
        assert any(step.heading == wanted for step in found), f"{page} has no `sh` block below {wanted!r}"
    return [step for wanted in headings for step in found if step.heading == wanted] if headings else found


def missing_lines(shown: str, printed: str, varying: Sequence[str] = ()) -> list[str]:
    """Returns the shown lines that match no printed line. `varying` adds to `VARYING`."""
    unused = [line.strip() for line in printed.splitlines()]
    missing = []
    for line in map(str.strip, shown.splitlines()):
        if line in ("", "..."):
            continue
        pattern = _pattern_of(line, [*varying, *VARYING])
        match = next((other for other in unused if re.fullmatch(pattern, other)), None)
        if match is None:
            missing.append(line)
        else:
            unused.remove(match)
    return missing


def assert_shown(shown: str, printed: str, varying: Sequence[str] = ()) -> None:
    missing = missing_lines(shown, printed, varying)
    assert not missing, "The page shows these lines:\n{}\nbut this was printed:\n{}".format("\n".join(missing), printed)


def _pattern_of(line: str, varying: Sequence[str]) -> str:
    widenings = [(_OMISSION, ".*"), *((kind, f"(?:{kind})") for kind in varying), (_SPACING, _SPACING)]
    any_kind = "|".join(f"(?P<kind{index}>{kind})" for index, (kind, _) in enumerate(widenings))
    pattern, end = "", 0
    for found in re.finditer(any_kind, line):
        _, wider = widenings[int(str(found.lastgroup).removeprefix("kind"))]
        pattern += re.escape(line[end : found.start()]) + wider
        end = found.end()
    return pattern + re.escape(line[end:])
