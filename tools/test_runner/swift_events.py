"""Reads the event stream of Swift Testing."""

import re
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

from test_runner.events import EventReader
from test_runner.results import Result, Verdict

# This is the first version that tells warnings from failures, and that tells of cancelled tests.
STREAM_VERSION = "6.3"

_LOCATION = re.compile(r"/[^/]+\.swift:\d+:\d+$")
_COMMENT = re.compile(r'(?: skipped| was cancelled after [\d.]+ seconds): "(.*)"$', re.DOTALL)
_ARGUMENTS = re.compile(r" Test (.+?) recorded an issue with \d+ arguments? (.*?) at (\S+\.swift:\d+):\d+: ")


class SwiftEvents(EventReader):
    """Keeps tests by their whole identifier, since overloads differ only in its source location."""

    def __init__(self, stage: str, path: Path) -> None:
        super().__init__(stage, path)
        self._titles: dict[str, str] = {}
        self._with_cancelled_case: set[str] = set()

    def take(self, record: dict[str, Any]) -> None:
        payload = record["payload"]
        if record["kind"] == "test":
            self._titles[payload["id"]] = payload.get("displayName", "")
            if payload["kind"] == "function":
                self.planned.add(payload["id"])
        elif record["kind"] == "event":
            self._take_event(payload)

    def _take_event(self, event: dict[str, Any]) -> None:
        kind = event["kind"]
        test = event.get("testID", "")
        if kind == "runEnded":
            self.has_ended = True
        elif kind == "issueRecorded":
            self._take_issue(test, event)
        elif test not in self.planned:
            # The other events of a suite are repeated for each of its tests.
            return
        elif kind == "testStarted":
            self.running[test] = event["instant"]["absolute"]
        elif kind == "testSkipped":
            self.results[test] = self._result(test, Verdict.SKIPPED, _comment(event))
        elif kind == "testCaseCancelled":
            self._with_cancelled_case.add(test)
        elif kind == "testEnded":
            self._take_end(test, event)

    def _take_issue(self, test: str, event: dict[str, Any]) -> None:
        issue = event["issue"]
        if not issue["isFailure"]:
            return
        text = _text(event)
        if text.startswith("Time limit was exceeded"):
            self.timed_out[test] = time.monotonic()
        if place := issue.get("sourceLocation"):
            path = place.get("filePath", place["fileID"]).removeprefix(f"{Path.cwd()}/")
            text = f"{path}:{place['line']}: {text}"
        earlier = self.results.get(test)
        if earlier and earlier.verdict is Verdict.FAILED:
            text = f"{earlier.detail}\n{text}"
        self.results[test] = self._result(test, Verdict.FAILED, text)

    def _take_end(self, test: str, event: dict[str, Any]) -> None:
        now = event["instant"]["absolute"]
        symbols = {message["symbol"] for message in event["messages"]}
        if test in self.results:
            result = self.results[test]
        elif "fail" in symbols:
            result = self._result(test, Verdict.FAILED, _text(event))
        elif "skip" in symbols:
            result = self._result(test, Verdict.SKIPPED, _comment(event))
        elif test in self._with_cancelled_case:
            result = self._result(test, Verdict.SKIPPED, "some of its cases were cancelled")
        else:
            result = self._result(test, Verdict.PASSED, "")
        self.results[test] = replace(result, seconds=now - self.running.pop(test, now))

    def _result(self, test: str, verdict: Verdict, detail: str) -> Result:
        return Result(
            stage=self.stage,
            name=_LOCATION.sub("", test) or f"stage {self.stage}, outside its tests",
            verdict=verdict,
            detail=detail,
            title=self._titles.get(test, ""),
            is_test=bool(test),
        )

    def add_arguments(self, output: str) -> None:
        """Adds with which arguments tests failed. The printed output says so, and the stream does not."""
        cases = dict.fromkeys(_ARGUMENTS.findall(output))
        for test, result in self.results.items():
            names = (f'"{result.title}"', re.split(r"[/.]", result.name)[-1])
            for name, arguments, place in cases:
                if name in names and f"/{place}: " in result.detail:
                    detail = f"{self.results[test].detail}\n{place} failed with {arguments}"
                    self.results[test] = replace(result, detail=detail)


def _text(event: dict[str, Any]) -> str:
    return "\n".join(message["text"] for message in event["messages"])


def _comment(event: dict[str, Any]) -> str:
    match = _COMMENT.search(_text(event))
    return match[1] if match else ""
