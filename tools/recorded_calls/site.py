"""Sets up what the calls are about: identities, policies, keys in every state, an approver and a backup."""

import json
import os
import signal
from dataclasses import dataclass
from enum import StrEnum
from functools import partial
from typing import Any

from local_federation import wait_for
from local_federation.federation import TRUST_DOMAIN
from recorded_calls.api import Fields
from recorded_calls.callers import PARTNER_DOMAIN, TENANT, Caller, policy
from recorded_calls.cryptography_of_callers import APPROVER, wrap
from recorded_calls.recorder import HOLDERS, LEADER, Call, Recorder

PLACEMENTS = ("eu", "ends", "safe")
CUSTODIANS = (Caller.ANN, Caller.BOB)
MESSAGE = b"recorded text"
CONTEXT = [{"name": "purpose", "value": "recording"}]
# No algorithm here has outputs of varying length, as ECDSA has.
KINDS: dict[str, Fields] = {
    "aes": {},
    "sign": {"algorithm": "ed25519"},
    "mac": {"algorithm": "hmac-sha256"},
    "rsa": {"algorithm": "rsa-2048", "purpose": "encrypt"},
    "agree": {"algorithm": "x25519"},
    "kem": {"algorithm": "ml-kem-768"},
    "import": {"algorithm": "rsa-2048", "purpose": "import"},
    "export": {"exportable": True},
}


class State(StrEnum):
    ACTIVE = "active"
    DISABLED = "disabled"
    DEACTIVATED = "deactivated"
    COMPROMISED = "compromised"
    SCHEDULED = "scheduled"


_STATE_CHANGES: dict[State, tuple[str, Fields]] = {
    State.DISABLED: ("DisableKey", {}),
    State.DEACTIVATED: ("DeactivateKey", {}),
    State.COMPROMISED: ("CompromiseKey", {}),
    State.SCHEDULED: ("ScheduleDestruction", {"even_if_used": True}),
}


@dataclass(frozen=True)
class Key:
    """`output` is what the key has protected while it was active, such as a ciphertext or a signature."""

    name: str
    output: bytes = b""


