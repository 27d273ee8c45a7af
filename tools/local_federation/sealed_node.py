"""One node without peers, for tests of its seals."""

import json
import re
import shutil
import urllib.parse
import urllib.request
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from local_federation.commands import Result
from local_federation.errors import RunError
from local_federation.federation import Federation
from local_federation.ports import HOST
from local_federation.programs import ROOT
from local_federation.server import Server
from local_federation.topology import on_free_ports
from local_federation.waiting import wait_for

NAME = "eu-north"
_ADDRESS_FIELDS = {"transit": ["address"], "kmip": ["endpoint"]}
_PLATFORM_VARIABLES = ("AWS_", "AZURE_", "GOOGLE_", "IDENTITY_", "IMDS_")


def write_seals(path: Path, seals: Mapping[str, Any]) -> None:
    """Writes a seals file. It refuses a key service that could use a default address, or any but a loopback one."""
    for name, seal in seals.items():
        for kind, fields in seal.items():
            if kind in ("pkcs11", "passphraseFile", "escrow"):
                continue
            for field in _ADDRESS_FIELDS.get(kind, ["endpoint", "credentialsEndpoint"]):
                scheme = "kmip://" if kind == "kmip" else ""
                if urllib.parse.urlsplit(scheme + fields.get(field, "")).hostname != HOST:
                    raise RunError(f"The seal {name} must name {HOST} in {field}. Tests reach no other address.")
    # A running node may read the file at any moment.
    draft = path.with_suffix(".new")
    draft.write_text(json.dumps({"seals": seals}), encoding="utf-8")
    draft.rename(path)


def prepare_lender(lender: Federation) -> None:
    """Gives a federation that never starts an authority, and the identity that `claviger local up` gives the node."""
    authority = str(lender.directory / "ca")
    identity = lender.directory / "nodes" / NAME / "identity"
    identity.parent.mkdir(parents=True)
    uri = f"spiffe://{lender.trust_domain}/region/{NAME}/node/{NAME}"
    hosts = ["--dns", "localhost", "--ip", HOST]
    lender.claviger("ca", "init", "--dir", authority, "--trust-domain", lender.trust_domain)
    lender.claviger("ca", "issue", "--ca", authority, "--uri", uri, *hosts, "--out", str(identity))


class SealedNode:
    """It borrows an identity from a federation of topology/three.yaml, and has ports and data of its own."""

    def __init__(self, lender: Federation, folder: Path) -> None:
        self.folder = folder
        self.data = folder / "data"
        self.passphrase = folder / "passphrase"
        self.passphrase.write_text("first words\n", encoding="utf-8")
        # Added to the environment of the next start.
        self.variables: dict[str, str] = {}
        self._lender = lender
        self._server: Server | None = None
        topology = on_free_ports(ROOT / "topology/three.yaml", lender.ports)
        (folder / "topology.yaml").write_text(topology, encoding="utf-8")
        self._metrics_port = re.findall(rf"name: {NAME}\b.*?metricsPort: (\d+)", topology, re.DOTALL)[0]

    def configure(self, **seals: Any) -> None:
        """Writes the seals file. A node that starts before the first call has no --seals."""
        write_seals(self.folder / "seals.yaml", seals)

    def start(self, *, programs: Path | None = None, sealed: bool = False) -> None:
        """Starts the node anew, and waits until it is open or, with `sealed`, says that it waits for a seal."""
        self.kill()
        # The store is left behind, so that only the secrets have to suit an older program.
        for part in ("store", "audit"):
            shutil.rmtree(self.data / part, ignore_errors=True)
        log = self.folder / "node.log"
        log.unlink(missing_ok=True)
        command = [str((programs or self._lender.programs.folder) / "clavigerd"), "--node", NAME]
        command += ["--topology", str(self.folder / "topology.yaml"), "--data", str(self.data)]
        command += ["--identity", str(self._lender.directory / "nodes" / NAME / "identity")]
        if self.passphrase.exists():
            command += ["--seal-passphrase-file", str(self.passphrase)]
        if (self.folder / "seals.yaml").exists():
            command += ["--seals", str(self.folder / "seals.yaml")]
        inherited = self._lender.programs.environment().items()
        environment = {name: value for name, value in inherited if not name.startswith(_PLATFORM_VARIABLES)}
        self._server = Server(command, log=log, environment=environment | self.variables)
        self._server.start(is_ready=lambda: self.metric("claviger_sealed") is not None)
        if not sealed:
            self.wait_until_open()

    def wait_until_open(self) -> None:
        wait_for("the node is open", lambda: b"node started" in (self.folder / "node.log").read_bytes())

    def kill(self) -> None:
        if self._server is not None:
            self._server.kill()

    def seal(self, *arguments: str, check: bool = True) -> Result:
        return self._lender.claviger("seal", *arguments, "--data", str(self.data), check=check)

    def problem(self, seal: str) -> str:
        """Returns why the seal failed when it was last asked, or an empty text."""
        return str(self.row(seal)["problem"] or "")

    def row(self, seal: str) -> Any:
        """Returns what `claviger seal list` says of the seal."""
        rows = json.loads(self.seal("list", "--output", "json").stdout)["seals"]
        return next(row for row in rows if row["name"] == seal)

    def metric(self, series: str) -> str | None:
        """Returns the value of a series, or None if there is none or the node does not answer."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(f"http://{HOST}:{self._metrics_port}/metrics", timeout=60) as answer:
                lines = answer.read().decode().splitlines()
        except OSError:
            return None
        return next((line.split()[-1] for line in lines if line.startswith(f"{series} ")), None)

    def up(self, seal: str) -> str | None:
        return self.metric(f'claviger_seal_up{{seal="{seal}"}}')
