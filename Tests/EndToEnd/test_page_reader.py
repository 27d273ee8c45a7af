"""The tests of the guides can fail: the reader notices other output and other exit codes. No node runs here."""

import pytest
from page_blocks import Step, missing_lines
from page_reader import Reader


@pytest.mark.parametrize(
    ("shown", "printed"),
    [
        ("created  2027-01-08T15:03:53Z", "created 2031-12-31T00:00:00Z"),
        ("id  2cb8d3c7027c6e1c", "id  00000000ffffffff"),
        ("eu-west leads after 34 ms", "eu-north leads after 1.2 s"),
        ("...\nsecond ... line", "first\nsecond and last line"),
    ],
)
def test_what_differs_between_runs_matches(shown, printed):
    assert missing_lines(shown, printed) == []


@pytest.mark.parametrize(
    ("shown", "printed"),
    [("version 2", "version 3"), ("active", "not active"), ("a.c", "abc"), ("PASS\nPASS", "PASS"), ("done", "")],
)
def test_other_text_does_not_match(shown, printed):
    assert len(missing_lines(shown, printed)) == 1


@pytest.fixture
def bare_reader(new_federation):
    with Reader(new_federation()) as opened:
        yield opened


@pytest.mark.parametrize(
    ("commands", "shown"),
    [
        ("false\ntrue\n", ""),
        ("false | cat\n", ""),
        ("true  # exits with 1\n", ""),
        ("(exit 2)  # exits with 1\n", ""),
        ("exit\n", ""),
        ("echo one\n", "two\n"),
    ],
)
def test_a_step_that_goes_otherwise_fails(bare_reader, commands, shown):
    with pytest.raises(AssertionError):
        bare_reader.play_step(Step("", commands, shown))


def test_the_shell_outlasts_an_announced_failure(bare_reader):
    bare_reader.replacements["7700"] = 41000
    bare_reader.play_step(Step("", "port=7700\n(exit 3)  # exits with 3\n"))

    assert bare_reader.run("echo $port >&2") == "41000\n"