class Site:
    """Everything here is made once. Calls that change a key get a new key of their own."""

    def __init__(self, recorder: Recorder) -> None:
        self.recorder = recorder
        self.federation = recorder.federation
        self.keys: dict[tuple[str, str, State], Key] = {}
        self.groups: dict[str, int] = {}
        self.lineage = 0
        self.location = ""
        self.custodians: list[Fields] = []
        self.check_value = b""
        self.manifest = b""
        self.chunks: list[bytes] = []
        self.recipient = b""
        # By placement: wrapped material other than that of the import keys' `output`, for a second version.
        self.next_material: dict[str, bytes] = {}

    def set_up(self) -> None:
        with self.recorder.uncounted():
            self._issue_identities()
            self.trust_foreign_authority()
            self.await_leaders()
        self._require(
            "the federation", "PutPolicy", of_federation=True, name="all", document=policy(of_federation=True)
        )
        for placement in PLACEMENTS:
            self._require(placement, "PutPolicy", placement=placement, name="all", document=policy())
        for kind in KINDS:
            for state in State:
                self._make_key("eu", kind, state)
            self._make_key("safe", kind, State.ACTIVE)
        for placement in PLACEMENTS:
            self._require(placement, "CreateKey", name=f"{placement}/{TENANT}/spare")
        for placement in ("safe", "eu"):
            self.recipient = self._require(
                placement, "GetPublicKey", name=f"{placement}/{TENANT}/import-active"
            ).public_key
            self.next_material[placement] = wrap(bytes(range(64, 96)), public_key=self.recipient)
        self._require("safe", "SetApprovers", placement="safe", approvers=[APPROVER], threshold=1)
        self._back_up()
        self.anchor_audit_logs()

    def await_leaders(self) -> None:
        """Has one node lead all groups, and notes their numbers. Nodes would need half a minute to do that alone."""

        def description() -> Any:
            reply = self.recorder.send(Call("Describe", {})).reply
            if reply is None or len(reply.groups) <= len(PLACEMENTS):
                return None
            led_by_others = [group for group in reply.groups if group.leader != LEADER]
            for group in led_by_others:
                request = {"group": group.id, "target_node": LEADER}
                self.recorder.send(Call("TransferLeadership", request, node=group.leader or LEADER))
            return None if led_by_others else reply

        reply = wait_for(f"node {LEADER} leads all groups", description)
        self.groups = {group.placement: group.id for group in reply.groups}
        self.lineage = reply.lineage

    def anchor_audit_logs(self) -> None:
        """Has every holder sign a head now. Otherwise the list of heads would depend on the nodes' timers."""
        with self.recorder.uncounted():
            for placement in PLACEMENTS:
                for node in HOLDERS:
                    call = Call("AuditHeads", {"placement": placement, "fresh": True}, node=node)
                    wait_for(f"{node} has signed a head", partial(self.recorder.succeeds, call))

    def change_state(self, label: str, name: str, state: State, *, node: str = LEADER) -> None:
        if state in _STATE_CHANGES:
            method, fields = _STATE_CHANGES[state]
            self.recorder.require(label, Call(method, {"name": name, **fields}, node=node))

    def _require(self, label: str, method: str, /, **fields: Any) -> Any:
        return self.recorder.require(f"setup, {label}", Call(method, fields))

    def _issue_identities(self) -> None:
        claviger = self.federation.claviger
        claviger("ca", "init", "--dir", "us-ca", "--trust-domain", TRUST_DOMAIN, "--jurisdiction", "US")
        claviger("ca", "init", "--dir", "partner-ca", "--trust-domain", PARTNER_DOMAIN)
        authorities = {Caller.FOREIGNER: "us-ca", Caller.PARTNER_NODE: "partner-ca"}
        for caller in Caller:
            if caller is not Caller.OWNER:
                authority = authorities.get(caller, ".local/ca")
                claviger(
                    "ca", "issue", "--ca", authority, "--uri", caller.principal, "--out", f".local/identities/{caller}"
                )

    def trust_foreign_authority(self) -> None:
        """`claviger local up` and `claviger local start` give the nodes only the federation's own authority."""
        for node in self.recorder.running:
            folder = self.federation.directory / "nodes" / node
            self.federation.claviger("ca", "trust", "--identity", str(folder / "identity"), "--add", "us-ca/ca.pem")
            os.kill(int((folder / "pid").read_text(encoding="utf-8")), signal.SIGHUP)

        def is_trusted() -> bool:
            replies = [self.recorder.send(Call("CertificateStatus", {}, node=n)).reply for n in self.recorder.running]
            return all(reply and reply.authorities.count("BEGIN CERTIFICATE") == 2 for reply in replies)

        wait_for("all nodes trust the second authority", is_trusted)

    def _make_key(self, placement: str, kind: str, state: State) -> None:
        name = f"{placement}/{TENANT}/{kind}-{state}"
        self._require(name, "CreateKey", name=name, **KINDS[kind])
        self.keys[placement, kind, state] = Key(name, self._output(name, kind))
        self.change_state(f"setup, {name}", name, state)

    def _output(self, name: str, kind: str) -> Any:
        key = {"name": name}
        match kind:
            case "aes":
                return self._require(name, "Encrypt", key=name, plaintext=MESSAGE, context=CONTEXT).ciphertext
            case "sign":
                return self._require(name, "Sign", key=key, message=MESSAGE).output
            case "mac":
                return self._require(name, "GenerateMac", key=key, input=MESSAGE).output
            case "rsa":
                return self._require(name, "AsymmetricEncrypt", key=key, input=MESSAGE).output
            case "kem":
                return self._require(name, "Encapsulate", name=name).ciphertext
            case "agree":
                return self._require(name, "GetPublicKey", name=name).public_key
            case "import":
                return wrap(bytes(range(32, 64)), public_key=self._require(name, "GetPublicKey", name=name).public_key)
            case _:
                return b""

    def _back_up(self) -> None:
        """The command line makes this backup, because custodians release shares only from its layout of files."""
        claviger = self.federation.claviger
        with self.recorder.uncounted():
            options = []
            for custodian in CUSTODIANS:
                claviger("custodian", "keygen", f"{custodian}.key")
                options += ["--custodian", f"{custodian.principal}={custodian}.key.pub"]
            claviger("backup", "custodians", "eu", "--required", "2", *options)
            claviger("backup", "destination", "eu", "vault", "--jurisdiction", "EU")
            claviger("backup", "create", "eu", "--to", "vault/backups", "--shares", "vault/shares", *self.only_leader())
        folder = self.federation.folder / "vault/backups/eu"
        (manifest,) = (folder / "manifests").iterdir()
        self.manifest = manifest.read_bytes()
        names = json.loads(self.manifest.splitlines()[0])["chunks"]
        self.chunks = [(folder / "chunks" / name).read_bytes() for name in names]
        settings = self._require("eu", "DescribeBackups", placement="eu")
        self.custodians = [{"principal": one.principal, "public_key": one.public_key} for one in settings.custodians]
        self.location = settings.destinations[0].location.rstrip("/")
        self.check_value = settings.escrows[0].check_value

    def backup_places(self) -> Fields:
        return {"location": f"{self.location}/backups", "shares_location": f"{self.location}/shares"}

    def only_leader(self) -> list[str]:
        """Returns the options that send a command to the leader and to no other node."""
        return ["--endpoint", self.recorder.endpoints[LEADER], "--identity", ".local/identities/admin", "--only"]
