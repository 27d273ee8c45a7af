"""Divides the tests into parts: a Python file, a Swift test target, or one file of a slow Swift target."""

import ast
import re
from collections.abc import Iterator
from dataclasses import replace
from functools import lru_cache, partial
from pathlib import Path

from test_runner import stages
from verify import tests
from verify.inputs import PYTHON_TEST, Input, Inputs, Kind
from verify.part import Pace, Part
from verify.swift_files import files_used_by, has_tests

# These targets take minutes, so each of their files is a part.
_BY_FILE = ("IntegrationTests", "SimulationTests")
_CLIENTS = ("deps-interop",)
_RELEASES = (*_CLIENTS, "released")
_NEEDS = {
    "units": _CLIENTS,
    "computing": (),
    "timed": _CLIENTS,
    "spawning": _RELEASES,
    "integration": _RELEASES,
    "pytest": _RELEASES,
    "pytest-long": (*_RELEASES, "deps-go", "deps-key-services", "deps-vault-servers", "deps-pkcs11"),
    "promises": _RELEASES,
    "aws-clients": (*_RELEASES, "deps-aws"),
    "vault-clients": (*_RELEASES, "deps-vault"),
    "kubernetes": (*_RELEASES, "deps-kubernetes"),
    "pkcs11-clients": (*_RELEASES, "deps-pkcs11"),
    "kmip-clients": (*_RELEASES, "deps-kmip"),
    "databases": (*_RELEASES, "deps-databases"),
    "cluster": ("deps-python", "deps-cluster"),
    "clusters": (*_RELEASES, "deps-cluster"),
}
_FLOODING_TAG = ".tags(.flooding)"
_TIMED_FILE = re.compile(r"^pytestmark = .*\bmark\.timed\b", re.MULTILINE)


def parts_of_stage(inputs: Inputs, stage: str) -> list[Part]:
    return [part for part, part_stages in _all_parts(inputs) if stage in part_stages]


@lru_cache(maxsize=1)
def _all_parts(inputs: Inputs) -> list[tuple[Part, tuple[str, ...]]]:
    """Returns each part with the stages in which it has tests."""
    found = list(_python_parts(inputs))
    for name, target in inputs.package.targets.items():
        if target.is_test:
            found += _swift_files(name, inputs) if name in _BY_FILE else [_swift_target(name)]
    return found


def _swift_part(
    name: str, target: str, selected: str, *, modules: tuple[str, ...], own: tuple[Input, ...] = ()
) -> Part:
    # The part runs both the quick and the long stage of its target, so that no test can fall between two parts.
    names = stages.stages_of_target(target)
    pace = Pace.COMPUTING if target in stages.COMPUTING else Pace.WAITING
    check = partial(tests.swift_tests, stages=names, selected=selected)
    part = Part(name, check, pace, needs=_NEEDS[names[0]], modules=modules, declared=own)
    # Such a part gets only the time that the others leave, so its limit must outlast all of them.
    return replace(part, limit_minutes=240) if pace is Pace.COMPUTING else part


def _swift_target(target: str) -> tuple[Part, tuple[str, ...]]:
    part = _swift_part(target, target, selected=rf"^{target}\.", modules=(target,))
    return part, stages.stages_of_target(target)[:1]


def _swift_files(target: str, inputs: Inputs) -> Iterator[tuple[Part, tuple[str, ...]]]:
    described = inputs.package.targets[target]
    texts = {file: _text(file) for file in inputs.below(described.folder) if file.endswith(".swift")}
    for file in (file for file, text in texts.items() if has_tests(text)):
        own = (Input(Kind.MODULE_SETTINGS, target), *(Input(Kind.SWIFT_FILE, it) for it in files_used_by(file, texts)))
        # The identifier of a test ends with its file and its place there.
        selected = rf"^{target}\..*/{re.escape(Path(file).name)}:"
        part = _swift_part(file, target, selected, modules=described.dependencies, own=own)
        if _FLOODING_TAG in texts[file]:
            part = replace(part, pace=Pace.LOADED)
        yield part, stages.stages_of_suite(target, Path(file).stem)


def _python_parts(inputs: Inputs) -> Iterator[tuple[Part, tuple[str, ...]]]:
    for file in (file for file in inputs.tree if PYTHON_TEST.fullmatch(file.rpartition("/")[2])):
        stage = stages.stage_of_python_file(file)
        if stage is None:
            continue
        for name, marks, pace in _paces(file):
            check = partial(tests.python_tests, stage=stage, file=file, marks=marks)
            yield Part(name, check, pace, needs=_NEEDS[stage], is_pytest=True), (stage,)


def _paces(file: str) -> list[tuple[str, str, Pace]]:
    """The tests with the mark `timed` are a part of their own, unless the whole file has the mark."""
    text = _text(file)
    if _TIMED_FILE.search(text):
        return [(file, "", Pace.ALONE)]
    if "mark.timed" in text and _uses_timed_mark(text):
        return [(file, "not timed", Pace.WAITING), (f"{file}, timed", "timed", Pace.ALONE)]
    return [(file, "", Pace.WAITING)]


def _uses_timed_mark(text: str) -> bool:
    """A string or a comment may only mention the mark. A file that cannot be parsed fails in its one part."""
    try:
        nodes = ast.walk(ast.parse(text))
    except (SyntaxError, ValueError):
        return False
    return any(isinstance(node, ast.Attribute) and ast.unparse(node).endswith("mark.timed") for node in nodes)


def _text(file: str) -> str:
    return Path(file).read_text(errors="replace")
