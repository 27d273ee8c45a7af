"""What figures are of: a commit, optimized programs and a machine."""

import os
import platform
import subprocess
import time
from pathlib import Path

from figures.errors import FiguresError

# Pages do not change what is measured, and a run rewrites them itself.
_SOURCES = ("--", ".", ":(exclude)*.md")
_PROGRAMS = ("clavigerd", "claviger", "claviger-kms-plugin")
# Other work may take this share of the processors' time.
_MOST_BUSY = 0.15
_IDLE_PATIENCE_SECONDS = 120


def commit_of_sources(root: Path) -> str:
    """The last commit that changed more than pages. Raises FiguresError if the sources differ from it."""
    changes = _git(root, "status", "--porcelain", "--untracked-files=normal", *_SOURCES).splitlines()
    if changes:
        names = ", ".join(line[3:] for line in changes[:3]) + (", ..." if len(changes) > 3 else "")
        raise FiguresError(f"figures name their commit, but these files differ from it: {names}; commit them first")
    return _git(root, "log", "-1", "--format=%h", "--abbrev=8", *_SOURCES).strip()


def _git(root: Path, *arguments: str) -> str:
    result = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise FiguresError(f"figures name their commit, so they require a git checkout: {result.stderr.strip()}")
    return result.stdout


def require_optimized(programs: Path) -> None:
    for program in (programs / name for name in _PROGRAMS):
        if not os.access(program, os.X_OK):
            raise FiguresError(f"there is no program {program}; run `make build`")
        version = subprocess.run([program, "--version"], capture_output=True, text=True, check=False)
        if version.returncode != 0:
            raise FiguresError(f"`{program} --version` exits with {version.returncode}; run `make build`")
        if "unoptimized" in version.stdout:
            raise FiguresError(f"{program} is unoptimized, so its figures would mislead; run `make build`")


def hardware() -> str:
    """Such as `2 cores (AMD EPYC) with 8 GiB of memory`."""
    fields = (line.partition(":") for line in Path("/proc/cpuinfo").read_text("utf-8").splitlines())
    model = next((value.strip() for name, _, value in fields if name.strip() == "model name"), platform.machine())
    cores = len(os.sched_getaffinity(0))
    gibibytes = round(os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30)
    return f"{cores} {'core' if cores == 1 else 'cores'} ({model}) with {gibibytes} GiB of memory"


def wait_until_idle() -> None:
    """Raises FiguresError if other work goes on. The disk first gets time for what the last benchmark has left."""
    os.sync()
    deadline = time.monotonic() + _IDLE_PATIENCE_SECONDS
    while (share := _busy_share()) > _MOST_BUSY:
        if time.monotonic() > deadline:
            raise FiguresError(f"other work takes {share:.0%} of the processors; run `make figures` again without it")


def _busy_share() -> float:
    """Of the processors that this process may use, over one second."""
    before = _ticks()
    time.sleep(1)
    idle, total = (now - then for now, then in zip(_ticks(), before, strict=True))
    return 1 - idle / max(1, total)


def _ticks() -> tuple[int, int]:
    """The idle time and the whole time so far, from proc_stat(5)."""
    own = {f"cpu{core}" for core in os.sched_getaffinity(0)}
    lines = [line.split() for line in Path("/proc/stat").read_text("utf-8").splitlines()]
    # The fields after the eighth repeat parts of the first two.
    times = [[int(field) for field in line[1:9]] for line in lines if line[0] in own]
    return sum(core[3] for core in times), sum(map(sum, times))
