"""The identities that make the calls, and their rights."""

import json
from enum import StrEnum

from local_federation.federation import OPERATOR, TRUST_DOMAIN

TENANT = "acme"
PARTNER_DOMAIN = "far.example"
_EVERYTHING = ["use", "manage", "admin", "read", "destroy", "exportKey"]


class Caller(StrEnum):
    """The value is the name of the identity's folder."""

    # The operator, whom policies also allow everything.
    OWNER = "admin"
    # No operator, but policies allow it everything.
    DELEGATE = "delegate"
    # It has the delegate's name, from an authority for a jurisdiction that no placement allows.
    FOREIGNER = "foreigner"
    # It may do everything with the tenant that the calls are about.
    TENANT = "tenant"
    # It may do everything with another tenant.
    NEIGHBOUR = "neighbour"
    # No policy names it.
    STRANGER = "stranger"
    # Policies forbid it everything.
    BANNED = "banned"
    # It has the delegate's rights, and a rate limit.
    LIMITED = "limited"
    # The two custodians of backups.
    ANN = "ann"
    BOB = "bob"
    # A node of another trust domain, which is a partner for a while.
    PARTNER_NODE = "partner-node"

    @property
    def principal(self) -> str:
        if self is Caller.OWNER:
            return OPERATOR
        if self is Caller.PARTNER_NODE:
            return f"spiffe://{PARTNER_DOMAIN}/region/far/node/far"
        name = Caller.DELEGATE if self is Caller.FOREIGNER else self
        return f"spiffe://{TRUST_DOMAIN}/workload/{name}"


def policy(*, of_federation: bool = False) -> str:
    """Returns the document that gives the callers their rights."""

    def statement(name: str, effect: str, *callers: Caller, **selectors: object) -> dict[str, object]:
        principals = [caller.principal for caller in callers]
        actions = ["admin", "read"] if of_federation else _EVERYTHING
        return {"id": name, "effect": effect, "principals": principals, "actions": actions, **selectors}

    statements = [
        statement("everything", "allow", Caller.OWNER, Caller.DELEGATE, Caller.LIMITED),
        statement("banned", "forbid", Caller.BANNED),
    ]
    if not of_federation:
        statements.append(statement("tenant", "allow", Caller.TENANT, keys={"tenant": TENANT}))
        statements.append(statement("neighbour", "allow", Caller.NEIGHBOUR, keys={"tenant": "other"}))
    return json.dumps({"statements": statements})
