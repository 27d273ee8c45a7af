"""Plays the guide in which the reader kills each of two regions, and converts the placement."""

from page_reader import Reader

from local_federation import ROOT

PAGE = "guides/two-regions.md"
TOPOLOGY = ROOT / "topology/two-regions.yaml"


def test_two_regions(start_federation):
    # The fixture does the work of "Start the federation", on free ports.
    with Reader(start_federation(TOPOLOGY), TOPOLOGY) as reader:
        reader.play(PAGE, "Encrypt something", "Kill Zurich", repeating=["doctor"])
        reader.play(PAGE, "Bring Zurich back", "Kill Geneva", repeating=["placement show"])
        reader.play(PAGE, "Convert a placement")
