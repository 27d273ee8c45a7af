"""A request that OpenBao and HashiCorp's Vault refuse must not succeed here, unless it is harmless.

Each case is a sound request with one fault. The servers' own descriptions of their paths say which fields there are, so
the fields that Claviger has no use for get faults too.
"""

import base64
import itertools
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

import pytest
from vault_logins import approle_method
from vault_servers import HashiCorpVault, OpenBao
from vault_site import Answer, Caller

TEXT = base64.b64encode(b"seven pears").decode()
MERGE_PATCH = {"Content-Type": "application/merge-patch+json"}

# By the type that the servers' descriptions give.
WRONG_VALUES: dict[str, list[Any]] = {
    "string": ["", "word!", "YQ", 1, True, None, ["a"]],
    "boolean": ["yes", 1.5, None, []],
    "integer": ["word", "1 ", -1, 0, 1.5, 99, 2**63, None, True],
    "duration": ["word", "1 day", "1w", "1d12h", "1.5", -1, True, []],
    "array": ["word", "1,,2", "1 2", [], [None], [[]], [-1], [{}], {"a": 1}],
    "object": ["word", 1, ["a"], {"a": {}}, {"a": None}, {"a": 1}, {"": "b"}, {"a": ""}, {"a": "\n"}],
}
BYTE_ORDER_MARK = b"\xef\xbb\xbf"
WRONG_BODIES = [b"{", b"[]", b"a=b", b'{"a": 1,}', BYTE_ORDER_MARK + b"{}"]
SIGNERS = ["ed25519", "ecdsa-p256", "rsa-2048"]
# Threads share it, which a generator does not allow.
NUMBERS = itertools.count()


def new_key(side: Caller, name: str) -> None:
    side.post(f"transit/keys/{name}").ok()
    side.post(f"transit/keys/{name}/rotate").ok()


def key_to_trim(side: Caller, name: str) -> None:
    new_key(side, name)
    side.post(f"transit/keys/{name}/config", {"min_decryption_version": 2, "min_encryption_version": 2}).ok()


def new_secret(side: Caller, name: str) -> None:
    side.post(f"secret/data/{name}", {"data": {"a": "b"}}).ok()


def new_mount(side: Caller, name: str) -> None:
    side.post(f"sys/mounts/{name}", {"type": "transit"}).ok()


def remove_mount(side: Caller, name: str) -> None:
    side.delete(f"sys/mounts/{name}")


def output(path: str, name: str, **fields: Any) -> Callable[[Caller], Any]:
    """Returns a function that asks a server for a value that only it can make."""
    return lambda side: side.post(path, fields).data[name]


def token(name: str) -> Callable[[Caller], Any]:
    return lambda side: side.post("auth/token/create", {"ttl": "1h", "policies": ["default"]}).auth[name]


@dataclass(frozen=True)
class Sound:
    """A request that all servers accept. `NAME` in the path stands for a fresh name, which `before` gets."""

    path: str
    fields: dict[str, Any] = field(default_factory=dict)
    method: str = "POST"
    before: Callable[[Caller, str], None] | None = None
    after: Callable[[Caller, str], None] | None = None
    # The fields that hold an object, with the names and types within it.
    nested: dict[str, dict[str, str]] = field(default_factory=dict)

    def __str__(self) -> str:
        return "-".join([self.method, self.path, *self.fields])

    @property
    def has_body(self) -> bool:
        return self.method not in ("GET", "LIST")


