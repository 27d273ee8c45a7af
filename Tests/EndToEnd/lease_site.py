"""Plays claviger-database through gRPC, for tests of the nodes' side that need no database."""

import secrets
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from typing import Any

from grpc_calls import Answer as CallAnswer
from grpc_calls import Connection
from vault_site import Answer, Caller

from local_federation.federation import OPERATOR

CREATE, RENEW, REMOVE = 1, 2, 3
POSTGRESQL, MARIADB = 1, 2
CREDS = "database/creds/shop"
PROTOS = ("database_service.proto", "lease_service.proto")


class Program:
    """Serves the database `orders` of the caller's tenant, with the operator's identity."""

    def __init__(self, caller: Caller, connection: Connection) -> None:
        self.caller = caller
        self.connection = connection
        self.name = f"{caller.scope}/database/config/orders"

    def call(self, method: str, **fields: Any) -> CallAnswer:
        return self.connection.call(method, secrets.token_hex(8), {"name": self.name, **fields})

    def reply(self, method: str, **fields: Any) -> Any:
        answer = self.call(method, **fields)
        assert answer.outcome == "ok", answer
        return answer.reply

    def register(self, engine: int = POSTGRESQL, names: Sequence[str] = ("shop",)) -> Any:
        roles = [{"name": name, "ttl_seconds": 3600, "max_ttl_seconds": 7200} for name in names]
        return self.reply("RegisterDatabase", engine=engine, roles=roles, server_marks=["mark"]).database

    def next_work(self) -> list[Any]:
        work = list(self.reply("GetDatabaseWork", wait_milliseconds=10_000).work)
        assert work
        return work

    def confirm(self, work: list[Any], *, failed: bool = False) -> None:
        results = [
            {"step": item.step, "lease_id": item.lease_id, "revision": item.revision, "failed": failed} for item in work
        ]
        self.reply("ConfirmDatabaseWork", results=results)

    def during(self, request: Callable[[], Any], *, failed: bool = False) -> tuple[Any, Any]:
        """Does the one step that the request waits for. Returns the request's result, and the step."""
        with ThreadPoolExecutor(1) as pool:
            result = pool.submit(request)
            (work,) = self.next_work()
            self.confirm([work], failed=failed)
            return result.result(), work

    def lease(self, caller: Caller | None = None, path: str = CREDS) -> Answer:
        answer: Answer = self.during(lambda: (caller or self.caller).get(path))[0]
        return answer.ok()


def allow_leases(caller: Caller) -> None:
    """Lets the caller do everything with the tenant's leases, and the operator too, who also serves its databases."""
    paths = {"tenant": caller.tenant, "path": "database/*"}
    caller.allow(["createLease", "listLeases", "revokeLease"], secrets=paths)
    caller.allow(["serveDatabase", "listLeases", "revokeLease"], to=OPERATOR, secrets=paths)


@contextmanager
def program_of(caller: Caller, node: str = "eu-west") -> Iterator[Program]:
    federation = caller.site.federation
    with closing(Connection(federation, node, federation.directory / "identities/admin", PROTOS)) as connection:
        yield Program(caller, connection)
