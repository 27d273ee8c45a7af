"""Plays docs/guides/drills.md."""

from drills import LENIENT, await_health
from page_blocks import steps


def test_a_soft_and_a_hard_drill(reader):
    reader.replacements["--around 2s"] = " ".join(LENIENT)
    reader.varying += [r"\d+ +\d+ +[\d.]+ s", r"\d+ acknowledged", r"Failed calls +\d+ +\d+"]
    for step in steps("guides/drills.md"):
        await_health(reader.federation)
        reader.play_step(step)