CIPHERTEXT = output("transit/encrypt/aes", "ciphertext", plaintext=TEXT)
TUNING = {"default_lease_ttl": "duration", "max_lease_ttl": "duration", "force_no_cache": "boolean"}
TUNING |= dict.fromkeys(["listing_visibility", "token_type", "plugin_version"], "string")
REQUESTS = [
    Sound("secret/data/NAME", {"data": {"a": "c"}}, before=new_secret, nested={"options": {"cas": "integer"}}),
    Sound("secret/data/NAME", {"data": {"a": "c"}}, "PATCH", new_secret, nested={"options": {"cas": "integer"}}),
    Sound("secret/data/kept", method="GET"),
    Sound("secret/subkeys/kept", method="GET"),
    Sound("secret/metadata/", method="LIST"),
    Sound("secret/metadata/NAME"),
    Sound("secret/metadata/NAME", method="PATCH", before=new_secret),
    *(Sound(f"secret/{verb}/doomed", {"versions": [1]}) for verb in ("delete", "undelete", "destroy")),
    Sound("spare/config"),
    Sound("transit/keys/NAME"),
    Sound("transit/keys/NAME", {"type": "hmac", "key_size": 32}),
    Sound("transit/keys/", method="LIST"),
    Sound("transit/keys/NAME/config", before=new_key),
    Sound("transit/keys/NAME/trim", {"min_available_version": 2}, before=key_to_trim),
    Sound("transit/keys/NAME/rotate", before=new_key),
    Sound("transit/encrypt/aes", {"plaintext": TEXT}),
    Sound("transit/encrypt/derived", {"plaintext": TEXT, "context": TEXT}),
    Sound("transit/encrypt/NAME", {"plaintext": TEXT}),
    Sound("transit/decrypt/aes", {"ciphertext": CIPHERTEXT}),
    Sound("transit/rewrap/aes", {"ciphertext": CIPHERTEXT}),
    Sound("transit/datakey/plaintext/aes"),
    *(Sound(f"transit/sign/{key}", {"input": TEXT}) for key in SIGNERS),
    *(
        Sound(
            f"transit/verify/{key}",
            {"input": TEXT, "signature": output(f"transit/sign/{key}", "signature", input=TEXT)},
        )
        for key in SIGNERS
    ),
    Sound("transit/verify/aes", {"input": TEXT, "hmac": output("transit/hmac/aes", "hmac", input=TEXT)}),
    Sound("transit/hmac/aes", {"input": TEXT}),
    Sound("transit/hash", {"input": TEXT}),
    Sound("transit/random"),
    Sound("auth/token/create", {"policies": ["default"]}),
    Sound("auth/token/lookup", {"token": token("client_token")}),
    Sound("auth/token/renew", {"token": token("client_token")}),
    Sound("auth/token/renew-accessor", {"accessor": token("accessor")}),
    Sound("auth/approle/role/web/secret-id"),
    Sound("sys/capabilities-self", {"paths": ["secret/data/kept"]}),
    Sound("sys/mounts/NAME", {"type": "transit"}, after=remove_mount, nested={"config": TUNING}),
    Sound("sys/mounts/tuned/tune"),
    Sound("sys/health", method="GET"),
]


@pytest.fixture(scope="module")
def sides(vault_site):
    """Claviger, OpenBao and HashiCorp's Vault, with the same mounts, keys and secrets."""
    ours = vault_site.caller()
    ours.put_login("approle", approle_method("web"))
    with OpenBao(ours) as openbao, HashiCorpVault(ours) as vault:
        for server in (openbao, vault):
            new_mount(server.root, "transit")
            server.root.post("sys/auth/approle", {"type": "approle"}).ok()
            server.root.post("auth/approle/role/web", {"bind_secret_id": True}).ok()
        callers = [ours, openbao.root, vault.root]
        for side in callers:
            side.post("sys/mounts/spare", {"type": "kv", "options": {"version": "2"}}).ok()
            new_mount(side, "tuned")
            side.post("transit/keys/aes").ok()
            side.post("transit/keys/derived", {"derived": True}).ok()
            for kind in SIGNERS:
                side.post(f"transit/keys/{kind}", {"type": kind}).ok()
            for name in ("kept", "doomed"):
                new_secret(side, name)
        yield callers


def described_fields(side: Caller, sound: Sound) -> dict[str, str]:
    """Returns the fields of a path with their types, but for those that are part of the path."""
    description = side.get(f"{sound.path.replace('NAME', 'any')}?help=1").ok().body["openapi"]
    fields = {}
    for title, schema in description["components"]["schemas"].items():
        fields |= schema.get("properties", {}) if title.endswith("Request") else {}
    for path in description["paths"].values():
        parameters = path.get("get", {}).get("parameters", [])
        fields |= {each["name"]: each["schema"] for each in parameters if each["in"] == "query"}
    fields.pop("list", None)
    return {name: "duration" if is_duration(name) else schema["type"] for name, schema in fields.items()}


def is_duration(name: str) -> bool:
    return name.endswith(("ttl", "period", "increment", "lease", "version_after"))


@dataclass(frozen=True)
class Fault:
    """What changes a sound request: the value of a field or of a header, the whole body, or the end of the path."""

    name: str = ""
    kind: str = ""
    value: Any = None
    # `batch_input`, `headers`, or the field that holds this one.
    within: str = ""
    body: bytes | None = None
    suffix: str = ""


def wrong_values(types: dict[str, str], within: str = "") -> list[Fault]:
    return [Fault(name, kind, value, within) for name, kind in sorted(types.items()) for value in WRONG_VALUES[kind]]


def faults(sound: Sound, types: dict[str, str]) -> Iterator[Fault]:
    yield from (Fault(suffix=suffix) for suffix in ("/", "/extra", "?list=word"))
    yield from wrong_values(types)
    if not sound.has_body:
        yield from wrong_values({"X-Vault-Wrap-TTL": "duration"}, "headers")
    elif not sound.fields:
        yield from (Fault(body=body) for body in WRONG_BODIES)
    for outer, inner in sound.nested.items():
        yield from wrong_values(inner, outer)
    if "batch_input" in types:
        of_item = {*sound.fields, "context", "nonce", "key_version", "associated_data"}
        yield from wrong_values({name: types[name] for name in of_item & types.keys()}, "batch_input")


