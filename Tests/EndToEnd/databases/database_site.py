"""A tenant whose database is served by claviger-database."""

import http.client
import json
import secrets
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any, Self

from database_servers import Database
from disasters import insist
from vault_site import Caller, VaultSite

from local_federation import Result, Server, wait_for
from local_federation.federation import OPERATOR, TRUST_DOMAIN
from local_federation.waiting import PATIENCE_SECONDS

# The length of `clv_`, the digest and `_`.
PREFIX_LENGTH = 21
SECRET = "secret/shop/db"


def role(name: str, member_of: str = "shop_reader", ttl: str = "1h", longest: str = "24h") -> dict[str, Any]:
    return {"name": name, "memberOf": [member_of], "ttl": ttl, "maxTTL": longest}


@dataclass(frozen=True)
class Account:
    lease: str
    user: str
    password: str

    @classmethod
    def of(cls, answer: Any) -> "Account":
        return cls(answer["lease_id"], answer["data"]["username"], answer["data"]["password"])

    @property
    def prefix(self) -> str:
        return self.user[:PREFIX_LENGTH]


class Program:
    """One claviger-database, with a metrics port."""

    def __init__(self, site: VaultSite, settings: dict[str, Any]) -> None:
        self.site = site
        self.port = site.federation.ports.reserve()
        self.file = site.folder / f"database-{self.port}.yaml"
        self.file.write_text(json.dumps({**settings, "metricsAddress": f"127.0.0.1:{self.port}"}), encoding="utf-8")
        self.command = ["claviger-database", "--config", str(self.file)]
        self.server = Server(self.command, log=self.file.with_suffix(".log"), environment=site.environment())

    def start(self) -> Self:
        self.server.start(is_ready=self.is_ready)
        return self

    def start_until(self, words: str) -> Self:
        """Starts a program that is not going to serve, and waits for these words in its log."""
        self.server.start(is_ready=lambda: words in self.log())
        return self

    def kill(self) -> None:
        self.server.kill()

    def run(self, *options: str, check: bool = True) -> Result:
        return self.site.federation.run(*self.command, *options, check=check)

    def log(self) -> str:
        return self.server.log.read_text(encoding="utf-8")

    def get(self, path: str) -> tuple[int, str]:
        """Returns the status and the body of the answer, or 0 while the port is closed."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_SECONDS)
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except ConnectionError:
            return 0, ""
        finally:
            connection.close()

    def is_ready(self) -> bool:
        return self.get("/readyz")[0] == 200

    def metric(self, series: str) -> float:
        lines = self.get("/metrics")[1].splitlines()
        [value] = [line.rpartition(" ")[2] for line in lines if line.startswith(f"claviger_database_{series} ")]
        return float(value)


class Shop:
    """A new tenant of `eu`. Its administrator and the operator may do everything with its leases."""

    def __init__(self, site: VaultSite, database: Database) -> None:
        self.site = site
        self.database = database
        self.caller: Caller = site.caller()
        self._cleanup = ExitStack()
        tenant = self.caller.tenant
        workload = f"spiffe://{TRUST_DOMAIN}/workload/{tenant}"
        identity = site.folder / f"identity-{tenant}"
        site.claviger(f"ca issue --ca .local/ca --uri {workload} --out {identity}")
        rights = [
            ([workload], ["serveDatabase"], "database/config/*"),
            ([workload], ["readSecret", "createSecret", "updateSecret"], f"{SECRET}*"),
            ([self.caller.principal, OPERATOR], ["createLease", "listLeases", "revokeLease"], "database/*"),
        ]
        site.put_policy(
            [
                {"effect": "allow", "principals": who, "actions": what, "secrets": {"tenant": tenant, "path": path}}
                for who, what, path in rights
            ]
        )
        password_file = identity / "admin-password"
        password_file.touch(mode=0o600)
        password_file.write_text(f"{database.admin_password}\n", encoding="utf-8")
        self.settings = {
            "tenant": self.caller.scope,
            "name": "shop",
            "endpoints": list(site.federation.endpoints().values()),
            "identity": str(identity),
            "server": {**database.settings(), "passwordFile": str(password_file)},
            "roles": [role("reader"), role("writer", "shop_writer")],
        }

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._cleanup.close()

    def program(self, **changes: Any) -> Program:
        """Returns a program that has not started. It is killed with the shop."""
        program = Program(self.site, {**self.settings, **changes})
        self._cleanup.callback(program.kill)
        return program

    def lease(self, name: str = "reader", caller: Caller | None = None) -> Account:
        return Account.of((caller or self.caller).get(f"database/creds/{name}").ok().body)

    def revoke(self, account: Account) -> None:
        self.caller.post("sys/leases/revoke", {"lease_id": account.lease}).ok()

    def works(self, account: Account) -> bool:
        return self.database.admits(account.user, account.password)

    def is_gone(self, account: Account) -> bool:
        """Whether the database has neither the account nor one of its sessions."""
        if account.user in self.database.accounts():
            return False
        return {account.user, "dropped"}.isdisjoint(self.database.users_with_sessions())

    def leases(self) -> dict[str, str]:
        """Returns the state of each lease, by its account."""
        listed = insist(self.site.federation, "lease", "list", self.caller.scope, "--output", "json")
        return {row["account"]: row["state"] for row in json.loads(listed.stdout)}

    def await_equality(self, prefix: str) -> set[str]:
        """Waits until all leases are active and the accounts are exactly theirs, and returns those."""
        wait_for(
            "the accounts are those of the leases",
            lambda: self.leases() == dict.fromkeys(self.database.accounts(prefix), "active"),
        )
        return self.database.accounts(prefix)

    def rotation(self, every: str, suffix: str = "") -> dict[str, Any]:
        """Creates two standing accounts, and returns their rotation."""
        accounts = [f"app_{secrets.token_hex(4)}{suffix}" for _ in range(2)]
        self.database.create_standing(*accounts)
        return {"secret": SECRET, "accounts": accounts, "every": every}

    def secret(self, suffix: str = "") -> tuple[int, dict[str, Any]]:
        """Returns the version and the fields of the rotated secret, or 0 while it cannot be read."""
        answer = self.caller.get(f"secret/data/shop/db{suffix}")
        return (answer.data["metadata"]["version"], answer.data["data"]) if answer.status == 200 else (0, {})

    def await_version(self, version: int) -> dict[str, Any]:
        wait_for(f"the secret has version {version}", lambda: self.secret()[0] >= version)
        return self.secret()[1]

    def accepts(self, login: dict[str, Any]) -> bool:
        return self.database.admits(login["username"], login["password"])
