"""The comparison of Tests/EndToEnd/promises, with outcomes that no program has printed."""

from dataclasses import replace
from datetime import datetime

import pytest
from promises.comparison import ABSENT, COLUMNS, ERROR_CODE, EXIT_CODE, Difference, differences
from promises.declarations import Declarations, losses
from promises.judgement import Change, Finding, Known, Phrase, Upgraded, findings, outdated, unexpected, unknown
from promises.outcomes import Form, Outcome, read_outcome
from promises.steps import Played, Story, as_json, refused
from promises.volatile import Surroundings, steady

from local_federation import Result


def in_json(old, new):
    return [(one.place, one.old, one.new) for one in differences(Outcome(0, value=old), Outcome(0, value=new))]


def in_text(old, new, form=Form.TEXT):
    outcomes = (read_outcome(Result(0, text.encode(), ""), form) for text in (old, new))
    return [(one.place, one.old, one.new) for one in differences(*outcomes)]


def test_new_keys_are_no_difference():
    assert in_json({"a": [{"b": 1}]}, {"a": [{"b": 1, "c": 2}], "d": None}) == []


@pytest.mark.parametrize(
    ("old", "new"),
    [("active", "enabled"), (1, 2), (1, "1"), (1, True), (False, 0), ("-", None), (None, ""), ([], {}), ([], None)],
)
def test_a_changed_value_or_type_is_a_difference(old, new):
    assert in_json({"keys": [{"state": old}]}, {"keys": [{"state": new}]}) == [(".keys[].state", old, new)]


def test_a_missing_key_is_a_difference_even_if_it_was_null():
    assert in_json({"a": None, "b": 1}, {}) == [(".a", None, ABSENT), (".b", 1, ABSENT)]


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("abc", "xabc", [(ABSENT, "x")]),
        ("abc", "axbcy", [(ABSENT, "x"), (ABSENT, "y")]),
        ("abc", "ac", [("b", ABSENT)]),
        ("", "ab", [(ABSENT, "a"), (ABSENT, "b")]),
        ("a", "", [("a", ABSENT)]),
        ("ab", "ba", [("a", "b"), ("b", "a")]),
    ],
)
def test_each_item_that_a_list_gains_loses_or_moves_is_a_difference(old, new, expected):
    assert in_json(list(old), list(new)) == [("[]", *pair) for pair in expected]


def test_output_that_is_no_longer_json_is_a_difference():
    assert len(in_text('{"a": 1}', "a: 1", Form.JSON)) == 1
    assert in_text('{"a": 1}', "", Form.JSON) == [(".", {"a": 1}, None)]
    assert in_text('{"a": 1}\n{"a": 2}\n', '{"a": 1}\n{"a": 3}\n', Form.JSON_LINES) == [("[].a", 2, 3)]


def test_data_is_compared_exactly():
    assert in_text("secret", "secret\n", Form.DATA) == [(".", "secret", "secret\n")]


TABLE = "a sentence\n\nKEY   EPOCH KEYS  STATE\neu/a  1,2         ACTIVE\n"


@pytest.mark.parametrize(
    "new",
    ["KEY  EPOCH KEYS  STATE  TAGS", "other words\nKEY        EPOCH KEYS  STATE", f"NODE  KEY\nwest  a\n{TABLE}"],
)
def test_last_columns_widths_sentences_and_new_tables_are_no_difference(new):
    assert in_text(TABLE, new) == []


@pytest.mark.parametrize(
    "new", ["EPOCH KEYS, KEY, STATE", "KEY, TAGS, EPOCH KEYS, STATE", "KEY, EPOCHS, STATE", "KEY, EPOCH KEYS"]
)
def test_a_moved_renamed_or_missing_column_is_a_difference(new):
    assert in_text(TABLE, new.replace(", ", "  ")) == [(COLUMNS, "KEY, EPOCH KEYS, STATE", new)]


