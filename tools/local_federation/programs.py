"""Finds the programs under test."""

import os
from dataclasses import dataclass
from pathlib import Path

from local_federation.errors import RunError

ROOT = Path(__file__).resolve().parents[2]


@dataclass(frozen=True)
class Programs:
    """The folder with claviger, clavigerd and claviger-kms-plugin."""

    folder: Path

    @classmethod
    def from_environment(cls) -> "Programs":
        folder = Path(os.environ.get("CLAVIGER_BIN") or ROOT / ".build/debug").resolve()
        names = ("claviger", "clavigerd", "claviger-kms-plugin")
        missing = [name for name in names if not os.access(folder / name, os.X_OK)]
        if missing:
            raise RunError(
                f"{folder} lacks {', '.join(missing)}. Run `make programs`, or set CLAVIGER_BIN to the folder "
                "that has the programs."
            )
        return cls(folder)

    def environment(self) -> dict[str, str]:
        """Returns an environment with these programs first on PATH.

        It lacks the variables that would lead a program to a proxy, or to the user's own federation, etcd or trace.
        """
        environment = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith(("CLAVIGER_", "ETCD_", "TRACEPARENT")) and not name.lower().endswith("_proxy")
        }
        environment["PATH"] = os.pathsep.join([str(self.folder), *os.get_exec_path()])
        return environment
