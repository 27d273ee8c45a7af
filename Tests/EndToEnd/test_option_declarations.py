"""ArgumentParser finds these mistakes only with the condition DEBUG, which no build gives it."""

import json
import subprocess
from collections import Counter

import pytest


def commands(command, path):
    yield " ".join(path), command.get("arguments", [])
    for subcommand in command.get("subcommands", []):
        yield from commands(subcommand, [*path, subcommand["commandName"]])


def faults(arguments):
    # The parser adds its own --version, which yields to that of a command.
    declared = [argument for argument in arguments if argument.get("abstract") != "Show the version."]
    names = Counter((name["kind"], name["name"]) for argument in declared for name in argument.get("names", []))
    yield from (f"the name '{name}' is declared twice" for (_, name), count in names.items() if count > 1)
    positionals = [argument for argument in arguments if argument["kind"] == "positional"]
    yield from (f"an argument follows the list {one['valueName']}" for one in positionals[:-1] if one["isRepeating"])


@pytest.mark.parametrize(
    "program", ["claviger", "clavigerd", "claviger-database", "claviger-demo", "claviger-kms-plugin", "claviger-sim"]
)
def test_every_argument_can_be_reached(programs, program):
    dump = subprocess.run([programs.folder / program, "--experimental-dump-help"], check=True, capture_output=True)
    found = dict(commands(json.loads(dump.stdout)["command"], [program]))

    assert any(found.values())
    assert [f"{path}: {fault}" for path, arguments in found.items() for fault in faults(arguments)] == []


def test_a_repeated_name_and_an_argument_after_a_list_are_found():
    option = {"kind": "option", "names": [{"kind": "long", "name": "to"}]}
    files = {"kind": "positional", "valueName": "files", "isRepeating": True}

    assert list(faults([option, files])) == []
    assert list(faults([option, option, files, files])) == [
        "the name 'to' is declared twice",
        "an argument follows the list files",
    ]
