"""Runs claviger-kms-plugin."""

import json
import socket
from collections.abc import Mapping
from pathlib import Path

from local_federation.programs import Programs
from local_federation.server import Server


class Plugin:
    """A plugin whose configuration, socket and log are `stem` with the suffixes .yaml, .sock and .log."""

    def __init__(self, programs: Programs, *, stem: Path, configuration: Mapping[str, object]) -> None:
        self.socket = stem.with_suffix(".sock")
        file = stem.with_suffix(".yaml")
        file.write_text(json.dumps({"socket": str(self.socket), **configuration}), encoding="utf-8")
        self.server = Server(
            [str(programs.folder / "claviger-kms-plugin"), "--config", str(file)],
            log=stem.with_suffix(".log"),
            environment=programs.environment(),
        )

    def start(self) -> None:
        """Waits for the socket, which the plugin makes only after it has used the key."""
        self.server.start(is_ready=self.is_listening)

    def kill(self) -> None:
        self.server.kill()

    def is_listening(self) -> bool:
        # A killed plugin leaves its socket file behind, so only a connection tells.
        with socket.socket(socket.AF_UNIX) as probe:
            return probe.connect_ex(str(self.socket)) == 0
