"""Streams beyond 4 GiB, and streams at nodes of an earlier release."""

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import IO

import pytest
from releases import released, since

from local_federation import ROOT, Federation, Programs

BLOCK = os.urandom((1 << 20) - 8)
BLOCKS = 4200


def block(number: int) -> bytes:
    return number.to_bytes(8) + BLOCK


def peak_bytes(process: subprocess.Popen[bytes]) -> int:
    with open(f"/proc/{process.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) << 10 for line in status if line.startswith("VmHWM:"))


def test_more_than_4_gib_come_back_in_constant_memory(shared_federation: Federation, tenant: str) -> None:
    key = f"{tenant}/large"
    shared_federation.claviger("key", "create", key)
    place = {"cwd": shared_federation.folder, "env": shared_federation.programs.environment()}
    pipe = subprocess.PIPE
    with (
        subprocess.Popen(["claviger", "encrypt", key, "--stream"], stdin=pipe, stdout=pipe, **place) as encrypt,
        subprocess.Popen(["claviger", "decrypt"], stdin=encrypt.stdout, stdout=pipe, **place) as decrypt,
        ThreadPoolExecutor() as pool,
    ):
        encrypt.stdout.close()

        def feed(sink: IO[bytes]) -> list[int]:
            with sink:
                for number in range(BLOCKS):
                    sink.write(block(number))
                # Both programs still run, because their input has not ended.
                return [peak_bytes(encrypt), peak_bytes(decrypt)]

        peaks = pool.submit(feed, encrypt.stdin)
        wrong = [number for number in range(BLOCKS) if decrypt.stdout.read(1 << 20) != block(number)]
        assert decrypt.stdout.read() == b""
    assert (encrypt.returncode, decrypt.returncode, wrong) == (0, 0, [])
    assert max(peaks.result()) < 100_000_000


@pytest.mark.parametrize("version", since("0.2"))
def test_released_nodes_serve_streams(programs: Programs, version: str) -> None:
    claviger = str(programs.folder / "claviger")
    with Federation(released(version)) as federation:
        federation.up(ROOT / "topology/three.yaml")
        federation.allow(placement="eu", tenant="old", actions=["use", "manage"])
        federation.claviger("key", "create", "eu/old/a")
        federation.claviger("key", "create", "eu/old/b")
        stream = federation.run(claviger, "encrypt", "eu/old/a", "--stream", "--context", "a=b", stdin=BLOCK).stdout
        assert federation.run(claviger, "decrypt", "eu/old/a", "--context", "a=b", stdin=stream).stdout == BLOCK
        for arguments in (["eu/old/b", "--context", "a=b"], ["eu/old/a"]):
            result = federation.run(claviger, "decrypt", *arguments, stdin=stream, check=False)
            assert (result.code, result.stdout) == (1, b"") and "ciphertextRejected" in result.stderr
