"""Runs one node of a local federation under callgrind."""

import os
import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from call_costs.profile import calls_of
from local_federation import Federation, RunError, Server

# It is no preferred leader, so its slowness under callgrind causes no election.
NODE = "eu-north"
# A call runs on these two threads. The others work by timers, so their share would grow with the slowness of the
# machine. Each is known by a function of a library, because a packaged program has no symbols of its own.
_THREADS = {"event-loop": "EVP_MAC_final", "audit": "sqlite3_bind_blob64"}


class CountedNode:
    def __init__(self, federation: Federation, server: Server) -> None:
        self._federation = federation
        self._server = server
        self._dumps = 0

    @classmethod
    @contextmanager
    def replacing_the_node(cls, federation: Federation, *, is_ready: Callable[[], bool]) -> Iterator["CountedNode"]:
        """Kills the node, and runs it again with the same arguments."""
        if shutil.which("valgrind") is None:
            raise RunError("valgrind is not on the PATH. Run `make bench-costs`, which installs it.")
        pid = int((federation.directory / "nodes" / NODE / "pid").read_text(encoding="utf-8"))
        arguments = [os.fsdecode(word) for word in Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")[:-1]]
        # Valgrind 3.19 gives up on the DWARF 5 that Swift writes. The copy keeps the names of the functions.
        program = str(federation.folder / "clavigerd")
        federation.run("objcopy", "--strip-debug", arguments[0], program)
        federation.kill(NODE)
        options = [
            "--tool=callgrind",
            "--instr-atstart=no",
            "--compress-strings=no",
            "--separate-threads=yes",
            "--fair-sched=yes",
            f"--callgrind-out-file={federation.folder}/profile",
            f"--vgdb-prefix={federation.folder}/vgdb",
        ]
        environment = federation.programs.environment()
        command = ["valgrind", *options, program, *arguments[1:]]
        server = Server(command, log=federation.folder / "node.log", environment=environment)
        try:
            server.start(is_ready=is_ready)
            node = cls(federation, server)
            node._tell("instrumentation", "on")
            yield node
        finally:
            server.kill()

    def profile(self, work: Callable[[], None]) -> dict[str, str]:
        """Returns callgrind's file for each thread that serves calls."""
        self._tell("zero")
        work()
        self._tell("dump")
        self._dumps += 1
        files = self._federation.folder.glob(f"profile.{self._dumps}-*")
        texts = [file.read_text(encoding="utf-8", errors="replace") for file in files]
        profiles = {}
        for thread, function in _THREADS.items():
            # Other threads call it too, but seldom.
            calls, profiles[thread] = max(((calls_of(function, text), text) for text in texts), default=(0, ""))
            if calls == 0:
                raise RunError(f"No thread has called {function}. Name another function in {__file__}.")
        return profiles

    def _tell(self, *command: str) -> None:
        # vgdb would otherwise interrupt a sleeping process with ptrace, which containers often forbid.
        self._federation.run("vgdb", f"--vgdb-prefix={self._federation.folder}/vgdb", "--max-invoke-ms=0", *command)
