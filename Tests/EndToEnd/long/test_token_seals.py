"""Seals of a real node: SoftHSM, and the ways of other tokens by token_shim.c."""

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
import releases

from local_federation import Federation, wait_for
from local_federation.sealed_node import SealedNode

SOFTHSM = "/usr/lib/softhsm/libsofthsm2.so"
PIN = "pin-4711"
AES = ["--keygen", "--key-type", "aes:32", "--sensitive"]
CBC = [*AES, "--allowed-mechanisms", "AES-CBC"]
RSA = ["--keypairgen", "--key-type", "rsa:2048"]


class Token:
    """A SoftHSM token behind the shim, which is the only seal of a node."""

    def __init__(self, node: SealedNode, shim: Path) -> None:
        self.node = node
        self.shim = shim
        self.folder = node.folder / "token"
        (self.folder / "tokens").mkdir(parents=True)
        configuration = self.folder / "softhsm2.conf"
        configuration.write_text(f"directories.tokendir = {self.folder}/tokens\n")
        self.environment = {"SOFTHSM2_CONF": str(configuration), "SHIM_FOLDER": str(self.folder)}
        self.pin = self.folder / "pin"
        self.pin.write_text(PIN)
        self.run("softhsm2-util", "--init-token", "--free", "--label", "test", "--pin", PIN, "--so-pin", "0000")
        node.passphrase.unlink()
        self.select(key="root")

    def run(self, *command: str) -> None:
        subprocess.run(command, env=os.environ | self.environment, check=True, capture_output=True)

    def tool(self, *arguments: str) -> None:
        self.run("pkcs11-tool", "--module", SOFTHSM, "--login", "--pin", PIN, *arguments)

    def make(self, key: list[str], key_id: str = "") -> None:
        self.tool("--label", "root", *key, *(["--id", key_id] if key_id else []))

    def delete(self, key_id: str) -> None:
        self.tool("--delete-object", "--type", "secrkey", "--id", key_id)

    def select(self, **key: str) -> None:
        way = {"module": str(self.shim), "token": "test", "pinFile": str(self.pin), "environment": self.environment}
        self.node.configure(hsm={"pkcs11": way | key})

    def behave(self, *behaviours: str) -> None:
        for behaviour in behaviours:
            (self.folder / behaviour).touch()

    def logins(self) -> int:
        return (self.folder / "logins").stat().st_size

    def mechanism(self) -> int:
        # Magic, generation, count, name, kind and length come before the mechanism.
        return (self.node.data / "secrets/keyring").read_bytes()[5 + 8 + 1 + 5 + 1 + 2]


@pytest.fixture
def node(shared_federation: Federation) -> Iterator[SealedNode]:
    # The path of the control socket may have only 107 bytes.
    with tempfile.TemporaryDirectory(prefix="claviger-") as folder:
        node = SealedNode(shared_federation, Path(folder))
        yield node
        node.kill()


@pytest.fixture(scope="module")
def shim(tmp_path_factory: pytest.TempPathFactory) -> Path:
    if not (shutil.which("softhsm2-util") and shutil.which("pkcs11-tool")):
        pytest.skip("SKIPPED: there is no SoftHSM2; apt-get install softhsm2 opensc")
    module = tmp_path_factory.mktemp("shim") / "shim.so"
    source = Path(__file__).with_name("token_shim.c")
    subprocess.run(["clang", "-Wall", "-Werror", "-shared", "-fPIC", "-o", module, source], check=True)
    return module


@pytest.fixture
def token(node: SealedNode, shim: Path) -> Token:
    return Token(node, shim)


@pytest.fixture
def released() -> Path:
    return releases.released("0.2").folder


@pytest.mark.parametrize("key", [AES, CBC, RSA], ids=["gcm", "cbc", "rsa"])
def test_keys_of_the_same_label_close_no_keyring_of_version_0_2(token: Token, released: Path, key: list[str]) -> None:
    token.make(key)
    token.node.start(programs=released)
    token.node.kill()
    token.make(key)
    token.make(key, "03")
    token.node.start()
    token.node.seal("rotate")
    token.node.seal("prove")


