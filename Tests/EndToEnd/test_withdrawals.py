"""A revocation in one placement holds at every API, and commands name what outlasts a change."""

import json

from aws_site import refused
from vault_logins import child_of, holder_of, is_valid
from vault_site import principal

from local_federation import wait_for


def test_a_placement_refuses_a_name_that_only_it_has_revoked(vault):
    site = vault.site
    ann, key = principal(vault.tenant, "ann"), f"{vault.scope}/orders"
    identity = site.folder / f"{vault.tenant}-ann"
    site.claviger(f"ca issue --ca .local/ca --uri {ann} --out {identity}")
    kms = site.client(site.user(vault.scope, "ann"))
    own_token = site.caller(vault.scope, "ann")
    vault.put_login("cert", {"type": "cert", "roles": [{"name": "web", "identities": [ann]}]})
    child = child_of(holder_of(vault, vault.login("cert", identity=identity)))
    site.claviger(f"key create {key}")
    encrypt = f"encrypt {key} --identity {identity}"
    site.claviger(encrypt, stdin=b"a")

    revoked = site.claviger(f"ca revoke --uri {ann} --placement eu --reason left --output json")
    assert json.loads(revoked.stdout)["changed"] and "every node" not in revoked.stderr
    assert "is revoked in placement eu" in site.claviger(encrypt, stdin=b"a", check=False).stderr
    assert not is_valid(own_token) and not is_valid(child)
    vault.login("cert", identity=identity).refused(400, "invalid certificate")
    refused("UnrecognizedClient", kms.list_keys)
    assert not site.json(f"policy explain {key} --principal {ann} --action encrypt")["allowed"]
    assert (ann, "left") in [(row["subject"], row["reason"]) for row in site.json("ca revoked --placement eu")]
    assert ann not in site.claviger("ca revoked").text + site.claviger("ca revoked --placement bank").text

    assert site.json(f"ca unrevoke --uri {ann} --placement eu")["changed"]
    wait_for("the tokens count again", lambda: is_valid(own_token) and is_valid(child))


def test_a_key_names_its_caches_until_it_is_enabled_again(shared_federation, tenant):
    federation, key = shared_federation, f"{tenant}/cached"
    federation.allow(placement="eu", tenant=tenant.partition("/")[2], actions=["manage", "read", "setCachePolicy"])
    federation.claviger("key", "create", key)
    federation.claviger("key", "cache", key, "--max-age", "5m")

    disabled = federation.claviger("key", "disable", key, "--output", "json")
    (caches,) = [row for row in json.loads(disabled.stdout)["mayStillServe"] if row["kind"] == "caches"]
    assert f"may go on sealing and opening until {caches['until']}" in disabled.stderr
    assert "may still serve:\n" in federation.claviger("key", "show", key).text
    federation.claviger("key", "enable", key)
    assert "mayStillServe" not in federation.json("key", "show", key)
