"""An edit makes every part due that depends on it, and no other."""

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from verify_project import Project, needs_root

pytestmark = needs_root

STEPS = "units,integration,pytest,seeds,chaos-full,mutants,fuzz"
PARTS = ("--parts", "Storage|A.swift|test_|seeds 1 |chaos restore|bugs|fuzz")
TESTS = {
    "guide": "import helper\ndef test_it(): assert open('docs/page.md').read()",
    # The program detaches and takes a mount namespace of its own, as nodes and `ip netns exec` do.
    "child": """import subprocess
def test_it(): subprocess.run("setsid -w unshare --mount env -i cat topology/three.yaml", shell=True, check=True)""",
    "command": "import os\ndef test_it(): assert os.system(os.environ['CLAVIGER_BIN'] + '/claviger up') == 0",
    "listing": "import os\ndef test_it(): assert os.listdir('monitoring')",
    "link": "from pathlib import Path\ndef test_it(): assert Path('docs/map.png').exists()",
    "early": "import os\nFOUND = os.access('docs/early.md', os.R_OK)\ndef test_it(): assert not FOUND",
    "tried": "import pytest\ndef test_it(): pytest.raises(FileNotFoundError, open, 'docs/tried.md')",
    "names": "import glob\ndef test_it(): assert glob.glob('Tests/EndToEnd/test_*.py')",
    "clean": "import os\ndef test_it(): assert not os.path.exists('docs/.page.swp') and not os.path.exists('empty')",
    "shell": "import os\ndef test_it(): assert not os.system('test -f packaging/a/b.py && ! cat ../shared/c/d.py')",
    "judge": "def test_it(): assert open('../shared/judges/judge.py').read()",
    "scan": "from pathlib import Path\ndef test_it(): assert [it.read_text() for it in Path('examples').glob('*.py')]",
}
PYTHON = {f"Tests/EndToEnd/test_{name}.py" for name in TESTS}
INTEGRATION = "Sources/IntegrationTests/A.swift"
SEEDS, BUGS, CHAOS = "seeds 1 to 125 of 500", "bugs 12 to 101", "chaos restore"
COMPILED = {"StorageTests", INTEGRATION, SEEDS, BUGS, CHAOS, "fuzz", "Tests/EndToEnd/test_command.py"}
EVERYTHING = COMPILED | PYTHON


def python(name: str) -> set[str]:
    return {f"Tests/EndToEnd/test_{name}.py"}


IN_DOCS = python("guide") | python("link") | python("early") | python("tried") | python("clean")


def fill(project: Project) -> Project:
    for name, text in TESTS.items():
        project.write(f"Tests/EndToEnd/test_{name}.py", text)
    for path in (
        *("Tests/EndToEnd/helper.py", "topology/three.yaml", "monitoring/alerts.yaml", "docs/map.png"),
        *("docs/other.md", "examples/one.py", "../shared/judges/judge.py", "LICENSE", "Package.resolved"),
        *("docs/.page.swp", "docs/deep/page.md", "packaging/a/b.py", "packaging/a/c.py", "../shared/c/e.py"),
    ):
        project.write(path, "# one")
    (project.root / "empty").mkdir()
    project.write(INTEGRATION, "struct A {\n    @Test func a() { Used.help() }\n}")
    project.write("Sources/IntegrationTests/Used.swift", "struct Used {\n    @Test func b() {}\n}")
    project.write("Sources/IntegrationTests/Other.swift", "struct Other {\n    @Test func c() {}\n}")
    project.plan_tests({"StorageTests.Log/appends()": "pass", "IntegrationTests.A/a()": "pass"})
    return project


@pytest.fixture(scope="module")
def proved(tmp_path_factory: pytest.TempPathFactory) -> Project:
    project = fill(Project(tmp_path_factory.mktemp("inputs") / "project"))
    # With a compiled form at hand, Python does not open the module's source.
    assert os.system(f"{project.root}/.build/python/bin/python -m compileall {project.root}/Tests/EndToEnd") == 0
    assert project.run(STEPS, *PARTS) == 0
    return project