def test_a_rotation_keeps_its_key_until_the_file_names_another(token: Token) -> None:
    node = token.node
    token.make(AES, "01")
    node.start()
    token.make(AES, "02")
    token.make(AES, "03")
    node.seal("rotate")
    node.seal("prove")
    assert (node.data / "secrets/hsm.key-id").read_text() == "01"

    token.select(id="02")
    assert "the key that last opened it has the id 01" in node.seal("prove", check=False).text
    node.seal("rotate")
    token.delete("01")
    token.select(key="root")
    node.start()

    token.make(AES, "04")
    token.delete("02")
    refusal = node.seal("rotate", check=False).stderr
    assert "2 keys with the label 'root'" in refusal
    assert "03" in refusal and "04" in refusal


@pytest.mark.parametrize(
    ("key", "behaviours", "mechanism"),
    [
        (RSA, ["no-encrypt"], 4),
        (RSA, ["no-encrypt", "bare-private-key"], 4),
        (RSA, ["no-numbers"], 4),
        (AES, ["cloudhsm"], 1),
        (AES, ["luna-96"], 1),
        (AES, ["luna"], 5),
        (AES, ["keeps-zeros"], 2),
    ],
)
def test_a_token_seals_in_the_way_that_it_allows(
    token: Token, released: Path, key: list[str], behaviours: list[str], mechanism: int
) -> None:
    token.make(key, "01")
    token.behave(*behaviours)
    token.node.start()
    assert token.mechanism() == mechanism
    token.node.start(programs=None if mechanism == 5 else released)
    for version in releases.since("0.3"):
        token.node.start(programs=releases.released(version).folder)


def test_a_rotation_keeps_a_keyring_readable_by_version_0_2(token: Token, released: Path) -> None:
    token.make(AES, "01")
    token.behave("luna")
    token.node.start(programs=released)
    token.node.start()
    token.node.seal("rotate")
    token.node.start(programs=released)


def test_a_token_that_ignores_the_iv_seals_no_new_node_and_opens_an_old_one(token: Token, released: Path) -> None:
    node = token.node
    token.make(CBC)
    token.behave("ignores-iv")
    node.start(sealed=True)
    wait_for("the node says why", lambda: "for a wrong IV" in (node.folder / "node.log").read_text())
    node.start(programs=released)
    node.start()
    assert "seal hsm opens with a wrong IV" in node.seal("prove").stderr


@pytest.mark.parametrize("lockout", ["locked", "tpm-lockout"])
def test_a_node_opens_by_itself_after_a_lockout(token: Token, lockout: str) -> None:
    token.make(AES)
    token.node.start()
    token.behave(lockout)
    token.node.start(sealed=True)
    assert "the node keeps retrying" in wait_for("the seal has failed", lambda: token.node.problem("hsm"))
    (token.folder / lockout).unlink()
    token.node.wait_until_open()


@pytest.mark.parametrize("behaviour", ["no-flags", "vague"])
def test_a_wrong_pin_is_sent_once_and_no_advice_sends_it_again(token: Token, behaviour: str) -> None:
    node = token.node
    token.make(AES)
    node.start()
    node.kill()
    token.behave(behaviour)
    token.pin.write_text("pin-0815")
    before = token.logins()
    for _ in range(2):
        node.start(sealed=True)
        problem = wait_for("the seal has failed", lambda: node.problem("hsm"))
        assert "write the correct PIN" in problem and "claviger" not in problem.replace(str(token.pin), "")
    token.behave("final-try")
    assert "locks after one more wrong PIN" in node.seal("prove", check=False).text
    assert token.logins() == before + 1
    token.pin.write_text(PIN)
    node.wait_until_open()
