"""Where a proof finds its programs and keeps its results, from the project's folder."""

import os
from pathlib import Path

BUILD = Path(".build/release")
DIST = Path(".build/dist")
FINDINGS = Path(".build/explore/findings.txt")
FOLDER = Path(".build/verify")
LOGS = FOLDER / "logs"
PLAN = FOLDER / "plan.txt"
SUMMARY = FOLDER / "summary.txt"


def write_atomically(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    # A dry run can write beside a real one, so each process has a draft of its own.
    draft = path.with_name(f"{path.name}.{os.getpid()}.new")
    with draft.open("w", errors="backslashreplace") as file:
        print(text, file=file, flush=True)
        os.fsync(file.fileno())
    draft.replace(path)
