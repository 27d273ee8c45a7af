"""The commands and options that a program declares, and which of them a later program has lost."""

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

from local_federation import ROOT, Programs
from local_federation.commands import run_command

DASHES = {"long": "--", "short": "-", "longWithSingleDash": "-"}


@dataclass(frozen=True)
class Command:
    """`arguments` has an option under each of its names, and a positional argument under `argument N`."""

    name: str
    arguments: Mapping[str, Mapping[str, Any]]
    is_group: bool


@dataclass(frozen=True)
class Declarations:
    """`commands` has a command under each path that leads to it. The program itself has the empty path."""

    commands: Mapping[str, Command]

    @classmethod
    def parse(cls, dump: Mapping[str, Any]) -> "Declarations":
        """Reads the output of `--experimental-dump-help`."""
        return cls(dict(_commands(dump["command"], path="", name="")))

    def command_of(self, line: str) -> Command:
        words = line.split()
        paths = (" ".join(words[:count]) for count in range(len(words), -1, -1))
        return next(self.commands[path] for path in paths if path in self.commands)

    def accepts(self, line: str, option: str) -> bool:
        command = self.command_of(line)
        return not command.is_group and option in command.arguments


@cache
def declared(programs: Programs, program: str = "claviger") -> Declarations:
    command = [str(programs.folder / program), "--experimental-dump-help"]
    dump = run_command(command, folder=ROOT, environment=programs.environment(), stdin=b"", check=True)
    return Declarations.parse(json.loads(dump.stdout))


def losses(old: Declarations, new: Declarations) -> Iterator[str]:
    """Names each change by which a line that the old program accepts is wrong usage for the new one."""
    for path, command in old.commands.items():
        successor = new.commands.get(path)
        if successor is None or (successor.is_group and not command.is_group):
            yield f"`{path}` is gone"
            continue
        for name, argument in command.arguments.items():
            yield from (f"`{path}`: {name} {loss}" for loss in _losses(argument, successor.arguments.get(name)))
        for name, argument in successor.arguments.items():
            if not argument["isOptional"] and command.arguments.get(name, {"isOptional": True})["isOptional"]:
                yield f"`{path}`: {name} is now required"


def _losses(old: Mapping[str, Any], new: Mapping[str, Any] | None) -> Iterator[str]:
    if new is None:
        yield "is gone"
        return
    if old["kind"] != new["kind"]:
        yield f"has changed from {old['kind']} to {new['kind']}"
    if old["isRepeating"] and not new["isRepeating"]:
        yield "can no longer be repeated"
    # An argument that lists no values parses them itself.
    if "allValues" in new:
        yield from (f"no longer takes {value}" for value in old.get("allValues", []) if value not in new["allValues"])


def _commands(dump: Mapping[str, Any], *, path: str, name: str) -> Iterator[tuple[str, Command]]:
    declared_arguments = dump.get("arguments", [])
    positionals = [argument for argument in declared_arguments if argument["kind"] == "positional"]
    arguments = {f"argument {number}": argument for number, argument in enumerate(positionals, start=1)}
    for argument in declared_arguments:
        for spelling in argument.get("names", []):
            # The parser adds its own --version last, and that yields to a command's own.
            arguments.setdefault(DASHES[spelling["kind"]] + spelling["name"], argument)
    children = dump.get("subcommands", [])
    yield path, Command(name, arguments, is_group=bool(children))
    for child in children:
        for word in [child["commandName"], *child.get("aliases", [])]:
            yield from _commands(child, path=f"{path} {word}".strip(), name=f"{name} {child['commandName']}".strip())
