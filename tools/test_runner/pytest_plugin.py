"""Is loaded into pytest, where it applies the filter and writes the events that `pytest_events` reads."""

from __future__ import annotations

import json
import re
import signal
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--runner-events", help="the file for the test runner's events")
    parser.addoption("--runner-filter", default="", help="a regular expression over the tests' identifiers")


def pytest_configure(config: pytest.Config) -> None:
    # Fixtures are torn down after an interrupt, but not after the default action of SIGTERM.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    path = Path(config.getoption("--runner-events"))
    wanted = re.compile(config.getoption("--runner-filter"))
    config.pluginmanager.register(Selector(path, wanted))
    # Workers of pytest-xdist collect the tests, and pass their reports to the process that started them.
    if not hasattr(config, "workerinput"):
        config.pluginmanager.register(ReportWriter(path, wanted))


class EventWriter:
    def __init__(self, path: Path, wanted: re.Pattern[str]) -> None:
        self._path = path
        self._wanted = wanted

    def _write(self, **event: object) -> None:
        # Several processes append to the file, so each line is one write.
        with self._path.open("ab", buffering=0) as file:
            file.write(f"{json.dumps(event)}\n".encode())


class Selector(EventWriter):
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        items[:] = [item for item in items if self._wanted.search(item.nodeid)]

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        self._write(kind="planned", tests=[item.nodeid for item in session.items])


class ReportWriter(EventWriter):
    def _write_report(self, report: pytest.TestReport | pytest.CollectReport, seconds: float) -> None:
        if report.skipped and isinstance(report.longrepr, tuple):
            detail = report.longrepr[2].removeprefix("Skipped").removeprefix(": ")
        elif report.skipped:
            detail = f"it is expected to fail: {getattr(report, 'wasxfail', '')}"
        elif report.failed:
            detail = "\n".join([report.longreprtext, *(f"{title}:\n{text}" for title, text in report.sections)])
        else:
            detail = ""
        self._write(kind="report", test=report.nodeid, verdict=report.outcome, detail=detail, seconds=seconds)

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        # A file that cannot be loaded may hold wanted tests, so it fails under any filter.
        if report.failed or (report.skipped and self._wanted.search(report.nodeid)):
            self._write_report(report, seconds=0)

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        self._write(kind="started", test=nodeid)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        # A setup that passed says nothing yet about the test.
        if report.when == "call" or not report.passed:
            self._write_report(report, seconds=report.duration)

    def pytest_runtest_logfinish(self, nodeid: str) -> None:
        self._write(kind="finished", test=nodeid)

    def pytest_sessionfinish(self) -> None:
        self._write(kind="ended")
