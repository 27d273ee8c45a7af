"""The search for closures that share a symbol, compared with what the compiled code does."""

import json
import os
import subprocess
import sys
from pathlib import Path

from closure_symbols.collisions import Closures

TOOLS = Path(__file__).parents[2] / "tools"
OPTIONS = ["-swift-version", "6", "-parse-as-library"]
SAMPLE = """import Testing
func value(_ body: () -> Int) -> Int { body() }
@Test func sample() {
    [0].forEach { zero in
        FIRST
        let second = value { zero + 2 }
        #expect(second == 2)
    }
}
@main struct Main { static func main() async { await Testing.__swiftPMEntryPoint() as Never } }
"""


def describe_build(folder, first, module="SampleTests"):
    source = folder / "Sample.swift"
    source.write_text(SAMPLE.replace("FIRST", first))
    entry = {
        "moduleName": module,
        "executable": "swiftc",
        "importPath": str(folder),
        "sources": [str(source)],
        "otherArguments": [*OPTIONS, "-whole-module-optimization", "-num-threads", "2", "-Xcc", "-g"],
    }
    (folder / "description.json").write_text(json.dumps({"swiftCommands": {"sample": entry}}))


def search(folder):
    command = [sys.executable, "-m", "closure_symbols", "."]
    environment = os.environ | {"PYTHONPATH": str(TOOLS)}
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


def is_miscompiled(folder):
    subprocess.run(["swiftc", *OPTIONS, "Sample.swift", "-o", "sample"], cwd=folder, check=True)
    return subprocess.run([folder / "sample"], capture_output=True, check=False).returncode != 0


def test_a_closure_in_a_macro_is_reported_exactly_if_this_compiler_confuses_it(tmp_path):
    describe_build(tmp_path, "#expect(value { zero + 1 } == 1)")
    done = search(tmp_path)
    expected = is_miscompiled(tmp_path)
    assert done.returncode == int(expected), done.stderr
    assert ("Sample.swift:5: a closure here has the symbol of one in line 6;" in done.stdout) == expected


def test_the_advised_form_is_compiled_right_and_not_reported(tmp_path):
    describe_build(tmp_path, "let first = value { zero + 1 }; #expect(first == 1)")
    done = search(tmp_path)
    assert not is_miscompiled(tmp_path)
    assert done.returncode == 0, done.stderr
    assert done.stdout.endswith(" closures, 0 shared symbols\n")


def test_only_closures_with_equal_parent_number_and_type_collide():
    def closure(start, number="0", mangled_type="A", body=()):
        span = {"start": start, "end": start + 1}
        return {"_kind": "closure_expr", "range": span, "discriminator": number, "type": mangled_type, "body": [*body]}

    others = [closure(30, number="1", body=[closure(40)]), closure(50, mangled_type="B")]
    closures = Closures()
    closures.collect(closure(0, body=[closure(10), closure(10), closure(20), *others]))
    assert closures.collisions == [[10, 20]]
    assert closures.count == 5


def test_a_search_that_has_read_nothing_does_not_pass(tmp_path):
    def refusal():
        done = search(tmp_path)
        assert done.returncode == 2
        return done.stderr

    assert "there is no build" in refusal()
    describe_build(tmp_path, "", module="Sample")
    assert "has no tests" in refusal()
    describe_build(tmp_path, "unknown()")
    assert "SampleTests does not compile" in refusal()
