"""A small project of stand-ins, in which tests start `verify` and `explore` as make starts them."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from functools import cache
from pathlib import Path

import pytest

from verify.simulated import LAYERS
from verify.steps import ALL_STEPS

HERE = Path(__file__).resolve().parent
TOOLS = HERE.parents[1] / "tools"
WAIT = "echo $$ >.build/pid.new; mv .build/pid.new .build/pid; exec sleep 60"
WITH_BOUNDS = ["leader-kill", "region-loss-leader", "partition-leader", "power-loss", "rolling-restart", "overload"]

DEPENDENCIES = {
    "Bytes": [],
    "Raft": ["Bytes"],
    "Services": ["Raft"],
    "Simulation": ["Raft"],
    "clavigerd": ["Services"],
    "claviger": ["Bytes"],
    "claviger-bench": ["Bytes"],
    "claviger-chaos": ["Bytes"],
    "claviger-fuzz": ["Bytes"],
    "IntegrationTests": ["Bytes"],
    **{name: ["Raft"] for name in LAYERS},
    "claviger-sim": ["Simulation"],
}


@cache
def can_isolate() -> bool:
    return os.geteuid() == 0 and subprocess.run(["unshare", "--mount", "--net", "true"]).returncode == 0


needs_root = pytest.mark.skipif(not can_isolate(), reason="SKIPPED: parts cannot have namespaces; run as root")


class Project:
    def __init__(self, root: Path) -> None:
        self.root = root
        self.describe_package()
        for name in DEPENDENCIES:
            self.write(f"Sources/{name}/Code.swift", "// one")
        self.write("docs/page.md", "one")
        self.write("Makefile", "build-tests: tools/build\ndeps-interop: pip install --requirement tools/wanted.txt\n")
        self.write("tools/build", "tools/swift-build")
        self.write("tools/swift-build", "one")
        self.write("tools/wanted.txt", "one")
        self.write(".gitignore", ".build/\n*.swp\n/.local/\n__pycache__/\nPackage.resolved\n")
        for name in [*WITH_BOUNDS, "turnover"]:
            self.write(f"chaos/{name}.yaml", "short: yes\n")
        self.write("chaos/restore.yaml", "")
        self.seed_bugs(12, 101)
        self._build()

    def _build(self) -> None:
        self.write(".build/toolchain", "Swift 6.3.1")
        self.write(".build/calls", "")
        (self.root / ".build/optimized").mkdir()
        (self.root / ".build/release").symlink_to("optimized")
        self.write(".build/python/bin/python", f'#!/bin/sh\nexec {shlex.quote(sys.executable)} "$@"\n')
        (self.root / ".build/python/bin/python").chmod(0o755)
        swift = shlex.join([sys.executable, "-S", str(HERE / "swift_stand_in.py")])
        self.write(".build/release/clavigerPackageTests.xctest", f'#!/bin/sh\ncd .build; exec {swift} "$@"\n')
        (self.root / ".build/release/clavigerPackageTests.xctest").chmod(0o755)
        self.plan_tests({"StorageTests.Log/appends()": "pass"})
        built = [f"release/{name}" for name in DEPENDENCIES if name.startswith("claviger")]
        for program in ["path/make", "path/swift", "fuzz/release/claviger-fuzz", *built]:
            (self.root / ".build" / program).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(HERE / "verify_stand_in.sh", self.root / ".build" / program)

    def describe_package(self, **flags: str) -> None:
        targets = [
            {
                "name": name,
                "path": f"Sources/{name}",
                "type": "test" if name.endswith("Tests") else "executable" if name.islower() else "regular",
                "dependencies": [*({"byName": [each, None]} for each in below), {"product": ["NIOCore", "swift-nio"]}],
                "settings": flags.get(name, ""),
            }
            for name, below in DEPENDENCIES.items()
        ]
        self.write("Package.swift", json.dumps({"targets": targets, "products": []}))

    def plan_tests(self, actions: dict[str, str]) -> None:
        self.write(".build/plan.json", json.dumps(actions))

    def write(self, path: str, text: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def seed_bugs(self, *numbers: int) -> None:
        for number in numbers:
            self.write(f"Tests/Proof/SeededBugs/{number:02}-mistake.bug", "")

    def answer(self, call: str, script: str | None) -> None:
        if script is None:
            (self.root / ".build/answers" / call).unlink()
        else:
            self.write(f".build/answers/{call}", script)

    def commit(self) -> None:
        git = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
        for words in (["init"], ["add", "--all"], ["commit", "--message=Change"]):
            subprocess.run([*git, *words], cwd=self.root, check=True, capture_output=True)

    def start(self, tool: str, *arguments: str, prefix: tuple[str, ...] = ()) -> "subprocess.Popen[str]":
        self.write(".build/calls", "")
        return subprocess.Popen(
            [*prefix, sys.executable, "-m", tool, *arguments],
            cwd=self.root,
            env={**os.environ, "PYTHONPATH": str(TOOLS), "PATH": f"{self.root}/.build/path:{os.environ['PATH']}"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def start_and_wait(self, tool: str, *arguments: str) -> "subprocess.Popen[str]":
        """Returns when an answer has reached `WAIT`."""
        process = self.start(tool, *arguments)
        while process.poll() is None and not (self.root / ".build/pid").exists():
            time.sleep(0.02)
        return process

    def finish(self, process: "subprocess.Popen[str]") -> int:
        try:
            self.output = process.communicate(timeout=120)[0]
        finally:
            process.terminate()
        print(self.output)
        assert "Traceback" not in self.output
        return process.returncode

    def run(self, steps: str, *arguments: str) -> int:
        return self.finish(self.start("verify", "--only", steps, *arguments))

    def due(self, steps: str, *arguments: str) -> set[str]:
        """Returns the parts that a dry run names."""
        assert self.run(steps, "--dry-run", *arguments) == 0
        assert self.calls("") == []
        return set(re.findall(r"^ {6}(.*)", self.output, re.MULTILINE))

    def calls(self, beginning: str) -> list[str]:
        return [line for line in (self.root / ".build/calls").read_text().splitlines() if line.startswith(beginning)]

    def row(self, step: str) -> dict[str, str]:
        lines = (self.root / ".build/verify/summary.txt").read_text().splitlines()
        titles, *rows = (re.split(r"  +", line) for line in lines)
        assert [row[0] for row in rows] == [step.name for step in ALL_STEPS]
        return next(dict(zip(titles, row, strict=True)) for row in rows if row[0] == step)
