"""Plays the tests of `plan.json` with the options, events and exit statuses of Swift Testing 6.3."""

import argparse
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

parser = argparse.ArgumentParser()
parser.add_argument("--testing-library", choices=["swift-testing"], required=True)
parser.add_argument("--event-stream-output-path", type=Path, required=True)
parser.add_argument("--event-stream-version", choices=["6.3"], required=True)
parser.add_argument("--skip", required=True)
parser.add_argument("--filter", default="")
parser.add_argument("--no-parallel", action="store_true")
parser.add_argument("--experimental-maximum-parallelization-width", dest="width", default="parallel")
arguments = parser.parse_args()


def write(kind: str, payload: dict[str, Any]) -> None:
    with arguments.event_stream_output_path.open("a") as file:
        print(json.dumps({"kind": kind, "payload": payload, "version": "6.3.0"}), file=file)


def event(kind: str, symbol: str = "default", text: str = "", **more: object) -> None:
    messages = [{"symbol": symbol, "text": text}]
    write("event", {"kind": kind, "instant": {"absolute": time.monotonic()}, "messages": messages, **more})


def play(test: str, action: str) -> int:
    if action.startswith("skip "):
        event("testSkipped", "skip", f'Test it() skipped: "{action.removeprefix("skip ")}"', testID=test)
        return 0
    event("testStarted", testID=test)
    if action in ("fail", "known"):
        place = {"fileID": "A/A.swift", "filePath": f"{Path.cwd()}/Tests/A.swift", "line": 8}
        issue = {"isFailure": action == "fail", "sourceLocation": place}
        event("issueRecorded", "fail", "Expectation failed: 1 == 2", testID=test, issue=issue)
    if action == "overdue":
        event(
            "issueRecorded", "fail", "Time limit was exceeded: 60.000 seconds", testID=test, issue={"isFailure": True}
        )
    if action in ("hang", "fail"):
        Path("folder").write_text(tempfile.mkdtemp())
    if action in ("hang", "leak"):
        node = subprocess.Popen(["sleep", "60"], start_new_session=True)
        Path("pids.new").write_text(f"{os.getpid()} {node.pid}")
        Path("pids.new").rename("pids")
    if action in ("hang", "overdue"):
        time.sleep(60)
    if action == "crash":
        print("A.swift:8: Fatal error: boom", flush=True)
        os.kill(os.getpid(), signal.SIGKILL)
    if action == "exit":
        sys.exit(0)
    event("testEnded", "fail" if action == "fail" else "pass", testID=test)
    return {"fail": 1, "bad status": 3}.get(action, 0)


def is_skipped(name: str) -> bool:
    """A suite that is skipped takes its tests along."""
    return any(re.search(arguments.skip, identifier) for identifier in (name, name.partition("/")[0]))


plan = {
    f"{name}/A.swift:7:4": action
    for name, action in json.loads(Path("plan.json").read_text()).items()
    if re.search(arguments.filter, f"{name}/A.swift:7:4") and not is_skipped(name)
}
for identifier in plan:
    write("test", {"kind": "function", "id": identifier})
    with Path("played").open("a") as played:
        print(identifier.partition(".")[0], "serial" if arguments.no_parallel else arguments.width, file=played)
statuses = [play(identifier, action) for identifier, action in plan.items()]
event("runEnded")
sys.exit(max(statuses, default=69))
