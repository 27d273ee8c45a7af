"""Draws requests for every method: most are sound, and the others are wrong in one of many ways."""

import json
import random
from collections import defaultdict
from collections.abc import Callable
from typing import Any

from grpc_calls import methods

Request = dict[str, Any]

STRANGER = "spiffe://claviger.local/workload/stranger"
YEAR_2999 = 32_472_144_000_000
# Calls change the keys of the tenant `acme`, and leave these alone.
KEYS: dict[str, Request] = {
    "eu/fixed/aes": {},
    "eu/fixed/other": {},
    "eu/slow/aes": {},
    "eu/fixed/sign": {"algorithm": "ed25519"},
    "eu/fixed/mac": {"algorithm": "hmac-sha256"},
    "eu/fixed/rsa": {"algorithm": "rsa-2048", "purpose": "encrypt"},
    "eu/fixed/agree": {"algorithm": "x25519"},
    "eu/fixed/kem": {"algorithm": "ml-kem-768"},
    "safe/fixed/import": {"algorithm": "rsa-2048", "purpose": "import"},
    "safe/fixed/export": {"exportable": True},
    "eu/acme/first": {},
    "safe/acme/first": {},
}


class Requests:
    """Remembers what answers have given out, so that later requests can use it."""

    def __init__(self, source: random.Random) -> None:
        self.random = source
        self.recipient = b""
        self.peer = b""
        self.approver: Request = {}
        self._changeable: list[str] = []
        self._outputs: dict[str, list[bytes]] = defaultdict(list)
        self._grants: list[Request] = []
        self._imported: list[str] = []
        self._scheduled: list[str] = []
        self._makers = self._uses() | self._keys() | self._lifecycle() | self._access() | self._aliases()
        self._makers |= self._transit()
        self._makers |= self._credentials() | self._mounts() | self._withdrawals()

    def make(self, method: str) -> Request | bytes:
        """A method that is new in the protocol gets empty requests until it has a line here."""
        if self._chance(0.03):
            return b"\x0a\x7f" + self.random.randbytes(8)
        request = self._makers.get(method, dict)()
        fields = methods()[method].request.DESCRIPTOR.fields_by_name
        if "consistency_token" in fields and self._chance(0.03):
            request["consistency_token"] = b"junk"
        if "expected_generation" in fields and self._chance(0.08):
            request["expected_generation"] = 77
        if "idempotency_key" in fields and self._chance(0.15):
            request["idempotency_key"] = self._pick(b"a", b"b", b"x" * 65, self.random.randbytes(8))
        return request

    def learn(self, method: str, request: Request, reply: Any) -> None:
        if method == "CreateKey" and "/acme/" in reply.key.name:
            self._changeable.append(reply.key.name)
        elif method == "ImportKey":
            self._imported.append(reply.key.name)
        elif method == "CreateGrant":
            self._grants.append({"key": request["key"], "id": reply.grants[0].id})
        elif method == "ScheduleDestruction":
            self._scheduled.append(request["name"])
        elif output := getattr(reply, "ciphertext", b"") or getattr(reply, "output", b""):
            self._outputs[method].append(output)

    def _chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def _pick(self, *choices: Any) -> Any:
        return self.random.choice(choices)

    def _mostly(self, sound: Any, *wrong: Any) -> Any:
        return self._pick(*wrong) if self._chance(0.2) else sound

    def _key(self, sound: str) -> Any:
        wrong = ["eu/acme/missing", "eu/acme/Bad Name", "", "mars/acme/a", "eu/fixed/sign"]
        return self._mostly(sound, *wrong, self._pick(*self._changeable[-8:]))

    def _aes(self) -> Any:
        names = ["eu/fixed/aes", "eu/fixed/other", "eu/fixed/alias", "eu/slow/aes", *self._changeable[-2:]]
        return self._key(self._pick(*names))

    def _changed(self) -> Any:
        return self._mostly(self._pick(*self._changeable[-6:]), "eu/acme/missing", "eu", "")

    def _placement(self) -> Any:
        return self._mostly(self._pick("eu", "eu", "safe"), "mars", "", "Bad Name")

    def _reference(self, sound: str) -> Request:
        return {"name": self._key(sound), "version": self._pick(0, 0, 0, 0, 0, 1, 9)}

    def _output(self, method: str) -> Any:
        known = self._pick(*self._outputs[method][-8:] or [b"none yet"])
        return self._mostly(known, b"", known[:-1] + bytes([known[-1] ^ 1]), known[:-1])

    def _several(self, make: Callable[[], Request]) -> Request:
        return {"items": [make() for _ in range(self._pick(0, 1, 2, 4, 6))]}

    def _encryption(self) -> Request:
        return {"key": self._aes(), "plaintext": self._mostly(b"text", b"", bytes(70_000))}

    def _decryption(self) -> Request:
        return {
            "ciphertext": self._output("Encrypt"),
            "key": self._pick("", "", "eu/fixed/aes", "eu/fixed/other"),
            "context": self._mostly([], [{"name": "a", "value": "b"}]),
        }

    def _creation(self) -> Request:
        name = f"{self._pick('eu', 'eu', 'safe')}/acme/k{self.random.getrandbits(32)}"
        return {
            "name": self._mostly(name, "eu/acme/first", "eu/acme/Bad Name", "mars/acme/a"),
            "algorithm": self._mostly("", "ed25519", "rot13"),
            "tags": self._tags(),
        }

    def _tags(self) -> Any:
        long = {f"tag{number}": "v" * 200 for number in range(8)}
        return self._mostly({"tier": "gold"}, {}, {"": "x"}, {"line": "a\nb"}, long)

    def _uses(self) -> dict[str, Callable[[], Request]]:
        def signed() -> Request:
            options = {"hash": self._pick("", "", "", "", "", "md5")}
            return {"key": self._reference("eu/fixed/sign"), "message": b"text", "options": options}

        def used(key: str, data: bytes, **more: Any) -> Request:
            return {"key": self._reference(key), "input": data, **more}

        return {
            "Encrypt": self._encryption,
            "Decrypt": self._decryption,
            "EncryptBatch": lambda: self._several(self._encryption),
            "DecryptBatch": lambda: self._several(self._decryption),
            "GetPublicKey": lambda: self._reference("eu/fixed/sign"),
            "ListPublicKeys": lambda: self._reference("eu/fixed/sign"),
            "Sign": signed,
            "Verify": lambda: {**signed(), "signature": self._output("Sign")},
            "GenerateMac": lambda: used("eu/fixed/mac", b"text"),
            "VerifyMac": lambda: {
                "key": self._reference("eu/fixed/mac"),
                "message": self._pick(b"text", b"other"),
                "mac": self._output("GenerateMac"),
            },
            "AsymmetricEncrypt": lambda: used("eu/fixed/rsa", b"text", hash=self._mostly("", "md5")),
            "AsymmetricDecrypt": lambda: used("eu/fixed/rsa", self._output("AsymmetricEncrypt")),
            "DeriveSharedSecret": lambda: used("eu/fixed/agree", self._mostly(self.peer, b"junk")),
            "Encapsulate": lambda: self._reference("eu/fixed/kem"),
            "Decapsulate": lambda: used("eu/fixed/kem", self._output("Encapsulate")),
            "GenerateDataKey": lambda: {"key": {"name": self._aes()}, "length": self._mostly(0, 3, 5000)},
            "GenerateDataKeyPair": lambda: {"key": {"name": self._aes()}, "algorithm": self._mostly("x25519", "", "x")},
            "GenerateRandom": lambda: {"scope": self._key(self._pick("eu", "eu/slow")), "length": self._mostly(8, 0)},
            "ReEncrypt": lambda: {"key": {"name": self._aes()}, "source": self._decryption()},
            "ExportKey": lambda: {
                "key": self._reference("safe/fixed/export"),
                "recipient": self._mostly(self.recipient, b"junk"),
            },
            "ImportKey": lambda: {
                "key": {**self._creation(), "name": f"safe/imported/k{self.random.getrandbits(32)}"},
                "wrapping_key": self._reference("safe/fixed/import"),
                "wrapped_material": self._output("ExportKey"),
            },
            "ImportKeyVersion": lambda: {
                "name": self._key(self._pick(*self._imported[-2:], "safe/acme/first")),
                "wrapping_key": self._reference("safe/fixed/import"),
                "wrapped_material": self._output("ExportKey"),
            },
        }

    def _keys(self) -> dict[str, Callable[[], Request]]:
        def owner() -> Request:
            return {"of_federation": True} if self._chance(0.2) else {"placement": self._placement()}

        def policy() -> Request:
            return {**owner(), "name": self._mostly(self._pick("one", "two"), "Bad Name", "")}

        def document() -> Any:
            statement = {"id": "s", "effect": "allow", "principals": [STRANGER], "actions": ["describeKey"]}
            lockout = {
                **statement,
                "effect": "forbid",
                "principals": ["spiffe://claviger.local/*"],
                "actions": ["admin"],
            }
            text = json.dumps({"statements": [statement]})
            return self._mostly(text, "", "a: [", json.dumps({"statements": [lockout]}), text + "\n" * 25_000)

        return {
            "CreateKey": self._creation,
            "CreateKeys": lambda: self._several(self._creation),
            "DescribeKey": lambda: {"name": self._aes(), "confirmed": self._chance(0.3)},
            "ListKeys": lambda: {"prefix": self._placement(), "page_size": 3, "page_token": self._mostly("", "junk")},
            "RotateKey": lambda: {"name": self._changed()},
            "DisableKey": lambda: {"name": self._changed()},
            "EnableKey": lambda: {"name": self._changed()},
            "SetKeyTags": lambda: {"name": self._changed(), "tags": self._tags()},
            "ChangeKeyTags": lambda: {"name": self._changed(), "set": self._tags()},
            "SetKeyDescription": lambda: {"name": self._changed(), "key_description": self._mostly("x", "x" * 8193)},
            "PutPolicy": lambda: {**policy(), "document": document()},
            "GetPolicy": policy,
            "DeletePolicy": policy,
            "ListPolicies": owner,
            "ExplainPolicy": lambda: {"key": self._aes(), "identity": STRANGER, "action": self._mostly("sign", "x")},
        }

    def _lifecycle(self) -> dict[str, Callable[[], Request]]:
        def state(name: str) -> Request:
            extra = self._mostly({}, {"days": 3}, {"days": 10}, {"version": 9}, {"reason": "r" * 200})
            return {"name": name, "even_if_used": self._chance(0.7), **extra}

        def scheduled() -> Any:
            return self._pick(*self._scheduled[-2:], self._changed())

        def rotation() -> Any:
            return self._mostly({"uses": 1 << 30}, {"inherited": True}, {"inherited": True, "uses": 1}, {"age_ms": 1})

        return {
            "DeactivateKey": lambda: state(self._changed()),
            "CompromiseKey": lambda: state(self._changed()),
            "ScheduleDestruction": lambda: state(self._changed()),
            "CancelDestruction": lambda: state(scheduled()),
            "DestroyKey": lambda: state(scheduled()),
            "GetReceipt": lambda: {"name": scheduled()},
            "GetKeyUsage": lambda: {"name": self._aes()},
            "SetKeyFloor": lambda: {
                "name": self._changed(),
                "version": self._mostly(1, 9),
                "dry_run": self._chance(0.3),
            },
            "SetAutoRotation": lambda: {"name": self._pick(self._changed(), "eu/acme"), "rotation": rotation()},
            "GetAutoRotation": lambda: {"name": self._pick(self._changed(), "eu/acme")},
            "SetCachePolicy": lambda: {
                "name": self._pick(self._changed(), "eu/acme"),
                "policy": {"max_age_ms": self._mostly(60_000, 5)},
            },
            "GetCachePolicy": lambda: {"name": self._pick(self._changed(), "eu/acme")},
            "DescribeEpochs": lambda: {"placement": self._placement()},
            "RequestTurnover": lambda: {"placement": self._placement(), "tenant_keys": self._chance(0.2)},
            "ConfigureTurnover": lambda: {
                "placement": self._placement(),
                "epoch_period_ms": self._mostly(86_400_000, -1),
            },
            "AttestWipe": lambda: {"placement": self._placement(), "node": "a", "incarnation": 1},
        }

    def _aliases(self) -> dict[str, Callable[[], Request]]:
        def name() -> Any:
            return self._mostly("eu/fixed/alias", "eu/fixed/aes", "eu/acme/alias", "eu", "mars/acme/a")

        return {
            "SetAlias": lambda: {"name": name(), "key": self._key(self._pick("eu/fixed/aes", "eu/fixed/other"))},
            "ListAliases": lambda: {"prefix": self._placement(), "key": self._mostly("", "eu/fixed/aes", "eu")},
            "RemoveAlias": lambda: {"name": name()},
        }

    def _transit(self) -> dict[str, Callable[[], Request]]:
        def key() -> Request:
            tenant = self._mostly("eu/fixed", "eu", "mars/acme")
            return {"name": {"tenant": tenant, "mount": self._mostly("transit", ""), "name": self._pick("aes", "New")}}

        return {"DescribeTransitKey": key, "ImportTransitKey": lambda: key() | {"algorithm": self._pick("", "x25519")}}

    def _credentials(self) -> dict[str, Callable[[], Request]]:
        def user() -> Request:
            return {"scope": self._mostly("eu/fixed", "eu", "mars/acme"), "user": self._mostly("shop", "no name")}

        def method() -> Request:
            return {"scope": self._mostly("eu/fixed", "eu", "mars/acme"), "name": self._mostly("apps", "no name")}

        def binding() -> Request:
            return {"placement": self._placement(), "name": self._mostly("array", "no name")}

        return {
            "CreateCredential": user,
            "ListCredentials": user,
            "RevokeCredentials": user,
            "PutLoginMethod": lambda: method() | {"document": self._mostly("{type: approle, roles: []}", "type: x")},
            "GetLoginMethod": method,
            "ListLoginMethods": lambda: {"scope": method()["scope"]},
            "RemoveLoginMethod": method,
            "SetLoginKeys": lambda: method() | {"jwks": b"{}"},
            "BindKmipCaller": lambda: binding() | {"tenant": "fixed", "principal": self._mostly("spiffe://d/a", "")},
            "ListKmipBindings": lambda: {"placement": self._placement()},
            "UnbindKmipCaller": binding,
        }

    def _withdrawals(self) -> dict[str, Callable[[], Request]]:
        def name() -> Request:
            return {"placement": self._placement(), "subject": self._mostly("spiffe://d/workload/gone", "gone")}

        return {
            "RevokeName": name,
            "UnrevokeName": name,
            "ListRevokedNames": lambda: {"placement": self._placement()},
            # Only an answer that names more than holders is recorded, and a public key is always among them.
            "DescribeReach": lambda: {
                "name": self._mostly("eu/fixed/sign", "eu/fixed/none", "mars/acme/a", "eu"),
                "change": self._mostly("CHANGE_KEY_IF_DISABLED", "CHANGE_UNSPECIFIED"),
            },
        }

    def _mounts(self) -> dict[str, Callable[[], Request]]:
        def scope() -> Request:
            return {"scope": self._mostly("eu/fixed", "eu", "mars/acme")}

        def mount() -> Request:
            return {**scope(), "path": self._mostly("shop", "sys", ""), "engine": self._mostly("kv", "pki")}

        return {"AddMount": mount, "ListMounts": scope}

    def _access(self) -> dict[str, Callable[[], Request]]:
        def grant() -> Request:
            actions = self._mostly(["encrypt"], [], ["putPolicy"], ["x"])
            return {"principal": STRANGER, "actions": actions, "expires": self._mostly(YEAR_2999, 0, 1 << 62)}

        def limit() -> Request:
            scope = self._mostly("tenant", "x", "key")
            bounds = {"scope": scope, "subject": "unused", "rate": self._mostly(5, 0), "burst": 5}
            return {"placement": self._placement(), "limit": bounds}

        return {
            "SetApprovers": lambda: {
                "placement": self._mostly("safe", "mars", ""),
                "approvers": [self.approver],
                "threshold": self._mostly(1, 0, 2),
            },
            "ListApprovals": lambda: {"placement": self._placement(), "id": self._mostly(b"", bytes(32))},
            "Vote": lambda: {"placement": self._placement(), "id": bytes(32), "signature": bytes(64)},
            "AdoptRule": lambda: {"placement": self._placement()},
            "CreateGrant": lambda: {"key": self._changed(), "grant": grant()},
            "ListGrants": lambda: {"key": self._changed()},
            "RevokeGrant": lambda: dict(self._pick(*self._grants[-2:], {"key": self._changed(), "id": "Bad Name"})),
            "SetLimit": limit,
            "RemoveLimit": limit,
            "ListLimits": lambda: {"placement": self._placement()},
        }
