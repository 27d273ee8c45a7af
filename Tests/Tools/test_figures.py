"""How `make figures` judges benchmarks, resumes, and rewrites the manual. No real benchmark runs here."""

import json
import subprocess
from fnmatch import fnmatch

import pytest

from figures import catalog, manual, markers, origin, outcomes
from figures.benchmarks import promises
from figures.benchmarks.scenarios import Statement, scenario_names
from figures.definitions import Benchmark, Command, Passage, Reporting
from figures.errors import FiguresError
from figures.execution import execute
from figures.formats import duration, number, table
from figures.journal import Journal
from figures.outcomes import Outcome
from figures.run import Run
from local_federation import ROOT

PAGE = """# Rates

<!-- figures first -->

old first

<!-- end -->

The second is <!-- figures second -->old second<!-- end -->.
"""
FIRST = Benchmark("first", 1, [Command("a", "a")], [Passage("first", "page.md", lambda results: results["a"])])
SECOND = Benchmark("second", 1, [Command("b", "b")], [Passage("second", "page.md", lambda results: results["b"], True)])


def test_the_markers_of_the_manual_and_the_definitions_agree():
    assert manual.disagreements(ROOT, catalog.ALL) == []


def test_every_scenario_of_a_promise_counts_in_a_result():
    played = {command.name for benchmark in promises.ALL for command in benchmark.commands}
    # This one measures etcd for the curious, and no page states its result.
    assert [name for name in scenario_names() if f"chaos-{name}" not in played] == ["etcd-pause"]


def test_every_scenario_that_a_result_names_exists():
    patterns = [pattern for statement in promises.STATEMENTS for pattern in statement.patterns.split()]
    names = scenario_names()
    assert [pattern for pattern in patterns if not any(fnmatch(name, pattern) for name in names)] == []


def test_commands_of_one_name_are_the_same_and_no_benchmark_has_the_name_of_a_group():
    commands = {command for benchmark in catalog.ALL for command in benchmark.commands}
    assert len(commands) == len({command.name for command in commands})
    names = [benchmark.name for benchmark in catalog.ALL] + list(catalog.GROUPS)
    assert len(names) == len(set(names))


def test_names_and_groups_select_and_an_unknown_name_is_refused():
    assert catalog.select([]) == catalog.ALL
    assert [benchmark.name for benchmark in catalog.select(["growth", "cache", "cache"])] == ["cache", "growth"]
    assert "growth" not in [benchmark.name for benchmark in catalog.select(["short"])]
    with pytest.raises(FiguresError, match=r"no benchmark 'cach'; known are .*cache"):
        catalog.select(["cach"])


@pytest.mark.parametrize(
    ("page", "problem"),
    [
        (PAGE.replace("figures first", "figures third"), "third has 1 pairs of markers on lines of their own, and 0"),
        (PAGE + PAGE, "first has 2 pairs"),
        (PAGE.replace("old second", "\nold second\n"), "second has 0 pairs of markers within a line"),
        (PAGE.replace("<!-- end -->\n", ""), "line 8 begins before the passage above it has ended"),
        (PAGE.replace("<!-- end -->.", "."), "second has no `<!-- end -->`"),
        (PAGE + "<!-- end -->", "line 10 ends no passage"),
    ],
)
def test_a_marker_that_is_unknown_doubled_or_unpaired_is_found(tmp_path, page, problem):
    (tmp_path / "page.md").write_text(page)
    assert any(problem in line for line in manual.disagreements(tmp_path, [FIRST, SECOND]))


def test_only_the_text_between_the_markers_is_replaced():
    assert markers.replace(PAGE, {"first": r"new \1", "second": "new"}) == PAGE.replace("old first", r"new \1").replace(
        "old second", "new"
    )
    with pytest.raises(FiguresError, match="no marker `<!-- figures third -->`"):
        markers.replace(PAGE, {"third": "new"})


def report(results=1, **verdict):
    return json.dumps({"results": results, "verdict": verdict})


def test_a_missed_bound_leaves_the_figures_sound():
    assert outcomes.of_benchmark(0, json.dumps({"results": 1})) == Outcome(1, [])
    assert outcomes.of_benchmark(1, report(missedBounds=["slow"])) == Outcome(1, ["slow"])


LOAD = {"operation": "encrypt", "shape": "1x1", "subject": "etcd", "calls": 5, "errors": {}}


