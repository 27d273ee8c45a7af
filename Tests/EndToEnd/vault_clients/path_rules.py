"""Turns Vault's rules for paths below `secret/` and `transit/` into the statements of a Claviger policy."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

CONFIGURE_KEY = ["tagKey", "setKeyFloor", "setRotation"]

# Each path has the actions for each capability. The group in a pattern is a secret's path or a key's name.
SECRET_RULES = {
    "secret/data/(.+)": {
        "read": ["readSecret"],
        "create": ["createSecret"],
        "update": ["updateSecret"],
        "patch": ["updateSecret"],
        "delete": ["deleteSecret"],
    },
    "secret/metadata/(.*)": {
        "read": ["describeSecret"],
        "list": ["listSecrets"],
        "create": ["configureSecret"],
        "update": ["configureSecret"],
        "patch": ["configureSecret"],
        "delete": ["destroySecret"],
    },
    "secret/subkeys/(.+)": {"read": ["readSecret"]},
    "secret/(?:un)?delete/(.+)": {"update": ["deleteSecret"]},
    "secret/destroy/(.+)": {"update": ["destroySecret"]},
}
KEY_RULES = {
    "transit/keys/?()": {"list": ["listKeys"]},
    "transit/keys/([^/]+)": {
        "read": ["describeKey", "getPublicKey"],
        "list": ["listKeys"],
        "create": ["createKey"],
        "update": ["createKey"],
        "delete": ["scheduleDestruction"],
    },
    "transit/keys/([^/]+)/rotate": {"update": ["rotateKey"]},
    "transit/keys/([^/]+)/config": {"update": CONFIGURE_KEY},
    "transit/keys/([^/]+)/trim": {"update": ["scheduleDestruction"]},
    "transit/encrypt/([^/]+)": {"create": ["createKey", "encrypt"], "update": ["encrypt"]},
    "transit/decrypt/([^/]+)": {"update": ["decrypt"]},
    "transit/rewrap/([^/]+)": {"update": ["reEncryptFrom", "reEncryptTo"]},
    "transit/datakey/plaintext/([^/]+)": {"update": ["generateDataKey"]},
    "transit/datakey/wrapped/([^/]+)": {"update": ["generateDataKeyWithoutPlaintext"]},
    "transit/hmac/([^/]+)(?:/.+)?": {"update": ["generateMac"]},
    "transit/sign/([^/]+)(?:/.+)?": {"update": ["sign"]},
    "transit/verify/([^/]+)(?:/.+)?": {"update": ["verify", "verifyMac"]},
}
# Every token may make children, and may read the settings of a mount in which it has any right.
FREE_PATHS = r"auth/token/(create|(lookup|renew|revoke)-self)|sys/capabilities-self|sys/mounts/[^/]+/tune"


def statements_for(rules: Mapping[str, Sequence[str]], *, tenant: str, principal: str) -> list[dict[str, Any]]:
    """Raises ValueError for a rule that no statement expresses."""
    statements = []
    for number, (path, capabilities) in enumerate(rules.items(), 1):
        if not re.fullmatch(FREE_PATHS, path):
            rights = _rights(path, capabilities, tenant)
            statements.append({"id": f"rule-{number}", "effect": "allow", "principals": [principal], **rights})
    return statements


def _rights(path: str, capabilities: Sequence[str], tenant: str) -> dict[str, Any]:
    for pattern, actions_by_capability in (SECRET_RULES | KEY_RULES).items():
        match = re.fullmatch(pattern, path)
        if match is None or not set(capabilities) <= set(actions_by_capability):
            continue
        actions = sorted({action for capability in capabilities for action in actions_by_capability[capability]})
        # Vault's rule for a list names the folder, and Claviger's names what is in it.
        name = match[1] if match[1] and not match[1].endswith("/") else f"{match[1]}*"
        if pattern in SECRET_RULES:
            return {"actions": actions, "secrets": {"tenant": tenant, "path": f"secret/{name}"}}
        return {"actions": actions, "keys": {"tenant": tenant, "name": name}}
    raise ValueError(f"no statement expresses {list(capabilities)} for {path}; add it to path_rules.py")
