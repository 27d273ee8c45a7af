"""`explore`, in a project of stand-ins."""

import json
import signal
from pathlib import Path

import pytest
from verify_project import WAIT, Project

from explore.progress import Progress

# The simulator plays one batch, and then waits until it is interrupted.
ONE_BATCH = """
if [ "$5" != 1 ]; then
    if [ -e .build/played ]; then rm .build/played; %s; fi
    touch .build/played
fi
if (( $3 <= 1007 && 1007 < $3 + $5 )) && [ -e .build/fault ]; then . .build/fault; fi
echo '{"first": '$3', "seeds": '$5', "failed": ['"${failed:-}"']}' >"$result"
"""


@pytest.fixture
def project(tmp_path: Path) -> Project:
    project = Project(tmp_path / "project")
    progress = {"next_seed": 1000, "seconds": {}, "fuzzed": [], "tried_bugs": {}, "findings": []}
    project.write(".build/explore/progress.json", json.dumps(progress))
    project.answer("claviger-sim run", ONE_BATCH % WAIT)
    return project


def explore_until_it_waits(project: Project, kinds: str) -> None:
    (project.root / ".build/pid").unlink(missing_ok=True)
    process = project.start_and_wait("explore", "--minutes", "5", "--kinds", kinds)
    process.send_signal(signal.SIGINT)
    assert project.finish(process) == 130


def explore(project: Project, kinds: str, minutes: str = "5") -> int:
    return project.finish(project.start("explore", "--minutes", minutes, "--kinds", kinds))


def findings(project: Project) -> str:
    file = project.root / ".build/explore/findings.txt"
    return file.read_text() if file.exists() else ""


def test_the_next_run_begins_with_the_seeds_that_were_interrupted(project: Project) -> None:
    explore_until_it_waits(project, "seeds")
    first, interrupted = project.calls("claviger-sim run")
    assert int(interrupted.split()[3]) == 1000 + int(first.split()[5])
    explore_until_it_waits(project, "seeds")
    assert project.calls("claviger-sim run")[0].split()[3] == interrupted.split()[3]


def test_what_the_end_of_the_time_breaks_off_is_no_finding(project: Project) -> None:
    project.answer("claviger-sim run", WAIT)
    assert explore(project, "seeds", minutes="0.02") == 1
    assert "give it more MINUTES" in project.output
    assert "tried 0 seeds; 0 findings" in project.output


@pytest.mark.parametrize(
    ("fault", "words"),
    [("""failed='{"seed": 1007, "violation": "I24"}'""", "I24"), ("kill -ILL $$", "signal 4")],
)
def test_a_finding_stays_until_its_seed_passes(project: Project, fault: str, words: str) -> None:
    project.write(".build/fault", fault)
    for _ in range(2):
        explore_until_it_waits(project, "seeds")
        assert findings(project).count("replay --seed 1007") == 1
        assert words in findings(project)
    assert project.run("build") == 0
    assert "`make explore` has found faults" in project.output
    (project.root / ".build/fault").unlink()
    explore_until_it_waits(project, "seeds")
    assert findings(project) == ""


def test_bugs_are_tried_once_on_the_same_sources(project: Project) -> None:
    project.answer("claviger-sim mutants", """echo '{"caught": [], "slow": [12], "missed": [101]}' >"$result" """)
    assert explore(project, "bugs") == 1
    assert "bugs 101: no check notices it" in findings(project)
    assert "bug 12 only makes a run slow" in project.output
    project.answer("claviger-sim mutants", None)
    project.write("Sources/claviger/Code.swift", "// two")
    assert explore(project, "bugs") == 0
    assert [call.split()[4] for call in project.calls("claviger-sim mutants")] == ["101"]
    project.write("Sources/Raft/Code.swift", "// two")
    explore(project, "bugs")
    assert [call.split()[4] for call in project.calls("claviger-sim mutants")] == ["12,101"]


def test_a_failed_input_joins_the_corpus_and_its_decoder_comes_first(project: Project) -> None:
    project.write(".build/fuzzing/frame/failures/crash-1", "")
    project.write(".build/fuzzing/frame/corpus/seed", "")
    project.answer("claviger-fuzz run", f"[ ! -e .build/fuzzing/frame/failures/crash-1 ] || exit 1; {WAIT}")
    explore_until_it_waits(project, "fuzz")
    assert "replay frame .build/fuzzing/frame/corpus/crash-1" in findings(project)
    explore_until_it_waits(project, "fuzz")
    assert project.calls("claviger-fuzz run")[0].endswith(".build/fuzzing frame")


def test_a_kind_that_cannot_be_built_fails_the_run_and_the_others_go_on(project: Project) -> None:
    project.answer("make fuzzer", "exit 2")
    assert explore(project, "fuzz,bugs") == 1
    assert "fuzz could not go on: `make fuzzer` ended with status 2" in project.output
    assert "tried 0 decoders, 2 bugs" in project.output


def test_damaged_progress_is_refused_and_kept(project: Project) -> None:
    project.write(".build/explore/progress.json", "{")
    assert explore(project, "seeds") == 2
    assert "is damaged" in project.output
    assert (project.root / ".build/explore/progress.json").read_text() == "{"


def test_a_kind_that_has_rested_comes_first_but_catches_up_for_half_an_hour_at_most() -> None:
    progress = Progress(next_seed=1, seconds={"seeds": 90_000, "fuzz": 89_000})
    progress.level(["seeds", "fuzz", "bugs"])
    assert progress.next_kind(["seeds", "fuzz", "bugs"]) == "bugs"
    assert progress.seconds == {"seeds": 90_000, "fuzz": 89_000, "bugs": 88_200}
