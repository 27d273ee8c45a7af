"""A topology file with fields of this release, sent to nodes of 0.2."""

import pytest

from local_federation import ROOT, Federation, Programs

RELEASED = ROOT / ".build/released/b57767f/bin"


@pytest.mark.skipif(not RELEASED.is_dir(), reason="SKIPPED: the programs of 0.2 are missing; run 'make deps-test'")
def test_a_field_that_old_nodes_lack_is_not_called_a_typing_error(programs: Programs) -> None:
    with Federation(Programs(RELEASED)) as federation:
        federation.up()
        federation.programs = programs
        text = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
        assert text.count("survive: region") == 1
        file = federation.folder / "next.yaml"
        file.write_text(text.replace("survive: region", "nonVoters: [], survive: region"), encoding="utf-8")

        for command in ["plan", "apply"]:
            refused = federation.claviger("topology", command, str(file), check=False)
            assert refused.code == 1 and "nonVoters: unknown key" in refused.stderr, refused.stderr
            assert "claviger federation upgrade" in refused.stderr
