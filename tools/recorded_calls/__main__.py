"""Records what a build answers to a fixed script of calls, and compares two such recordings."""

import argparse
import json
import sys
from pathlib import Path

from local_federation import Programs, RunError
from local_federation.signals import interrupt_on_signals
from recorded_calls import comparison

_DIFFERENT = 1
_FAILED = 2
_INTERRUPTED = 130


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="recorded_calls", description=__doc__, allow_abbrev=False)
    commands = parser.add_subparsers(dest="command", required=True)
    record = commands.add_parser("record", help="play the script against a new local federation")
    record.add_argument("programs", type=Path, metavar="BIN_DIR", help="the folder with claviger and clavigerd")
    record.add_argument("output", type=Path, metavar="OUT.json")
    compare = commands.add_parser("compare", help="print the differences, and exit with 1 if there are any")
    compare.add_argument("before", type=Path, metavar="BEFORE.json")
    compare.add_argument("after", type=Path, metavar="AFTER.json")
    compare.add_argument("--ignore-messages", action="store_true", help="ignore the wording of error messages")
    return parser


def _record(folder: Path, output: Path) -> int:
    try:
        # Only recording requires gRPC, so two files can be compared on any machine.
        from recorded_calls import script
    except ModuleNotFoundError as error:
        raise RunError(f"Python lacks the module {error.name}. Run `make compare-calls`, which installs it.") from error
    interrupt_on_signals()
    recording = script.record(Programs(folder.resolve()))
    output.write_text(json.dumps(recording, indent=1) + "\n", encoding="utf-8")
    methods = {call["method"] for call in recording["calls"].values()}
    print(f"recorded {len(recording['calls'])} calls of {len(methods)} methods in {output}")
    if unproved := script.methods_without_success(recording):
        raise RunError(f"No call of {', '.join(unproved)} succeeded. The recording shows why they were refused.")
    return 0


def _compare(before: Path, after: Path, *, ignores_messages: bool) -> int:
    result = comparison.compare(comparison.load(before), comparison.load(after), ignores_messages=ignores_messages)
    print(result.text())
    return _DIFFERENT if result.differences else 0


def main() -> int:
    arguments = _parser().parse_args()
    try:
        if arguments.command == "record":
            return _record(arguments.programs, arguments.output)
        return _compare(arguments.before, arguments.after, ignores_messages=arguments.ignore_messages)
    except (RunError, OSError) as error:
        print(f"recorded_calls: {error}", *getattr(error, "__notes__", ()), sep="\n", file=sys.stderr)
        return _FAILED
    except KeyboardInterrupt:
        return _INTERRUPTED


if __name__ == "__main__":
    sys.exit(main())
