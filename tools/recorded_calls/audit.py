"""Reads the audit files of nodes. They also have the records that no call gives out."""

import io
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any

from local_federation import RunError

Record = dict[str, Any]

_DECISIONS = {1: "allow", 2: "deny", 3: "undecided"}
_TEXTS = ("requestID", "principal", "authentication", "source", "door", "action", "placement", "tenant", "keyName")


class AuditLogs:
    """Keeps what it has read, because the script prunes audit files and removes disks."""

    def __init__(self, nodes: Path) -> None:
        self.records: list[tuple[str, Record]] = []
        self._nodes = nodes
        self._last_sequences: dict[bytes, int] = {}

    def read(self, node: str) -> None:
        """Adds the records that the node has written since the last read."""
        for file in sorted((self._nodes / node).glob("data/audit/audit-*.sqlite")):
            with closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as database:
                # A file that the node has just created has no tables yet.
                if not database.execute("SELECT 1 FROM sqlite_master WHERE name = 'chain'").fetchone():
                    continue
                (log,) = database.execute("SELECT log FROM chain").fetchone()
                query = "SELECT seq, record FROM record WHERE seq > ? ORDER BY seq"
                for sequence, row in database.execute(query, (self._last_sequences.get(log, 0),)):
                    self.records.append((node, decode(row)))
                    self._last_sequences[log] = sequence

    def has(self, node: str, request_id: str) -> bool:
        """Returns whether the node has written the row of that call's log entry."""
        self.read(node)
        return any(log == node and row["requestID"] == request_id and is_of_entry(row) for log, row in self.records)


def is_of_entry(record: Record) -> bool:
    """Returns whether the record came from a Raft log entry, so that every holder has it."""
    return bool(record["change"] and record["change"]["term"])


def decode(row: bytes) -> Record:
    """Reads the canonical bytes of a record. docs/reference/formats.md has the layout."""
    reader = io.BytesIO(row)

    def number(size: int = 8) -> int:
        return int.from_bytes(reader.read(size))

    def field() -> bytes:
        return reader.read(number(2))

    row_format = number(1)
    number()  # The sequence number depends on the records that the node writes by itself.
    record: Record = {"time": number()}
    record |= {name: field().decode() for name in _TEXTS}
    record["keyID"] = field()
    record["keyVersion"] = number()
    record["decision"] = _DECISIONS[number(1)]
    record["rules"] = [field().decode() for _ in range(number(1))]
    record["outcome"] = field().decode()
    record["contextDigest"] = field()
    record["bytesIn"] = number()
    record["bytesOut"] = number()
    record["latency"] = number()
    record["freshness"] = number() if number(1) else None
    record["node"] = field().decode()
    record["region"] = field().decode()
    record["change"] = {"group": number(), "term": number(), "index": number()} if number(1) else None
    record["effect"] = field().decode()
    if row_format != 1 or reader.read():
        raise RunError("An audit record is not of format 1. Update tools/recorded_calls/audit.py.")
    return record
