"""Runs the demo. Exit codes: 0 every claim holds; 1 a claim or a program failed; 2 wrong usage; 130 interrupted."""

import argparse
import sys
from contextlib import ExitStack

from kubernetes_demo.narrator import Narrator
from kubernetes_demo.story import Story
from local_federation import Federation, Programs, RunError
from local_federation.signals import ignore_signals, interrupt_on_signals


def play(programs: Programs) -> bool:
    """Returns whether every claim holds."""
    narrator = Narrator()
    with ExitStack() as cleanup:
        federation = cleanup.enter_context(Federation(programs))
        try:
            Story(federation=federation, narrator=narrator, cleanup=cleanup).play()
        except RunError as error:
            narrator.claim(f"The demo cannot go on. {error}", holds=False)
        finally:
            ignore_signals()
        if not narrator.all_hold:
            print(federation.logs(lines=15), file=sys.stderr)
    narrator.conclude()
    return narrator.all_hold


def main() -> int:
    argparse.ArgumentParser(
        prog="kubernetes_demo",
        description="Stores Secrets through a real kube-apiserver, kills the leading region, rotates the key and "
        "reads all Secrets back. CLAVIGER_BIN names the folder with the programs (default: .build/debug).",
        epilog=__doc__,
    ).parse_args()
    interrupt_on_signals()
    try:
        return 0 if play(Programs.from_environment()) else 1
    except RunError as error:
        print(f"demo-kubernetes: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("demo-kubernetes: interrupted. Its processes have ended and its files are removed.", file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main())
