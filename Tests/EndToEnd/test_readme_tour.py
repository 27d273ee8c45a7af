"""Plays the README's tour as it is written there."""

import re

from aws_site import AWSSite

from local_federation import ROOT

# The fixture does the work of these lines, on free ports and with the programs under test.
SETUP_LINE = re.compile(r"^(make up|export PATH=).*\n", re.MULTILINE)


def tour_script() -> str:
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    section = re.search(r"^## A tour\n(.*?)^## ", readme, re.MULTILINE | re.DOTALL)
    assert section, "README.md has no section 'A tour'. Give this test the new heading."
    blocks = re.findall(r"^```\w*\n(.*?)^```$", section[1], re.MULTILINE | re.DOTALL)
    return SETUP_LINE.sub("", "".join(blocks))


def test_every_command_of_the_tour_succeeds(start_federation):
    federation = start_federation(ROOT / "topology/local.yaml")

    result = AWSSite(federation).shell(tour_script())

    assert "CiphertextBlob" in result.text
    assert '"password": "correct horse"' in result.text

    assert re.search(r"^order 7$.*^Verified OK$", result.text, re.MULTILINE | re.DOTALL)
    assert b"order 7" not in (federation.folder / "order.clv").read_bytes()
    assert set(federation.states().values()) == {"stopped"}
