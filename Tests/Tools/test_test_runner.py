"""The test runner, started as `make test` starts it, in a project of stand-ins."""

import contextlib
import json
import os
import select
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from test_runner.skips import is_ci, read_allowed_skips

TOOLS = Path(__file__).resolve().parents[2] / "tools"
STAND_IN = Path(__file__).with_name("swift_stand_in.py")
CORES = len(os.sched_getaffinity(0))
ONE_IN_EACH_STAGE = {
    "StorageTests.Log/appends()": "pass",
    "RaftTests.Safety/holds()": "pass",
    "PeeringTests.Link/opens()": "pass",
    "IdentityTests.Files/opens()": "pass",
    "IntegrationTests.Federation/starts()": "pass",
}


class Project:
    def __init__(self, root: Path) -> None:
        self.root = root

    def write(self, path: str, text: str) -> None:
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755)

    def plan(self, tests: dict[str, str]) -> None:
        self.write("plan.json", json.dumps(tests))
        command = shlex.join([sys.executable, "-S", str(STAND_IN)])
        self.write(".build/debug/clavigerPackageTests.xctest", f'#!/bin/sh\nexec {command} "$@"\n')

    def python_tests(self, text: str) -> None:
        self.write(".build/python/bin/python", f'#!/bin/sh\nexec {shlex.quote(sys.executable)} "$@"\n')
        self.write("Tests/EndToEnd/test_it.py", f"import os, time, pytest\n{text}")
        (self.root / "Tests/EndToEnd/long").mkdir()
        (self.root / "Tests/Tools").mkdir()

    def start(self, *arguments: str, ci: str = "") -> "subprocess.Popen[str]":
        return subprocess.Popen(
            [sys.executable, "-m", "test_runner", "--build", ".build/debug", *arguments],
            cwd=self.root,
            env={**os.environ, "PYTHONPATH": str(TOOLS), "CI": ci},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(self, *arguments: str, ci: str = "") -> tuple[int, str]:
        process = self.start(*arguments, ci=ci)
        output = process.communicate(timeout=60)[0]
        return process.returncode, output

    def temporary_folder(self) -> Path:
        return Path((self.root / "folder").read_text())

    def survivors(self) -> list[str]:
        return [pid for pid in (self.root / "pids").read_text().split() if Path("/proc", pid).exists()]


@pytest.fixture
def project(tmp_path: Path) -> Iterator[Project]:
    project = Project(tmp_path.resolve())
    yield project
    if (project.root / "folder").exists():
        shutil.rmtree(project.temporary_folder(), ignore_errors=True)
        with contextlib.suppress(OSError):
            project.temporary_folder().parent.rmdir()


def test_each_test_runs_once_in_the_mode_of_its_stage(project: Project) -> None:
    project.plan(ONE_IN_EACH_STAGE)
    status, output = project.run()
    assert status == 0
    assert output.endswith("\n5 passed, 0 failed, 1 skipped\n")
    assert "remedy: make deps-python" in output
    assert (project.root / "played").read_text().splitlines() == [
        f"StorageTests {CORES}",
        f"RaftTests {CORES}",
        "PeeringTests serial",
        "IdentityTests serial",
        "IntegrationTests serial",
    ]


def test_overlapping_stages_run_at_once_and_an_interrupt_ends_them_all(project: Project) -> None:
    project.plan({**ONE_IN_EACH_STAGE, next(iter(ONE_IN_EACH_STAGE)): "hang"})
    process = project.start("--overlap")
    ended = (line for line in process.stdout if line.startswith("== "))
    assert {next(ended).split()[1] for _ in range(4)} == {"computing", "timed", "spawning", "integration"}
    while not (project.root / "pids").exists():
        time.sleep(0.02)
    process.terminate()
    assert "The stage was interrupted." in process.stdout.read()
    assert process.wait(timeout=60) == 143
    assert project.survivors() == []
    [log] = (project.root / ".build/test-logs").iterdir()
    assert all(f"== {stage}: " in log.read_text() for stage in ("units", "timed", "integration"))


def test_long_suites_run_when_a_filter_or_their_stage_names_them(project: Project) -> None:
    project.plan({**ONE_IN_EACH_STAGE, "IntegrationTests.BackupTests/restores()": "fail"})
    status, output = project.run()
    assert status == 0
    assert "'make verify' adds the stages computing-long, integration-long, pytest-long, promises," in output
    for arguments in (["--filter", "restores"], ["--only", "integration-long"]):
        status, output = project.run(*arguments)
        assert status == 1
        assert "\n0 passed, 1 failed, " in output


@pytest.mark.parametrize(
    ("stage", "suite", "function"),
    [
        ("computing", "SimulationTests.SimulatedFederationTests", "rareEvents()"),
        ("integration", "IntegrationTests.StoredFederationTests", "secondReleaseInFull()"),
    ],
)
def test_a_long_test_runs_apart_from_the_rest_of_its_suite(
    project: Project, stage: str, suite: str, function: str
) -> None:
    project.plan({f"{suite}/quick()": "pass", f"{suite}/{function}": "fail"})
    assert project.run("--only", stage)[1].endswith("\n1 passed, 0 failed, 0 skipped\n")
    output = project.run("--only", f"{stage}-long")[1]
    assert f"FAILED: {suite}/{function}" in output
    assert output.endswith("\n0 passed, 1 failed, 0 skipped\n")


def test_long_python_tests_run_only_in_their_own_stage(project: Project) -> None:
    project.python_tests("def test_short(): pass")
    project.write("Tests/EndToEnd/long/test_slow.py", "def test_slow(): assert False")
    assert project.run("--only", "pytest")[1].endswith("\n1 passed, 0 failed, 0 skipped\n")
    assert project.run("--only", "pytest-long")[1].endswith("\n0 passed, 1 failed, 0 skipped\n")


def test_only_the_integration_stage_of_swift_takes_the_number_of_federations(project: Project) -> None:
    project.plan(ONE_IN_EACH_STAGE)
    project.run("--only", "timed,integration", "--federations", "2")
    assert (project.root / "played").read_text().splitlines() == ["PeeringTests serial", "IntegrationTests 2"]


def test_a_filter_keeps_the_modes(project: Project) -> None:
    project.plan(ONE_IN_EACH_STAGE)
    assert project.run("--filter", "holds|opens")[0] == 0
    assert (project.root / "played").read_text() == f"RaftTests {CORES}\nPeeringTests serial\nIdentityTests serial\n"


def test_a_filter_that_matches_nothing_is_an_error(project: Project) -> None:
    project.plan(ONE_IN_EACH_STAGE)
    status, output = project.run("--filter", "Nothing", "--only", "units,pytest")
    assert status == 2
    assert "no test matches 'Nothing'" in output


def test_a_failure_is_shown_in_full_and_later_stages_run(project: Project) -> None:
    project.plan({**ONE_IN_EACH_STAGE, "StorageTests.Log/cuts(at:)": "fail", "StorageTests.Log/knows()": "known"})
    status, output = project.run()
    assert status == 1
    assert "   Tests/A.swift:8: Expectation failed: 1 == 2" in output
    assert r"repeat: make test FILTER='StorageTests.Log/cuts\b'" in output
    assert output.endswith("\n6 passed, 1 failed, 1 skipped\n")


@pytest.mark.parametrize(
    ("action", "words"),
    [
        ("crash", "Fatal error: boom"),
        ("crash", "still running: StorageTests.Log/appends()"),
        ("exit", "ended with status 0 before its tests were done"),
        ("bad status", "ended with status 3 although no test failed"),
    ],
)
def test_a_stage_that_ends_badly_is_a_failure(project: Project, action: str, words: str) -> None:
    project.plan({"StorageTests.Log/appends()": action})
    status, output = project.run("--only", "units")
    assert status == 1
    assert words in output
    assert output.endswith(" passed, 1 failed, 0 skipped\n")


def test_a_stage_without_tests_is_a_failure(project: Project) -> None:
    project.plan({})
    assert project.run("--only", "units")[0] == 1


def test_a_hang_is_ended_and_named(project: Project) -> None:
    project.plan({"StorageTests.Log/waits()": "hang", "StorageTests.Log/follows()": "pass"})
    status, output = project.run("--only", "units", "--limit", "3")
    assert status == 1
    assert "still running: StorageTests.Log/waits()" in output
    assert "1 of its 2 tests did not start" in output
    assert project.survivors() == []


def test_a_test_that_ignores_its_own_time_limit_ends_its_stage(project: Project) -> None:
    project.plan({"StorageTests.Log/waits()": "overdue"})
    status, output = project.run("--only", "units", "--cancelled", "0.2")
    assert status == 1
    assert "Time limit was exceeded" in output
    assert "still running: StorageTests.Log/waits()" in output


def test_the_files_of_a_failed_test_stay(project: Project) -> None:
    project.plan({"StorageTests.Log/appends()": "fail"})
    project.run("--only", "units")
    assert project.temporary_folder().is_dir()


def test_an_interrupt_leaves_no_process_and_no_folder(project: Project) -> None:
    project.plan({**ONE_IN_EACH_STAGE, "StorageTests.Log/waits()": "hang"})
    process = project.start()
    while process.poll() is None and not (project.root / "pids").exists():
        time.sleep(0.02)
    process.send_signal(signal.SIGINT)
    output = process.communicate(timeout=60)[0]
    assert process.returncode == 130
    assert output.endswith("\n1 passed, 1 failed, 0 skipped\n")
    assert project.survivors() == []
    assert not project.temporary_folder().exists()


def test_a_killed_runner_takes_its_stage_along(project: Project) -> None:
    project.plan({})
    project.write(".build/debug/clavigerPackageTests.xctest", "#!/bin/sh\nexec 3> alive\nexec sleep 600\n")
    os.mkfifo(project.root / "alive")
    runner = project.start("--only", "units")
    with (project.root / "alive").open() as alive:
        runner.kill()
        runner.wait()
        # The pipe reaches its end when the stage's process is gone.
        assert select.select([alive], [], [], 60)[0] == [alive]


def test_a_detached_process_ends_with_its_stage(project: Project) -> None:
    project.plan({"StorageTests.Log/leaks()": "leak"})
    assert project.run("--only", "units")[0] == 0
    assert project.survivors() == []


def test_in_ci_only_the_listed_skips_are_allowed(project: Project) -> None:
    project.plan(
        {
            "ClusterTests.Clock/isAhead()": "skip started by another test",
            "StorageTests.Log/needs()": "skip SKIPPED: there is no moto; make deps-interop",
        }
    )
    status, output = project.run("--only", "units", ci="true")
    assert status == 1
    assert "remedy: make deps-interop" in output
    assert output.endswith("\n0 passed, 1 failed, 1 skipped\n")


@pytest.mark.parametrize("has_shared", [False, True])
def test_released_programs_may_be_missing_only_without_the_shared_folder(tmp_path: Path, has_shared: bool) -> None:
    project = Project(tmp_path / "main")
    project.plan({"IntegrationTests.Upgrade/works()": "skip SKIPPED: there are no released programs; make released"})
    if has_shared:
        (tmp_path / "shared").mkdir()
    assert project.run("--only", "integration", "--strict")[0] == int(has_shared)


def test_ci_is_off_when_it_is_empty_false_or_zero() -> None:
    assert [is_ci({"CI": value}) for value in ("", "false", "0", "1", "true")] == [False, False, False, True, True]


def test_an_unknown_word_among_the_allowed_skips_is_refused(tmp_path: Path) -> None:
    path = tmp_path / "skips.toml"
    path.write_text("[[skip]]\ntest = ''\ncomment = ''\nreason = 'r'\nunless = 'x'\n")
    with pytest.raises(ValueError, match="unless"):
        read_allowed_skips(path, root=tmp_path)


@pytest.mark.parametrize(
    ("arguments", "words"),
    [(["--only", "unit"], "choose among units"), (["--filter", "("], "no regular expression"), ([], "make test")],
)
def test_a_mistake_is_refused_with_the_next_step(project: Project, arguments: list[str], words: str) -> None:
    status, output = project.run(*arguments)
    assert status == 2
    assert words in output


def test_pytest_is_counted_and_filtered(project: Project) -> None:
    project.python_tests(
        """
@pytest.fixture
def brittle():
    yield
    raise OSError("in the teardown")
def test_yes_passes(): assert os.environ["CLAVIGER_BIN"] == os.path.abspath(".build/debug")
def test_yes_fails(): assert 1 == 2
def test_yes_skips(): pytest.skip("SKIPPED: there is no x; make x")
def test_yes_tears_down(brittle): pass
def test_no(): assert False
"""
    )
    status, output = project.run("--only", "pytest", "--filter", "_(yes|ja)_")
    assert status == 1
    assert "in the teardown" in output
    assert "remedy: make x" in output
    assert r"make test FILTER='Tests/EndToEnd/test_it.py::test_yes_fails\b'" in output
    assert output.endswith("\n1 passed, 2 failed, 1 skipped\n")


def test_a_python_file_that_cannot_be_loaded_is_a_failure(project: Project) -> None:
    project.python_tests("import nothing_of_this_name")
    status, output = project.run("--only", "pytest")
    assert status == 1
    assert "nothing_of_this_name" in output


def test_an_interrupt_lets_pytest_tear_down(project: Project) -> None:
    project.python_tests(
        """
@pytest.fixture
def federation():
    yield
    open("stopped", "w").close()
def test_waits(federation):
    open("started", "w").close()
    time.sleep(60)
"""
    )
    process = project.start("--only", "pytest")
    while process.poll() is None and not (project.root / "started").exists():
        time.sleep(0.02)
    process.send_signal(signal.SIGINT)
    assert "still running: Tests/EndToEnd/test_it.py::test_waits" in process.communicate(timeout=60)[0]
    assert (project.root / "stopped").exists()


def test_long_python_files_run_side_by_side_and_each_result_counts_once(project: Project) -> None:
    project.python_tests("")
    for own, other in ("ab", "ba"):
        project.write(
            f"Tests/EndToEnd/long/test_{own}.py",
            f"import pathlib, time, pytest\n"
            f"def test_meets():\n"
            f"    pathlib.Path('{own}').touch()\n"
            f"    while not pathlib.Path('{other}').exists(): time.sleep(0.01)\n"
            f"def test_fails(): assert False\n"
            f"def test_skips(): pytest.skip('SKIPPED: no tool; install it')\n"
            f"def test_is_left_out(): assert False\n",
        )
    status, output = project.run("--only", "pytest-long", "--python-files", "2", "--filter", "meets|fails|skips")
    assert status == 1
    assert output.splitlines()[-1] == "2 passed, 2 failed, 2 skipped"
    assert "install it" in output


def test_a_worker_that_dies_fails_its_stage(project: Project) -> None:
    project.python_tests("")
    project.write("Tests/EndToEnd/long/test_a.py", "import os\ndef test_dies(): os._exit(0)\ndef test_next(): pass\n")
    status, output = project.run("--only", "pytest-long", "--python-files", "2")
    assert status == 1
    assert "before its tests were done" in output
