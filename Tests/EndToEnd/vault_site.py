"""A federation with HTTP ports, and clients of its Vault API that know only loopback addresses."""

import http.client
import json
import os
import secrets
import ssl
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from email.message import Message
from functools import cached_property
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import hvac
import requests
from aws_site import HOLDERS, AWSSite

from local_federation import ROOT, Federation, Result
from local_federation.federation import OPERATOR, TRUST_DOMAIN
from local_federation.waiting import PATIENCE_SECONDS

ADMINISTRATOR = "admin"
ALL_RIGHTS = ["use", "manage", "read", "destroy", "secrets", "manageMounts", "createSecretId"]
BAO = ROOT / ".build/openbao/bin/bao"


def principal(tenant: str, name: str, kind: str = "user") -> str:
    return f"spiffe://{TRUST_DOMAIN}/tenant/{tenant}/{kind}/{name}"


@dataclass(frozen=True)
class Answer:
    status: int
    headers: Message
    content: bytes

    @cached_property
    def body(self) -> Any:
        return json.loads(self.content) if self.content else None

    @property
    def data(self) -> Any:
        return self.ok().body["data"]

    @property
    def auth(self) -> Any:
        return self.ok().body["auth"]

    def ok(self) -> "Answer":
        assert self.status in (200, 204), (self.status, self.content)
        return self

    def refused(self, status: int, text: str = "") -> str:
        """Returns the errors of an answer that must have this status, and this text among its errors."""
        assert self.status == status, (self.status, self.content)
        errors = "\n".join(self.body["errors"])
        assert text in errors, errors
        return errors


@dataclass(frozen=True)
class Caller:
    """Somebody in a tenant, with or without a token, who calls one address."""

    site: "VaultSite"
    placement: str
    tenant: str
    principal: str
    token: str | None
    url: str

    @property
    def scope(self) -> str:
        return f"{self.placement}/{self.tenant}"

    def at(self, node_or_url: str) -> "Caller":
        return replace(self, url=node_or_url if "://" in node_or_url else self.site.url(node_or_url))

    def with_token(self, token: str | None) -> "Caller":
        return replace(self, token=token)

    @cached_property
    def hvac(self) -> Any:
        # A proxy or an authority that the environment names must not take the place of ours.
        session = requests.Session()
        session.trust_env = False
        session.verify = self.site.authority
        return hvac.Client(url=self.url, token=self.token or "", session=session, timeout=PATIENCE_SECONDS)

    def request(
        self,
        method: str,
        path: str,
        body: Any = None,
        *,
        headers: Mapping[str, str] | None = None,
        identity: Path | None = None,
    ) -> Answer:
        """Sends `/v1/path` as it is. `identity` is a folder with the client's cert.pem and key.pem."""
        address = urlsplit(self.url)
        if address.scheme == "https":
            context = ssl.create_default_context(cafile=self.site.authority)
            if identity:
                context.load_cert_chain(identity / "cert.pem", identity / "key.pem")
            connection = http.client.HTTPSConnection(address.netloc, context=context, timeout=PATIENCE_SECONDS)
        else:
            connection = http.client.HTTPConnection(address.netloc, timeout=PATIENCE_SECONDS)
        content = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        token = {"X-Vault-Token": self.token} if self.token else {}
        try:
            connection.request(method, f"/v1/{path}", body=content, headers={**token, **(headers or {})})
            answer = connection.getresponse()
            return Answer(answer.status, answer.headers, answer.read())
        finally:
            connection.close()

    def get(self, path: str, **options: Any) -> Answer:
        return self.request("GET", path, **options)

    def post(self, path: str, body: Any = None, **options: Any) -> Answer:
        return self.request("POST", path, body, **options)

    def delete(self, path: str, **options: Any) -> Answer:
        return self.request("DELETE", path, **options)

    def login(self, method: str, body: Any = None, **options: Any) -> Answer:
        namespace = {"X-Vault-Namespace": self.scope}
        return self.with_token(None).post(f"auth/{method}/login", body, headers=namespace, **options)

    def user(self, name: str, actions: Sequence[str] = ()) -> "Caller":
        """Returns another user of this tenant, who has only these actions, on all its keys and secrets."""
        user = self.site.caller(self.scope, name).at(self.url)
        if actions:
            user.allow(actions)
        return user

    def allow(self, actions: Sequence[str], *, to: str | None = None, **selectors: Any) -> str:
        """Stores a further policy for this caller or for the principal `to`, and returns its name."""
        statement = {"effect": "allow", "principals": [to or self.principal], "actions": list(actions), **selectors}
        return self.site.put_policy([statement], placement=self.placement)

    def put_login(self, method: str, document: Any) -> Result:
        file = self.site.folder / f"login-{secrets.token_hex(4)}.yaml"
        file.write_text(document if isinstance(document, str) else json.dumps(document), encoding="utf-8")
        return self.site.claviger(f"login put {self.scope} {method} {file}")

    def variables(self) -> dict[str, str]:
        """Returns an environment in which `bao`, `vault` and their libraries act as this caller."""
        variables = self.site.environment()
        for prefix in ("VAULT", "BAO"):
            variables[f"{prefix}_ADDR"] = self.url
            variables[f"{prefix}_CACERT"] = self.site.authority
            if self.token:
                variables[f"{prefix}_TOKEN"] = self.token
        return variables


