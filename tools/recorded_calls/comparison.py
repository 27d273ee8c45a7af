"""Compares two recordings, call by call."""

import json
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from local_federation import RunError

Recording = dict[str, Any]

FORMAT = 1
_ABSENT = "(absent)"


@dataclass
class Comparison:
    """`differences` has the differing fields by the name of the call. `only_after` names what was not compared."""

    compared: int = 0
    differences: dict[str, list[str]] = field(default_factory=dict)
    only_after: list[str] = field(default_factory=list)

    def text(self) -> str:
        """Calls that differ in the same way stand together, because one cause often affects hundreds of calls."""
        groups = defaultdict(list)
        for name, fields in self.differences.items():
            groups[tuple(fields)].append(name)
        lines = [f"not compared, because only the newer recording has it: {name}" for name in self.only_after]
        for shared_fields, names in groups.items():
            lines += [*names, *(f"    {line}" for line in shared_fields), ""]
        lines.append(f"{self.compared} compared, {len(self.differences)} differ, {len(self.only_after)} not compared")
        return "\n".join(lines)


def load(file: Path) -> Recording:
    try:
        recording = json.loads(file.read_bytes())
    except ValueError as error:
        raise RunError(f"{file} is not JSON: {error}") from error
    if not isinstance(recording, dict) or recording.get("format") != FORMAT or not recording.get("calls"):
        raise RunError(f"{file} is not a recording of format {FORMAT}. Record it again.")
    return recording


def unserved_methods(recording: Recording) -> set[str]:
    """Returns the methods that the recorded programs do not have."""
    calls = recording["calls"].values()
    served = {call["method"] for call in calls if call["status"] != "UNIMPLEMENTED"}
    return {call["method"] for call in calls} - served


def compare(before: Recording, after: Recording, *, ignores_messages: bool = False) -> Comparison:
    """What only `after` has is listed. What only `before` has is a difference, because something was lost."""
    result = Comparison()
    new_methods = unserved_methods(before) - unserved_methods(after)
    old_entries = {name: entry for name, entry in _entries(before).items() if entry.get("method") not in new_methods}
    new_entries = _entries(after)
    result.only_after = [name for name in new_entries if name not in old_entries]
    for name, old in old_entries.items():
        result.compared += 1
        new = new_entries.get(name)
        if new is None:
            fields = ["the newer recording does not have it"]
        elif ignores_messages:
            fields = list(_differences(_without_messages(old), _without_messages(new), path=""))
        else:
            fields = list(_differences(old, new, path=""))
        if fields:
            result.differences[name] = fields
    return result


def _entries(recording: Recording) -> dict[str, dict[str, Any]]:
    counters = {f"counters of {operation}": counts for operation, counts in recording["counters"].items()}
    return {**recording["calls"], **counters}


def _without_messages(value: Any) -> Any:
    """Only errors have a field `message`: the call itself, and the items of a batch."""
    if isinstance(value, dict):
        return {name: _without_messages(item) for name, item in value.items() if name != "message"}
    if isinstance(value, list):
        return [_without_messages(item) for item in value]
    return value


def _differences(old: Any, new: Any, *, path: str) -> Iterator[str]:
    if isinstance(old, dict) and isinstance(new, dict):
        for name in {**old, **new}:
            yield from _differences(old.get(name, _ABSENT), new.get(name, _ABSENT), path=f"{path}.{name}")
    elif isinstance(old, list) and isinstance(new, list):
        for index in range(max(len(old), len(new))):
            yield from _differences(_item(old, index), _item(new, index), path=f"{path}[{index}]")
    elif old != new:
        yield f"{path.removeprefix('.')}: {json.dumps(old)} -> {json.dumps(new)}"


def _item(items: list[Any], index: int) -> Any:
    return items[index] if index < len(items) else _ABSENT
