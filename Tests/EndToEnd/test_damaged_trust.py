"""An identity whose list of authorities ends in a part that is cut off."""

from pathlib import Path

from local_federation import wait_for

CAUSE = "ca.pem: this is not a certificate in PEM: the part that begins in line"


def cut_off(identity: Path) -> None:
    file = identity / "ca.pem"
    whole = file.read_text()
    file.write_text(whole + whole[:200])


def test_commands_that_go_on_with_it_say_that_no_program_can_use_it(shared_federation, tmp_path):
    authority = ["--ca", str(shared_federation.directory / "ca")]
    identity = tmp_path / "identity"
    shared_federation.claviger("ca", "issue", *authority, "--uri", shared_federation.operator, "--out", str(identity))
    commands = [["ca", "trust", f"--identity={identity}"], ["ca", "renew", *authority, f"--identity={identity}"]]
    assert [shared_federation.claviger(*command).stderr for command in commands] == ["", ""]

    cut_off(identity)

    for command in commands:
        warning = shared_federation.claviger(*command).stderr
        assert "warning: no program can use this identity" in warning and CAUSE in warning


def test_a_node_names_the_file_and_the_cause(federation):
    cut_off(federation.directory / "nodes/eu-west/identity")

    wait_for("the node says why it refuses the files", lambda: CAUSE in federation.logs())
