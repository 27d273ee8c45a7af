"""Servers whose standard error is a pipe that nobody reads."""

import fcntl
import os
import shlex
import subprocess

import pytest

from local_federation.waiting import PATIENCE_SECONDS


def test_a_node_starts_and_votes_while_its_log_is_full(federation, tmp_path):
    federation.allow(placement="eu", tenant="shop", actions=["manage", "read"])
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    program = shlex.quote(str(federation.programs.folder / "clavigerd"))
    wrapper = tmp_path / "clavigerd"
    wrapper.write_text(f'#!/bin/sh\nexec {program} "$@" 2>{shlex.quote(str(pipe))}\n')
    wrapper.chmod(0o700)
    with open(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb") as log:
        pipe.write_bytes(b"\n" * fcntl.fcntl(log, fcntl.F_GETPIPE_SZ))
        federation.kill("eu-north")

        federation.claviger("local", "start", "eu-north", "--daemon", str(wrapper))
        federation.kill("eu-west")
        federation.claviger("key", "create", "eu/shop/orders")

        os.set_blocking(log.fileno(), True)
        assert any(b"node started" in line for line in log)


@pytest.mark.parametrize(("program", "code"), [("clavigerd", 64), ("claviger-kms-plugin", 2)])
def test_a_server_that_fails_exits_while_its_log_is_full(programs, program, code):
    reading, writing = os.pipe()
    with open(reading, "rb"), open(writing, "wb", buffering=0) as log:
        log.write(bytes(fcntl.fcntl(log, fcntl.F_GETPIPE_SZ)))

        done = subprocess.run([programs.folder / program], stderr=log, timeout=PATIENCE_SECONDS, check=False)

    assert done.returncode == code
