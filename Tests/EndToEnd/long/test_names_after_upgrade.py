"""`local up` gives nodes their host names only when none can go back to 0.1, which refuses such a certificate."""

from local_federation import ROOT, Federation, Programs


def named_nodes(federation: Federation) -> int:
    certificates = federation.directory.glob("nodes/*/identity/cert.pem")
    shown = [federation.run("openssl", "x509", "-in", str(file), "-noout", "-text").text for file in certificates]
    return sum("DNS:localhost" in text for text in shown)


def test_nodes_get_their_names_after_the_upgrade(programs):
    released = Programs(ROOT / ".build/released/c0fddbf/bin")
    with Federation(released) as federation:
        federation.up()
        federation.claviger("local", "down")
        federation.programs = programs
        federation.claviger("local", "up")
        assert named_nodes(federation) == 0

        node = next(iter(federation.endpoints()))
        federation.kill(node)
        federation.claviger("local", "start", node, "--daemon", str(released.folder / "clavigerd"))
        federation.claviger("local", "up")
        assert named_nodes(federation) == 0

        federation.kill(node)
        federation.start(node)
        federation.claviger("federation", "upgrade")
        federation.claviger("local", "up")
        assert named_nodes(federation) == 3
