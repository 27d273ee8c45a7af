"""Keeps results from one run to the next."""

import json
import os
from dataclasses import asdict, dataclass, fields
from pathlib import Path

FOLDER = Path(".build/verify")

_KEPT_RECORDS = 2000


@dataclass(frozen=True)
class Record:
    """How a step, or one part of it, ended on the sources with this fingerprint."""

    name: str
    fingerprint: str
    has_passed: bool
    figure: str
    seconds: float


class State:
    """The results on earlier sources stay too, so that taking an edit back takes no proof away."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._records: list[Record] = []
        self.was_damaged = False
        try:
            self._records = [_record(entry) for entry in json.loads(path.read_bytes())["records"]]
        except FileNotFoundError:
            pass
        except (OSError, ValueError, LookupError, TypeError, RecursionError):
            self.was_damaged = True

    def find(self, name: str, fingerprint: str) -> Record | None:
        matches = (record for record in self._records if (record.name, record.fingerprint) == (name, fingerprint))
        return next(matches, None)

    def has_passed(self, name: str, fingerprint: str) -> bool:
        record = self.find(name, fingerprint)
        return record is not None and record.has_passed

    def add(self, record: Record) -> None:
        self.forget(record.name, record.fingerprint)
        self._records = [*self._records[-_KEPT_RECORDS:], record]
        self._save()

    def forget(self, name: str, fingerprint: str) -> None:
        if record := self.find(name, fingerprint):
            self._records.remove(record)
            self._save()

    def forget_parts(self, prefix: str, fingerprint: str) -> None:
        self._records = [
            record
            for record in self._records
            if not (record.name.startswith(prefix) and record.fingerprint == fingerprint)
        ]
        self._save()

    def _save(self) -> None:
        write_atomically(self._path, json.dumps({"records": [asdict(record) for record in self._records]}, indent=1))


def _record(entry: dict[str, object]) -> Record:
    for field in fields(Record):
        if type(entry[field.name]) is not field.type:
            raise TypeError(field.name)
    return Record(**entry)  # type: ignore[arg-type]


def write_atomically(path: Path, text: str) -> None:
    draft = path.with_name(f"{path.name}.new")
    with draft.open("w") as file:
        print(text, file=file, flush=True)
        os.fsync(file.fileno())
    draft.replace(path)
