"""Reads the blocks of the manual's pages, so that tests run what readers copy, and compares shown with real output.

A block marked `sh` has commands. The blocks marked `text` after it have their output. A line of commands that ends in
`# exits with N` must fail with that code.
"""

import re
import textwrap
from collections.abc import Iterator, Sequence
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


@dataclass(frozen=True)
class _Block:
    """A fenced block without its indentation, and the nearest heading above it."""

    heading: str
    language: str
    text: str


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
    for block in _blocks(page):
        if block.language == "sh":
            found.append(Step(block.heading, block.text))
        elif block.language == "text" and found and found[-1].heading == block.heading:
            found[-1].shown += block.text
    if not headings:
        return found
    for wanted in headings:
        assert any(step.heading == wanted for step in found), f"{page} has no `sh` block below {wanted!r}"
    return [step for wanted in headings for step in found if step.heading == wanted]


def snippets(guide: str, heading: str) -> list[str]:
    """Returns the blocks of code directly below a heading of a guide such as `aliases.md`, without their output."""
    return [block.text for block in _blocks_below(guide, heading) if block.language != "text"]


def shown_output(guide: str, heading: str) -> str:
    """Returns the output that a guide shows directly below a heading, whatever the language of its code."""
    return "".join(block.text for block in _blocks_below(guide, heading) if block.language == "text")


def substituted(text: str, replacements: dict[str, object]) -> str:
    """Puts a test's addresses and paths in place of the guide's. Each of those must occur."""
    for old, new in replacements.items():
        assert old in text, f"the snippet lacks {old}"
        text = text.replace(old, str(new))
    return text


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


def _blocks(page: str) -> Iterator[_Block]:
    heading = ""
    for title, language, text in _HEADING_OR_BLOCK.findall((ROOT / "docs" / page).read_text(encoding="utf-8")):
        if title:
            heading = title
        else:
            yield _Block(heading, language, textwrap.dedent(text))


def _blocks_below(guide: str, heading: str) -> list[_Block]:
    found = [block for block in _blocks(f"guides/{guide}") if block.heading == heading]
    assert found, f"{guide} has no block below {heading!r}"
    return found


def _pattern_of(line: str, varying: Sequence[str]) -> str:
    widenings = [(_OMISSION, ".*"), *((kind, f"(?:{kind})") for kind in varying), (_SPACING, _SPACING)]
    any_kind = "|".join(f"(?P<kind{index}>{kind})" for index, (kind, _) in enumerate(widenings))
    pattern, end = "", 0
    for found in re.finditer(any_kind, line):
        _, wider = widenings[int(str(found.lastgroup).removeprefix("kind"))]
        pattern += re.escape(line[end : found.start()]) + wider
        end = found.end()
    return pattern + re.escape(line[end:])
