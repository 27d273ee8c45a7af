"""Plays the tutorial as it is written, and compares what the commands print with what the page shows."""

from page_blocks import assert_shown, steps
from page_reader import Reader

from local_federation import ROOT

# The fixture does the work of this block, on free ports and with the programs under test.
SETUP = "make up\nexport PATH=$PWD/.build/release:$PATH\n"
# This demo starts a federation of its own, and checks itself.
KUBERNETES_DEMO = "make demo-kubernetes\n"
# The page shows positions in logs, and counts of calls and of audit records.
COUNTER = r"(?<!order )(?<![\w.-])\d{1,3}(?![\w:.-])"


def test_every_step_of_the_tutorial_prints_what_the_page_shows(start_federation):
    setup, *played, demo = steps("getting-started/tutorial.md")
    assert setup.commands == SETUP
    assert demo.commands == KUBERNETES_DEMO
    federation = start_federation(ROOT / "topology/local.yaml")
    assert_shown(setup.shown, federation.claviger("local", "status").text)

    with Reader(federation) as reader:
        reader.varying.append(COUNTER)
        for step in played:
            reader.play_step(step)

    # The tutorial removes everything that it has made. The topology is the fixture's.
    assert [file.name for file in federation.folder.iterdir()] == ["topology.yaml"]
