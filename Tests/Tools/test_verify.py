"""How `verify` runs parts and reports them. `test_verify_inputs.py` has what makes a part due."""

import json
import re
import signal
from pathlib import Path

import pytest
from verify_project import WAIT, WITH_BOUNDS, Project, needs_root

from verify.tree import read_tree


@pytest.fixture
def project(tmp_path: Path) -> Project:
    return Project(tmp_path / "a project, oddly named")


def writes(result: object, status: int = 0) -> str:
    return f"""echo '{json.dumps(result)}' >"$result"; exit {status}"""


def scenario(verdict: str, **more: object) -> str:
    return writes(
        {"scenarios": [{"verdict": verdict, "runs": [], "rows": [], **more}]}, status=int(verdict != "passed")
    )


def played(project: Project) -> list[str]:
    return sorted(call.split()[2] for call in project.calls("claviger-chaos run"))


def test_the_table_has_the_figures_and_the_steps_that_did_not_run(project: Project) -> None:
    assert project.run("seeds,chaos-short,seeds-2000,mutants,fuzz,bench-cache") == 0
    assert project.row("seeds")["figure"] == "4 of 4 parts; 500 seeds, 0 failed"
    assert project.row("chaos-short")["figure"] == "7 of 7 scenarios"
    assert project.row("mutants")["figure"] == "2 bugs caught, 0 only slow, 0 missed"
    assert project.row("bench-cache")["figure"] == "4 calls"
    assert project.row("install")["result"] == "not run"
    assert project.row("chaos-full")["result"] == "not run"
    assert project.calls("make")[0] == "make build-tests"


def test_the_plan_comes_before_the_build(project: Project) -> None:
    project.run("bench-cache")
    plan = "bench-cache: 1 of 1\n   because it has not run yet\n      bench-cache\nverify: 1 of 1 parts are due"
    assert project.output.startswith(plan)


def test_a_part_that_passed_is_repeated_only_on_request(project: Project) -> None:
    project.run("build,bench-cache")
    assert project.run("build,bench-cache") == 0
    assert project.calls("") == []
    assert project.run("bench-cache", "--again") == 0
    assert len(project.calls("claviger-bench")) == 1


def test_the_build_runs_again_before_any_later_part(project: Project) -> None:
    project.run("build")
    project.run("build,mutants,fuzz")
    assert project.calls("make build-tests") == ["make build-tests"]


def test_a_commit_keeps_the_results_and_clears_the_mark(project: Project) -> None:
    project.commit()
    project.write("Sources/Bytes/Code.swift", "// two")
    (project.root / "docs/page.md").unlink()
    project.run("bench-cache")
    assert project.row("bench-cache")["commit"].endswith("+uncommitted")
    project.commit()
    assert project.run("bench-cache") == 0
    assert project.calls("") == []
    assert re.fullmatch("[0-9a-f]{12}", project.row("bench-cache")["commit"])


def test_a_source_archive_has_the_files_of_its_commit(project: Project) -> None:
    for name in ("docs/.page.swp", ".local/key", "docs/.local/kept"):
        project.write(name, "")
    without_git = read_tree(project.root)
    project.commit()
    assert read_tree(project.root) == without_git