@pytest.mark.parametrize(
    ("exit_code", "output", "problem"),
    [
        (1, "", "reported no figures"),
        (0, "[]", "reported no figures"),
        (1, report(), "exited with 1"),
        (-9, report(missedBounds=["slow"]), "exited with -9"),
        (1, report(failures=["3 calls failed"], missedBounds=["slow"]), "3 calls failed"),
        (0, report({"measurements": [LOAD, {**LOAD, "errors": {"stale": 1}}]}), "have failed at etcd"),
        (0, report({"measurements": [{**LOAD, "calls": 0}]}), "have failed at etcd"),
    ],
)
def test_the_figures_of_a_failed_benchmark_are_refused(exit_code, output, problem):
    with pytest.raises(FiguresError, match=problem):
        outcomes.of_benchmark(exit_code, output)


def scenario_report(row=None, run=None, left=(), **fields):
    rows = [{"measure": "writesBack", "worst": 4.0, "missing": 0, **(row or {})}]
    runs = [{"mishaps": [], "findings": [], **(run or {})}]
    scenario = {"name": "wan", "verdict": "passed", "rows": rows, "runs": runs, **fields}
    return json.dumps({"scenarios": [scenario], "leftBehind": list(left)})


def test_a_scenario_yields_its_worst_figures_also_beyond_a_bound():
    assert outcomes.of_scenario(0, scenario_report()) == Outcome({"writesBack": 4.0}, [])
    missed = outcomes.of_scenario(1, scenario_report(row={"passed": False}, verdict="failed"))
    assert missed == Outcome({"writesBack": 4.0}, ["`writesBack` in `wan`"])


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (scenario_report(verdict="skipped", skipped="no root"), "skipped: no root"),
        (scenario_report(row={"passed": False}, run={"findings": [{"text": "k is gone"}]}), "k is gone"),
        (scenario_report(row={"passed": False}, run={"mishaps": ["began late"]}), "began late"),
        (scenario_report(row={"passed": False, "missing": 1}), "writesBack was not measured"),
        (scenario_report(row={"passed": False}, left=["process 7"]), "process 7"),
    ],
)
def test_the_figures_of_a_scenario_that_broke_more_than_a_bound_are_refused(text, problem):
    with pytest.raises(FiguresError, match=problem):
        outcomes.of_scenario(1, text)


def test_a_statement_has_the_worst_figure_of_its_scenarios():
    results = {
        "chaos-restore": {"writesBack": 0.0964, "goodput": 0.9, "cryptoErrors": 2},
        "chaos-restore-twice": {"writesBack": 4.14, "goodput": 0.999, "writeErrors": 1},
    }
    assert Statement("{writesBack}, {goodput}. {failed}", "restore*").render(results) == "4.1 s, 90 %. 3 calls failed."
    assert Statement("{writesBack}", "restore").render(results) == "96 ms"


def test_a_comparison_pairs_the_outer_runs_against_the_inner_ones():
    def run(rate):
        latency = {"p99": 1000 / rate}
        return {"shape": "16x1", "callsPerSecond": rate, "serverMicrosecondsPerCall": 5, "latencyMicroseconds": latency}

    (kmip,) = catalog.select(["kmip"])
    results = {"measurements": [run(rate) for rate in (1000, 100, 100, 2000)]}
    page, headline = manual.passages(kmip, {"kmip": Outcome(results, [])}, "Measured here.").values()
    assert page.endswith("| 1,000, 2,000 | 100, 100 | 15.0 | 0.07 | 1.00 |\n\nMeasured here.")
    assert headline == "15.0 times PyKMIP's rate with 16 connections"


def test_numbers_have_three_digits_and_a_table_without_rows_is_refused():
    assert [number(value) for value in (0.544, 9.999, 12.34, 99.97, 1234.5)] == ["0.54", "10.0", "12.3", "100", "1,234"]
    assert [duration(value) for value in (0.0343, 0.9999, 13.24)] == ["34 ms", "1.0 s", "13.2 s"]
    with pytest.raises(ValueError, match="no rows"):
        table(["call"], [])


class Site:
    """A page, and commands that answer from a table."""

    def __init__(self, folder):
        self.folder = folder
        self.page = folder / "page.md"
        self.page.write_text(PAGE)
        self.answers = {"a": Outcome("new first", []), "b": Outcome("new second", [])}
        self.measured = []

    def measure(self, command):
        self.measured.append(command.name)
        if isinstance(answer := self.answers[command.name], BaseException):
            raise answer
        return answer

    def run(self, commit="abc", confirm=lambda: None, benchmarks=(FIRST, SECOND)):
        journal = Journal(self.folder / "journal", f"Measured at {commit}.")
        return Run(self.folder, journal, self.measure, lambda: None, confirm).complete(benchmarks)


