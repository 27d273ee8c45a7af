"""Turns calls into JSON in which nothing is left that differs between two runs of the same programs."""

import json
import re
from collections import Counter, defaultdict
from typing import Any
from uuid import UUID

from recorded_calls import audit, volatile
from recorded_calls.audit import Record
from recorded_calls.recorder import REQUEST_ID, Call, Recorder
from recorded_calls.samples.sample import DAY
from recorded_calls.site import MESSAGE
from recorded_calls.volatile import VARIES

_HEXADECIMAL = re.compile(r"\b(?:[0-9a-f]{2}){8,}\b")
_KEY_ID_IN_ARN = re.compile(r"(?<=:key/)[0-9a-f-]{36}\b")
_ACCESS_KEY_ID = re.compile(r"\bCLVK[A-Z2-7]{16}\b")
_LONG_NUMBER = re.compile(r"\b\d{13,19}\b")
# The generations of resources are times in microseconds.
_UNITS_IN_MILLISECOND = {"time": 1, "time in microseconds": 1000, "time in nanoseconds": 1_000_000}
_TOKEN_LENGTH = 17
_YEAR = 365 * DAY


def _place_in_log(record: Record) -> tuple[int, int, str, str]:
    return (record["change"]["group"], record["change"]["index"], record["action"], record["effect"])


