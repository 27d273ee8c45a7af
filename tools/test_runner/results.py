"""What became of tests, whichever framework ran them."""

from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum


class Verdict(Enum):
    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"


@dataclass(frozen=True)
class Result:
    """The end of one test, or a failure of a whole stage."""

    stage: str
    name: str
    verdict: Verdict
    # The detail is the messages of a failure, or the comment of a skip.
    detail: str = ""
    # The title is the sentence that a Swift test has beside its identifier.
    title: str = ""
    seconds: float = 0
    # A result that is not of one test is repeated by running its stage.
    is_test: bool = True


def closing_line(results: Iterable[Result]) -> str:
    """Returns `N passed, N failed, N skipped`."""
    verdicts = [result.verdict for result in results]
    return ", ".join(f"{verdicts.count(verdict)} {verdict.value}" for verdict in Verdict)
