"""Divides the chaos scenarios into parts."""

import re
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from verify import chaos
from verify.inputs import Inputs
from verify.part import Pace, Part

# `make verify` plays these alone and with their bounds. It plays the others side by side, for all that needs no bound.
_WITH_BOUNDS = ("leader-kill", "region-loss-leader", "partition-leader", "power-loss", "rolling-restart", "overload")
# The short set has no time left for these, so only `make verify` adds them. Each says whether it has its bounds.
_TWO_REGIONS = {
    "two-regions-loss": True,
    "two-regions-loss-of-three": False,
    "two-regions-apart": False,
    "two-regions-outdated": False,
    "two-regions-rolling-restart": False,
}
_SHORT = re.compile(r"^short: *(?:yes|true)\b", re.MULTILINE)


def short_set(inputs: Inputs) -> list[Part]:
    short = [name for name, file in _files(inputs).items() if _SHORT.search(file.read_text(errors="replace"))]
    further = [name for name in _TWO_REGIONS if name in _files(inputs)]
    return named(inputs, list(dict.fromkeys([*short, *_WITH_BOUNDS, *further])))


def named(_inputs: Inputs, names: Sequence[str]) -> list[Part]:
    return [_part(name, with_bounds=_TWO_REGIONS.get(name, name in _WITH_BOUNDS)) for name in names]


def full_set(inputs: Inputs) -> list[Part]:
    return [_part(name, with_bounds=True) for name in _files(inputs)]


def _files(inputs: Inputs) -> dict[str, Path]:
    files = [Path("chaos", name) for name in sorted(inputs.folders.get("chaos", ()))]
    return {file.stem: file for file in files if file.suffix == ".yaml"}


def _part(name: str, with_bounds: bool) -> Part:
    return Part(
        f"chaos {name}" if with_bounds else f"chaos {name} without bounds",
        partial(chaos.play, name=name, with_bounds=with_bounds),
        Pace.ALONE if with_bounds else Pace.LOADED,
        needs=("deps-chaos", "released"),
        limit_minutes=20,
        covered_by="" if with_bounds else f"chaos {name}",
    )
