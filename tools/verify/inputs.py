"""What a result can depend on, and the present value of each such input."""

import hashlib
import os
import re
from collections.abc import Callable, Iterable
from enum import StrEnum
from functools import cached_property
from typing import NamedTuple

from verify import recipes
from verify.swift_package import SwiftPackage
from verify.tree import RESOLVED, Tree

ABSENT = "absent"
BUILD_TARGET = "build-tests"
PYTHON_TEST = re.compile(r"test_[^/]*\.py|[^/]*_test\.py")


class Kind(StrEnum):
    # These three are compiled into the programs, so their value at the time of the build counts.
    MODULE = "module"
    SWIFT_FILE = "swift-file"
    BUILD = "build"
    # This is what Package.swift says about a target, without its files.
    MODULE_SETTINGS = "module-settings"
    FILE = "file"
    # The part only asked whether the path exists.
    PATH = "path"
    # These are the names in a folder, each with its type.
    FOLDER = "folder"
    # These are the names in a folder without its test files, of which pytest loads only the one that it is given.
    IMPORT_FOLDER = "import-folder"
    ALL_NAMES = "all-names"
    RECIPE = "recipe"
    VARIABLE = "variable"


class Input(NamedTuple):
    kind: Kind
    name: str = ""

    @property
    def is_compiled(self) -> bool:
        return self.kind in (Kind.MODULE, Kind.SWIFT_FILE, Kind.BUILD, Kind.MODULE_SETTINGS)


def digest_of(texts: Iterable[str]) -> str:
    return hashlib.sha256("\0".join(texts).encode(errors="surrogateescape")).hexdigest()[:32]


class Inputs:
    """The inputs at one moment."""

    def __init__(self, tree: Tree, package: SwiftPackage) -> None:
        self.tree = tree
        self.package = package
        self._values: dict[Input, str] = {}

    def value(self, wanted: Input) -> str:
        if wanted not in self._values:
            self._values[wanted] = self._value(wanted)
        return self._values[wanted]

    def was_touched(self, wanted: Input, later: "Inputs") -> bool:
        """Returns whether somebody wrote to the input between the two moments, even if they put it back."""
        if later is self:
            return False
        match wanted.kind:
            case Kind.PATH | Kind.FOLDER | Kind.IMPORT_FOLDER | Kind.ALL_NAMES | Kind.VARIABLE:
                return self.value(wanted) != later.value(wanted)
            case _:
                names = {*self._files(wanted), *later._files(wanted)}
                return any(self.tree.get(name) != later.tree.get(name) for name in names)

    def below(self, folder: str) -> list[str]:
        """Returns the paths of the files in the folder and in its subfolders."""
        found = []
        for name in self.folders.get(folder, ()):
            path = os.path.join(folder, name)
            found += [path] if path in self.tree else self.below(path)
        return sorted(found)

    @cached_property
    def folders(self) -> dict[str, set[str]]:
        """The names in each folder. The project's own folder has the empty path."""
        folders: dict[str, set[str]] = {}
        for path in self.tree:
            while path and path != "..":
                path, name = os.path.split(path)
                folders.setdefault(path, set()).add(name)
        return folders

    def _value(self, wanted: Input) -> str:
        name = wanted.name
        match wanted.kind:
            case Kind.FILE | Kind.SWIFT_FILE:
                return self._content(name)
            case Kind.MODULE | Kind.MODULE_SETTINGS if name not in self.package.targets:
                return ABSENT
            case Kind.MODULE:
                settings = self.package.targets[name].settings
                return digest_of([settings, *self._contents(self.below(self.package.targets[name].folder))])
            case Kind.MODULE_SETTINGS:
                return digest_of([self.package.targets[name].settings])
            case Kind.BUILD:
                recipe = self.value(Input(Kind.RECIPE, BUILD_TARGET))
                return digest_of([self.package.settings, self._content(RESOLVED), recipe])
            case Kind.PATH:
                return self._kind(name)
            case Kind.FOLDER:
                return self._listing(name, lambda entry: True)
            case Kind.IMPORT_FOLDER:
                return self._listing(name, lambda entry: not PYTHON_TEST.fullmatch(entry))
            case Kind.ALL_NAMES:
                return digest_of(self.tree)
            case Kind.RECIPE:
                commands = recipes.commands(name)
                return digest_of([commands, *self._contents(recipes.named_tools(commands, self.tree))])
            case Kind.VARIABLE:
                return digest_of([os.environ[name]]) if os.environ.get(name) else ABSENT

    def _files(self, wanted: Input) -> list[str]:
        """Returns files among which are all that decide the value."""
        match wanted.kind:
            case Kind.MODULE:
                return ["Package.swift", *self.below(self.package.targets[wanted.name].folder)]
            case Kind.MODULE_SETTINGS:
                return ["Package.swift"]
            case Kind.BUILD:
                # The first build writes Package.resolved, which is no edit.
                return ["Package.swift", *self._files(Input(Kind.RECIPE, BUILD_TARGET))]
            case Kind.RECIPE:
                scripts = [f"tools/{name}" for name in self.folders.get("tools", ())]
                return ["Makefile", *scripts]
            case _:
                return [wanted.name]

    def _content(self, name: str) -> str:
        return self.tree[name].digest if name in self.tree else ABSENT

    def _contents(self, names: Iterable[str]) -> list[str]:
        return [f"{name} {self._content(name)}" for name in names]

    def _kind(self, path: str) -> str:
        return self.tree[path].kind if path in self.tree else "folder" if path in self.folders else ABSENT

    def _listing(self, folder: str, counts: Callable[[str], bool]) -> str:
        if folder not in self.folders:
            return ABSENT
        names = sorted(filter(counts, self.folders[folder]))
        return digest_of(f"{name} {self._kind(os.path.join(folder, name))}" for name in names)


def change_in_words(changed: Input, before: str, now: str) -> str:
    how = "is new" if before == ABSENT else "is gone" if now == ABSENT else "changed"
    match changed.kind:
        case Kind.FILE | Kind.SWIFT_FILE | Kind.PATH:
            return f"{changed.name} {how}"
        case Kind.MODULE:
            return f"the module {changed.name} {how}"
        case Kind.MODULE_SETTINGS:
            return f"the settings of {changed.name} changed"
        case Kind.BUILD:
            return "the toolchain, the Swift packages or the way of building changed"
        case Kind.FOLDER | Kind.IMPORT_FOLDER:
            return f"a file in {changed.name or 'the top folder'} came, went or has another type"
        case Kind.ALL_NAMES:
            return "a file was added or removed"
        case Kind.RECIPE:
            return f"what `make {changed.name}` installs changed"
        case Kind.VARIABLE:
            return f"the variable {changed.name} {how}"
