"""What a make target would do, without doing it."""

import os
import re
import subprocess
from pathlib import Path

from verify.errors import Refused
from verify.tree import Tree

_TOOL = re.compile(r"\btools/[\w./-]*\w")


def commands(target: str) -> str:
    """Returns the commands of the target and of its prerequisites, as on a machine that has none of their results."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("MAKE", "MFLAGS"))}
    command = ["make", "--always-make", "--dry-run", "--no-print-directory", target]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False, start_new_session=True)
    if done.returncode != 0:
        raise Refused(f"make cannot describe the target {target}; correct the Makefile:\n{done.stderr.strip()}")
    return done.stdout


def named_tools(text: str, tree: Tree) -> list[str]:
    """Returns the files in tools/ that the text names, and those that they name in turn."""
    found: set[str] = set()
    texts = [text]
    while texts:
        for name in set(_TOOL.findall(texts.pop())) - found:
            if name in tree and Path(name).is_file():
                found.add(name)
                texts.append(Path(name).read_text(errors="replace"))
    return sorted(found)
