"""Gives a sample the names and keys for one call, as right or as wrong as the call's fault demands."""

import hashlib
from typing import Any

from local_federation import wait_for
from recorded_calls.callers import TENANT
from recorded_calls.faults import Fault, Subject
from recorded_calls.recorder import Call
from recorded_calls.site import Key, Site, State

_WRONG_PLACEMENTS = {Subject.MALFORMED_PLACEMENT: "E!", Subject.UNKNOWN_PLACEMENT: "zz"}
_WRONG_KEYS = {Subject.MALFORMED_KEY: "Bad Name", Subject.UNKNOWN_KEY: "missing"}


class Scene:
    """`home` is the placement that exists. `placement` is what the request says, which may be wrong."""

    def __init__(self, site: Site, fault: Fault, *, name: str, home: str) -> None:
        self.site = site
        self.fault = fault
        self.name = name
        self.home = home
        self.placement = _WRONG_PLACEMENTS.get(fault.subject, home)
        # The word comes from the call's name, so a new call in the script changes no other call.
        self.word = "n" + hashlib.sha256(name.encode()).hexdigest()[:10]

    def key(self, kind: str) -> Key:
        """Returns a key that the call uses and does not change."""
        if self.fault.subject is Subject.WRONG_PURPOSE:
            kind = "sign" if kind in ("aes", "mac", "export") else "mac"
        key = self.site.keys[self.home, kind, self.fault.state or State.ACTIVE]
        return Key(self._name(key.name.rpartition("/")[2]), key.output)

    def ciphertext(self) -> bytes:
        """A ciphertext names its placement and the ID of its key, so the faults of names go into its header."""
        ciphertext = self.site.keys[self.home, "aes", self.fault.state or State.ACTIVE].output
        before, _, rest = ciphertext.partition(self.home.encode())
        if self.fault.subject is Subject.UNKNOWN_KEY:
            rest = bytes(16) + rest[16:]
        if self.fault.subject is Subject.MALFORMED_KEY:
            rest = rest[:8]
        return before + self.placement.encode() + rest

    def new_name(self) -> str:
        """Returns a name for a key that the call creates."""
        key = _WRONG_KEYS[Subject.MALFORMED_KEY] if self.fault.subject is Subject.MALFORMED_KEY else self.word
        return f"{self.placement}/{TENANT}/{key}"

    def spare_key(self) -> str:
        """Returns a key that the call only looks at."""
        return self.key("aes").name if self.fault.state else self._name("spare")

    def own_key(self, state: State = State.ACTIVE, *, is_imported: bool = False) -> str:
        """Creates a key that the call may change. The fault's state takes precedence over `state`."""
        if self.fault.prevents_changes:
            return self.spare_key() if self.home == "eu" else self._name("spare")
        name = self.new_name()
        if is_imported:
            inbound = self.site.keys[self.home, "import", State.ACTIVE]
            wrapping = {"name": inbound.name}
            self.prepare("ImportKey", key={"name": name}, wrapping_key=wrapping, wrapped_material=inbound.output)
        else:
            self.prepare("CreateKey", name=name)
        self.site.change_state(f"state for {self.name}", name, self.fault.state or state, node=self.fault.node)
        return name

    def prepare(self, method: str, /, **fields: Any) -> Any:
        """Has the operator make a call that this one builds on. Returns its reply, or None if there is none."""
        if self.fault.prevents_changes:
            return None
        return self.site.recorder.play(f"setup for {self.name}", Call(method, fields, node=self.fault.node)).reply

    def renew_shares(self) -> None:
        """A receipt names the custodians only if its version was made at most a minute after their latest shares."""
        if self.home == "eu":
            self.prepare("BeginBackup", placement=self.home, **self.site.backup_places())

    def manifest(self) -> bytes:
        """Returns the manifest of the backup, with the placement of this call and a matching checksum."""
        body, code, _ = self.site.manifest.splitlines(keepends=True)
        lines = body.replace(b'"placement":"eu"', f'"placement":"{self.placement}"'.encode()) + code
        return lines + hashlib.sha256(lines).hexdigest().encode() + b"\n"

    def read_report(self, report: bytes, *, as_owner: bool) -> None:
        """Waits for a report and reads it, which frees its place: a node keeps only four unread reports."""
        recorder = self.site.recorder
        call = Call("ReadReport", {"placement": self.home, "id": report}, node=self.fault.node)
        if not as_owner:
            call.caller = self.fault.caller

        def is_finished() -> bool:
            recorder.send(call)
            return call.outcome != "quotaExceeded" and (call.reply is None or bool(call.reply.data))

        with recorder.uncounted():
            wait_for("the report is made", is_finished)

    def _name(self, sound: str) -> str:
        return f"{self.placement}/{TENANT}/{_WRONG_KEYS.get(self.fault.subject, sound)}"
