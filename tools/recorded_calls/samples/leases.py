"""The samples of databases and leases. No program serves these databases, so they have no lease."""

import json

from recorded_calls.api import Fields
from recorded_calls.callers import TENANT, Caller
from recorded_calls.samples.sample import Names, Sample
from recorded_calls.scene import Scene

_ACTIONS = ["serveDatabase", "listLeases", "revokeLease", "manageMounts"]
_SERVER = {"engine": "DATABASE_ENGINE_POSTGRESQL", "server_marks": ["mark"]}
_ROLES = [{"name": "reader", "ttl_seconds": 60, "max_ttl_seconds": 600}]


def _tenant(scene: Scene) -> str:
    """These rights are in a policy of their own, because an earlier release refuses their words."""
    principals = [Caller.OWNER.principal, Caller.TENANT.principal]
    statement = {"id": "s", "effect": "allow", "principals": principals, "actions": _ACTIONS}
    scene.prepare("PutPolicy", placement=scene.home, name="leases", document=json.dumps({"statements": [statement]}))
    return f"{scene.placement}/{TENANT}"


def _of_database(*, flaw: Fields | None = None, **fields: object) -> Sample:
    """All calls share one database, because a tenant can have only a few."""

    def request(scene: Scene) -> Fields:
        name = f"{_tenant(scene)}/database/config/shop"
        scene.prepare("RegisterDatabase", name=name, **_SERVER)
        return {"name": name, **fields}

    return Sample(Names.PLACEMENT, request, flaw or {"name": "no name"})


def _of_scope(below: str = "") -> Sample:
    return Sample(Names.PLACEMENT, lambda s: {"scope": _tenant(s) + below}, {"scope": "no name"})


LEASES = {
    "RegisterDatabase": _of_database(roles=_ROLES, flaw={"engine": "DATABASE_ENGINE_UNSPECIFIED"}, **_SERVER),
    "GetDatabaseWork": _of_database(flaw={"wait_milliseconds": 99_999}),
    "ConfirmDatabaseWork": _of_database(),
    "ListDatabaseAccounts": _of_database(),
    "ListDatabases": _of_scope(),
    "RemoveDatabase": _of_database(),
    "ListLeases": _of_scope(),
    "RevokeLeases": _of_scope("/database"),
}
