"""A federation with custodians and backups, for the tests of restores."""

import json
import shutil
from pathlib import Path
from typing import Any

from disasters import insist

from local_federation import Federation, Result, wait_for
from local_federation.federation import TRUST_DOMAIN
from local_federation.waiting import PATIENCE_SECONDS

NODES = ["eu-west", "eu-central", "eu-north"]
CUSTODIANS = ["ann", "bob"]
EVERYTHING = ["use", "manage", "destroy", "read"]


class RestoreSite:
    """The operator may do everything with the keys of tenant acme, and the workload `app` may use them."""

    def __init__(self, federation: Federation) -> None:
        self.federation = federation
        self.folder = federation.folder
        self.ciphertexts: dict[str, bytes] = {}
        federation.allow(placement="eu", tenant="acme", actions=EVERYTHING)
        federation.allow(placement="eu", tenant="acme", actions=EVERYTHING, principal=self.issue("app"))
        members = []
        for name in CUSTODIANS:
            self.claviger(f"custodian keygen {name}.key")
            members.append(f"--custodian spiffe://{TRUST_DOMAIN}/operator/{name}={name}.key.pub")
        self.claviger(f"backup custodians eu --required 2 {' '.join(members)}")
        self.claviger("backup destination eu vault --jurisdiction EU")

    def claviger(self, line: str, *, stdin: bytes = b"", check: bool = True) -> Result:
        return self.federation.claviger(*line.split(), stdin=stdin, check=check)

    def json(self, line: str) -> Any:
        return self.federation.json(*line.split())

    def refusal(self, line: str, *, stdin: bytes = b"") -> str:
        """Returns what a command says that must fail."""
        result = self.claviger(line, stdin=stdin, check=False)
        assert result.code != 0, result.text
        return result.text + result.stderr

    def insist(self, line: str, *, stdin: bytes = b"") -> Result:
        """Repeats a command until it succeeds."""
        return insist(self.federation, *line.split(), stdin=stdin)

    def told(self, line: str, text: str, *, stdin: bytes = b"") -> None:
        """Waits until a command fails with the text. A short time limit may end it before a node has answered."""
        wait_for(f"`{line}` says {text!r}", lambda: text in self.refusal(line, stdin=stdin), steady=True)

    def issue(self, name: str) -> str:
        """Makes the identity of a workload in the folder of its name."""
        principal = f"spiffe://{TRUST_DOMAIN}/workload/{name}"
        self.claviger(f"ca issue --ca .local/ca --uri {principal} --out {name}")
        return principal

    def create(self, *keys: str) -> None:
        """Makes keys of tenant acme, each with a ciphertext."""
        for key in keys:
            self.claviger(f"key create eu/acme/{key}")
            self.seal(key)

    def seal(self, key: str, label: str | None = None) -> None:
        self.ciphertexts[label or key] = self.claviger(f"encrypt eu/acme/{key}", stdin=b"secret").stdout

    def expect_opens(self, label: str, options: str = "") -> None:
        assert self.insist(f"decrypt {options}", stdin=self.ciphertexts[label]).stdout == b"secret"

    def expect_refused(self, label: str, text: str, options: str = "") -> None:
        self.told(f"decrypt --timeout 1 {options}", text, stdin=self.ciphertexts[label])

    def destroy(self, key: str, version: str = "") -> None:
        self.claviger(f"key schedule-destroy eu/acme/{key} {version} --even-if-used")
        self.claviger(f"key destroy eu/acme/{key} --even-if-used")

    def back_up(self) -> str:
        """Returns the id of a new backup."""
        made = self.insist("backup create eu --to vault/backups --shares vault/shares --output json")
        return str(json.loads(made.stdout)["backup"])

    def manifest(self, backup: str) -> Any:
        return json.loads((self.folder / "vault/backups/eu/manifests" / backup).read_text().splitlines()[0])

    def export(self, last: str) -> str:
        """Exports the placement's records and each node's own. Returns the options that name the files.

        A write gets its records a moment after its reply, so this waits for one whose action or effect is `last`.
        """

        def is_exported() -> bool:
            (self.folder / "eu.jsonl").unlink(missing_ok=True)
            self.claviger("audit export eu --jurisdiction EU --file eu.jsonl")
            writes = [record for record in self.records() if record.get("change", {}).get("term")]
            return any(last in (record["action"], record["effect"].split(";")[0]) for record in writes)

        wait_for(f"the export has {last!r}", is_exported)
        for node in NODES:
            self.claviger(f"audit export --node {node} --jurisdiction EU --file {node}.jsonl")
        return " ".join(f"--audit {name}.jsonl" for name in ["eu", *NODES])

    def lose_everything(self) -> None:
        """Removes all disks, and sets the federation up anew."""
        self.federation.kill(*NODES)
        for node in NODES:
            shutil.rmtree(self.federation.directory / "nodes" / node / "data")
        self.claviger(f"local up --topology topology.yaml --timeout {PATIENCE_SECONDS}")

    def release(self, node: str = NODES[0]) -> str:
        """Has the custodians release their shares. Returns the command that restores by them."""
        for name in CUSTODIANS:
            (self.folder / f"{name}.{node}").unlink(missing_ok=True)
            self.insist(
                f"custodian release eu --shares vault/shares --key {name}.key --node {node} --out {name}.{node}"
            )
        shares = " ".join(f"--share {name}.{node}" for name in CUSTODIANS)
        return f"restore eu --from vault/backups --node {node} {shares}"

    def name_approvers(self) -> None:
        self.claviger("approval keygen dora.key")
        self.claviger(
            f"approval configure eu --required 1 --approver spiffe://{TRUST_DOMAIN}/operator/dora=dora.key.pub"
        )

    def approve(self) -> None:
        """Approves the one request that waits."""
        (request,) = self.json("approval list eu")
        self.claviger(f"approval approve eu {request['id']} --key dora.key --yes")

    def records(self, name: str = "eu.jsonl") -> list[dict[str, Any]]:
        return [json.loads(line) for line in (self.folder / name).read_text().splitlines()]

    def write_records(self, name: str, records: list[dict[str, Any]]) -> Path:
        file = self.folder / name
        file.write_text("".join(json.dumps(record) + "\n" for record in records))
        return file
