"""`claviger local up` as the user of an installed program runs it."""

from local_federation import ROOT, Federation
from local_federation.topology import on_free_ports


def test_a_federation_starts_in_an_empty_folder(programs):
    with Federation(programs) as federation:
        # Without its node program, the first try takes none of the standard ports, which other tests may be using.
        failed = federation.claviger("local", "up", "--daemon", "missing", check=False)
        written = federation.directory / "local.yaml"
        assert str(written) in failed.stderr
        assert written.read_text() == (ROOT / "topology/local.yaml").read_text()
        written.write_text(on_free_ports(written, federation.ports))

        federation.claviger("local", "up", "--timeout", "120")
        federation.allow(placement="us", tenant="acme", actions=["manage"])
        federation.claviger("key", "create", "us/acme/orders")
        assert [node["state"] for node in federation.json("local", "status")] == ["running"] * 6