def test_a_missing_or_moved_table_is_a_difference():
    assert in_text("A  B\n\nC  D", "C  D") == [(COLUMNS, "A, B", ABSENT)]
    assert in_text("A  B\n\nC  D", "C  D\n\nA  B") == [(COLUMNS, "C, D", ABSENT)]


def test_the_columns_of_csv_are_compared():
    assert in_text("a,b\n1,2\n", "a,b,c\n3,4,5\n", Form.CSV) == []
    assert in_text("a,b\n1,2\n", "a,c,b\n1,3,2\n", Form.CSV) == [(COLUMNS, "a, b", "a, c, b")]


def failure(stderr, code=1):
    return read_outcome(Result(code, b"", stderr), Form.JSON)


def test_exit_codes_and_error_codes_are_compared_and_messages_are_not():
    missing = failure("claviger: keyNotFound: there is no key")

    assert differences(missing, failure("claviger: keyNotFound: no such key")) == []
    assert differences(missing, failure("claviger: eu: no key")) == [Difference(ERROR_CODE, "keyNotFound", None)]
    assert differences(missing, failure("", code=2)) == [Difference(EXIT_CODE, 1, 2)]
    assert differences(Outcome(0, value={"a": 1}), missing) == [Difference(EXIT_CODE, 0, 1)]
    assert len(differences(Outcome(0, value={"a": 1}), Outcome(1, value={"a": 2}))) == 2


FINDING = Finding("0.2", Upgraded.ALL, "key show eu/acme/a", Difference(".enabled", 0, 1))
ENTRY = Known("It is a test.", ["0.2"], ["key show"], [Change(".enabled", 0, 1)])


def test_an_entry_covers_its_difference():
    assert unknown([FINDING], [ENTRY]) + outdated([FINDING], [ENTRY]) == []


@pytest.mark.parametrize(
    "change",
    [
        {"releases": ("0.1",)},
        {"commands": ("key list",)},
        {"commands": ("key sh",)},
        {"changes": [Change(".state", 0, 1)]},
        {"changes": [Change(".enabled", False, 1)]},
        {"changes": [Change(".enabled", 0, 2)]},
        {"upgraded": (Upgraded.NODES,)},
    ],
)
def test_an_entry_covers_nothing_else_and_is_then_outdated(change):
    entry = replace(ENTRY, **change)

    assert unknown([FINDING], [entry]) == ["0.2, all programs upgraded: `key show eu/acme/a`: .enabled: 0 -> 1"]
    assert outdated([FINDING], [entry]) != []


def test_an_entry_is_outdated_for_each_release_and_command_that_it_names_in_vain():
    wide = replace(ENTRY, releases=("0.1", "0.2"), commands=("key show", "key list"))

    assert len(outdated([FINDING], [wide])) == 3
    assert len(outdated([FINDING], [replace(ENTRY, changes=[*ENTRY.changes, Change(".state", "a", "b")])])) == 1


def test_a_phrase_explains_no_other_change_of_its_text():
    phrase = Phrase(".text", "ends in", "expires in")

    assert phrase.explains(Difference(".text", "it ends in 3 days", "it expires in 3 days"))
    assert not phrase.explains(Difference(".text", "it ends in 3 days", "it expires in 4 days"))
    assert not phrase.explains(Difference(".advice", "it ends in 3 days", "it expires in 3 days"))
    assert not phrase.explains(Difference(".text", None, "expires in"))


def steadied(command, value):
    now = datetime.fromisoformat("2030-01-01T23:59:00Z").timestamp()
    return steady(Outcome(0, value=value), command, Surroundings("/tmp/play", {40001: "<api>"}, now)).value


@pytest.mark.parametrize(
    ("command", "one", "other"),
    [
        ("key show", {"id": "0a" * 16}, {"id": "f1" * 16}),
        ("key show", {"created": "2030-01-01T23:57:00Z"}, {"created": "2030-01-02T00:00:01Z"}),
        ("local status", [{"pid": 7}], [{"pid": 8}]),
        ("ca issue", {"daysLeft": 30}, {"daysLeft": 29}),
        ("doctor", {"findings": [{"check": "a"}, {"check": "b"}]}, {"findings": [{"check": "b"}, {"check": "a"}]}),
    ],
)
def test_what_varies_between_plays_is_masked(command, one, other):
    assert steadied(command, one) == steadied(command, other)


