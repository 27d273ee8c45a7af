"""A tenant for tests that look at the keys of a KMIP client from both sides."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from kmip_messages import Client
from kmip_site import ALL_RIGHTS, KMIPCaller, KMIPSite


class Tenant:
    def __init__(self, site: KMIPSite, caller: KMIPCaller, client: Client) -> None:
        self.site = site
        self.caller = caller
        self.client = client
        self.scope = f"eu/{caller.tenant}"

    def key(self, identifier: str) -> str:
        """Returns the name of a key that the client has made."""
        return f"{self.scope}/kmip-{identifier.replace('-', '')}"

    def json(self, line: str) -> Any:
        return self.site.federation.json(*line.split())


@contextmanager
def new_tenant(site: KMIPSite, name: str = "") -> Iterator[Tenant]:
    """Yields a tenant in which a KMIP client and the operator may do everything."""
    caller = site.caller(tenant=name)
    site.federation.allow(placement="eu", tenant=caller.tenant, actions=[*ALL_RIGHTS, "exportKey"])
    with site.connect(caller) as connection:
        yield Tenant(site, caller, Client(connection))
