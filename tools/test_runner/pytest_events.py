"""Reads the events that `pytest_plugin` writes."""

from dataclasses import replace
from typing import Any

from test_runner.events import EventReader
from test_runner.results import Result, Verdict


class PytestEvents(EventReader):
    def take(self, record: dict[str, Any]) -> None:
        match record["kind"]:
            case "planned":
                self.planned.update(record["tests"])
            case "started":
                self.running[record["test"]] = 0
            case "report":
                self._take_report(record)
            case "finished":
                del self.running[record["test"]]
            case "ended":
                self.has_ended = True
            case unknown:
                raise ValueError(unknown)

    def _take_report(self, record: dict[str, Any]) -> None:
        result = Result(
            stage=self.stage,
            name=record["test"],
            verdict=Verdict(record["verdict"]),
            detail=record["detail"],
            seconds=record["seconds"],
        )
        # A test has several reports when its teardown or a subtest fails, and no later one may hide a failure.
        earlier = self.results.get(result.name)
        if earlier and earlier.verdict is Verdict.FAILED:
            result = replace(earlier, detail=f"{earlier.detail}\n{result.detail}".rstrip())
        self.results[result.name] = result
