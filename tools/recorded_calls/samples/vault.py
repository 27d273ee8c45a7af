"""The samples of secrets, transit keys, mounts and login methods."""

import json

from recorded_calls.api import Fields
from recorded_calls.callers import TENANT, Caller
from recorded_calls.cryptography_of_callers import KEY_SET
from recorded_calls.samples.sample import DAY, Names, Sample
from recorded_calls.scene import Scene
from recorded_calls.site import State

_VALUE = b'{"password": "first"}'
_APP_ROLE = json.dumps({"type": "approle", "roles": [{"name": "web"}]})
_ISSUER = "https://id.example.org"
_JWT_ROLE = {"name": "web", "audiences": ["claviger"], "subjects": ["web"]}
_JWT = json.dumps({"type": "jwt", "issuer": _ISSUER, "discoveryURL": _ISSUER, "roles": [_JWT_ROLE]})


def _transit_key(scene: Scene) -> Fields:
    return {"name": {"tenant": f"{scene.placement}/{TENANT}", "mount": "transit", "name": scene.word}}


def _transit_import(scene: Scene) -> Fields:
    inbound = scene.site.keys[scene.home, "import", State.ACTIVE]
    return {
        **_transit_key(scene),
        "wrapping_key": inbound.name,
        "versions": [
            {"number": 1, "created": 1, "wrapped_material": inbound.output, "wrapped_hmac_key": inbound.output}
        ],
    }


def _tenant(scene: Scene) -> str:
    """The rights on secrets and mounts are in a policy of their own, because an earlier release refuses their words."""
    principals = [Caller.OWNER.principal, Caller.TENANT.principal]
    actions = ["secrets", "manageMounts", "scheduleSecret", "manageSecretRules"]
    statement = {"id": "s", "effect": "allow", "principals": principals, "actions": actions}
    scene.prepare("PutPolicy", placement=scene.home, name="secrets", document=json.dumps({"statements": [statement]}))
    return f"{scene.placement}/{TENANT}"


def _of_tenant(field: str, below: str = "", *, flaw: Fields | None = None, **fields: object) -> Sample:
    return Sample(Names.PLACEMENT, lambda s: {field: _tenant(s) + below, **fields}, flaw)


def _of_secret(*, flaw: Fields | None = None, is_destroyed: bool = False, **fields: object) -> Sample:
    """Returns the sample of a request about a secret that has one version."""

    def request(scene: Scene) -> Fields:
        if is_destroyed:
            scene.renew_shares()
        name = f"{_tenant(scene)}/secret/{scene.word}"
        scene.prepare("PutSecret", name=name, value=_VALUE)
        if is_destroyed:
            scene.prepare("ChangeSecretVersions", name=name, change="CHANGE_DESTROY", versions=[1])
        return {"name": name, **fields}

    return Sample(Names.PLACEMENT, request, flaw or {"name": "no name"})


def _scheduled_secret(scene: Scene) -> Fields:
    name = f"{_tenant(scene)}/secret/{scene.word}"
    scene.prepare("GenerateSecret", name=name, period=30 * DAY)
    return {"name": name}


def _stored_rule(scene: Scene) -> Fields:
    rule = {"scope": _tenant(scene), "name": scene.word}
    scene.prepare("PutSecretRule", **rule, length=8, alphabet="01")
    return rule


def _of_login_method(*, flaw: Fields | None = None, **fields: object) -> Sample:
    def request(scene: Scene) -> Fields:
        method = {"scope": f"{scene.placement}/{TENANT}", "name": scene.word}
        scene.prepare("PutLoginMethod", **method, document=_APP_ROLE)
        return {**method, **fields}

    return Sample(Names.PLACEMENT, request, flaw or {"name": "no name"})


def _login_keys(scene: Scene) -> Fields:
    method = {"scope": f"{scene.placement}/{TENANT}", "name": scene.word}
    stored = scene.prepare("PutLoginMethod", **method, document=_JWT)
    return {**method, "jwks": KEY_SET, "expected_generation": stored.method.generation if stored else 1}


VAULT = {
    "PutSecret": _of_secret(value=_VALUE, flaw={"value": b"junk"}),
    "GetSecret": _of_secret(),
    "DescribeSecret": _of_secret(),
    "ListSecrets": _of_tenant("folder", "/secret", page_size=2, flaw={"folder": "no name"}),
    "ChangeSecretVersions": _of_secret(change="CHANGE_DELETE", versions=[1]),
    "ConfigureSecret": _of_secret(settings={"max_versions": 5}, flaw={"settings": {"max_versions": 9999}}),
    "ImportSecret": _of_secret(expected_version=1, version={"number": 2}, value=_VALUE, flaw={"value": b"junk"}),
    "GetSecretDefaults": _of_tenant("mount", "/secret", flaw={"mount": "no name"}),
    "SetSecretDefaults": _of_tenant("mount", "/secret", settings={"max_versions": 10}, flaw={"mount": "no name"}),
    "ListSecretReceipts": _of_secret(is_destroyed=True),
    "SignSecretReceipt": _of_secret(is_destroyed=True, format="json", flaw={"format": "x"}),
    "GenerateSecret": _of_secret(rule="hex", flaw={"period": 1}),
    "ListSecretSchedules": _of_tenant("scope", page_size=2, flaw={"scope": "no name"}),
    "StopSecretSchedule": Sample(Names.PLACEMENT, _scheduled_secret, {"name": "no name"}),
    "PutSecretRule": _of_tenant("scope", name="pin", length=8, alphabet="0123456789", flaw={"length": 1}),
    "ListSecretRules": _of_tenant("scope", flaw={"scope": "no name"}),
    "RemoveSecretRule": Sample(Names.PLACEMENT, _stored_rule, {"name": "no name"}),
    "DescribeTransitKey": Sample(Names.PLACEMENT, _transit_key, {"name": {"mount": "sys"}}),
    "ImportTransitKey": Sample(Names.PLACEMENT, _transit_import, {"algorithm": "rot13"}),
    "ListTransitKeys": _of_tenant("tenant", mount="transit", flaw={"mount": "sys"}),
    "AddMount": Sample(
        Names.PLACEMENT, lambda s: {"scope": _tenant(s), "path": s.word, "engine": "kv"}, {"engine": "pki"}
    ),
    "ListMounts": _of_tenant("scope", flaw={"scope": "no name"}),
    "PutLoginMethod": _of_login_method(document=_APP_ROLE, flaw={"document": "a: ["}),
    "GetLoginMethod": _of_login_method(),
    "ListLoginMethods": _of_tenant("scope", flaw={"scope": "no name"}),
    "RemoveLoginMethod": _of_login_method(),
    "SetLoginKeys": Sample(Names.PLACEMENT, _login_keys, {"name": "no name"}),
}
