"""The targets of the Swift package, and what each is built from."""

import contextlib
import hashlib
import json
import os
import subprocess
import tempfile
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from verify.errors import Refused
from verify.folders import FOLDER, write_atomically

_DESCRIPTION = FOLDER / "package.json"
# These variables make Package.swift describe a part of the package, or the quick build.
_SELECTORS = ("CLAVIGER_TARGETS", "CLAVIGER_TEST_INDEX")


@dataclass(frozen=True)
class Target:
    folder: str
    is_test: bool
    # These are targets of this package.
    dependencies: tuple[str, ...]
    # This is all that Package.swift says about the target, its flags too.
    settings: str


@dataclass(frozen=True)
class SwiftPackage:
    targets: Mapping[str, Target]
    # The targets of each program and library, by the name of its file in the build folder.
    products: Mapping[str, tuple[str, ...]]
    # This is the toolchain, and what Package.swift says about all targets.
    settings: str

    def closure(self, names: Iterable[str]) -> set[str]:
        """Returns the targets and all that they depend on."""
        found: set[str] = set()
        waiting = list(names)
        while waiting:
            name = waiting.pop()
            if name not in self.targets:
                raise Refused(f"Package.swift has no target {name}; correct the name in tools/verify")
            if name not in found:
                found.add(name)
                waiting += self.targets[name].dependencies
        return found


def read_package() -> SwiftPackage:
    """SwiftPM takes seconds to answer, so its answer is kept until the manifest or the toolchain changes."""
    toolchain = _swift("--version")
    source = hashlib.sha256(f"{toolchain}{Path.cwd()}".encode() + Path("Package.swift").read_bytes()).hexdigest()
    with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
        kept = json.loads(_DESCRIPTION.read_bytes())
        if kept["source"] == source:
            return parse_package(kept["manifest"], toolchain)
    # With a folder of its own, SwiftPM does not wait for a build that is running.
    manifest = json.loads(_swift("package", "--scratch-path", str(FOLDER / "swiftpm"), "dump-package"))
    write_atomically(_DESCRIPTION, json.dumps({"source": source, "manifest": manifest}))
    return parse_package(manifest, toolchain)


def parse_package(manifest: Mapping[str, Any], toolchain: str) -> SwiftPackage:
    names = {entry["name"] for entry in manifest["targets"]}
    targets = {}
    products: dict[str, tuple[str, ...]] = {}
    for entry in manifest["targets"]:
        named = [fields[0] for each in entry["dependencies"] for kind, fields in each.items() if kind != "product"]
        targets[entry["name"]] = Target(
            folder=entry["path"],
            is_test=entry["type"] == "test",
            dependencies=tuple(name for name in named if name in names),
            settings=json.dumps(entry, sort_keys=True),
        )
        if entry["type"] == "executable":
            products[entry["name"]] = (entry["name"],)
    products |= {f"lib{product['name']}.so": tuple(product["targets"]) for product in manifest["products"]}
    rest = {key: value for key, value in manifest.items() if key != "targets"}
    return SwiftPackage(targets, products, settings=toolchain + json.dumps(rest, sort_keys=True))


def _swift(*arguments: str) -> str:
    environment = {name: value for name, value in os.environ.items() if name not in _SELECTORS}
    # SwiftPM prints some lists in the order of a set.
    environment["SWIFT_DETERMINISTIC_HASHING"] = "1"
    try:
        # The toolchain leaves a temporary folder behind at each call.
        with tempfile.TemporaryDirectory(prefix="claviger-swift-") as environment["TMPDIR"]:
            command = ["swift", *arguments]
            done = subprocess.run(command, env=environment, capture_output=True, text=True, start_new_session=True)
    except OSError as error:
        raise Refused(f"swift cannot be started: {error.strerror}; install Swift 6.3 or later") from error
    if done.returncode != 0:
        raise Refused(f"SwiftPM cannot describe the package; correct what it names:\n{done.stderr.strip()}")
    return done.stdout