@pytest.mark.parametrize(
    ("step", "call", "script", "words"),
    [
        ("seeds", "claviger-sim run", "true", "wrote no result"),
        ("seeds", "claviger-sim run", writes({"first": 1, "seeds": 124, "failed": []}), "124 seeds from 1"),
        ("seeds", "claviger-sim run", writes({"seeds": 125}), "cannot be read"),
        (
            "seeds",
            "claviger-sim run",
            """echo '{"first": '$3', "seeds": '$5', "failed": [{"seed": 7, "violation": "I24"}]}' >"$result" """,
            "(seed 7)",
        ),
        ("seeds-2000", "make sim", "echo '2000 seeds, 0 failed, 9'", "not found equal"),
        ("mutants", "claviger-sim mutants", writes({"caught": [101], "slow": [], "missed": [12]}, 1), "missed: 12"),
        ("mutants", "claviger-sim mutants", writes({"caught": [12, 101], "slow": [], "missed": []}, 2), "status 2"),
        ("mutants", "claviger-sim mutants", writes({"caught": [12], "slow": [], "missed": []}), "not tried: 101"),
        ("fuzz", "make fuzz", "echo 'yaml  9  9  9  FAILED'; echo '2 decoders, 9 executions, 1 failures'", ": yaml"),
        ("chaos-caches", "claviger-chaos run", "true", "wrote no result"),
        ("chaos-caches", "claviger-chaos run", scenario("passed").replace("exit 0", "exit 1"), "status 1"),
        (
            "bench-cache",
            "claviger-bench cache",
            """echo '{"verdict": {"summary": "", "failures": [], "missedBounds": ["101 calls"]}}'""",
            "101 calls",
        ),
        ("chart", "make test-kubernetes", "exit 2", "status 2"),
        ("packages", "make package", "true", "SHA256SUMS"),
        ("build", "clavigerd --version", "echo 'clavigerd 0.2.0 (unoptimized)'", "unoptimized"),
        ("units", "make deps-interop", "true", "WireTests (no test ran)"),
        ("promises", "make deps-interop", "true", "there are no parts"),
    ],
)
def test_what_was_not_shown_has_not_passed(project: Project, step: str, call: str, script: str, words: str) -> None:
    project.answer(call, script)
    assert project.run(step) == 1
    assert project.row(step)["result"] == "FAILED"
    assert words in project.row(step)["figure"]


def test_a_bug_that_only_makes_a_run_slow_is_reported_apart(project: Project) -> None:
    project.answer("claviger-sim mutants", writes({"caught": [12], "slow": [101], "missed": []}))
    assert project.run("mutants") == 0
    assert project.row("mutants")["figure"] == "1 bugs caught, 1 only slow, 0 missed; only slow: 101"


def test_a_skipped_test_fails_its_part_with_the_remedy(project: Project) -> None:
    project.plan_tests({"StorageTests.Log/needs()": "skip SKIPPED: no moto; make deps-interop"})
    assert project.run("units,bench-cache", "--parts", "Storage|bench") == 1
    assert "0 passed, 1 failed, 0 skipped; failed: StorageTests (remedy: make deps-interop)" in project.output
    assert project.row("bench-cache")["result"] == "passed"


def test_nothing_runs_after_a_failed_build(project: Project) -> None:
    project.answer("make build-tests", "exit 2")
    assert project.run("seeds,fuzz") == 1
    assert project.calls("") == ["make build-tests"]
    assert project.row("seeds")["result"] == "not run"


def test_six_scenarios_have_their_bounds_and_the_full_set_plays_each_scenario_once(project: Project) -> None:
    project.run("chaos-short")
    calls = project.calls("claviger-chaos run")
    assert [call.split()[2] for call in calls if call.endswith("--without-bounds")] == ["turnover"]
    assert played(project) == sorted([*WITH_BOUNDS, "turnover"])
    assert project.run("chaos-short,chaos-full", "--again") == 0
    assert played(project) == sorted([*WITH_BOUNDS, "turnover", "restore"])
    assert not any("--without-bounds" in call for call in project.calls("claviger-chaos run"))


def test_only_the_scenarios_that_have_not_passed_are_played_again(project: Project) -> None:
    project.answer("claviger-chaos run overload", scenario("failed", rows=[{"measure": "goodput", "passed": False}]))
    project.answer("claviger-chaos run restore", scenario("skipped", skipped="it needs root"))
    assert project.run("chaos-full") == 1
    failed = "failed: chaos overload (goodput), chaos restore (skipped: it needs root)"
    assert project.row("chaos-full")["figure"] == f"6 of 8 scenarios; {failed}"
    project.answer("claviger-chaos run overload", None)
    assert project.run("chaos-short") == 0
    assert played(project) == ["overload"]
    assert project.row("chaos-short")["figure"].endswith("failed before on the same inputs: chaos overload")


