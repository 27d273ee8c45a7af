"""Asks the compiler for the type-checked syntax trees of the test modules of a build."""

import json
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from closure_symbols.collisions import Node

# These options of a build ask for outputs that a dump does not have.
_DROPPED_FLAGS = {"-whole-module-optimization", "-incremental", "-serialize-diagnostics", "-parseable-output", "-g"}
_DROPPED_WITH_VALUE = {"-num-threads", "-index-store-path"}


class Unreadable(Exception):
    """The build or the compiler gave no syntax trees."""


@dataclass(frozen=True)
class Module:
    name: str
    command: list[str]
    sources: list[str]

    def trees(self) -> Iterator[tuple[Path, Node]]:
        with tempfile.TemporaryDirectory(prefix="claviger-trees-") as name:
            folder = Path(name)
            dumps = {source: folder / f"{number}.json" for number, source in enumerate(self.sources)}
            outputs = folder / "outputs.json"
            outputs.write_text(json.dumps({source: {"ast-dump": str(dump)} for source, dump in dumps.items()}))
            options = ["-dump-ast", "-dump-ast-format", "json", "-enable-batch-mode", "-output-file-map", str(outputs)]
            done = subprocess.run([*self.command, *options, *self.sources], capture_output=True, text=True, check=False)
            if done.returncode != 0:
                raise Unreadable(f"{self.name} does not compile; build the tests again\n{done.stderr}")
            for source, dump in dumps.items():
                yield Path(source), json.loads(dump.read_text(errors="replace"))


def modules_of_tests(build: Path, only: str | None = None) -> list[Module]:
    description = build / "description.json"
    if not description.is_file():
        raise Unreadable(f"there is no build in {build}; build the tests first")
    modules = []
    for entry in json.loads(description.read_text())["swiftCommands"].values():
        name = entry["moduleName"]
        is_generated = all(".derived/" in source for source in entry["sources"])
        if name.endswith("Tests") and not is_generated and only in (None, name):
            command = [entry["executable"], "-module-name", name, "-I", entry["importPath"]]
            modules.append(Module(name, command + _kept(entry["otherArguments"]), entry["sources"]))
    if not modules:
        raise Unreadable(f"the build in {build} has no {only or 'tests'}; build them first")
    return sorted(modules, key=lambda module: module.name)


def _kept(arguments: list[str]) -> list[str]:
    kept = []
    remaining = iter(arguments)
    for argument in remaining:
        if argument.startswith("-X"):
            kept += [argument, next(remaining)]
        elif argument in _DROPPED_WITH_VALUE:
            next(remaining)
        elif argument not in _DROPPED_FLAGS:
            kept.append(argument)
    return kept
