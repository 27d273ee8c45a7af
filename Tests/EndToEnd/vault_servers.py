"""Development servers of OpenBao and of HashiCorp's Vault on loopback."""

import json
import secrets
import shutil
from pathlib import Path
from typing import Self

import pytest
from vault_site import BAO, Caller

from local_federation import ROOT, Server, wait_for

VAULT = Path(shutil.which("vault") or ROOT / ".build/vault/bin/vault")


class DevelopmentServer:
    """`root` calls the server with its root token."""

    def __init__(self, program: Path, neighbour: Caller, *, tls: bool = False) -> None:
        if not program.exists():
            pytest.skip(f"SKIPPED: there is no {program.name}; run make deps-vault-servers")
        site = neighbour.site
        self.folder = site.folder / f"{program.name}-{secrets.token_hex(4)}"
        self.folder.mkdir()
        address = f"127.0.0.1:{site.federation.ports.reserve()}"
        self.url = f"{'https' if tls else 'http'}://{address}"
        self.token = f"root-{secrets.token_hex(8)}"
        self.root = neighbour.with_token(self.token).at(self.url)
        self.audit = self.folder / "audit.log"
        (self.folder / "server.hcl").write_text(self.configuration())
        command = [str(program), "server", "-dev", "-dev-no-store-token", f"-dev-root-token-id={self.token}"]
        command += [f"-dev-listen-address={address}", "-config=server.hcl"]
        if tls:
            command += ["-dev-tls", f"-dev-tls-cert-dir={self.folder}"]
        self.server = Server(command, log=self.folder / "log", environment=site.environment(url=self.url))

    def configuration(self) -> str:
        return ""

    def __enter__(self) -> Self:
        try:
            self.server.start(is_ready=lambda: "Root Token" in self.server.log.read_text())
            wait_for("the mount secret/ serves", lambda: self.url.startswith("https") or self.serves("secret"))
        except BaseException:
            self.server.kill()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.server.kill()

    def serves(self, mount: str) -> bool:
        """A new mount of KV version 2 refuses requests for a moment."""
        return self.root.get(f"{mount}/config").status == 200


class OpenBao(DevelopmentServer):
    """It has an audit device, and namespaces."""

    def __init__(self, neighbour: Caller, *, tls: bool = False) -> None:
        super().__init__(BAO, neighbour, tls=tls)

    def configuration(self) -> str:
        return f'audit "file" "file" {{ options {{ file_path = "{self.audit}" }} }}\n'

    def operations(self, policy: str) -> set[str]:
        """Returns what the tokens with this policy have asked for, by the audit device."""
        records = [json.loads(line) for line in self.audit.read_text().splitlines()]
        return {each["request"]["operation"] for each in records if policy in each.get("auth", {}).get("policies", [])}


class HashiCorpVault(DevelopmentServer):
    """The community edition, which has no namespaces."""

    def __init__(self, neighbour: Caller) -> None:
        super().__init__(VAULT, neighbour)
