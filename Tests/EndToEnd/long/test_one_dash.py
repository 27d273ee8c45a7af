"""Every command of every program, with each of its long options written with one dash."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from test_option_declarations import commands

USAGE_CODES = {
    "claviger": 2,
    "clavigerd": 64,
    "claviger-bench": 2,
    "claviger-chaos": 2,
    "claviger-database": 2,
    "claviger-demo": 2,
    "claviger-fuzz": 64,
    "claviger-kms-plugin": 2,
    "claviger-sim": 2,
}


@pytest.fixture
def run(programs, tmp_path):
    def run_in_empty_folder(program, *arguments):
        if not (programs.folder / program).exists():
            pytest.skip(f"SKIPPED: only the optimized build has {program}; run `make verify`")
        return subprocess.run(
            [programs.folder / program, *arguments],
            cwd=tmp_path,
            env=programs.environment(),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=120,
            check=False,
        )

    return run_in_empty_folder


def misspelled_lines(description):
    for path, arguments in commands(description, []):
        for argument in arguments:
            value = ["1"] if argument["kind"] == "option" else []
            for name in argument.get("names", []):
                if name["kind"] == "long" and name["name"] != "help":
                    yield [*path.split(), f"-{name['name']}", *value], name["name"]


@pytest.mark.parametrize("program", USAGE_CODES)
def test_one_dash_is_wrong_usage_and_is_answered_with_the_spelling(run, program):
    lines = list(misspelled_lines(json.loads(run(program, "--experimental-dump-help").stdout)["command"]))

    with ThreadPoolExecutor(2) as pool:
        results = list(pool.map(lambda line: run(program, *line[0]), lines))

    assert len(lines) > 3
    wrong = [
        f"{' '.join(words)}: exit {result.returncode}: {result.stderr[:100]}"
        for (words, name), result in zip(lines, results, strict=True)
        if result.returncode != USAGE_CODES[program] or result.stdout or f"write '--{name}'" not in result.stderr
    ]
    assert wrong == []


@pytest.mark.parametrize("program", USAGE_CODES)
def test_only_the_words_for_help_print_it(run, program):
    for word in ("-h", "-help", "--help"):
        result = run(program, word)
        assert (result.returncode, f"USAGE: {program}" in result.stdout) == (0, True)
    result = run(program, "-hush")
    assert (result.returncode, result.stdout) == (USAGE_CODES[program], "")


@pytest.mark.parametrize("shapes", ["1x1 2x2", "1x1,2x2", "1xx2", "x1x2", "1x2x", "1xtwox2"])
def test_a_shape_is_two_numbers_and_nothing_else(run, shapes):
    result = run("claviger-bench", "crypto", "--shapes", shapes)

    assert result.returncode == 2
    assert f"The value '{shapes}' is invalid" in result.stderr


def test_a_list_of_layers_has_no_empty_part(run):
    result = run("claviger-sim", "mutants", "--layers=,")

    assert result.returncode == 2
    assert "there is no layer ;" in result.stderr
