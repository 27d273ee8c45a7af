"""Decides whether a part has to run, and why."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass

from verify.inputs import ABSENT, Input, Inputs, change_in_words
from verify.part import Part
from verify.records import Record

_NAMED_CHANGES = 3


@dataclass(frozen=True)
class Standing:
    # This is the newest record that holds for the present inputs.
    record: Record | None
    # The reason is empty if the part has passed.
    reason: str
    # The part has both failed and passed on the present inputs.
    is_flaky: bool = False

    @property
    def is_due(self) -> bool:
        return bool(self.reason)


def judge(part: Part, declared: Collection[Input], records: Sequence[Record], inputs: Inputs) -> Standing:
    """`records` has the newest first."""
    if not records:
        return Standing(None, "it has not run yet")
    holding = [record for record in records if not changes(part, declared, record, inputs)]
    if not holding:
        found = min((changes(part, declared, record, inputs) for record in records), key=len)
        further = len(found) - _NAMED_CHANGES
        return Standing(None, ", ".join(found[:_NAMED_CHANGES]) + (f", and {further} more" if further > 0 else ""))
    if not holding[0].has_passed:
        return Standing(holding[0], "it failed")
    return Standing(holding[0], "", is_flaky=not all(record.has_passed for record in holding))


def changes(part: Part, declared: Collection[Input], record: Record, inputs: Inputs) -> list[str]:
    """Says what has changed since the record was made."""
    found = []
    for each in sorted({*record.inputs, *declared}):
        before, now = record.inputs.get(each, ABSENT), inputs.value(each)
        if before != now:
            found.append(change_in_words(each, before, now))
    if record.definition != part.definition and not found:
        found.append("its command changed")
    return list(dict.fromkeys(found))
