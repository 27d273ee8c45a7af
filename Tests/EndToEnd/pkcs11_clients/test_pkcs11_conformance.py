"""The module passes an independent conformance suite, which is not part of the project."""

import os
import shlex
import socket
import subprocess
import sys
import threading
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest
from pkcs11_programs import NGINX, needs_programs
from pkcs11_site import LIBRARY, PIN, Token

from local_federation import ROOT

SUITE = Path(os.environ.get("PKCS11_SUITE") or ROOT.parent / "shared/judges/pkcs11/judge.py")
ASK_FOR_RESTART = "import socket, sys; s = socket.socket(socket.AF_UNIX); s.connect(sys.argv[1]); assert s.recv(1)"

pytestmark = needs_programs


@contextmanager
def restart_command(token):
    """Yields a command that has this process kill the daemon and start it again."""
    path = str(token.federation.folder / "restart.sock")

    def serve():
        with suppress(OSError), listener.accept()[0] as caller:
            token.restart()
            caller.sendall(b".")

    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(path)
        listener.listen()
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield shlex.join([sys.executable, "-c", ASK_FOR_RESTART, path])
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()


def test_every_check_passes(shared_federation, programs):
    if not SUITE.exists():
        pytest.skip("SKIPPED: the suite is missing; put it into ../shared")
    folder = shared_federation.folder
    with Token(shared_federation, "--with-ed25519") as token, restart_command(token) as restart:
        token.create("existing")
        (folder / "existing.pem").write_bytes(
            shared_federation.claviger("key", "public", f"{token.tenant}/existing").stdout
        )
        command = [sys.executable, str(SUITE), f"--module={programs.folder / LIBRARY}", f"--token={token.label}"]
        command += [f"--pin={PIN}", "--existing=existing=existing.pem", f"--restart-command={restart}"]
        command += [f"--port={shared_federation.ports.reserve()}"]
        variables = token.environment()
        variables["PATH"] = os.pathsep.join([str(NGINX.parent), variables["PATH"]])
        done = subprocess.run(command, cwd=folder, env=variables, capture_output=True, text=True, check=False)
    findings = [line for line in (done.stdout + done.stderr).splitlines() if not line.startswith("PASS")]
    assert findings == ["33 passed, 0 failed, 0 skipped"], "\n".join(findings)
