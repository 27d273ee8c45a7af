"""Plays the tour as it is written."""

from aws_site import AWSSite
from page_blocks import steps
from page_reader import Reader

from local_federation import ROOT

TOPOLOGY = ROOT / "topology/local.yaml"


def test_every_step_of_the_tour_prints_what_the_page_shows(start_federation):
    setup, *played = steps("getting-started/tour.md")
    assert setup.commands.startswith("make up")
    federation = start_federation(TOPOLOGY)

    with Reader(federation, TOPOLOGY, AWSSite(federation).environment()) as reader:
        for step in played:
            reader.play_step(step, is_repeated="key receipt" in step.commands)

    assert b"order 7" not in (federation.folder / "order.clv").read_bytes()
    assert set(federation.states().values()) == {"stopped"}
