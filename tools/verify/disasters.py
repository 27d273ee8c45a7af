"""The seeds of the disaster driver. Each is a part, because it takes a minute and mostly waits."""

import sys
from functools import partial

from verify.context import Context, Figure
from verify.folders import BUILD, FOLDER
from verify.inputs import Inputs
from verify.part import Part

_SEEDS = 50
_COUNTED = {"judgement": "judgements", "step merge": "merges", "step restore": "restores"}


def parts(_: Inputs) -> list[Part]:
    return [
        Part(f"disaster {seed}", partial(play, seed=seed), needs=("deps-disasters",), limit_minutes=30)
        for seed in range(1, _SEEDS + 1)
    ]


def play(context: Context, seed: int) -> Figure:
    file = context.scratch / "result.json"
    options = ["--first", str(seed), "--logs", str(FOLDER / "disasters"), "--json", str(file)]
    output = context.run([sys.executable, "-m", "disaster_driver", *options], {"CLAVIGER_BIN": str(BUILD)})
    result = output.result(file)[str(seed)]
    faults = ", ".join(dict.fromkeys(finding.partition(":")[0] for finding in result["findings"]))
    counts = {label: result["counts"].get(event, 0) for event, label in _COUNTED.items()}
    return output.conclude(Figure(faults, counts), is_good=not faults and counts["judgements"] > 0)
