"""What a node says about its seals is what it has tried."""

import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from key_services.google import Google

from local_federation import Federation, wait_for
from local_federation.sealed_node import SealedNode


@pytest.fixture
def node(shared_federation: Federation) -> Iterator[SealedNode]:
    # The path of the control socket may have only 107 bytes.
    with tempfile.TemporaryDirectory(prefix="claviger-") as folder:
        node = SealedNode(shared_federation, Path(folder))
        yield node
        node.kill()


def test_a_node_without_a_seals_file_reports_a_changed_passphrase_and_takes_it(node: SealedNode) -> None:
    node.start()
    wait_for("the passphrase was tried", lambda: node.up("passphrase") == "1")
    node.passphrase.write_text("second words\n")
    assert node.seal("prove", check=False).code == 1
    assert node.up("passphrase") == "0"
    assert f"claviger seal rotate --data {node.data}" in node.problem("passphrase")
    assert "still open with its former seals" in node.seal("rotate").stderr
    assert node.up("passphrase") == "1"
    node.start()


def test_the_development_file_is_really_read(node: SealedNode) -> None:
    node.passphrase.unlink()
    node.start()
    node.seal("prove")
    key = node.data / "secrets/dev-seal.key"
    key.write_bytes(bytes(32))
    assert "is not the one that sealed" in node.seal("prove", check=False).text
    key.unlink()
    assert node.seal("prove", check=False).code == 1
    assert not key.exists()


def test_an_escrow_is_not_up_until_its_key_has_proved_it(node: SealedNode, shared_federation: Federation) -> None:
    key = node.folder / "safe"
    shared_federation.claviger("seal", "keygen", str(key))
    node.configure(safe={"escrow": f"{key}.pub"})
    node.start()
    node.seal("prove")
    assert node.up("safe") is None
    node.seal("prove", "safe", "--key", str(key))
    assert node.up("safe") == "1"


def test_an_endpoint_is_not_ignored_in_silence(shared_federation: Federation) -> None:
    command = ["seal", "list", "--data", str(shared_federation.folder / "no-node")]
    endpoint = shared_federation.endpoints()["eu-north"]

    assert "--endpoint" not in shared_federation.claviger(*command, check=False).stderr
    result = shared_federation.claviger(*command, "--endpoint", endpoint, check=False)
    assert "--endpoint has no effect" in result.stderr


def test_a_new_node_that_waits_proves_nothing(node: SealedNode) -> None:
    node.configure(words={"passphraseFile": str(node.folder / "missing")})
    node.start(sealed=True)
    assert "the node is sealed" in node.seal("prove", check=False).stderr


def test_a_node_without_a_seals_file_runs_where_no_socket_fits(node: SealedNode) -> None:
    node.data = node.folder / ("d" * 120)
    node.start()
    assert "seal commands cannot reach this node" in (node.folder / "node.log").read_text()
    wait_for("the passphrase was tried", lambda: node.up("passphrase") == "1")


def test_a_node_starts_by_a_key_service_and_follows_its_rotation(node: SealedNode, tmp_path: Path) -> None:
    with Google(tmp_path) as service:
        node.passphrase.unlink()
        node.configure(kms=service.seal())
        node.start()
        service.rotate()
        node.seal("rewrap")
        service.retire_old_versions()
        node.start()
        assert node.row("kms")["keyVersion"] == "2"