def send(side: Caller, sound: Sound, fields: dict[str, Any], fault: Fault) -> Answer:
    name = f"n{next(NUMBERS)}"
    path = sound.path.replace("NAME", name) + fault.suffix
    headers = dict(MERGE_PATCH) if sound.method == "PATCH" else {}
    change = {fault.name: fault.value} if fault.name else {}
    if fault.within == "headers":
        headers[fault.name] = str(fault.value)
    elif fault.within == "batch_input":
        fields = {"batch_input": [fields | change]}
    elif fault.within:
        fields = fields | {fault.within: change}
    elif sound.has_body:
        fields = fields | change
    elif change:
        path += f"?{fault.name}={quote(str(fault.value))}"
    if sound.before:
        sound.before(side, name)
    answer = side.request(sound.method, path, (fault.body or fields) if sound.has_body else None, headers=headers)
    if sound.after:
        sound.after(side, name)
    return answer


def is_refused(answer: Answer) -> bool:
    """Most batches answer 200, with an error in the item."""
    if answer.status != 200:
        return answer.status >= 400
    return any(item.get("error") for item in (answer.body.get("data") or {}).get("batch_results", []))


def is_harmless(sound: Sound, fault: Fault) -> bool:
    """Whether the request has only one meaning, so that Claviger may do just that."""
    is_blank = fault.value in ("", None)
    return any(
        [
            fault.kind == "duration" and fault.value in ("1 day", "1w", "1d12h", "1.5"),
            fault.body == BYTE_ORDER_MARK + b"{}",
            fault.name == "custom_metadata" and fault.value in ({"a": ""}, {"a": 1}),
            fault.name == "key_size" and not fault.value,
            fault.name in ("padding_scheme", "plugin_version", "token_type") and is_blank,
            fault.name == "signature" and is_blank and "hmac" in sound.fields,
            # These have no effect on the request.
            fault.name in ("after", "limit") and sound.path.endswith("secret-id"),
            fault.name == "token_type" and fault.value is True and not sound.path.endswith("tune"),
            fault.name == "context" and fault.value is True and "hmac" in sound.fields,
            fault.suffix == "/" and sound.path == "sys/health",
        ]
    )


@pytest.mark.parametrize("sound", REQUESTS, ids=str)
def test_what_the_servers_refuse_does_not_succeed(sides, sound):
    fields = [
        {name: value(side) if callable(value) else value for name, value in sound.fields.items()} for side in sides
    ]
    for side, own in zip(sides, fields, strict=True):
        assert not is_refused(send(side, sound, own, Fault())), side.url
    theirs = list(zip(sides, fields, strict=True))[1:]
    known = {side: described_fields(side, sound) for side in sides[1:]}
    types = known[sides[1]] | known[sides[2]]

    def difference(fault: Fault) -> str:
        if is_harmless(sound, fault):
            return ""
        try:
            refusals = [side for side, own in theirs if is_refused(send(side, sound, own, fault))]
        except ConnectionError:
            # The handler of one of the servers has crashed, which is no verdict.
            return ""
        # A server ignores the fields that only the other one knows.
        judges = [side for side, _ in theirs if fault.name in known[side] or fault.name not in types]
        if not refusals or any(side not in refusals for side in judges):
            return ""
        answer = send(sides[0], sound, fields[0], fault)
        return "" if is_refused(answer) and answer.status < 500 else f"{fault}: {answer.status} {answer.content!r}"

    with ThreadPoolExecutor(4) as pool:
        differences = [found for found in pool.map(difference, faults(sound, types)) if found]
    assert not differences, "\n".join(differences)


def key_to_delete(side: Caller, name: str) -> None:
    new_key(side, name)
    side.post(f"transit/keys/{name}/config", {"deletion_allowed": True}).ok()


# Faults that no single wrong value of a field expresses.
ODD_REQUESTS = [
    *(Sound("transit/encrypt/aes", {"plaintext": text}) for text in ("====", "YQ=a", "YQ===", "YWJj=")),
    Sound("transit/encrypt/aes", {"batch_input": [{"plaintext": TEXT}], "context": {}}),
    Sound("transit/hmac/aes", {"input": TEXT, "hash_algorithm": "sha2-512", "algorithm": "word"}),
    Sound("transit/random/8", {"bytes": "word"}),
    Sound("transit/keys/NAME/", method="DELETE", before=key_to_delete),
    Sound("secret/data/NAME/", method="DELETE", before=new_secret),
    Sound("secret/data/NAME?version=word", method="DELETE", before=new_secret),
    Sound("secret/data/kept?version=1&version=2", method="GET"),
    Sound("sys/mounts/tuned/tune", {"token_type": "batch"}),
    Sound("sys/mounts/tuned/tune", {"user_lockout_config": {"lockout_threshold": "3"}}),
]


@pytest.mark.parametrize("odd", ODD_REQUESTS, ids=str)
def test_an_odd_request_is_refused_as_by_vault(sides, odd):
    ours, _, vault = sides
    assert is_refused(send(vault, odd, odd.fields, Fault()))
    send(ours, odd, odd.fields, Fault()).refused(400)


def test_a_request_for_help_does_nothing(sides):
    for side in sides:
        side.delete("secret/metadata/kept?help=1")
        side.get("secret/data/kept").ok()
