"""A federation with policies, credentials, approvers and backups, for the console's pages about them."""

import json
import re
from pathlib import Path

from console_sites import write_topology

from local_federation import Federation
from local_federation.federation import OPERATOR, TRUST_DOMAIN

EU = {"eu-west": "EU", "eu-central": "EU", "eu-north": "EU"}
PEOPLE = f"spiffe://{TRUST_DOMAIN}/operator"
SHOP = f"spiffe://{TRUST_DOMAIN}/tenant/acme/user/shop"
MARKUP = "<img src=x onerror=alert(1)><b>bold</b>"
RIGHT_TO_LEFT_OVERRIDE = "\u202e"

SHOP_POLICY = f"""\
# {MARKUP} {RIGHT_TO_LEFT_OVERRIDE}txet
statements:
  - id: till
    effect: allow
    principals: [{SHOP}]
    actions: [use, read]
    keys: {{tenant: acme}}
  - id: no-exports
    effect: forbid
    principals: [{SHOP}]
    actions: [decrypt]
    when: [{{key: purpose, equals: export}}]
"""
APPROLE = f"""\
type: approle
description: "{MARKUP}"
roles:
  - {{name: web, ttl: 1h}}
"""


def two_placements(folder: Path) -> Path:
    return write_topology(folder, EU, {"eu": "EU", "bank": "EU"})


def write(federation: Federation, name: str, text: str) -> str:
    (federation.folder / name).write_text(text, encoding="utf-8")
    return name


def name_approvers(federation: Federation, placement: str, *names: str) -> None:
    """Two of them must sign. The key of each is in NAME.key."""
    options = []
    for name in names:
        federation.claviger("approval", "keygen", f"{name}.key")
        options += ["--approver", f"{PEOPLE}/{name}={name}.key.pub"]
    federation.claviger("approval", "configure", placement, "--required", "2", *options)


def policy_put(federation: Federation, placement: str, name: str, tag: str) -> list[str]:
    """The arguments of a command that stores a policy about the tenant `rival`."""
    statement = {"id": "one", "effect": "allow", "principals": [OPERATOR], "actions": ["describeKey"]}
    document = json.dumps({"statements": [statement | {"keys": {"tenant": "rival", "tags": {"note": tag}}}]})
    return ["policy", "put", placement, name, write(federation, f"{name}.json", document)]


def open_request(federation: Federation, *command: str) -> str:
    """Runs a command that must wait for approval, and returns the ID of its request."""
    said = federation.claviger(*command, check=False).stderr
    (request,) = set(re.findall(r"approval approve \S+ ([0-9a-f]{64})", said))
    return str(request)


def issue_identity(federation: Federation, principal: str) -> str:
    folder = str(federation.folder / principal.rpartition("/")[2])
    federation.claviger("ca", "issue", "--ca", str(federation.directory / "ca"), "--uri", principal, "--out", folder)
    return folder


def govern(federation: Federation) -> Federation:
    """Policies of `eu` name the tenants `acme` and `rival`. Two of Ann, Bob and Cleo approve changes in `bank`."""
    federation.claviger("policy", "put", "eu", "shop", write(federation, "shop.yaml", SHOP_POLICY))
    federation.claviger(*policy_put(federation, "eu", "rival-readers", "plain"))
    name_approvers(federation, "bank", "ann", "bob", "cleo")
    return federation
