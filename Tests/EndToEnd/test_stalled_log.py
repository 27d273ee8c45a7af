"""Servers whose standard error or output is a pipe that nobody reads."""

import fcntl
import os
import re
import shlex
import signal
import socket
import subprocess
from pathlib import Path

import pytest

from local_federation import wait_for
from local_federation.ports import listens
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


def server_command(name, federation, tenant):
    """Returns the arguments of `claviger`, and a function that tells whether the server listens."""
    port = federation.ports.reserve()
    path = federation.folder / f"{port}.sock"
    node = f"127.0.0.1:{federation.ports.reserve()}"
    pin = federation.folder / f"{port}.pin"
    pin.write_text("123456")
    # The daemon warns of this mode before it listens.
    pin.chmod(0o644)
    arguments = {
        "cache": f"cache serve --socket {path}",
        "console": f"console --port {port}",
        "pkcs11": f"pkcs11 serve {tenant} --socket {path} --pin-file {pin}",
        "proxy": f"proxy eu --listen 127.0.0.1:{port} --ca .local/ca/ca.pem --node {node}",
        "signer": f"ca serve --ca .local/ca --listen 127.0.0.1:{port}",
    }

    def is_listening():
        with socket.socket(socket.AF_UNIX) as probe:
            return probe.connect_ex(str(path)) == 0 or listens(port)

    return arguments[name].split(), is_listening


def catches_termination(server):
    caught = re.search(r"^SigCgt:\s*(\w+)", Path(f"/proc/{server.pid}/status").read_text(), re.MULTILINE)[1]
    return int(caught, 16) >> (signal.SIGTERM - 1) & 1


SERVICES = ["cache", "pkcs11", "proxy", "signer"]


@pytest.mark.parametrize(
    ("name", "reader"),
    [*((name, "stalled") for name in [*SERVICES, "console"]), *((name, "gone") for name in SERVICES)],
)
def test_a_server_listens_and_stops_whatever_its_reader_does(shared_federation, tenant, name, reader):
    arguments, is_listening = server_command(name, shared_federation, tenant)
    programs = shared_federation.programs
    reading, writing = os.pipe()
    with open(reading, "rb") as end, open(writing, "wb", buffering=0) as log:
        log.write(bytes(fcntl.fcntl(log, fcntl.F_GETPIPE_SZ)))
        if reader == "gone":
            end.close()
        server = subprocess.Popen(
            [programs.folder / "claviger", *arguments],
            cwd=shared_federation.folder,
            env=programs.environment(),
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
        )
        try:
            wait_for(
                "it listens", lambda: server.poll() is not None or (is_listening() and catches_termination(server))
            )
            server.terminate()

            assert server.wait(PATIENCE_SECONDS) == 0
        finally:
            server.kill()
            server.wait()
