"""The rules that say on which inputs a part depends."""

import os
import re
from collections.abc import Collection, Iterable, Mapping

from verify.folders import BUILD
from verify.inputs import PYTHON_TEST, Input, Inputs, Kind
from verify.part import Part
from verify.tree import RESOLVED, SHARED

# A file in these places counts for the parts that open it. One in a Swift target also counts for what is built from it.
_KNOWN = re.compile(
    r"""
    (?:docs|Tests|tools|chaos|examples|monitoring|packaging|topology|\.ci|\.\./shared)/.*
    | [^/]+\.md | LICENSE | Makefile | Package\.swift | Package\.resolved
    | pyproject\.toml | biome\.json | tsconfig\.json | \.clang-format | \.swift-format
    """,
    re.VERBOSE | re.DOTALL,
)
# A part sees only the variables of these two lists. The first change what tests check, so they count for everything.
_VARIABLES = (
    *("CLAVIGER_LARGE_SECRETS", "CLUSTER_OBJECTS", "CONSOLE_FILES", "CONSOLE_KEYS", "CONSOLE_PATIENCE"),
    *("GRPC_PYTHON", "PKCS11_SUITE", "PYTEST_ADDOPTS", "VERSIONS"),
)
# These say where the machine has its tools, and how the Makefile builds.
_MACHINE_VARIABLES = (
    *("HOME", "LANG", "LD_LIBRARY_PATH", "PATH", "PYTHONDONTWRITEBYTECODE", "PYTHONPATH", "SHELL", "TERM", "TMPDIR"),
    *("DEBUG_INFO", "INSTALL"),
)
# A change of these rules can reveal inputs that the records lack.
_RULES = "tools/verify/dependence.py"
# Python opens the compiled form of a module, and only asks for the date of the source.
_COMPILED_PYTHON = re.compile(r"(.*?)__pycache__/([^./]+)\.[^/]+")


def of_every_part(inputs: Inputs) -> set[Input]:
    """A file that no rule knows counts for everything."""
    compiled = {name for target in inputs.package.targets.values() for name in inputs.below(target.folder)}
    unknown = [name for name in inputs.tree if name not in compiled and not _KNOWN.fullmatch(name)]
    return {
        Input(Kind.PATH, SHARED),
        *(Input(Kind.FILE, name) for name in [_RULES, *unknown]),
        *(Input(Kind.VARIABLE, name) for name in _VARIABLES),
    }


def environment_of_parts(environment: Mapping[str, str]) -> dict[str, str]:
    """Nobody can see which variables a part reads, so it gets none that could decide its result unnoticed."""
    return {name: environment[name] for name in _VARIABLES + _MACHINE_VARIABLES if name in environment}


def declared(part: Part, inputs: Inputs) -> set[Input]:
    """Returns the part's own inputs that are known before it runs."""
    recipes = {Input(Kind.RECIPE, target) for target in part.needs}
    return {*part.declared, *recipes, *_built_from(part.modules, inputs)}


def of_whole_tree(inputs: Inputs) -> set[Input]:
    """A part that could not be watched may have opened anything."""
    files = {Input(Kind.FILE, name) for name in inputs.tree if name != RESOLVED}
    return {Input(Kind.ALL_NAMES), *files, *_built_from(inputs.package.targets, inputs)}


def observed(part: Part, opened: Collection[str], looked_up: Iterable[str], inputs: Inputs) -> set[Input]:
    """`opened` has the files that a part has opened and the folders that it has reached. pytest tells `looked_up`."""
    sources = {_COMPILED_PYTHON.sub(r"\1\2.py", path) for path in opened}
    found = {_lookup(path) for path in looked_up if not _is_generated(path)}
    for path in sources:
        if path.startswith(f"{BUILD}/"):
            found |= _built_from(_targets_of(path.removeprefix(f"{BUILD}/"), part, inputs), inputs)
        elif path == ".git/index":
            found.add(Input(Kind.ALL_NAMES))
        elif path in inputs.folders:
            found.add(_listing(path, sources, inputs) if part.is_pytest else Input(Kind.FOLDER, path))
        elif path in inputs.tree:
            found.add(Input(Kind.FILE, path))
    return found


def _lookup(path: str) -> Input:
    folder, name = os.path.split(path)
    return Input(Kind.FOLDER, folder) if name == "." else Input(Kind.PATH, path)


def _is_generated(path: str) -> bool:
    return not {".build", ".git", "__pycache__"}.isdisjoint(path.split("/"))


def _listing(folder: str, opened: Collection[str], inputs: Inputs) -> Input:
    """pytest looks at all neighbours of a test file. Only a test that has read them all would also read a new one."""
    tests = [os.path.join(folder, name) for name in inputs.folders[folder] if PYTHON_TEST.fullmatch(name)]
    has_read_all = len(tests) > 1 and all(test in opened for test in tests)
    return Input(Kind.FOLDER if has_read_all else Kind.IMPORT_FOLDER, folder)


def _targets_of(built_file: str, part: Part, inputs: Inputs) -> Iterable[str]:
    if built_file in inputs.package.products:
        return inputs.package.products[built_file]
    # The program of the tests has all targets in it, so only the part can say which of them it runs.
    return part.modules or inputs.package.targets


def _built_from(targets: Iterable[str], inputs: Inputs) -> set[Input]:
    modules = {Input(Kind.MODULE, name) for name in inputs.package.closure(targets)}
    return {Input(Kind.BUILD), *modules} if modules else set()
