"""Programs end on a signal while they still wait for their first input, also as process 1."""

import contextlib
import os
import signal

import pytest
from running_programs import Process

from local_federation import ROOT
from local_federation.topology import on_free_ports

NODE = "clavigerd --node eu-north --data {folder}/data --identity .local/nodes/eu-north/identity"
# A command line that reads the pipe, and whether the program has begun to handle signals itself by then.
WAITING = {
    "claviger": ("claviger ca sign --ca .local/ca --request {pipe} --uri spiffe://claviger.local/a/b --out x", False),
    "daemon": ("claviger pkcs11 serve eu/acme --pin-file {pipe} --socket {folder}/socket", False),
    "plugin": ("claviger-kms-plugin --config {pipe}", False),
    "database": ("claviger-database --config {pipe}", False),
    "node": (NODE + " --topology {pipe}", False),
    "seal": (NODE + " --topology {folder}/topology --seal-passphrase-file {pipe}", True),
}


@pytest.mark.parametrize("is_first", [False, True], ids=["ordinary", "first"])
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT], ids=["TERM", "INT"])
@pytest.mark.parametrize("name", WAITING)
def test_a_program_that_waits_for_input_ends(lender, tmp_path, name, number, is_first):
    line, in_order = WAITING[name]
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    (tmp_path / "topology").write_text(on_free_ports(ROOT / "topology/three.yaml", lender.ports))
    with contextlib.ExitStack() as cleanup:
        command = line.format(pipe=pipe, folder=tmp_path).split()
        process = cleanup.enter_context(Process(lender, command, is_first=is_first))

        def is_reading() -> bool:
            # This fails until the pipe has a reader.
            with contextlib.suppress(OSError):
                cleanup.callback(os.close, os.open(pipe, os.O_WRONLY | os.O_NONBLOCK))
                return True
            return False

        process.wait_until("the program reads the pipe", is_reading)
        process.expect_end(number, in_order=in_order)
