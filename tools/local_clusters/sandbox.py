"""A set of namespaces with a disk and a cgroup. Nothing in it outlives its owner."""

import ctypes
import json
import os
import socket
import subprocess
import sys
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path, PurePosixPath

from local_clusters.cgroups import Cgroup
from local_federation import Result, RunError
from local_federation.commands import COMMAND_SECONDS, run_command

NAMESPACES = ("--mount", "--net", "--uts", "--ipc", "--cgroup", "--pid")
_PRIVATE_FOLDERS = ("/etc", "/run", "/var/lib", "/var/log")
_INIT = Path(__file__).with_name("init.py")
_CLONE_NEWNET = 0x40000000

_libc = ctypes.CDLL(None, use_errno=True)


class Sandbox:
    """It has its own /etc, /run, /var/lib and /var/log, and sees the host's other files. Commands run in `disk`."""

    def __init__(self, name: str, *, disk: Path, cgroup: Cgroup, environment: Mapping[str, str]) -> None:
        self.name = name
        self.disk = disk
        self.environment = {**environment, "HOME": str(disk)}
        self._cgroup = cgroup
        self._unshare: subprocess.Popen[bytes] | None = None
        disk.mkdir()

    @property
    def is_running(self) -> bool:
        return self._unshare is not None

    @property
    def pid(self) -> int:
        """The id of its process 1 on the host."""
        parent = self._running().pid
        children = Path(f"/proc/{parent}/task/{parent}/children").read_text()
        if not children:
            raise RunError(f"{self.name} has ended by itself. See {self.disk}/init.log.")
        return int(children)

    def start(self) -> None:
        if self.is_running:
            raise RunError(f"{self.name} runs already. Stop it before you start it again.")
        self._cgroup.create()
        init = [sys.executable, "-I", str(_INIT), str(self.disk), self.name]
        log = self.disk / "init.log"
        with log.open("ab") as errors:
            # In a session of its own the sandbox misses the terminal's Ctrl-C, so its owner decides when it ends.
            self._unshare = subprocess.Popen(
                self._cgroup.joined(["unshare", *NAMESPACES, "--kill-child", "--mount-proc", *init]),
                bufsize=0,
                cwd=self.disk,
                env=self.environment,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                start_new_session=True,
            )
        assert self._unshare.stdout
        if not self._unshare.stdout.readline():
            raise RunError(f"The namespaces of {self.name} cannot be prepared:\n{log.read_text(errors='replace')}")

    def stop(self) -> None:
        """Kills all its processes at once. Nothing happens if it does not run."""
        if self._unshare is not None:
            # Leaving the block closes the input of process 1, and waits until every process is gone.
            with self._unshare:
                self._unshare = None
            self._cgroup.remove()

    def keep_running(self, name: str, command: Sequence[str]) -> None:
        """Starts a service that logs to /var/log/NAME.log. A service of that name is killed first."""
        orders = self._running().stdin
        assert orders
        orders.write(json.dumps([name, *command]).encode() + b"\n")

    def entered(self, *command: str) -> list[str]:
        """Returns a command that runs the given one inside."""
        return self._cgroup.joined(["nsenter", f"--target={self.pid}", *NAMESPACES, f"--wdns={self.disk}", *command])

    def run(self, *command: str, stdin: bytes = b"", check: bool = True, seconds: float = COMMAND_SECONDS) -> Result:
        entered = self.entered(*command)
        result = run_command(
            entered, folder=self.disk, environment=self.environment, stdin=stdin, check=False, seconds=seconds
        )
        if check and result.code != 0:
            typed = " ".join(command)
            raise RunError(f"`{typed}` exited with {result.code} on {self.name}:\n{result.text}{result.stderr}")
        return result

    def path(self, inside: str) -> Path:
        """Returns the path by which the owner reaches a file in one of the private folders, while the sandbox runs."""
        if not any(PurePosixPath(inside).is_relative_to(folder) for folder in _PRIVATE_FOLDERS):
            raise RunError(f"{inside} would be a file of the host. Use one of {', '.join(_PRIVATE_FOLDERS)}.")
        return Path(f"/proc/{self.pid}/root{inside}")

    def write(self, inside: str, text: str) -> None:
        file = self.path(inside)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")

    def configure_links(self, *lines: str) -> None:
        """Runs commands of `ip` in its network. A process id in them is one of the host."""
        command = ["nsenter", f"--target={self.pid}", "--net", "ip", "-batch", "-"]
        run_command(
            command, folder=self.disk, environment=self.environment, stdin="\n".join(lines).encode(), check=True
        )

    def connect(self, address: tuple[str, int], seconds: float) -> socket.socket:
        """Opens a TCP connection from its network to an IPv4 address, with this timeout."""
        # A thread can change its network by itself, and a socket stays in the one where it was made.
        with ThreadPoolExecutor(max_workers=1) as thread:
            connection = thread.submit(self._new_socket).result()
        connection.settimeout(seconds)
        try:
            connection.connect(address)
        except OSError:
            connection.close()
            raise
        return connection

    def _new_socket(self) -> socket.socket:
        with open(f"/proc/{self.pid}/ns/net", "rb") as namespace:
            if _libc.setns(namespace.fileno(), _CLONE_NEWNET) != 0:
                raise RunError(f"The network of {self.name} cannot be joined: {os.strerror(ctypes.get_errno())}.")
        return socket.socket()

    def _running(self) -> subprocess.Popen[bytes]:
        if self._unshare is None:
            raise RunError(f"{self.name} does not run. Start it first.")
        return self._unshare
