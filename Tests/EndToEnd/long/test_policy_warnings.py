"""Statements that select something else than their writers expect are stored, and get a warning."""

import json
import secrets

import pytest
from vault_logins import approle_method
from vault_site import Caller, principal

PLAINTEXT = {"plaintext": "YQ=="}


def warnings(vault: Caller, effect: str, who: str, actions: list[str], **selectors: dict[str, object]) -> str:
    """Stores one statement about the tenant with --strict, and returns its standard error without the notes."""
    kind, name = who.split("/")
    statement = {"id": "rule", "effect": effect, "principals": [principal(vault.tenant, name, kind)]}
    statement |= {field: {"tenant": vault.tenant, **selector} for field, selector in selectors.items()}
    file = vault.site.folder / f"policy-{secrets.token_hex(4)}.yaml"
    file.write_text(json.dumps({"statements": [{**statement, "actions": actions}]}), encoding="utf-8")
    said = vault.site.claviger(f"policy put eu {vault.tenant} {file} --strict").stderr
    return "\n".join(line for line in said.splitlines() if not line.startswith("note: "))


def test_a_name_for_a_mount_keeps_its_meaning_and_gets_a_warning(vault):
    assert "select one mount with 'mount'" in warnings(vault, "allow", "user/dev", ["use"], keys={"name": "sops-*"})
    for mount in ("sops", "sops-prod"):
        vault.post(f"sys/mounts/{mount}", {"type": "transit"}).ok()
    sealed = vault.post("sops-prod/encrypt/main", PLAINTEXT).data
    assert vault.user("dev").post("sops-prod/decrypt/main", sealed).data == PLAINTEXT
    assert "(now sops, sops-prod)" in vault.site.claviger(f"policy get eu {vault.tenant}").stderr


@pytest.mark.parametrize(
    ("keys", "warning"),
    [
        ({"mount": "sops"}, ""),
        ({"mount": "transit", "name": "sops-*"}, ""),
        ({"name": "orders-*"}, ""),
        ({"name": "kmip-*"}, ""),
        ({"mount": "Sops"}, "no transit mount"),
        ({"mount": "sops", "name": "sops-*"}, "not its name in Claviger"),
    ],
    ids=str,
)
def test_selectors_are_compared_with_the_mounts(vault, keys, warning):
    vault.post("sys/mounts/sops", {"type": "transit"}).ok()
    vault.post("transit/keys/orders-1").ok()
    said = warnings(vault, "allow", "user/dev", ["use"], keys=keys)
    assert warning in said and bool(said) == bool(warning)


def test_a_forbid_that_misses_a_principal_is_named_whichever_comes_first(vault):
    missed = f"and not {principal(vault.tenant, 'Web', 'role')}"
    assert warnings(vault, "forbid", "role/web", ["use"]) == ""
    assert missed in vault.put_login("approle", approle_method("Web")).stderr
    assert missed in warnings(vault, "forbid", "role/web", ["use"])
    assert "a user is not a role" in warnings(vault, "forbid", "user/Web", ["use"])
    assert warnings(vault, "forbid", "user/ann", ["use"]) == ""
    assert "user/Ann" in vault.site.claviger(f"credential create {vault.scope} Ann --vault").stderr
    assert warnings(vault, "forbid", "role/Web", ["use"]) == ""


def test_a_forbid_that_misses_a_key_or_a_secret_is_named(vault):
    vault.post("transit/keys/Orders").ok()
    vault.post("secret/data/HR/layoffs", {"data": {}}).ok()
    assert "transit/keys/Orders" in warnings(vault, "forbid", "role/*", ["use"], keys={"name": "orders"})
    assert warnings(vault, "forbid", "role/*", ["use"], keys={"mount": "transit", "name": "Orders"}) == ""
    assert "other capitals" in warnings(vault, "forbid", "role/*", ["secrets"], secrets={"path": "secret/hr/*"})
    assert warnings(vault, "forbid", "role/*", ["secrets"], secrets={"path": "secret/HR/*"}) == ""
