"""No value, token or secret ID reaches a disk, a log, an audit record, a metric or an error."""

import base64
import contextlib
import json
import secrets
import string
import time
from collections.abc import Iterator, Mapping

import jwt
import pytest
from aws_site import HOLDERS
from backup_site import Site as BackupSite
from backup_site import name_custodians
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from health_probes import probe
from vault_site import Caller, principal

from local_federation import wait_for

# The search looks for the end of a canary, since a token begins with a prefix that is no secret.
RANDOM_CHARACTERS = 24
BASE64_CHARACTERS = set(f"{string.ascii_letters}{string.digits}-_+/".encode())


def spellings(canary: str) -> Iterator[bytes]:
    """Yields the canary as text, as hex and as base64 at each offset, and the bytes that it may itself encode."""
    end = canary[-RANDOM_CHARACTERS:].encode()
    yield from (end, end.hex().encode(), end.hex().upper().encode())
    for offset in range(3):
        whole_groups = end[offset:][:21]
        yield from (base64.b64encode(whole_groups), base64.urlsafe_b64encode(whole_groups))
    if set(end) <= BASE64_CHARACTERS:
        yield from (base64.urlsafe_b64decode(end[offset:][:20]) for offset in range(4))
    digits = canary.replace("-", "")[-RANDOM_CHARACTERS:]
    if set(digits) <= set(string.hexdigits):
        yield bytes.fromhex(digits)


def hits(canaries: Mapping[str, str], places: Mapping[str, bytes]) -> list[tuple[str, str]]:
    return [
        (name, place)
        for name, canary in canaries.items()
        for place, content in places.items()
        if any(spelling in content for spelling in spellings(canary))
    ]


class Canaries(dict[str, str]):
    """What must stay secret, by a name for the report of a failure."""

    def new(self, name: str) -> str:
        return self.add(name, secrets.token_urlsafe(24))

    def add(self, name: str, text: str) -> str:
        assert name not in self and len(text) >= RANDOM_CHARACTERS
        self[name] = text
        return text


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def use_secrets(vault: Caller, canaries: Canaries, path: str) -> None:
    data = {canaries.new("field name"): canaries.new("value")}
    vault.post(f"secret/data/{path}", {"data": data}).ok()
    patch = {"data": {"more": canaries.new("patched value")}}
    vault.request("PATCH", f"secret/data/{path}", patch, headers={"Content-Type": "application/merge-patch+json"}).ok()
    for node in HOLDERS:
        assert vault.at(node).get(f"secret/data/{path}?version=1").data["data"] == data
    vault.get(f"secret/subkeys/{path}").ok()
    large = {"value": canaries.new("large value") * 10_000}
    vault.post("secret/data/large", {"data": large}).ok()
    assert vault.get("secret/data/large").data["data"] == large
    stdin = json.dumps({"value": canaries.new("value over gRPC")}).encode()
    vault.site.claviger(f"secret put {vault.scope}/secret/native --file -", stdin=stdin)
    assert vault.get("secret/data/native").data["data"] == json.loads(stdin)


def use_transit(vault: Caller, canaries: Canaries) -> None:
    plaintext = encoded(canaries.new("plaintext"))
    ciphertext = vault.post("transit/encrypt/orders", {"plaintext": plaintext}).data["ciphertext"]
    assert vault.post("transit/decrypt/orders", {"ciphertext": ciphertext}).data["plaintext"] == plaintext
    vault.post("transit/encrypt/orders", {"batch_input": [{"plaintext": encoded(canaries.new("batch item"))}]}).ok()
    vault.post("transit/hmac/orders", {"input": encoded(canaries.new("HMAC input"))}).ok()
    canaries.add("data key", vault.post("transit/datakey/plaintext/orders").data["plaintext"].rstrip("="))


def use_tokens(vault: Caller, canaries: Canaries, path: str) -> None:
    child = canaries.add("child token", vault.post("auth/token/create", {"ttl": "1h"}).auth["client_token"])
    for call in ("renew-self", "revoke-self"):
        vault.with_token(child).post(f"auth/token/{call}").ok()
    counted = canaries.add("counted token", vault.post("auth/token/create", {"num_uses": 2}).auth["client_token"])
    vault.with_token(None).get("auth/token/lookup-self", headers={"Authorization": f"Bearer {counted}"}).ok()
    wrapped = vault.get(f"secret/data/{path}", headers={"X-Vault-Wrap-TTL": "1h"}).ok()
    wrapping = canaries.add("wrapping token", wrapped.body["wrap_info"]["token"])
    assert canaries["value"] in vault.post("sys/wrapping/unwrap", {"token": wrapping}).data["data"].values()


def use_logins(vault: Caller, canaries: Canaries) -> None:
    vault.put_login("approle", {"type": "approle", "roles": [{"name": "web", "secretIDUses": 2}]})
    role_id = vault.get("auth/approle/role/web/role-id").data["role_id"]
    secret_id = canaries.add("secret ID", vault.post("auth/approle/role/web/secret-id").data["secret_id"])
    login = vault.login("approle", {"role_id": role_id, "secret_id": secret_id})
    vault.allow(["readSecret"], to=principal(vault.tenant, "web", "role"))
    vault.with_token(canaries.add("AppRole token", login.auth["client_token"])).get("secret/data/native").ok()

    key = ec.generate_private_key(ec.SECP256R1())
    public = key.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
    role = {"name": "web", "audiences": ["claviger"], "subjects": ["ann"]}
    vault.put_login("jwt", {"type": "jwt", "issuer": "https://id.example", "keys": [public.decode()], "roles": [role]})
    claims = {"iss": "https://id.example", "aud": "claviger", "sub": "ann", "exp": int(time.time()) + 3600}
    login = vault.login("jwt", {"role": "web", "jwt": canaries.add("JWT", jwt.encode(claims, key, "ES256"))})
    canaries.add("JWT's token", login.auth["client_token"])


