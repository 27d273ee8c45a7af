"""One run of `claviger recover`, and its result."""

import json
import os
import subprocess
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from local_federation import Federation, RunError
from local_federation.waiting import PATIENCE_SECONDS

DONE, FAILED, WAITS = 0, 1, 3


@dataclass(frozen=True)
class Need:
    """It has no field for the sentence, so that the operator cannot read that."""

    kind: str
    placement: str = ""
    node: str = ""
    sources: tuple[str, ...] = ()


@dataclass(frozen=True)
class Outcome:
    code: int
    # The kinds of the steps that were taken.
    done: tuple[str, ...] = ()
    needs: tuple[Need, ...] = ()
    # The placement, the action and the key of each lost write.
    lost: tuple[tuple[str, str, str], ...] = ()
    # All that the command has said. It is for the journal alone.
    story: str = ""

    @classmethod
    def read(cls, code: int, stdout: bytes, stderr: str) -> "Outcome":
        if not stdout.strip() and code not in (DONE, WAITS):
            return cls(code, story=stderr)
        try:
            result: dict[str, Any] = json.loads(stdout)
            needs = [
                Need(need["kind"], need.get("placement") or "", need.get("node") or "", tuple(need["sources"]))
                for need in result["needs"]
            ]
            lost = [(it.get("placement") or "", it["action"], it.get("key") or "") for it in result["lost"]]
            lines = [f"{part}: {entry['text']}" for part in ("steps", "needs") for entry in result[part]]
            lines += [f"waits: {text}" for text in result["waits"]] + [f"lost: {' '.join(it)}" for it in lost]
            done = tuple(step["kind"] for step in result["done"])
        except (ValueError, KeyError) as error:
            if code < 0:
                return cls(code, story=stderr)
            raise RunError(f"`claviger recover` exited with {code}, and its JSON is wrong: {error!r}") from error
        if code == DONE and (needs or result["steps"] or result["waits"]):
            raise RunError(f"`claviger recover` exited with 0, although its plan is not empty: {lines}")
        return cls(code, done, tuple(needs), tuple(lost), stderr + "\n".join(lines))

    def of_kind(self, kind: str) -> list[Need]:
        return [need for need in self.needs if need.kind == kind]


class RecoveryRun:
    """The command runs in the background, so that something can happen to it."""

    def __init__(self, federation: Federation, arguments: Sequence[str]) -> None:
        self._stdout, self._stderr = (tempfile.TemporaryFile(dir=federation.folder) for _ in range(2))  # noqa: SIM115
        self._process = subprocess.Popen(
            ["claviger", "recover", *arguments, "--yes", "--output", "json"],
            cwd=federation.folder,
            env=federation.programs.environment(),
            stdin=subprocess.DEVNULL,
            stdout=self._stdout,
            stderr=self._stderr,
        )

    def await_progress(self, reports: int, seconds: float) -> bool:
        """Waits until it has written to standard error so often. Returns whether it still runs."""
        deadline = time.monotonic() + seconds
        sizes = {0}
        while len(sizes) <= reports and time.monotonic() < deadline and self._process.poll() is None:
            sizes.add(os.fstat(self._stderr.fileno()).st_size)
            time.sleep(0.02)
        return self._process.poll() is None

    def kill(self) -> None:
        self._process.kill()

    def outcome(self) -> Outcome:
        with self._stdout, self._stderr:
            try:
                code = self._process.wait(timeout=2 * PATIENCE_SECONDS)
            except subprocess.TimeoutExpired as error:
                raise RunError("`claviger recover` hangs beyond its own time limit.") from error
            finally:
                self._process.kill()
            self._stdout.seek(0)
            self._stderr.seek(0)
            return Outcome.read(code, self._stdout.read(), self._stderr.read().decode(errors="replace"))