class Normalizer:
    """Names each random value after the call in which it first appears, so that a changed call renames no other."""

    def __init__(self, recorder: Recorder) -> None:
        self._recorder = recorder
        self._placeholders: dict[bytes, str] = {MESSAGE: MESSAGE.decode()}
        self._counts: Counter[str] = Counter()
        self._call_names = {call.request_id: name for name, call in recorder.calls.items()}
        self._name = ""
        self._method = ""
        self._now = 0
        self._records: dict[str, list[tuple[str, Record]]] = defaultdict(list)
        for node, record in recorder.audit.records:
            # The IDs that nodes give begin with "#". They are all kept under that one character.
            self._records["#" if record["requestID"].startswith("#") else record["requestID"]].append((node, record))

    def calls(self) -> dict[str, Any]:
        return {name: self._call(name, call) for name, call in self._recorder.calls.items()}

    def _call(self, name: str, call: Call) -> dict[str, Any]:
        self._name = name
        self._method = call.method
        self._now = call.sent_at
        return {
            "method": call.method,
            "caller": call.caller,
            "node": call.node,
            "status": call.status,
            "reply": None if call.reply is None else self._message(call.reply),
            "message": self._text(call.message),
            "trailers": {key: self._trailer(key, value) for key, value in sorted(call.trailers.items())},
            "audit": self._audit(call),
        }

    def _trailer(self, key: str, value: str) -> str:
        return VARIES if key == "claviger-retry-after-ms" else self._text(value)

    # Replies

    def _message(self, message: Any) -> dict[str, Any]:
        result: dict[str, Any] = {}
        for field, value in message.ListFields():
            name = field.full_name.removeprefix("claviger.v1.")
            if name in volatile.DROPPED_FIELDS:
                continue
            if (self._method, name) in volatile.DROPPED_FIELDS_OF_METHODS:
                continue
            if name in volatile.MASKED_FIELDS:
                result[field.name] = VARIES
            elif name in volatile.DOCUMENT_FIELDS and value.startswith(b"{"):
                result[field.name] = self._plain(json.JSONDecoder().raw_decode(value.decode())[0])
            elif field.message_type and field.message_type.GetOptions().map_entry:
                result[field.name] = dict(sorted(value.items()))
            elif field.is_repeated:
                result[field.name] = [self._value(field, item) for item in value]
            else:
                result[field.name] = self._value(field, value)
        return result

    def _value(self, field: Any, value: Any) -> Any:
        if field.message_type:
            return self._message(value)
        if field.enum_type:
            known = field.enum_type.values_by_number.get(value)
            return known.name if known else value
        if field.name == "consistency_token" and len(value) == _TOKEN_LENGTH:
            return f"<token of group {int.from_bytes(value[1:9])}>"
        if field.full_name == "claviger.v1.ReadAuditResponse.records":
            return self._record(audit.decode(value))
        return self._plain(value)

    def _plain(self, value: Any) -> Any:
        if isinstance(value, bytes):
            return self._placeholder(value)
        if isinstance(value, str):
            return self._text(value)
        if isinstance(value, list):
            return [self._plain(item) for item in value]
        if isinstance(value, dict):
            return {key: VARIES if key in volatile.MASKED_MEMBERS else self._plain(item) for key, item in value.items()}
        if isinstance(value, int):
            return self._time(value) or value
        return value

    def _time(self, number: int) -> str | None:
        """No number but a time comes near the present."""
        for name, units in _UNITS_IN_MILLISECOND.items():
            distance = number // units - self._now
            if abs(distance) < 10 * _YEAR:
                return f"<{name} {round(distance / DAY):+} days>"
        return None

    def _placeholder(self, value: bytes) -> str:
        if not any(value):
            return value.hex()
        if value not in self._placeholders:
            self._counts[self._name] += 1
            self._placeholders[value] = f"<{len(value)} bytes, value {self._counts[self._name]} of '{self._name}'>"
        return self._placeholders[value]

    def _text(self, text: str) -> str:
        text = text.replace(str(self._recorder.federation.folder), "<folder>")
        for node, endpoint in self._recorder.endpoints.items():
            text = text.replace(endpoint, f"<endpoint of {node}>")
        for pattern, replacement in volatile.MASKED_TEXTS:
            text = pattern.sub(replacement, text)
        text = _LONG_NUMBER.sub(lambda found: self._time(int(found[0])) or found[0], text)
        text = _KEY_ID_IN_ARN.sub(lambda found: self._placeholder(UUID(found[0]).bytes), text)
        text = _ACCESS_KEY_ID.sub(lambda found: self._placeholder(found[0].encode()), text)
        return _HEXADECIMAL.sub(lambda found: self._placeholder(bytes.fromhex(found[0])), text)

    # Audit records

    def _audit(self, call: Call) -> dict[str, list[Record]]:
        """Returns the records by the nodes that have them. Nodes with equal records share one entry."""
        by_node = defaultdict(list)
        for node, record in self._records_of(call):
            # The node proposes an entry again if a turnover has overtaken it. That is a matter of timing.
            if not (record["outcome"] == "stale" and audit.is_of_entry(record)):
                by_node[node].append(record)
        nodes_by_records = defaultdict(list)
        for node, records in sorted(by_node.items()):
            # Records of log entries race with the others, so they come first, in the order of their log.
            of_entries = sorted(filter(audit.is_of_entry, records), key=_place_in_log)
            ordered = of_entries + [record for record in records if not audit.is_of_entry(record)]
            nodes_by_records[json.dumps([self._record(record) for record in ordered])].append(node)
        return {"+".join(nodes): json.loads(records) for records, nodes in nodes_by_records.items()}

    def _records_of(self, call: Call) -> list[tuple[str, Record]]:
        if REQUEST_ID not in call.headers:
            return self._records[call.request_id]
        candidates = self._records["#"] + self._records[call.headers[REQUEST_ID]]
        return [
            (node, record)
            for node, record in candidates
            if record["principal"] == call.caller.principal
            and call.sent_at <= record["time"] // 1_000_000 <= call.answered_at
        ]

    def _record(self, record: Record) -> Record:
        result = {name: self._plain(value) for name, value in record.items() if name not in ("time", "latency")}
        result["requestID"] = self._request_id(record["requestID"])
        if record["freshness"] is not None:
            result["freshness"] = VARIES
        if change := record["change"]:
            # A term of 0 has a meaning: the record did not come from the change's log entry.
            result["change"] = change | {name: VARIES for name in ("term", "index") if change[name]}
        if self._method in volatile.METHODS_WITH_VARYING_SIZES:
            result |= {name: VARIES for name in ("bytesIn", "bytesOut") if record[name]}
        return result

    def _request_id(self, request_id: str) -> str:
        if request_id.startswith("#"):
            return "<given by the node>"
        name = self._call_names.get(request_id)
        if name is None:
            return request_id
        return "<this call>" if name == self._name else f"<{name}>"
