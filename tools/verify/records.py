"""Keeps the results of parts from one run to the next."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote

from verify.context import Figure
from verify.folders import write_atomically
from verify.inputs import Input, Kind

# Results on earlier inputs stay, so that taking an edit back takes no proof away.
_KEPT_RECORDS = 6


@dataclass(frozen=True)
class Record:
    """How a part ended, and the values that its inputs had."""

    definition: str
    inputs: Mapping[Input, str]
    has_passed: bool
    figure: Figure
    seconds: float
    cpu_seconds: float


class Records:
    """Each part has a file of its own, so a damaged file costs the results of one part."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._read: dict[str, list[Record]] = {}
        self.damaged: list[str] = []

    def of(self, part: str) -> Sequence[Record]:
        """Returns the newest record first."""
        if part not in self._read:
            self._read[part] = []
            try:
                self._read[part] = [_decode(entry) for entry in json.loads(self._path(part).read_bytes())["records"]]
            except FileNotFoundError:
                pass
            except (OSError, ValueError, LookupError, TypeError, AttributeError, RecursionError):
                self.damaged.append(part)
        return self._read[part]

    def add(self, part: str, record: Record) -> None:
        self.replace(part, [record, *self.of(part)][:_KEPT_RECORDS])

    def replace(self, part: str, records: Sequence[Record]) -> None:
        self._read[part] = list(records)
        write_atomically(self._path(part), json.dumps({"records": [_encode(record) for record in records]}))

    def _path(self, part: str) -> Path:
        return self._folder / f"{quote(part, safe='')}.json"


def _encode(record: Record) -> dict[str, object]:
    return {
        "definition": record.definition,
        "passed": record.has_passed,
        "figure": record.figure.text,
        "counts": record.figure.counts,
        "seconds": record.seconds,
        "cpuSeconds": record.cpu_seconds,
        "inputs": {f"{kind}:{name}": value for (kind, name), value in sorted(record.inputs.items())},
    }


def _decode(entry: Mapping[str, Any]) -> Record:
    inputs = {}
    for key, value in entry["inputs"].items():
        kind, name = key.split(":", maxsplit=1)
        inputs[Input(Kind(kind), name)] = value
    return Record(
        definition=entry["definition"],
        inputs=inputs,
        has_passed=entry["passed"] is True,
        figure=Figure(str(entry["figure"]), {label: int(count) for label, count in entry["counts"].items()}),
        seconds=float(entry["seconds"]),
        cpu_seconds=float(entry["cpuSeconds"]),
    )
