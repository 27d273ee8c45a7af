"""Keeps the outcomes of an unfinished run, so that the next one goes on where it was."""

import json
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from pathlib import Path

from figures.definitions import Command
from figures.outcomes import Outcome


@dataclass(frozen=True)
class Journal:
    folder: Path
    # The commit and the hardware. Outcomes of another origin do not count.
    origin: str

    def recall(self, command: Command) -> Outcome | None:
        try:
            entry = json.loads(self._pending(command).read_text("utf-8"))
        except (FileNotFoundError, ValueError):
            # An interruption may have cut the file short.
            return None
        return Outcome(**entry["outcome"]) if entry["origin"] == self.origin else None

    def note(self, command: Command, outcome: Outcome) -> None:
        path = self._pending(command)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps({"origin": self.origin, "outcome": asdict(outcome)}, indent=2), "utf-8")

    def close(self, commands: Iterable[Command]) -> None:
        """The next run measures these anew. Their JSON stays for people to read."""
        for path in {self._pending(command) for command in commands}:
            path.replace(self.folder / path.name)

    def _pending(self, command: Command) -> Path:
        return self.folder / "pending" / f"{command.name}.json"
