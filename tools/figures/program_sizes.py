"""Measures how large the programs in a folder are when they are stripped."""

import argparse
import subprocess
import tempfile
from pathlib import Path

from figures.verdict import Verdict, as_json

_PROGRAMS = ("clavigerd", "claviger", "claviger-kms-plugin")


def _stripped_bytes(program: Path) -> int:
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder, program.name)
        subprocess.run(["strip", "-o", copy, program], check=True)
        return copy.stat().st_size


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, metavar="BIN_DIR")
    folder = parser.parse_args().programs
    sizes = [{"program": name, "bytes": _stripped_bytes(folder / name)} for name in _PROGRAMS]
    print(as_json(sizes, Verdict(f"{len(sizes)} programs")))


if __name__ == "__main__":
    main()
