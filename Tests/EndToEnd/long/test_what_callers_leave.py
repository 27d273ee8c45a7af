"""Notes name what a caller holds or has handed on, and what waits in wrapped answers, but only where there is some."""

from datetime import UTC, datetime

from vault_logins import approle_method, holder_of, is_valid, secret_id

from local_federation.federation import TRUST_DOMAIN

WRAPPED = "wrapped answers of the Vault API"


def notes(site, line):
    return "\n".join(row for row in site.claviger(line).stderr.splitlines() if row.startswith("note: "))


def issue(site, path):
    uri, folder = f"spiffe://{TRUST_DOMAIN}/{path}", path.rpartition("/")[2]
    site.claviger(f"ca issue --ca .local/ca --uri {uri} --out {folder}")
    return uri


def test_a_wrapped_answer_is_named_for_its_own_secret_and_key(vault):
    site, scope = vault.site, vault.scope
    for name in ("read", "other"):
        site.claviger(f"secret put {scope}/secret/{name} a=b")
        site.claviger(f"key create {scope}/{name}")
    wrap = {"X-Vault-Wrap-TTL": "10h"}
    vault.get("secret/data/read", headers=wrap).ok()
    data_key = vault.post("transit/datakey/plaintext/read", headers=wrap).ok().body["wrap_info"]

    assert WRAPPED not in notes(site, f"secret destroy {scope}/secret/other --all --yes")
    assert WRAPPED in notes(site, f"secret destroy {scope}/secret/read --all --yes")
    assert notes(site, f"key disable {scope}/other") == ""
    (row,) = site.json(f"key disable {scope}/read")["mayStillServe"]
    left = datetime.fromisoformat(row["until"]) - datetime.now(UTC)
    assert row["kind"] == "wrapped" and 9 * 3600 < left.total_seconds() <= 10 * 3600 + 1
    assert WRAPPED in notes(site, f"policy delete eu {vault.allow(['decrypt'])}")

    vault.post("auth/token/revoke-accessor", {"accessor": data_key["accessor"]}).ok()
    assert "mayStillServe" not in site.json(f"key show {scope}/read")


def test_secret_ids_and_their_tokens_are_named_until_their_role_is_gone(vault):
    site, scope = vault.site, vault.scope
    vault.put_login("approle", approle_method("web", "other"))
    maker, revoke = vault.user("eve", ["createSecretId"]), f"credential revoke {scope} "
    vault.user("idle")
    assert "secret IDs" not in notes(site, revoke + "idle")
    token = holder_of(vault, vault.login("approle", secret_id(maker)))

    for line in (f"ca revoke --uri {maker.principal} --placement eu", revoke + "eve"):
        said = notes(site, line)
        assert "secret IDs log in as their roles" in said and "tokens from logins with secret IDs" in said, line
    assert "earlier logins by approle" in vault.put_login("approle", approle_method("web", "other", ttl="5m")).stderr
    assert "note:" not in vault.put_login("second", approle_method("web")).stderr
    assert is_valid(token)
    assert "secret IDs" not in vault.put_login("approle", approle_method("other")).stderr
    assert not is_valid(token)


def test_a_revocation_names_what_this_caller_holds_and_has_made(own_vault_site):
    site = own_vault_site
    eve, idle, guard = (issue(site, f"workload/{name}") for name in ("eve", "idle", "guard"))
    rights = ["putPolicy", "manageCredentials"]
    site.put_policy([{"effect": "allow", "principals": [eve, guard], "actions": rights}])
    site.claviger("credential create eu/acme shop --identity eve")
    site.claviger(f"kmip bind eu till --tenant acme --principal {guard} --identity eve")
    site.claviger("custodian keygen eve.share")
    site.claviger("custodian keygen dora.share")
    custodians = f"--custodian {eve}=eve.share.pub --custodian {guard}=dora.share.pub"
    site.claviger(f"backup custodians eu --required 2 {custodians}")
    site.claviger("approval keygen eve.key")
    site.claviger(f"approval configure eu --required 1 --approver {eve}=eve.key.pub")

    phrases = ["still approves", "opens shares of backups", "any credentials", "any KMIP bindings"]
    said = notes(site, f"ca revoke --uri {idle} --placement eu")
    assert not any(phrase in said for phrase in phrases), said
    said = notes(site, f"ca revoke --uri {eve} --placement eu --identity guard")
    assert "still approves" not in said and "any credentials" in said and "listApprovals" in said
    for how in (f"--uri {eve} --placement eu", f"--uri {eve}", "--cert eve/cert.pem", f"--key sha256:{'0' * 64}"):
        said = notes(site, f"ca revoke {how}")
        assert [said.count(phrase) for phrase in phrases] == [1] * 4, said
        assert "claviger approval configure" in said and (eve in said) != how.startswith("--key")


def test_a_former_operator_is_named_where_policies_still_allow_something(own_vault_site):
    site = own_vault_site
    admin, bob = site.federation.operator, f"spiffe://{TRUST_DOMAIN}/operator/bob"
    alone = (site.folder / "topology.yaml").read_text()
    (site.folder / "alone.yaml").write_text(alone)
    (site.folder / "both.yaml").write_text(alone.replace(f"  - {admin}\n", f"  - {admin}\n  - {bob}\n"))

    def drop():
        assert "former operator" not in notes(site, "topology apply both.yaml")
        return notes(site, "topology apply alone.yaml")

    assert "in placement eu" not in drop()
    everyone = f"spiffe://{TRUST_DOMAIN}/operator/*"
    site.put_policy([{"effect": "allow", "principals": [everyone], "actions": ["use"]}], name="staff")
    site.claviger("key create eu/acme/orders")
    site.claviger(f"grant create eu/acme/orders --principal {bob} --action decrypt --until 2999-01-01")
    said = drop()
    assert "in placement eu, policies may still allow things" in said and "change staff," in said
    assert "grants to the former operator work until 2999" in said and f"ca revoke --uri {bob}" in said