@pytest.fixture
def site(tmp_path):
    return Site(tmp_path)


def test_a_table_gets_its_missed_bounds_and_origin_and_the_next_run_measures_anew(site):
    site.answers["a"] = Outcome("new first", ["too slow", "too large"])
    assert site.run() == []
    block = "new first\n\n**Missed bounds:** too slow; too large.\n\nMeasured at abc."
    assert site.page.read_text() == PAGE.replace("old first", block).replace("old second", "new second")
    site.run()
    assert site.measured == ["a", "b", "a", "b"]


def test_the_bounds_of_a_reference_do_not_count(site):
    site.answers["a"] = Outcome("new first", ["too slow"])
    site.run(benchmarks=[Benchmark("first", 1, [Command("a", "a", reporting=Reporting.REFERENCE)], FIRST.passages)])
    assert "new first\n\nMeasured at abc." in site.page.read_text()


def test_a_failed_benchmark_keeps_its_table_and_is_the_only_one_to_be_repeated(site):
    site.answers["a"] = FiguresError("it broke")
    assert site.run() == ["first"]
    assert site.page.read_text() == PAGE.replace("old second", "new second")
    site.answers["a"] = Outcome("new first", [])
    assert site.run() == []
    assert site.measured == ["a", "b", "a"]


def test_results_that_do_not_fit_their_passage_fail_the_benchmark(site):
    (cache,) = catalog.select(["cache"])
    site.answers["cache"] = Outcome([{"policy": "off"}], [])
    assert site.run(benchmarks=[cache]) == ["cache"]


@pytest.mark.parametrize(("commit", "measured"), [("abc", ["a", "b", "b"]), ("def", ["a", "b", "a", "b"])])
def test_an_interrupted_run_resumes_only_at_the_same_commit(site, commit, measured):
    site.answers["b"] = KeyboardInterrupt()
    with pytest.raises(KeyboardInterrupt):
        site.run()
    site.answers["b"] = Outcome("new second", [])
    assert site.run(commit) == []
    assert site.measured == measured


def test_figures_are_dropped_if_the_sources_changed_while_they_were_measured(site):
    def confirm():
        raise FiguresError("the sources differ")

    with pytest.raises(FiguresError):
        site.run(confirm=confirm)
    assert site.page.read_text() == PAGE
    site.run()
    assert site.measured == ["a", "a", "b"]


def test_a_command_gets_its_size_and_its_failure_names_it(tmp_path):
    program = tmp_path / "measure"
    program.write_text('#!/bin/sh\necho "{\\"results\\": $1}"\nexit $2\n')
    program.chmod(0o755)
    command = Command("a", "{bin}/measure", size="1000 0", trial_size="1 3")
    assert execute(command, tmp_path, tmp_path, is_trial=False) == Outcome(1000, [])
    with pytest.raises(FiguresError, match="measure 1 3`: it exited with 3"):
        execute(command, tmp_path, tmp_path, is_trial=True)


def test_the_commit_is_that_of_the_sources_whatever_happens_to_pages(tmp_path):
    def git(*arguments):
        identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com"]
        return subprocess.run(["git", *identity, *arguments], cwd=tmp_path, capture_output=True, text=True, check=True)

    def write(name, text):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)

    def commit():
        git("add", "--all")
        git("commit", "--message", "A change")
        return git("rev-parse", "--short=8", "HEAD").stdout.strip()

    git("init")
    write("node.swift", "1")
    sources = commit()
    write("docs/page.md", "1")
    assert origin.commit_of_sources(tmp_path) == sources
    commit()
    write("docs/page.md", "2")
    assert origin.commit_of_sources(tmp_path) == sources
    for name in ("node.swift", "new.swift"):
        write(name, "2")
        with pytest.raises(FiguresError, match=f"differ from it: {name}"):
            origin.commit_of_sources(tmp_path)
        latest = commit()
        assert origin.commit_of_sources(tmp_path) == latest


def test_unoptimized_and_missing_programs_are_refused(tmp_path):
    def install(name, version):
        (tmp_path / name).write_text(f"#!/bin/sh\necho '{name} {version}'\n")
        (tmp_path / name).chmod(0o755)

    with pytest.raises(FiguresError, match="there is no program"):
        origin.require_optimized(tmp_path)
    for name in ("clavigerd", "claviger", "claviger-kms-plugin"):
        install(name, "0.4.0")
    origin.require_optimized(tmp_path)
    install("claviger", "0.4.0 (unoptimized build)")
    with pytest.raises(FiguresError, match="claviger is unoptimized"):
        origin.require_optimized(tmp_path)
