"""What a node finds out about its seals without being asked, and the lockout of a software TPM."""

import os
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from local_federation import Federation, Server, wait_for
from local_federation.ports import HOST
from local_federation.sealed_node import SealedNode

MODULE = next(Path("/usr/lib").glob("*/pkcs11/libtpm2_pkcs11.so"), None)
STORAGE_KEY = "fixedtpm|fixedparent|sensitivedataorigin|userwithauth|noda|restricted|decrypt"


def hold_adjacent_ports() -> list[socket.socket]:
    """Clients of swtpm expect its control port right after the other one."""
    while True:
        holders = [socket.socket(), socket.socket()]
        for holder in holders:
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holders[0].bind((HOST, 0))
        try:
            holders[1].bind((HOST, holders[0].getsockname()[1] + 1))
        except (OSError, OverflowError):
            for holder in holders:
                holder.close()
        else:
            return holders


class TPM:
    """A software TPM with the token `test`, whose PIN is 1234."""

    def __init__(self, folder: Path, port: int) -> None:
        self.folder = folder
        for name in ("state", "store", "bin"):
            (folder / name).mkdir(parents=True)
        address = f"swtpm:host={HOST},port={port}"
        self.variables = {
            "TPM2TOOLS_TCTI": address,
            "TPM2_PKCS11_TCTI": address,
            "TPM2_PKCS11_STORE": str(folder / "store"),
            "TPM2_PKCS11_BACKEND": "esysdb",
        }
        command = ["swtpm", "socket", "--tpm2", "--tpmstate", f"dir={folder}/state"]
        command += ["--flags", "not-need-init,startup-clear", "--server", f"type=tcp,port={port},bindaddr={HOST}"]
        command += ["--ctrl", f"type=tcp,port={port + 1},bindaddr={HOST}"]
        self.server = Server(command, log=folder / "log", environment=os.environ)

    def run(self, *command: str, check: bool = True) -> str:
        environment = os.environ | self.variables | {"PATH": f"{self.folder}/bin:{os.environ['PATH']}"}
        return subprocess.run(
            command, cwd=self.folder, env=environment, check=check, capture_output=True, text=True
        ).stdout

    def power_cycle(self) -> None:
        self.server.kill()
        self.server.start(is_ready=lambda: bool(self.run("tpm2_getcap", "properties-variable", check=False)))

    def make_token(self, algorithm: str) -> None:
        # There is no resource manager, so what a tool leaves in the TPM is flushed after it.
        for tool in ("createprimary", "create", "load", "unseal", "evictcontrol", "readpublic"):
            script = self.folder / f"bin/tpm2_{tool}"
            script.write_text(f'#!/bin/sh\n{shutil.which(script.name)} "$@"; code=$?; tpm2_flushcontext -t; exit $code')
            script.chmod(0o755)
        self.run("tpm2_createprimary", "-C", "o", "-G", "ecc", "-c", "srk.ctx", "-a", STORAGE_KEY)
        self.run("tpm2_evictcontrol", "-C", "o", "-c", "srk.ctx", "0x81000001")
        self.run("tpm2_ptool", "init", "--primary-handle", "0x81000001")
        token = ["--label", "test", "--userpin", "1234"]
        self.run("tpm2_ptool", "addtoken", "--pid", "1", "--sopin", "9999", *token)
        self.run("tpm2_ptool", "addkey", "--algorithm", algorithm, "--key-label", "root", *token)

    def failures(self) -> int:
        lines = self.run("tpm2_getcap", "properties-variable").splitlines()
        return next(int(line.split()[-1], 16) for line in lines if "LOCKOUT_COUNTER" in line)


@pytest.fixture
def node(lender: Federation) -> Iterator[SealedNode]:
    with tempfile.TemporaryDirectory(prefix="claviger-") as folder:
        node = SealedNode(lender, Path(folder))
        yield node
        node.kill()


@pytest.fixture
def tpm(node: SealedNode) -> Iterator[TPM]:
    if not (MODULE and shutil.which("swtpm") and shutil.which("tpm2_ptool")):
        pytest.skip("SKIPPED: there is no software TPM; apt-get install swtpm libtpm2-pkcs11-1 libtpm2-pkcs11-tools")
    holders = hold_adjacent_ports()
    tpm = TPM(node.folder / "tpm", holders[0].getsockname()[1])
    try:
        tpm.power_cycle()
        yield tpm
    finally:
        tpm.server.kill()
        for holder in holders:
            holder.close()


def test_a_node_without_a_seals_file_tries_its_passphrase_by_itself(node: SealedNode) -> None:
    node.start()
    wait_for("the passphrase was tried", lambda: node.up("passphrase") == "1")
    node.passphrase.write_text("second words\n")
    wait_for("the node notices", lambda: node.up("passphrase") == "0")


@pytest.mark.parametrize("algorithm", ["aes256", "rsa2048"])
def test_a_lockout_is_waited_out_and_a_wrong_pin_is_counted_once(node: SealedNode, tpm: TPM, algorithm: str) -> None:
    tpm.make_token(algorithm)
    pin = node.folder / "pin"
    pin.write_text("1234")
    node.passphrase.unlink()
    key = {"module": str(MODULE), "token": "test", "key": "root", "pinFile": str(pin), "environment": tpm.variables}
    node.configure(tpm={"pkcs11": key})
    node.start()

    def restart_in_lockout() -> None:
        node.kill()
        # Each loss of power after a login counts as a failed authorization.
        while tpm.failures() < 3:
            tpm.power_cycle()
            tpm.run("pkcs11-tool", "--module", str(MODULE), "--login", "--pin", "1234", "-O", check=False)
        node.start(sealed=True)
        assert "lockout" in wait_for("the seal has failed", lambda: node.problem("tpm"))
        tpm.run("tpm2_dictionarylockout", "--clear-lockout")

    restart_in_lockout()
    node.wait_until_open()

    node.kill()
    pin.write_text("4321")
    restart_in_lockout()
    wait_for("the PIN is refused", lambda: "refused the PIN" in node.problem("tpm"))
    # A sealed node asks its seals every 2 s.
    time.sleep(5)
    assert tpm.failures() == 1