@contextmanager
def replaced(file: Path, text: str | None) -> Iterator[None]:
    before = file.read_text() if file.exists() else None
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.unlink() if text is None else file.write_text(text)
        yield
    finally:
        file.unlink() if before is None else file.write_text(before)


@pytest.mark.parametrize(
    ("path", "due"),
    [
        ("docs/page.md", python("guide")),
        ("docs/other.md", set()),
        ("docs/new.md", IN_DOCS),
        ("docs/deep/new.md", set()),
        ("packaging/a/b.py", set()),
        ("../shared/c/d.py", python("shell")),
        ("docs/map.png", set()),
        ("LICENSE", set()),
        ("Tests/EndToEnd/helper.py", python("guide")),
        ("Tests/EndToEnd/hmac.py", PYTHON),
        ("Tests/EndToEnd/__init__.py", PYTHON),
        ("docs/early.md", IN_DOCS),
        ("docs/tried.md", IN_DOCS),
        ("Tests/EndToEnd/test_guide.py", python("guide")),
        ("Tests/EndToEnd/test_new.py", python("new") | python("names")),
        ("Tests/EndToEnd/conftest.py", PYTHON),
        ("topology/three.yaml", python("child") | {BUGS}),
        ("monitoring/alerts.yaml", set()),
        ("monitoring/new.md", python("listing")),
        ("topology/new.yaml", python("child") | {BUGS}),
        ("examples/two.py", python("scan")),
        ("../shared/judges/judge.py", python("judge")),
        ("chaos/restore.yaml", {CHAOS}),
        ("chaos/turnover.yaml", set()),
        ("Tests/Proof/SeededBugs/12-mistake.bug", {BUGS}),
        ("Tests/Units/FuzzingTests/Corpus/yaml/deep", {"fuzz"} | PYTHON),
        ("Sources/claviger/Code.swift", python("command")),
        ("Sources/Services/New.swift", {CHAOS}),
        ("Sources/Raft/Code.swift", {"StorageTests", SEEDS, BUGS, CHAOS}),
        ("Sources/Bytes/Code.swift", COMPILED),
        ("Sources/IntegrationTests/Code.swift", {INTEGRATION}),
        ("Sources/IntegrationTests/Used.swift", {INTEGRATION}),
        ("tools/swift-build", COMPILED),
        ("Package.resolved", COMPILED),
        (".build/toolchain", COMPILED),
        ("tools/wanted.txt", {"StorageTests", INTEGRATION} | PYTHON),
        ("Sources/Stray.swift", EVERYTHING),
        ("unknown/file", EVERYTHING),
    ],
)
def test_an_edit_makes_its_parts_due_until_it_is_taken_back(proved: Project, path: str, due: set[str]) -> None:
    with replaced(proved.root / path, "# two"):
        assert proved.due(STEPS, *PARTS) == due


def test_nothing_is_due_after_all_edits_are_taken_back(proved: Project) -> None:
    assert proved.due(STEPS, *PARTS) == set()


def test_another_test_file_of_the_target_makes_nothing_due(proved: Project) -> None:
    with replaced(proved.root / "Sources/IntegrationTests/Other.swift", "struct Other {\n    @Test func d() {}\n}"):
        assert proved.due(STEPS, *PARTS) == set()


def test_a_removed_file_makes_due_what_has_only_looked_for_it(proved: Project) -> None:
    with replaced(proved.root / "packaging/a/b.py", None):
        assert proved.due(STEPS, *PARTS) == python("shell")
    assert "a file in packaging/a came, went or has another type" in proved.output


def test_a_link_or_a_new_mode_counts_for_what_has_reached_its_folder(proved: Project) -> None:
    link, page = proved.root / "docs/link.md", proved.root / "docs/other.md"
    link.symlink_to("page.md")
    try:
        assert proved.due(STEPS, *PARTS) == IN_DOCS
    finally:
        link.unlink()
    page.chmod(0o755)
    try:
        assert proved.due(STEPS, *PARTS) == IN_DOCS
    finally:
        page.chmod(0o644)


