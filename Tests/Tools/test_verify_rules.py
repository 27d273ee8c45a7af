"""The decisions of `verify` that need no project: what runs together, and which Swift files belong together."""

import re
from functools import partial

import pytest
from verify_project import TOOLS

from test_runner.stages import stage_of_python_file, stages_of_suite
from verify.context import Figure
from verify.part import Pace, Part
from verify.schedule import Capacity, Cost, estimated_seconds, in_order, next_to_start
from verify.simulated import LAYERS
from verify.swift_files import files_used_by

TWO_CORES = Capacity(cores=2, jobs=5)
PACES = {"w": Pace.WAITING, "l": Pace.LOADED, "c": Pace.COMPUTING, "a": Pace.ALONE}


def parts(letters):
    return [Part(f"{letter}{place}", partial(Figure), PACES[letter]) for place, letter in enumerate(letters)]


@pytest.mark.parametrize(
    ("queue", "running", "started"),
    [
        ("wwwwwwcca", "", "wwwwwc"),
        ("wwlllc", "", "llc"),
        ("ww", "l", ""),
        ("l", "w", ""),
        ("ccca", "w", "cc"),
        ("a", "c", ""),
        ("aa", "", "a"),
        ("wlc", "a", ""),
    ],
)
def test_what_starts_beside_what(queue, running, started):
    waiting, begun = parts(queue), []
    while part := next_to_start(waiting, parts(running) + begun, TWO_CORES):
        waiting.remove(part)
        begun.append(part)
    assert "".join(part.name[0] for part in begun) == started


def test_one_job_runs_one_part_at_a_time():
    assert next_to_start(parts("wc"), parts("c"), Capacity(cores=2, jobs=1)) is None


def test_the_longest_come_first_and_those_that_run_alone_last():
    costs = {"a0": Cost(900, 900), "w1": Cost(10, 2), "w2": Cost(100, 2), "c3": Cost(300, 296)}
    assert [part.name for part in in_order(parts("awwc"), costs)] == ["c3", "w2", "w1", "a0"]
    assert estimated_seconds(parts("awwc"), costs, TWO_CORES) == 900 + 150


@pytest.mark.parametrize(
    ("neighbour", "is_used"),
    [
        ('import Testing\n\n@Suite(\n    "Other"\n)\nstruct Other {\n    @Test func it() {}\n}', False),
        ("struct Other {\n    @Test func it() {}\n}\nextension Other {\n}\nprivate extension Int {\n}", False),
        ("struct Helper {\n}", True),
        ('@Suite("Named") final class Named {\n    @Test func it() {}\n}', True),
        ("struct Other {\n    @Test func it() {}\n}\nfunc mentioned() {}", True),
        ("struct Other {\n    @Test func it() {}\n}\nextension Int {\n}", True),
        ("struct Other {\n    @Test func it() {}\n}\nfunc + (left: Key, right: Key) {}", True),
        ("#if DEBUG\n    struct Other {\n        @Test func it() {}\n    }\n#endif", True),
    ],
)
def test_a_swift_file_is_left_out_only_if_nothing_can_use_it(neighbour, is_used):
    texts = {
        "own": "struct Own {\n    @Test func it() { Between.help() }\n}",
        "between": "struct Between {\n    @Test func it() { Named.help(mentioned()) }\n}",
        "neighbour": neighbour,
    }
    assert files_used_by("own", texts) == {"own", "between", *(["neighbour"] if is_used else [])}


@pytest.mark.parametrize(
    ("suite", "stages"),
    [
        ("AccessTests", ("integration",)),
        ("BackupTests", ("integration-long",)),
        ("KeyClientTests", ("integration", "integration-long")),
    ],
)
def test_a_swift_file_stands_in_the_rows_of_its_stages(suite, stages):
    assert stages_of_suite("IntegrationTests", suite) == stages


def test_every_python_test_of_the_project_has_a_stage():
    files = [str(file.relative_to(TOOLS.parent)) for file in (TOOLS.parent / "Tests").rglob("test_*.py")]
    assert len(files) > 100
    assert [file for file in files if stage_of_python_file(file) is None] == []
    assert stage_of_python_file("Tests/EndToEnd/long/test_it.py") == "pytest-long"


def test_the_seeded_bugs_depend_on_the_targets_that_their_layers_run():
    checks = (TOOLS.parent / "Tests/Proof/claviger-sim/SeededBugs/SeededChecks.swift").read_text()
    filters = re.findall(r'"\^\(?([\w|]+?)\)?Tests\\\\\.', checks)
    assert {f"{name}Tests" for names in filters for name in names.split("|")} | {"claviger-sim"} == set(LAYERS)
