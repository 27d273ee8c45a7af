"""The programs that load the PKCS #11 library in tests, and the guide's nginx."""

import os
import shutil
import signal
import socket
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from page_blocks import assert_shown, snippets, steps
from pkcs11_site import LIBRARY, Token

from local_federation import ROOT, Result, Server, wait_for
from local_federation.commands import run_command

NGINX = ROOT / ".build/nginx/usr/sbin/nginx"
PROGRAMS = "pkcs11-programs.md"

needs_programs = pytest.mark.skipif(
    not (NGINX.exists() and all(map(shutil.which, ["pkcs11-tool", "p11tool", "ssh-keygen", "jarsigner", "certutil"]))),
    reason="SKIPPED: programs that use PKCS #11 are missing; run make deps-pkcs11",
)


class Reader:
    """Somebody who follows the guide with the token `eu.acme`, in the federation's folder."""

    def __init__(self, token: Token, pin: str) -> None:
        self.token = token
        self.folder = token.federation.folder
        (self.folder / "pin").write_text(pin, encoding="utf-8")
        self.variables = {**token.environment(), "MODULE": str(token.federation.programs.folder / LIBRARY), "PIN": pin}

    def run(self, script: str) -> Result:
        command = ["bash", "-euo", "pipefail", "-c", script]
        return run_command(command, folder=self.folder, environment=self.variables, stdin=b"", check=True)

    def follow(self, page: str, *headings: str) -> None:
        """Runs each block below the headings in a shell of its own, and compares the output that the guide shows."""
        for step in steps(f"guides/{page}", *headings):
            printed = self.run(f"exec 2>&1\n{step.commands}").text
            print(f"$ {step.commands}{printed}")
            assert_shown(step.shown, printed)

    def make_keys(self) -> None:
        """Follows the guides until the token has the keys `web` and `release`, and a certificate for `web`."""
        self.follow("pkcs11.md", "Create a key and sign")
        self.follow(PROGRAMS, "p11tool", "OpenSSL")


class Website:
    """nginx with two workers and the guide's server, which answers with the worker's pid."""

    def __init__(self, reader: Reader) -> None:
        self.folder = reader.folder
        self.port = reader.token.federation.ports.reserve()
        server = snippets(PROGRAMS, "nginx")[0].replace("/etc/nginx", str(self.folder))
        server = server.replace("listen 443 ssl;", f"listen 127.0.0.1:{self.port} ssl; return 200 $pid;")
        assert "127.0.0.1" in server
        paths = "".join(f"{kind}_temp_path tmp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        user = "user root;" if os.getuid() == 0 else ""
        settings = f"daemon off; {user} worker_processes 2; pid nginx.pid; events {{}}"
        configuration = self.folder / "nginx.conf"
        configuration.write_text(f"{settings} http {{ access_log off; {paths} {server} }}", encoding="utf-8")
        self.server = Server(
            [str(NGINX), "-p", str(self.folder), "-c", str(configuration), "-e", "stderr"],
            log=self.folder / "nginx.log",
            environment={**reader.variables, "OPENSSL_CONF": str(self.folder / "pkcs11.cnf")},
        )

    @contextmanager
    def running(self) -> Iterator["Website"]:
        try:
            self.server.start(is_ready=self._is_listening)
            yield self
        finally:
            # The master ends its workers, and then removes the file.
            self.server.send_signal(signal.SIGTERM)
            wait_for("nginx has ended", lambda: not Path(self.folder, "nginx.pid").exists())
            self.server.kill()

    def _is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def visit(self, version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> bytes:
        """Makes a full handshake that checks the certificate, and returns the pid of the worker."""
        context = ssl.create_default_context(cafile=self.folder / "web.pem")
        context.maximum_version = version
        plain = socket.create_connection(("127.0.0.1", self.port), timeout=60)
        with plain, context.wrap_socket(plain, server_hostname="shop.example") as link, link.makefile("rb") as stream:
            link.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return stream.read().split()[-1]
