"""Plays the guide about calling Claviger from a program. test_go_example.py plays its section about Go."""

import os
import shutil
import sys
from collections.abc import Iterator

import pytest
from disasters import WEST, at, insist
from page_blocks import steps, substituted
from page_reader import Reader

from local_federation import ROOT

PAGE = "guides/clients.md"
ADDRESS = "127.0.0.1:7201"


@pytest.fixture(scope="module")
def programmer(module_federation) -> Iterator[Reader]:
    """A reader who has prepared the federation."""
    with Reader(module_federation) as reader:
        reader.replacements = {
            ADDRESS: module_federation.endpoints()[WEST],
            "examples/policy.yaml": ROOT / "examples/policy.yaml",
        }
        reader.play(PAGE, "Prepare the federation")
        insist(module_federation, "key", "show", "eu/acme/hello", *at(module_federation, WEST))
        yield reader


def test_the_python_example_decrypts(programmer):
    pytest.importorskip("grpc", reason="SKIPPED: there is no grpcio; make deps-interop")
    example = (ROOT / "examples/python/hello.py").read_text(encoding="utf-8")
    moved = substituted(example, {ADDRESS: programmer.replacements[ADDRESS], "Sources/": f"{ROOT}/Sources/"})
    (programmer.federation.folder / "hello.py").write_text(moved, encoding="utf-8")
    programmer.replacements |= {"python3": sys.executable, "examples/python/hello.py": "hello.py"}

    programmer.play(PAGE, "Other languages")


def test_grpcurl_verifies_the_node_and_decrypts(programmer):
    grpcurl = shutil.which("grpcurl", path=os.pathsep.join([str(ROOT / ".build/grpcurl/bin"), *os.get_exec_path()]))
    if not grpcurl:
        pytest.skip("SKIPPED: there is no grpcurl; make deps-interop")
    assert not any("-insecure" in step.commands for step in steps(PAGE))
    programmer.run(f'PATH="{os.path.dirname(grpcurl)}:$PATH"')

    programmer.play(PAGE, "grpcurl")


def test_another_key_is_denied_and_explained(programmer):
    programmer.play(PAGE, "If a call is denied")
