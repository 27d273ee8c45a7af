"""The process of `claviger console`."""

import http.client
import json
import os
import select
import subprocess
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any, Self
from urllib.parse import urlsplit

from local_console.disk_files import DiskFiles
from local_federation import Federation, RunError
from local_federation.waiting import PATIENCE_SECONDS


@dataclass(frozen=True)
class Reply:
    status: int
    # The names are in lower case.
    headers: dict[str, str]
    body: bytes


class Console:
    """Leaving its `with` block stops the console. With CONSOLE_FILES=disk, browsers get the files of this checkout."""

    def __init__(self, federation: Federation, *arguments: str) -> None:
        descriptor, _ = tempfile.mkstemp(prefix="console-", suffix=".log", dir=federation.folder)
        with open(descriptor, "wb") as log:
            self.process = subprocess.Popen(
                ["claviger", "console", *arguments],
                bufsize=0,
                cwd=federation.folder,
                env=federation.programs.environment(),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                start_new_session=True,
            )
        self._disk_files: DiskFiles | None = None
        try:
            self.authority = urlsplit(self._read_link()).netloc
        except BaseException:
            self.stop()
            raise
        if os.environ.get("CONSOLE_FILES") == "disk":
            self._disk_files = DiskFiles(self.authority)
        self.origin = f"http://{self._disk_files.authority if self._disk_files else self.authority}"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> int:
        """Ends the console as a service manager would, and returns its exit code."""
        if self._disk_files:
            self._disk_files.close()
        with self.process:
            self.process.terminate()
            try:
                return self.process.wait(timeout=PATIENCE_SECONDS)
            finally:
                self.process.kill()

    def new_code(self) -> str:
        """Presses Enter, and returns the code of the link that the console prints."""
        assert self.process.stdin
        self.process.stdin.write(b"\n")
        return urlsplit(self._read_link()).fragment.removeprefix("code=")

    @cached_property
    def token(self) -> str:
        """A login for calls without a browser."""
        reply = self.request("POST", "/api/login", body=json.dumps({"code": self.new_code()}).encode())
        return str(json.loads(reply.body)["result"]["token"])

    def call(self, route: str, **fields: object) -> Any:
        """Returns the whole answer of a route, which has `result` or `error`."""
        headers = {"Authorization": f"Bearer {self.token}"}
        reply = self.request("POST", f"/api/{route}", headers=headers, body=json.dumps(fields).encode())
        if reply.status != http.client.OK:
            raise RunError(f"The console answered {route} with {reply.status}: {reply.body.decode()}")
        return json.loads(reply.body)

    def request(self, method: str, path: str, *, headers: Mapping[str, str] = {}, body: bytes | None = None) -> Reply:
        connection = http.client.HTTPConnection(self.authority, timeout=PATIENCE_SECONDS)
        try:
            connection.request(method, path, body=body, headers=dict(headers))
            response = connection.getresponse()
            answered = {name.lower(): value for name, value in response.getheaders()}
            return Reply(response.status, answered, response.read())
        finally:
            connection.close()

    def _read_link(self) -> str:
        output = self.process.stdout
        assert output
        line = output.readline() if select.select([output], [], [], PATIENCE_SECONDS)[0] else b""
        if not line.startswith(b"http://127.0.0.1:"):
            raise RunError(f"`claviger console` printed {line!r} instead of a link. See console-*.log.")
        return str(line.decode().strip())