def test_the_flags_of_a_target_count_for_what_is_built_from_it(proved: Project) -> None:
    proved.describe_package(Services="-Onone")
    try:
        assert proved.due(STEPS, *PARTS) == {CHAOS}
        assert "because the module Services changed" in proved.output
    finally:
        proved.describe_package()


def test_a_variable_that_narrows_tests_counts_for_everything(proved: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CLUSTER_OBJECTS", "3")
    assert proved.due(STEPS, *PARTS) == EVERYTHING


def test_a_part_sees_no_variable_that_is_no_input(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    project = Project(tmp_path / "project")
    check = "assert 'SKIP_ALL' not in os.environ and os.environ['CLUSTER_OBJECTS'] == '3'"
    project.write("Tests/EndToEnd/test_variables.py", f"import os\ndef test_it(): {check}")
    monkeypatch.setenv("SKIP_ALL", "yes")
    monkeypatch.setenv("CLUSTER_OBJECTS", "3")
    assert project.run("pytest") == 0


def test_every_folder_counts_when_the_kernel_has_dropped_the_names_that_were_looked_up(tmp_path: Path) -> None:
    project = Project(tmp_path / "project")
    # A remount empties the cache of this file system alone.
    drop = "os.system('mount --options-mode ignore -o remount .')"
    project.write("Tests/EndToEnd/test_drop.py", f"import os\ndef test_it(): assert not {drop}")
    assert project.run("pytest") == 0
    project.write("chaos/new.md", "one")
    assert project.due("pytest") == python("drop")


def test_the_seeds_change_only_with_the_simulated_code(tmp_path: Path) -> None:
    project = Project(tmp_path / "project")

    def first_seed_after(edited: str) -> str:
        project.write(f"Sources/{edited}/Code.swift", "// two")
        project.run("seeds", "--parts", "seeds 1 ")
        [call] = project.calls("claviger-sim run")
        return call.split()[3]

    first = first_seed_after("Services")
    assert first_seed_after("claviger-sim") == first
    assert first_seed_after("Raft") != first


@pytest.mark.parametrize(
    ("edit", "counts"),
    [
        ("echo two >chaos/restore.yaml", False),
        ("cp chaos/restore.yaml .build/kept; cp .build/kept chaos/restore.yaml", False),
        ("touch .build/release/clavigerd", False),
        ("echo two >docs/page.md", True),
    ],
)
def test_a_result_does_not_count_if_its_inputs_were_written_meanwhile(tmp_path: Path, edit: str, counts: bool) -> None:
    project = Project(tmp_path / "project")
    project.answer(
        "claviger-chaos run restore",
        """cat chaos/restore.yaml; touch .build/pid; until [ -e .build/edited ]; do sleep 0.02; done
        echo '{"scenarios": [{"verdict": "passed", "runs": [], "rows": []}]}' >"$result" """,
    )
    process = project.start_and_wait("verify", "--only", "chaos-full", "--parts", "restore")
    assert os.system(f"cd {project.root}; sleep 0.02; {edit}; touch .build/edited") == 0
    assert project.finish(process) == (0 if counts else 1)
    assert ("does not count" in project.output) != counts


def test_sources_that_were_written_during_the_build_are_not_proved(tmp_path: Path) -> None:
    project = Project(tmp_path / "project")
    project.answer("make build-tests", "echo '// two' >Sources/Services/Code.swift; touch Package.resolved")
    assert project.run("chaos-full,bench-cache", "--parts", "restore|cache") == 1
    assert [project.row(step)["result"] for step in ("chaos-full", "bench-cache")] == ["not run", "passed"]


@pytest.mark.skipif(not shutil.which("setpriv"), reason="SKIPPED: there is no setpriv; install util-linux")
def test_a_part_that_cannot_be_watched_depends_on_everything(tmp_path: Path) -> None:
    project = Project(tmp_path / "project")
    unprivileged = ("setpriv", "--bounding-set=-sys_admin")
    assert project.finish(project.start("verify", "--only", "bench-cache", prefix=unprivileged)) == 0
    assert "cannot have namespaces" in project.output
    assert project.due("bench-cache") == set()
    project.write("docs/page.md", "two")
    assert project.due("bench-cache") == {"bench-cache"}