def test_only_the_groups_of_bugs_that_have_not_passed_are_tried_again(project: Project) -> None:
    project.seed_bugs(*range(1, 22))
    project.answer("claviger-sim mutants", writes({"caught": list(range(1, 21)), "slow": [], "missed": []}))
    assert project.run("mutants") == 1
    project.answer("claviger-sim mutants", None)
    assert project.run("mutants") == 0
    assert [call.split()[4] for call in project.calls("claviger-sim mutants")] == ["21,101"]
    assert "22 bugs caught" in project.row("mutants")["figure"]


@needs_root
def test_waiting_parts_overlap_in_networks_of_their_own_and_a_timed_one_runs_alone(project: Project) -> None:
    # Each of the two listens on the same port, and ends only when the other has begun.
    meeting = """
import os, socket, time
def test_meets():
    with socket.create_server(("127.0.0.1", 7101)):
        open(".build/begun-{0}", "w").close()
        while not os.path.exists(".build/begun-{1}"):
            time.sleep(0.02)
    open(".build/ended-{0}", "w").close()
"""
    timed = """
import pytest
@pytest.mark.timed
def test_alone():
    assert os.path.exists(".build/ended-a") and os.path.exists(".build/ended-b")
"""
    project.write("Tests/Tools/test_a.py", timed + meeting.format("a", "b"))
    project.write("Tests/Tools/test_b.py", meeting.format("b", "a") + "# No test here has pytest.mark.timed.")
    assert project.run("pytest") == 0
    assert project.row("pytest")["figure"] == "3 of 3 parts; 3 passed, 0 failed, 0 skipped"


def test_an_interrupted_part_is_not_run_and_the_next_run_goes_on_with_it(project: Project) -> None:
    project.answer("claviger-chaos run overload", WAIT)
    process = project.start_and_wait("verify", "--only", "chaos-short,fuzz", "--parts", "leader-kill|overload|fuzz")
    process.send_signal(signal.SIGINT)
    assert project.finish(process) == 130
    assert not Path("/proc", (project.root / ".build/pid").read_text().strip()).exists()
    assert [project.row(step)["result"] for step in ("chaos-short", "fuzz")] == ["not run", "not run"]
    assert project.due("chaos-short", "--parts", "leader-kill|overload") == {"chaos overload"}


def test_a_run_removes_what_a_killed_one_has_left_and_nothing_of_one_that_goes_on(
    project: Project, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    monkeypatch.setenv("TMPDIR", str(temporary))
    other = Project(tmp_path / "other")
    other.answer("make build-tests", WAIT)
    waiting = other.start_and_wait("verify", "--only", "build")
    try:
        assert project.run("build") == 0
        assert len(list(temporary.glob("claviger-part-*"))) == 1
    finally:
        waiting.kill()
        waiting.communicate(timeout=60)

    assert project.run("build", "--again") == 0
    assert not list(temporary.glob("claviger-part-*"))


def test_a_second_run_is_refused_but_a_dry_run_is_not(project: Project) -> None:
    project.answer("make build-tests", WAIT)
    first = project.start_and_wait("verify", "--only", "build")
    try:
        assert project.run("seeds") == 2
        assert "another run" in project.output
        assert project.due("build") == {"build"}
    finally:
        first.terminate()
        first.communicate(timeout=60)


@pytest.mark.parametrize("text", ['{"records": [', "[]", '{"records": [{"inputs": 1}]}'])
def test_a_damaged_record_repeats_its_part(project: Project, text: str) -> None:
    project.write(".build/verify/records/build.json", text)
    assert project.run("build") == 0
    assert "damaged" in project.output


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["seed"], "choose among build, closures, units"),
        (["seeds", "--parts", "nothing"], "no part matches 'nothing'"),
        (["seeds", "--jobs", "0"], "whole number above 0"),
    ],
)
def test_a_wrong_choice_is_refused(project: Project, arguments: list[str], words: str) -> None:
    assert project.run(*arguments) == 2
    assert words in project.output
