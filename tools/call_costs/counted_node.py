"""Runs one node of a local federation under callgrind."""

import os
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from call_costs.profile import Cost, read_cost
from local_federation import Federation, RunError, Server

# It is no preferred leader, so its slowness under callgrind causes no election.
NODE = "eu-north"
_IDLE_SECONDS = 5


class CountedNode:
    def __init__(self, federation: Federation, server: Server) -> None:
        self._federation = federation
        self._server = server
        self._dumps = 0
        self._idle_per_second = Cost(0, 0)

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

    def measure_idleness(self) -> None:
        """Timers run whether or not calls come. Their share would grow with the slowness of the machine."""
        cost, seconds = self._count(lambda: time.sleep(_IDLE_SECONDS))
        self._idle_per_second = cost * (1 / seconds)

    def cost_of(self, work: Callable[[], None]) -> Cost:
        cost, seconds = self._count(work)
        return cost - self._idle_per_second * seconds

    @property
    def last_profile(self) -> Path:
        return self._federation.folder / f"profile.{self._dumps}"

    def _count(self, work: Callable[[], None]) -> tuple[Cost, float]:
        self._tell("zero")
        started = time.monotonic()
        work()
        seconds = time.monotonic() - started
        self._tell("dump")
        self._dumps += 1
        with self.last_profile.open(encoding="utf-8", errors="replace") as lines:
            return read_cost(lines), seconds

    def _tell(self, *command: str) -> None:
        # vgdb would otherwise interrupt a sleeping process with ptrace, which containers often forbid.
        self._federation.run("vgdb", f"--vgdb-prefix={self._federation.folder}/vgdb", "--max-invoke-ms=0", *command)