@pytest.mark.parametrize(
    ("command", "one", "other"),
    [
        ("key show", {"id": "0a" * 16}, {"id": "0a" * 12}),
        ("key show", {"id": "0a" * 16}, {"id": "0A" * 16}),
        ("key show", {"name": "0a" * 16}, {"name": "f1" * 16}),
        ("policy get", {"id": "0a" * 16}, {"id": "f1" * 16}),
        ("key show", {"created": "2030-01-01T23:57:00Z"}, {"created": "2030-01-01T23:57:00.000Z"}),
        ("key show", {"destroyAfter": "2030-01-08T23:57:00Z"}, {"destroyAfter": "2030-01-09T23:57:00Z"}),
        ("grant list", [{"until": "2099-01-01T00:00:00Z"}], [{"until": "2099-01-01T01:00:00Z"}]),
        ("local status", [{"pid": 7}], [{"pid": "7"}]),
        ("local status", [{"pid": 7}], [{"pid": None}]),
        ("local status", [{"apiPort": 40001}], [{"apiPort": 40002}]),
        ("placement show", {"leader": "west"}, {"leader": ""}),
        ("ca issue", {"daysLeft": 30}, {"daysLeft": 28}),
    ],
)
def test_masks_hide_no_type_notation_or_value_that_is_not_random(command, one, other):
    assert steadied(command, one) != steadied(command, other)


def played(step, code, error=None):
    return Played(step, Form.JSON, Outcome(code, error), "")


def test_a_step_that_fails_in_both_plays_is_unexpected():
    play = [played(as_json("key lisst"), 2), played(refused("key show a", "keyNotFound"), 1, "permissionDenied")]

    assert findings("0.2", Upgraded.ALL, play, play) == []
    assert len(unexpected(play)) == 2


def test_plays_of_different_steps_are_not_compared():
    first, second = played(as_json("key list"), 0), played(as_json("key show"), 0)

    assert findings("0.2", Upgraded.ALL, [first], [first, second]) == []
    for new in ([], [second, first]):
        with pytest.raises(ValueError):
            findings("0.2", Upgraded.ALL, [first], new)


def test_a_release_plays_its_own_chapter_and_the_earlier_ones():
    story = Story("test", {"0.3": ["third"], "0.2": ["second"]})

    assert [story.items(release) for release in ("0.1", "0.2", "0.3")] == [[], ["second"], ["second", "third"]]


def option(name, **fields):
    names = [{"kind": "long", "name": name}]
    return {"kind": "option", "names": names, "isOptional": True, "isRepeating": False, **fields}


def program(*arguments, name="list", aliases=()):
    command = {"commandName": name, "aliases": aliases, "arguments": arguments}
    return Declarations.parse({"command": {"commandName": "claviger", "subcommands": [command]}})


FORMAT = option("format", allValues=["text", "json"], isRepeating=True)


@pytest.mark.parametrize(
    ("new", "expected"),
    [
        (program(FORMAT, option("more")), []),
        (program(FORMAT, name="show", aliases=["list"]), []),
        (program(FORMAT, name="show"), ["`list` is gone"]),
        (program(), ["`list`: --format is gone"]),
        (program(FORMAT | {"kind": "flag"}), ["`list`: --format has changed from option to flag"]),
        (program(FORMAT | {"isRepeating": False}), ["`list`: --format can no longer be repeated"]),
        (program(FORMAT | {"allValues": ["json", "csv"]}), ["`list`: --format no longer takes text"]),
        (program(FORMAT | {"isOptional": False}), ["`list`: --format is now required"]),
        (program(FORMAT, {"kind": "positional", "isOptional": False}), ["`list`: argument 1 is now required"]),
    ],
)
def test_what_a_program_no_longer_accepts_is_a_loss(new, expected):
    assert list(losses(program(FORMAT), new)) == expected
