"""The words in which the script is written.

A line has the arguments of `claviger`. It may end in `< FILE` and `> FILE`. `{form}` stands for `text` or `json`, so
that a line which is played in both forms can change two objects. Other names in braces are values that were kept.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from releases import FOLDERS, since

from promises.outcomes import Form, Outcome

if TYPE_CHECKING:
    from promises.stage import Stage

Keep = Mapping[str, Callable[[Any], object]]


@dataclass(frozen=True)
class Step:
    """A command whose outcome is compared. `code` and `error` are what today's programs must answer."""

    line: str
    forms: tuple[Form, ...]
    code: int = 0
    # The error code of the node's refusal, such as keyNotFound.
    error: str | None = None
    # It is repeated until it has the expected outcome, because nodes need a moment to notice a loss.
    is_patient: bool = False


@dataclass(frozen=True)
class Played:
    """A step in one form, as some programs have answered it."""

    step: Step
    form: Form
    outcome: Outcome
    stderr: str

    @property
    def is_as_expected(self) -> bool:
        return (self.outcome.code, self.outcome.error) == (self.step.code, self.step.error)


@dataclass(frozen=True)
class Preparation:
    """A command that is not compared. The nodes' own release runs it, and so writes files of that release.

    With `until`, it is repeated until it succeeds with such JSON. `keep` takes values from its JSON for later lines.
    """

    line: str
    until: Callable[[Any], object] | None = None
    keep: Keep = field(default_factory=dict)


Action = Callable[["Stage"], object]
Item = Step | Preparation | Action


@dataclass(frozen=True)
class Story:
    """Commands that build on each other, in a folder of their own.

    `chapters` has the items that came with each release. A release plays its own chapter and the earlier ones, so one
    run of today's programs serves for the comparison with all of them.
    """

    name: str
    chapters: Mapping[str, Sequence[Item]]
    # Whether the command line of each release also plays it against today's nodes.
    has_older_callers: bool = False

    def items(self, release: str) -> list[Item]:
        return [item for first in FOLDERS if release in since(first) for item in self.chapters.get(first, [])]


def both(line: str, *, code: int = 0, patient: bool = False) -> Step:
    return Step(line, (Form.TEXT, Form.JSON), code, is_patient=patient)


def only(form: Form, line: str, *, code: int = 0, patient: bool = False) -> Step:
    return Step(line, (form,), code, is_patient=patient)


def as_text(line: str, *, code: int = 0, patient: bool = False) -> Step:
    return only(Form.TEXT, line, code=code, patient=patient)


def as_json(line: str, *, code: int = 0, patient: bool = False) -> Step:
    return only(Form.JSON, line, code=code, patient=patient)


def as_data(line: str, *, patient: bool = False) -> Step:
    return only(Form.DATA, line, patient=patient)


def refused(line: str, error: str, *, patient: bool = False) -> Step:
    """A node refuses the command with this error code."""
    return Step(line, (Form.JSON,), 1, error, patient)


def fails(line: str) -> Step:
    """The command itself finds the fault, so there is no error code."""
    return as_json(line, code=1)


def misused(line: str) -> Step:
    return as_json(line, code=2)


def prepare(line: str, **keep: Callable[[Any], object]) -> Preparation:
    return Preparation(line, keep=keep)


def wait(line: str, until: Callable[[Any], object] = lambda _: True, **keep: Callable[[Any], object]) -> Preparation:
    return Preparation(line, until, keep)


def write(name: str, content: str | bytes) -> Action:
    return lambda stage: stage.write(name, content)
