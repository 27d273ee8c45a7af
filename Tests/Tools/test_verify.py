"""`verify`, started as `make verify` starts it, in a project of stand-ins."""

import json
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from verify.checks import first_seed
from verify.sources import Scope, read_sources
from verify.steps import ALL_STEPS

HERE = Path(__file__).resolve().parent
TOOLS = HERE.parents[1] / "tools"
WAIT = "echo $$ >.build/pid.new; mv .build/pid.new .build/pid; exec sleep 60"


class Project:
    def __init__(self, root: Path) -> None:
        self.root = root
        self.write("Package.swift", "// one")
        self.write("docs/page.md", "one")
        self.seed_bugs(12, 101)
        self.write(".gitignore", ".build/\n*.swp\n/.local/\n")
        swift = shlex.join([sys.executable, "-S", str(HERE / "swift_stand_in.py")])
        self.write(".build/release/clavigerPackageTests.xctest", f'#!/bin/sh\ncd .build; exec {swift} "$@"\n')
        (root / ".build/release/clavigerPackageTests.xctest").chmod(0o755)
        self.write(".build/plan.json", json.dumps({"StorageTests.Log/appends()": "pass"}))
        for program in ("make", "clavigerd", "claviger-sim", "claviger-chaos"):
            (root / ".build/release" / program).symlink_to(HERE / "verify_stand_in.sh")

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

    def start(self, *arguments: str) -> "subprocess.Popen[str]":
        return subprocess.Popen(
            [sys.executable, "-m", "verify", *arguments],
            cwd=self.root,
            env={**os.environ, "PYTHONPATH": str(TOOLS), "PATH": f"{self.root}/.build/release:{os.environ['PATH']}"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def start_and_wait(self, steps: str) -> "subprocess.Popen[str]":
        process = self.start("--only", steps)
        while process.poll() is None and not (self.root / ".build/pid").exists():
            time.sleep(0.02)
        return process

    def run(self, steps: str, *arguments: str) -> int:
        self.write(".build/calls", "")
        process = self.start("--only", steps, *arguments)
        self.output = process.communicate(timeout=60)[0]
        assert "Traceback" not in self.output
        return process.returncode

    def calls(self, beginning: str) -> list[str]:
        return [line for line in (self.root / ".build/calls").read_text().splitlines() if line.startswith(beginning)]

    def row(self, step: str) -> dict[str, str]:
        lines = (self.root / ".build/verify/summary.txt").read_text().splitlines()
        titles, *rows = (re.split(r"  +", line) for line in lines)
        assert [row[0] for row in rows] == [step.name for step in ALL_STEPS]
        return next(dict(zip(titles, row, strict=True)) for row in rows if row[0] == step)


@pytest.fixture
def project(tmp_path: Path) -> Project:
    return Project(tmp_path)


def test_the_table_has_the_figures_and_the_steps_that_did_not_run(project: Project) -> None:
    assert project.run("units,seeds,chaos-short,seeds-2000,mutants,fuzz") == 0
    seed = first_seed(read_sources(project.root).fingerprints[Scope.CODE])
    assert project.row("units")["figure"] == "1 passed, 0 failed, 0 skipped"
    assert project.row("seeds")["figure"] == f"500 seeds from {seed}, 0 failed"
    assert project.row("chaos-short")["figure"] == "2 of 2 scenarios"
    assert project.row("mutants")["figure"] == "2 of 2 bugs caught"
    assert project.row("install")["result"] == "not run"
    assert project.calls("make")[0] == "make build-tests"


def test_a_step_that_passed_is_repeated_only_on_request(project: Project) -> None:
    project.run("build,seeds")
    assert project.run("build,seeds") == 0
    assert project.calls("") == []
    assert project.run("seeds", "--again") == 0
    assert len(project.calls("claviger-sim")) == 1


def test_the_build_runs_again_before_any_later_step(project: Project) -> None:
    project.run("build,seeds")
    project.run("build,seeds,mutants,fuzz")
    assert project.calls("make build-tests") == ["make build-tests"]


def test_an_edited_page_repeats_only_the_steps_that_read_pages(project: Project) -> None:
    project.run("units,seeds")
    project.write("docs/page.md", "two")
    assert project.run("seeds") == 0
    assert project.calls("") == []
    assert project.row("units")["result"] == "not run"


def test_edited_code_gets_new_seeds_and_voids_other_results(project: Project) -> None:
    project.run("seeds,fuzz")
    before = project.row("seeds")["figure"]
    project.write("Sources/New.swift", "")
    project.run("seeds")
    assert project.row("seeds")["figure"] != before
    assert project.row("fuzz")["result"] == "not run"


def test_a_commit_keeps_the_results_and_clears_the_mark(project: Project) -> None:
    project.commit()
    project.write("Package.swift", "// two")
    (project.root / "docs/page.md").unlink()
    project.run("units")
    assert project.row("units")["commit"].endswith("+uncommitted")
    project.commit()
    assert project.run("units") == 0
    assert project.calls("") == []
    assert re.fullmatch("[0-9a-f]{12}", project.row("units")["commit"])


def test_a_source_archive_has_the_fingerprint_of_its_commit(project: Project) -> None:
    for name in ("docs/.page.swp", ".local/key", "docs/.local/kept"):
        project.write(name, "")
    without_git = read_sources(project.root)
    project.commit()
    assert read_sources(project.root).fingerprints == without_git.fingerprints


@pytest.mark.parametrize("edit", ["echo two >Package.swift", "sleep 0.02; printf '// one' >Package.swift"])
def test_a_step_during_which_sources_were_written_is_not_run(project: Project, edit: str) -> None:
    project.answer("claviger-sim mutants", f"{edit}; echo '2 of 2 bugs caught'")
    assert project.run("mutants,fuzz") == 1
    assert project.row("mutants")["result"] == "not run"
    assert project.row("fuzz")["result"] == "passed"
    assert len(project.calls("make build-tests")) == 2


@pytest.mark.parametrize(
    ("step", "call", "script", "words"),
    [
        ("seeds", "claviger-sim run", "true", "gave no result"),
        ("seeds", "claviger-sim run", "echo '499 seeds, 0 failed, 9'", "499 seeds"),
        ("seeds", "claviger-sim run", "echo 'seed 7, I24'; echo '500 seeds, 1 failed, 9'; exit 1", "1 failed: 7"),
        ("seeds-2000", "make sim", "echo '2000 seeds, 0 failed, 9'", "not found equal"),
        ("mutants", "claviger-sim mutants", "echo '1 of 2 bugs caught'; echo 'caught by nothing: 12 x'", "missed: 12"),
        ("mutants", "claviger-sim mutants", "echo '2 of 2 bugs caught'; exit 2", "ended with status 2"),
        ("mutants", "claviger-sim mutants", "echo '1 of 1 bugs caught'", "bugs 12 to 101: 1 of 1"),
        ("fuzz", "make fuzz", "echo 'yaml  9  9  9  FAILED'; echo '2 decoders, 9 executions, 1 failures'", ": yaml"),
        ("chaos-short", "claviger-chaos list", "true", "named no scenario"),
        ("chaos-short", "claviger-chaos run", "true", "0 of 2"),
        ("packages", "make package", "true", "SHA256SUMS"),
        ("build", "clavigerd --version", "echo 'clavigerd 0.2.0 (unoptimized)'", "unoptimized"),
    ],
)
def test_what_was_not_shown_has_not_passed(project: Project, step: str, call: str, script: str, words: str) -> None:
    project.answer(call, script)
    assert project.run(step) == 1
    assert project.row(step)["result"] == "FAILED"
    assert words in project.row(step)["figure"]


def test_a_skipped_test_fails_its_step_with_the_remedy(project: Project) -> None:
    project.write(
        ".build/plan.json", json.dumps({"StorageTests.Log/needs()": "skip SKIPPED: no moto; make deps-interop"})
    )
    assert project.run("units,seeds") == 1
    assert project.row("units")["figure"] == "0 passed, 1 failed, 0 skipped; remedy: make deps-interop"
    assert project.row("seeds")["result"] == "passed"


def test_nothing_runs_after_a_failed_build(project: Project) -> None:
    project.answer("make build-tests", "exit 2")
    assert project.run("seeds,fuzz") == 1
    assert project.calls("") == ["make build-tests"]
    assert project.row("seeds")["result"] == "not run"


def test_only_the_scenarios_that_have_not_passed_are_played_again(project: Project) -> None:
    project.answer("claviger-chaos run turnover", "echo 'FAIL: 0 of 1 scenarios, 1 runs'; exit 1")
    project.answer("claviger-chaos run restore", "echo 'restore: skipped: it needs root'; exit 1")
    assert project.run("chaos-full") == 1
    assert project.row("chaos-full")["figure"] == "1 of 3 scenarios; failed: turnover; skipped (it needs root): restore"
    project.answer("claviger-chaos run turnover", None)
    assert project.run("chaos-short") == 0
    assert [call.split()[2] for call in project.calls("claviger-chaos run")] == ["turnover"]
    project.run("chaos-short", "--again")
    assert len(project.calls("claviger-chaos run")) == 2


def test_only_the_groups_of_bugs_that_have_not_passed_are_tried_again(project: Project) -> None:
    project.seed_bugs(*range(1, 22))
    project.answer("claviger-sim mutants", "echo '20 of 20 bugs caught'")
    assert project.run("mutants") == 1
    tried = [call.split()[-1] for call in project.calls("claviger-sim mutants")]
    assert tried == [",".join(map(str, range(1, 21))), "21,101"]
    project.answer("claviger-sim mutants", None)
    assert project.run("mutants") == 0
    assert project.calls("claviger-sim mutants") == ["claviger-sim mutants --quick --only 21,101"]
    assert project.row("mutants")["figure"] == "22 of 22 bugs caught"


def test_an_interrupted_step_is_not_run_and_goes_on_where_it_was(project: Project) -> None:
    project.answer("claviger-chaos run turnover", WAIT)
    process = project.start_and_wait("chaos-short,fuzz")
    process.send_signal(signal.SIGINT)
    process.communicate(timeout=60)
    assert process.returncode == 130
    assert not Path("/proc", (project.root / ".build/pid").read_text().strip()).exists()
    assert [project.row(step)["result"] for step in ("chaos-short", "fuzz")] == ["not run", "not run"]
    project.answer("claviger-chaos run turnover", None)
    assert project.run("chaos-short") == 0
    assert len(project.calls("claviger-chaos run")) == 1


def test_a_second_run_is_refused(project: Project) -> None:
    project.answer("make build-tests", WAIT)
    first = project.start_and_wait("build")
    try:
        assert project.run("seeds") == 2
        assert "another run" in project.output
    finally:
        first.terminate()
        first.communicate(timeout=60)


@pytest.mark.parametrize("text", ['{"records": [', "[]", '{"records": [{"name": 1}]}'])
def test_a_damaged_state_repeats_the_steps(project: Project, text: str) -> None:
    project.write(".build/verify/state.json", text)
    assert project.run("seeds") == 0
    assert "damaged" in project.output


def test_an_unknown_step_is_refused(project: Project) -> None:
    assert project.run("seed") == 2
    assert "choose among build, closures, units" in project.output
