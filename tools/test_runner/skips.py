"""Decides which skips are failures."""

import re
import tomllib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from test_runner.results import Result, Verdict

ALLOWED_SKIPS = Path(__file__).with_name("allowed_skips.toml")

_REQUIRED_KEYS = {"test", "comment", "reason"}
_OPTIONAL_KEY = "only_without"


@dataclass(frozen=True)
class AllowedSkip:
    test: re.Pattern[str]
    comment: re.Pattern[str]


def is_ci(environment: Mapping[str, str]) -> bool:
    return environment.get("CI", "").lower() not in ("", "false", "0")


def read_allowed_skips(path: Path, root: Path) -> list[AllowedSkip]:
    """Returns the entries that hold for the project in `root`. Raises ValueError for a mistake in the file."""
    try:
        document = tomllib.loads(path.read_text())
        if unknown := document.keys() - {"skip"}:
            raise ValueError(f"'{min(unknown)}' is unknown, and each entry begins with [[skip]]")
        allowed = []
        for entry in document.get("skip", []):
            if set(entry) - {_OPTIONAL_KEY} != _REQUIRED_KEYS:
                raise ValueError(f"an entry has {', '.join(entry)}, not test, comment, reason and maybe only_without")
            skip = AllowedSkip(test=re.compile(entry["test"]), comment=re.compile(entry["comment"]))
            if _OPTIONAL_KEY not in entry or not (root / entry[_OPTIONAL_KEY]).exists():
                allowed.append(skip)
    except (OSError, ValueError, TypeError, re.error) as error:
        raise ValueError(f"{path} cannot be used: {error}; correct the file") from error
    return allowed


def cause_and_remedy(comment: str) -> tuple[str, str]:
    """Splits `SKIPPED: cause; remedy`. The remedy is empty where the comment names none."""
    cause, _, remedy = comment.removeprefix("SKIPPED:").partition("; ")
    return cause.strip() or "the test gives no reason", remedy.strip()


def refuse_skip(result: Result, allowed: Sequence[AllowedSkip]) -> Result:
    """Turns a skip that is not allowed into a failure, and leaves other results as they are."""
    is_allowed = any(skip.test.search(result.name) and skip.comment.search(result.detail) for skip in allowed)
    if result.verdict is not Verdict.SKIPPED or is_allowed:
        return result
    cause, remedy = cause_and_remedy(result.detail)
    detail = f"skipped, which {ALLOWED_SKIPS.name} does not allow: {cause}"
    if remedy:
        detail += f"\nremedy: {remedy}"
    return replace(result, verdict=Verdict.FAILED, detail=detail)