class VaultSite(AWSSite):
    """The operator and each tenant's user `admin` may do everything in `eu`. Other placements have no policy."""

    def __init__(self, federation: Federation) -> None:
        super().__init__(federation)
        administrators = [OPERATOR, principal("*", ADMINISTRATOR)]
        self.put_policy([{"effect": "allow", "principals": administrators, "actions": ALL_RIGHTS}], name="admins")

    def put_policy(self, statements: Sequence[Mapping[str, Any]], *, name: str = "", placement: str = "eu") -> str:
        """Stores the statements, which need no `id`, and returns the name of the policy."""
        name = name or f"policy-{secrets.token_hex(4)}"
        numbered = [{"id": f"statement-{number}", **statement} for number, statement in enumerate(statements, 1)]
        file = self.folder / f"{name}.yaml"
        file.write_text(json.dumps({"statements": numbered}), encoding="utf-8")
        self.claviger(f"policy put {placement} {name} {file}")
        return name

    def caller(self, scope: str = "", name: str = ADMINISTRATOR) -> Caller:
        """Makes a token without an end for a user of the tenant. By default that is a new tenant of `eu`."""
        placement, tenant = (scope or f"eu/tenant-{secrets.token_hex(4)}").split("/")
        made = self.json(f"credential create {placement}/{tenant} {name} --vault")
        return Caller(self, placement, tenant, principal(tenant, name), made["token"], self.url(HOLDERS[0]))

    def environment(self, user: Any = None, url: str | None = None) -> dict[str, str]:
        """Returns variables with which no client reads the user's own settings or calls another address."""
        inherited = super().environment(user, url)
        foreign = ("VAULT_", "BAO_", "SOPS_", "ANSIBLE_", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE")
        variables = {name: value for name, value in inherited.items() if not name.startswith(foreign)}
        folders = [self.federation.programs.folder, Path(sys.executable).parent]
        # `make test` installs no clients, so its tests must not find those that happen to be there.
        if any(folder in os.environ.get("PYTEST_CURRENT_TEST", "") for folder in ("/vault_clients/", "/databases/")):
            folders += [BAO.parent, ROOT / ".build/vault-python/bin", ROOT / ".build/vault-programs/bin"]
        variables["PATH"] = os.pathsep.join([*map(str, folders), variables["PATH"]])
        variables["VAULT_ADDR"] = variables["BAO_ADDR"] = url or self.url()
        return variables
