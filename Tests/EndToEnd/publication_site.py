"""The shop publishes keys of one tenant, and the bank subscribes to them."""

import json
import re
import selectors
import socket
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from disasters import insist
from partner_site import PartnerSite

from local_federation import Federation, Result, wait_for
from local_federation.ports import HOST

Row = dict[str, Any]
SECRET = b"forty-two crates"


def refusal(federation: Federation, line: str, *, stdin: bytes = b"") -> str:
    """Returns what a command says that a node or the command itself must refuse."""
    result = federation.claviger(*line.split(), stdin=stdin, check=False)
    assert result.code in (1, 2), f"{line}: {result.text}{result.stderr}"
    return result.stderr


class PublicationSite:
    """A key has the same last part on both sides. While this site exists, the shop's `eu` has an approver."""

    def __init__(self, partners: PartnerSite) -> None:
        self.partners = partners
        self.shop = partners.shop
        self.bank = partners.bank
        self.tenant = partners.new_tenant("publishKey", "subscribeKey", "exportKey")
        self._approver_key = f"{self.tenant}.key"
        self.shop.claviger("approval", "keygen", self._approver_key)
        approver = f"spiffe://{self.shop.trust_domain}/operator/dora={self._approver_key}.pub"
        self.owner(f"approval configure eu --required 1 --approver {approver}")

    def close(self) -> None:
        self.approved("approval configure eu --off")

    def key(self, name: str) -> str:
        return f"eu/{self.tenant}/{name}"

    def copy(self, name: str) -> str:
        return f"dr/{self.tenant}/{name}"

    def owner(self, line: str, *, stdin: bytes = b"") -> Result:
        return insist(self.shop, *line.split(), stdin=stdin)

    def subscriber(self, line: str, *, stdin: bytes = b"") -> Result:
        return insist(self.bank, *line.split(), stdin=stdin)

    def approve(self, line: str) -> str:
        """Signs the request that a command of the shop opens. Returns what the command has said."""
        said = refusal(self.shop, line)
        request = re.search(r"approval approve eu ([0-9a-f]{64})", said)
        assert request, f"{line}: {said}"
        self.shop.claviger("approval", "approve", "eu", request[1], "--key", self._approver_key, "--yes")
        return said

    def approved(self, line: str) -> Result:
        self.approve(line)
        return self.shop.claviger(*line.split())

    def create(self, name: str, options: str = "") -> None:
        self.shop.claviger("key", "create", self.key(name), "--exportable", *options.split())

    def publish(self, name: str, terms: str = "--action use --lease 1h") -> Result:
        return self.approved(f"publication create {self.key(name)} --partner bank {terms}")

    def subscribe(self, name: str) -> Result:
        return self.bank.claviger(
            "subscription", "create", self.copy(name), "--partner", "shop", "--from", self.key(name)
        )

    def share(self, name: str, terms: str = "--action use --lease 1h") -> bytes:
        """Makes a key with a live copy. Returns a ciphertext from the owner."""
        self.create(name)
        self.publish(name, terms)
        self.subscribe(name)
        self.await_subscription(name, lambda row: row["state"] == "live")
        return self.seal(name)

    def seal(self, name: str) -> bytes:
        return self.owner(f"encrypt {self.key(name)}", stdin=SECRET).stdout

    def opens(self, name: str, ciphertext: bytes) -> bool:
        return self.subscriber(f"decrypt {self.copy(name)}", stdin=ciphertext).stdout == SECRET

    def await_refusal(self, name: str, ciphertext: bytes, words: str) -> None:
        """Waits until every holder of the copy refuses the ciphertext with these words."""

        def refuses(endpoint: str) -> bool:
            arguments = ["decrypt", self.copy(name), "--endpoint", endpoint, "--only"]
            return words in self.bank.claviger(*arguments, stdin=ciphertext, check=False).stderr

        endpoints = self.bank.endpoints().values()
        wait_for(f"the copy {name} is refused with {words!r}", lambda: all(map(refuses, endpoints)))

    def publication(self, name: str) -> Row:
        rows: list[Row] = json.loads(self.owner(f"publication list {self.key(name)} --output json").stdout)
        return next(row for row in rows if row["key"] == self.key(name))

    def subscriptions(self) -> dict[str, Row]:
        rows = json.loads(self.subscriber(f"subscription list dr/{self.tenant} --output json").stdout)
        return {row["name"].rpartition("/")[2]: row for row in rows}

    def await_publication(self, name: str, condition: Callable[[Row], object]) -> Row:
        return _await_row(f"the publication of {name}", lambda: self.publication(name), condition)

    def await_subscription(self, name: str, condition: Callable[[Row], object]) -> Row:
        return _await_row(f"the subscription to {name}", lambda: self.subscriptions()[name], condition)


def _await_row(subject: str, read: Callable[[], Row], condition: Callable[[Row], object]) -> Row:
    seen: list[Row] = []

    def look() -> Row | None:
        seen[:] = [read()]
        return seen[0] if condition(seen[0]) else None

    try:
        return wait_for(f"{subject} is as expected", look)
    except Exception as error:
        error.add_note(f"The last row was {seen}")
        raise


class Link:
    """Carries the bank's pulls to the shop's nodes on ports of its own, so that a test can cut it."""

    def __init__(self, partners: PartnerSite) -> None:
        # While this is false, connections are closed as they come.
        self.is_up = True
        # While this is true, requests arrive and answers do not.
        self.loses_answers = False
        self._is_running = True
        self._selector = selectors.DefaultSelector()
        self._listeners: dict[socket.socket, int] = {}
        # For each end of a connection: the other end, and whether its bytes are answers.
        self._ends: dict[socket.socket, tuple[socket.socket, bool]] = {}
        text = partners.shop_file.read_text(encoding="utf-8")
        file = partners.bank.folder / "relayed.partner"
        file.write_text(re.sub(rf"{re.escape(HOST)}:(\d+)", self._listen, text), encoding="utf-8")
        partners.bank.claviger("partner", "add", "dr", "shop", str(file), "--operated-under", "EU")
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def close(self) -> None:
        self._is_running = False
        self._thread.join()
        for one in (*self._listeners, *self._ends):
            one.close()
        self._selector.close()

    def _listen(self, endpoint: re.Match[str]) -> str:
        listener = socket.create_server((HOST, 0))
        self._listeners[listener] = int(endpoint[1])
        self._selector.register(listener, selectors.EVENT_READ)
        return f"{HOST}:{listener.getsockname()[1]}"

    def _run(self) -> None:
        while self._is_running:
            for key, _ in self._selector.select(timeout=0.05):
                ready: Any = key.fileobj
                if ready in self._listeners:
                    self._accept(ready)
                elif ready in self._ends:
                    self._forward(ready)
            while self._ends and not self.is_up:
                self._drop(next(iter(self._ends)))

    def _accept(self, listener: socket.socket) -> None:
        caller, _ = listener.accept()
        with suppress(OSError):
            if self.is_up:
                node = socket.create_connection((HOST, self._listeners[listener]))
                self._ends |= {caller: (node, False), node: (caller, True)}
                for end in (caller, node):
                    self._selector.register(end, selectors.EVENT_READ)
                return
        caller.close()

    def _forward(self, source: socket.socket) -> None:
        target, is_answer = self._ends[source]
        with suppress(OSError):
            if self.is_up and (data := source.recv(65536)):
                if not (is_answer and self.loses_answers):
                    target.sendall(data)
                return
        self._drop(source)

    def _drop(self, end: socket.socket) -> None:
        for one in (end, self._ends[end][0]):
            self._selector.unregister(one)
            del self._ends[one]
            one.close()