def make_mistakes(vault: Caller, canaries: Canaries, path: str) -> bytes:
    """Returns the answers to requests that are refused, each of which has a canary in it."""
    new = canaries.new
    role_id = vault.get("auth/approle/role/web/role-id").data["role_id"]
    answers = [
        vault.post(f"secret/data/{path}", f'{{"data": {{"a": {new("broken JSON")}}}}}'.encode()),
        vault.post(f"secret/data/{path}", {"data": new("wrong type")}),
        vault.post(f"secret/data/{path}", {"data": {"a": new("lost cas")}, "options": {"cas": 99}}),
        vault.post("nowhere/data/a", {"data": {"a": new("unknown mount")}}),
        vault.user("stranger").post(f"secret/data/{path}", {"data": {"a": new("denied value")}}),
        vault.post("transit/encrypt/orders", {"plaintext": f"!{new('no base64')}"}),
        vault.post("transit/encrypt/orders", {"batch_input": [{"plaintext": f"!{new('no base64 in a batch')}"}]}),
        vault.post("transit/decrypt/orders", {"ciphertext": new("plaintext as ciphertext")}),
        vault.with_token(new("foreign token")).get(f"secret/data/{path}"),
        vault.with_token(canaries["child token"]).get(f"secret/data/{path}"),
        vault.post("auth/token/lookup-accessor", {"accessor": canaries["AppRole token"]}),
        vault.post("sys/wrapping/unwrap", {"token": canaries["wrapping token"]}),
        vault.login("approle", {"role_id": role_id, "secret_id": new("wrong secret ID")}),
        vault.login("approle", {"role_id": canaries["secret ID"], "secret_id": role_id}),
        vault.login("jwt", {"role": "web", "jwt": new("malformed JWT")}),
    ]
    assert [answer for answer in answers if answer.status not in (400, 403, 404)] == []
    return b"\n".join(answer.content for answer in answers)


def files(site) -> dict[str, bytes]:
    """Returns every file of the site: the nodes' disks and logs, the proxy's log and the backup."""
    contents = {}
    for file in site.folder.rglob("*"):
        # A running node removes files that it has compacted.
        with contextlib.suppress(FileNotFoundError):
            if file.is_file():
                contents[str(file.relative_to(site.folder))] = file.read_bytes()
    return contents


@pytest.mark.parametrize("before", [b"", b"x", b"xy"])
@pytest.mark.parametrize("encode", [bytes, base64.b64encode, base64.urlsafe_b64encode, base64.b16encode])
def test_the_search_finds_a_canary_in_an_encoded_text(encode, before):
    canaries = Canaries()
    canaries.new("absent")
    content = encode(before + canaries.new("present").encode() + b"z")
    assert hits(canaries, {"place": content}) == [("present", "place")]


@pytest.mark.parametrize("encode", [base64.urlsafe_b64encode, base64.b16encode])
def test_the_search_finds_the_random_bytes_of_a_token(encode):
    random = secrets.token_bytes(32)
    token = f"prefix.eu.{encode(random).decode().rstrip('=')}"
    assert hits({"token": token}, {"row": b"row" + random, "other": secrets.token_bytes(32)}) == [("token", "row")]


def test_no_canary_is_anywhere(own_vault_site):
    site = own_vault_site
    federation = site.federation
    name_custodians(federation)
    canaries = Canaries()
    # A path is no secret. The search must find it, which shows that it can read the stores and the audit logs.
    path = secrets.token_hex(16)
    with site.proxy() as url:
        vault = site.caller().at(url)
        canaries.add("administrator's token", vault.token)
        use_secrets(vault, canaries, path)
        use_transit(vault, canaries)
        use_tokens(vault, canaries, path)
        use_logins(vault, canaries)
        places = {"errors": make_mistakes(vault, canaries, path)}
    BackupSite(federation).back_up()
    places["audit records"] = site.claviger("audit search eu --format json").stdout
    for node in HOLDERS:
        places[f"metrics of {node}"] = probe(federation, node, "/metrics")[1].encode()
        assert b"vault" in places[f"metrics of {node}"].lower()
    # A restart moves the rows from the store's write-ahead log into its tables, so the files are read twice.
    places |= {f"{name} before the restart": content for name, content in files(site).items()}
    federation.kill(*HOLDERS)
    federation.start(*HOLDERS)
    wait_for("the secret is back", lambda: vault.at(HOLDERS[0]).get(f"secret/data/{path}").status == 200)
    site.claviger("local down")
    places |= files(site)

    assert hits(canaries, places) == []

    with_path = [place for _, place in hits({"path": path}, places)]
    assert "audit records" in with_path
    for node in HOLDERS:
        assert places[f".local/nodes/{node}/log"]
        for suffix in (".log before the restart", ".sst"):
            assert any(f"/{node}/data/" in place and place.endswith(suffix) for place in with_path), with_path
        assert any(f"/{node}/data/audit/" in place for place in with_path), with_path
