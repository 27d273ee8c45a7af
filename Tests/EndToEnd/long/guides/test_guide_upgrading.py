"""Plays the guide to upgrades, from the released programs of 0.3."""

from page_blocks import steps
from page_reader import Reader
from releases import released

from local_federation import ROOT

PAGE = "guides/upgrading.md"
TOPOLOGY = ROOT / "topology/local.yaml"


def test_a_federation_of_the_last_release_is_upgraded_as_the_guide_shows(new_federation, programs):
    federation = new_federation()
    federation.programs = released("0.3")
    federation.up(TOPOLOGY)
    _, policy = steps("getting-started/tour.md", "Start a federation")
    with Reader(federation) as earlier_reader:
        earlier_reader.play_step(policy)
        earlier_reader.run("claviger key create eu/acme/orders")
        earlier_reader.run("echo 'order 7' | claviger encrypt eu/acme/orders > order.clv")

    federation.programs = programs
    with Reader(federation, TOPOLOGY) as reader:
        reader.replacements["topology/local.yaml"] = "topology.yaml"
        reader.play(PAGE, "1. Check the federation", repeating=["doctor"])
        reader.play(PAGE, "3. Upgrade the nodes")

        reader.run("claviger node drain us-west")
        reader.play(PAGE, "If the upgrade is refused")
        reader.run("claviger local start us-west")

        reader.play(PAGE, "4. Complete the upgrade", "Check the result", repeating=["doctor"])
        assert reader.run("claviger decrypt < order.clv") == "order 7\n"
