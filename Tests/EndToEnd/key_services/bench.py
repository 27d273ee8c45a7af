"""What the tests of seals by a key service share. Their fixtures are in `fixtures`."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from key_services import azure, google, real
from key_services.front import Reply
from local_federation import ROOT, wait_for
from local_federation.sealed_node import SealedNode

HELPERS = ROOT / "Tests/EndToEnd/key_services"
# The services that speak HTTP. The kind "kmip" has requests and errors of its own.
CLASSES = {"aws": real.AWS, "transit": real.Transit, "google": google.Google, "azure": azure.Azure}


def require(*programs: Path) -> None:
    for program in programs:
        if not program.exists():
            pytest.skip(f"SKIPPED: there is no {program.relative_to(ROOT)}; make deps-key-services")


def kinds(*names: str) -> Any:
    return pytest.mark.parametrize("service", names or list(CLASSES), indirect=True)


class Node(SealedNode):
    """A node whose only seal is `kms`. Whenever it ends, its log is searched for tokens and root keys."""

    service: Any

    def kill(self) -> None:
        super().kill()
        log = self.log()
        assert [secret for secret in self.service.secrets() if secret in log] == []

    def log(self) -> str:
        path = self.folder / "node.log"
        return path.read_text() if path.exists() else ""

    def start_and_settle(self) -> None:
        """Starts, and waits for the first rewrap. The next one is due in an hour."""
        self.start()
        wait_for("the node has rewrapped", lambda: self.metric('claviger_seal_rewrap_up{seal="kms"}') == "1")

    def keyrings(self) -> list[bytes]:
        return [(self.data / "secrets" / name).read_bytes() for name in ("keyring", "keyring.second")]

    def waits_because(self, *words: str) -> None:
        """Restarts the node, and checks that it stays sealed and names the cause everywhere."""
        self.start(sealed=True)
        wait_for("the seal has failed", lambda: self.up("kms") == "0")
        self._names_everywhere(words, self.problem("kms"))

    def still_waits_because(self, *words: str) -> None:
        """Checks the same without a restart, of a node that has a keyring and is sealed already."""
        assert self.seal("prove", check=False).code == 1
        # A retry that began before the cause changed may end after the command.
        problem = wait_for(f"the seal names '{words[0]}'", lambda: words[0] in (text := self.problem("kms")) and text)
        self._names_everywhere(words, problem)

    def _names_everywhere(self, words: tuple[str, ...], problem: str) -> None:
        assert [word for word in words if word not in problem] == [], problem
        assert (self.metric("claviger_sealed"), self.up("kms")) == ("1", "0")
        wait_for("the log has the cause", lambda: words[0] in self.log())


@contextmanager
def answering(service: Any, reply: Reply | bytes, when: Callable[[Any], Any] = lambda r: r.operation) -> Iterator[None]:
    former = service.intercept
    service.intercept = lambda request: reply if when(request) else None
    yield
    service.intercept = former
