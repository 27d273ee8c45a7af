"""Finds the files of a test target on which one of its test files depends."""

import re
from collections.abc import Mapping

_WORD = re.compile(r"\w+")
_MODIFIERS = r"(?:@\w+(?:\(.*\))? +|(?:final|indirect|internal|nonisolated|package|public) +)*"
_NAMED = re.compile(rf"{_MODIFIERS}(?:actor|class|enum|func|let|protocol|struct|typealias|var) +(\w+)")
_EXTENSION = re.compile(rf"{_MODIFIERS}extension +(\w+)")
# These lines at the left margin offer nothing to other files.
_SILENT = re.compile(rf"{_MODIFIERS}(?:import|private|fileprivate) .*|//.*|[)\]{{}} ]+|@\w+(?:\(.*\)|\()?")


def has_tests(text: str) -> bool:
    return re.search(r"@(?:Testing\.)?Test\b", text) is not None


def files_used_by(file: str, texts: Mapping[str, str]) -> set[str]:
    """`texts` has the target's Swift files. Only a file with tests is left out, and only if nothing names its types."""
    offers = {name: _offered_names(text) if has_tests(text) else None for name, text in texts.items()}
    used = {file} | {name for name, offer in offers.items() if offer is None}
    words: set[str] = set()
    added = used
    while added:
        words.update(word for name in added for word in _WORD.findall(texts[name]))
        added = {name for name, offer in offers.items() if name not in used and offer and not offer.isdisjoint(words)}
        used = used | added
    return used


def _offered_names(text: str) -> set[str] | None:
    """Returns None if other files can use something without naming it, as with an extension of another's type."""
    names = set()
    extended = set()
    for line in text.splitlines():
        if not line or line[0].isspace():
            continue
        if named := _NAMED.match(line):
            names.add(named[1])
        elif extension := _EXTENSION.match(line):
            extended.add(extension[1])
        elif not _SILENT.fullmatch(line):
            return None
    return names if extended <= names else None
