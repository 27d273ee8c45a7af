"""Lists the closures in the Swift tests of a build that share a symbol, and exits with 1 if there are any."""

import argparse
import os
import sys
from pathlib import Path

from closure_symbols.collisions import Closures
from closure_symbols.syntax_trees import Unreadable, modules_of_tests

_REFUSED = 2


def _finding(source: Path, offsets: list[int]) -> str:
    text = source.read_bytes()
    first, *others = (str(text.count(b"\n", 0, offset) + 1) for offset in offsets)
    return (
        f"{os.path.relpath(source)}:{first}: a closure here has the symbol of one in line {', '.join(others)}; "
        "compute the value in a constant, and pass that to the macro"
    )


def main() -> int:
    parser = argparse.ArgumentParser(prog="closure_symbols", description=__doc__, allow_abbrev=False)
    parser.add_argument("build", type=Path, help="the folder of a build with tests, such as .build/debug")
    parser.add_argument("--module", help="search only this test module")
    arguments = parser.parse_args()
    closure_count = 0
    collision_count = 0
    try:
        for module in modules_of_tests(arguments.build, only=arguments.module):
            for source, tree in module.trees():
                closures = Closures()
                closures.collect(tree)
                closure_count += closures.count
                for offsets in closures.collisions:
                    collision_count += 1
                    print(_finding(source, offsets), flush=True)
    except Unreadable as error:
        print(f"closure_symbols: {error}", file=sys.stderr)
        return _REFUSED
    print(f"{closure_count} closures, {collision_count} shared symbols")
    return int(collision_count > 0)


if __name__ == "__main__":
    sys.exit(main())
