"""Tokens and logins without a quorum, after restores and recoveries, and under approvers."""

import hashlib
import json
from contextlib import suppress

from audit_searches import records
from aws_site import HOLDERS
from disasters import lose
from guarded_site import GuardedSite
from restore_site import RestoreSite
from vault_logins import (
    Signer,
    approle_method,
    at_once,
    child_of,
    holder_of,
    is_valid,
    issuer_server,
    jwt_method,
    secret_id,
)

from local_federation import wait_for
from local_federation.federation import TRUST_DOMAIN


def await_service(caller):
    wait_for("the holder serves", lambda: caller.get("auth/token/lookup-self").status == 200)


def test_tokens_outlast_the_quorum_and_refused_logins_are_summed_up(own_vault_site):
    site = own_vault_site
    vault = site.caller("eu/acme")
    vault.put_login("approle", approle_method())
    body = secret_id(vault)
    token = holder_of(vault, vault.login("approle", body))
    counted = child_of(vault, num_uses=5)
    wrapping = vault.post("sys/wrapping/wrap", {"k": "canary-value"}, headers={"X-Vault-Wrap-TTL": "1h"}).body
    wrong = body | {"secret_id": "canary-guess"}
    assert {answer.status for answer in at_once(vault, 60, lambda caller: caller.login("approle", wrong))} == {400}
    summed = wait_for(
        "the refusals are recorded", lambda: records(site.federation, "search --node eu-west --action authenticate")
    )
    assert len(summed) < 5 and "invalid role or secret ID" in summed[0]["effect"]
    assert {row["outcome"] for row in records(site.federation, "search eu --action login")} == {"ok"}

    site.federation.kill("eu-central", "eu-north")
    assert is_valid(token) and is_valid(vault)
    calls = [
        lambda: vault.login("approle", body),
        lambda: vault.login("approle", wrong),
        lambda: token.post("auth/token/renew-self"),
        lambda: counted.get("auth/token/lookup-self"),
        lambda: vault.post("auth/token/revoke-accessor", {"accessor": "0" * 32}),
        lambda: vault.get("auth/approle/role/unknown/role-id"),
    ]
    assert [answer.status for answer in at_once(vault, len(calls), lambda _: calls.pop()())] == [503] * 6

    site.federation.kill("eu-west")
    secrets = [vault.token, token.token, counted.token, wrapping["wrap_info"]["token"], body["secret_id"], "canary-"]
    pattern = "|".join(secret.rpartition(".")[2] for secret in secrets)
    assert site.federation.run("grep", "-rlE", pattern, ".local/nodes", check=False).code == 1
    site.federation.start(*HOLDERS)
    await_service(token)
    assert vault.post("sys/wrapping/unwrap", wrapping["wrap_info"]).data == {"k": "canary-value"}


def test_a_restore_brings_back_nothing_that_was_spent_or_removed(own_vault_site):
    site = own_vault_site
    backups = RestoreSite(site.federation)
    vault = site.caller("eu/acme")
    revoked, resigned = vault.user("revoked"), vault.user("resigned")
    signer = Signer()
    vault.put_login("approle", approle_method("web", "dropped"))
    vault.put_login("removed", jwt_method(keys=signer.pem))
    with issuer_server() as issuer:
        issuer.pages["/keys"] = {"keys": [signer.jwk]}
        vault.put_login("jwt", jwt_method(jwksURL=f"{issuer.url}/keys"))
        site.claviger("login sync eu/acme")
    lasting, single, dropped = secret_id(vault), secret_id(vault, num_uses=1), secret_id(vault, "dropped")
    tokens = [holder_of(vault, vault.login("approle", lasting)), child_of(vault)]
    wrapping = vault.post("sys/wrapping/wrap", {}, headers={"X-Vault-Wrap-TTL": "1h"}).body["wrap_info"]
    backups.back_up()
    vault.login("approle", single).ok()
    vault.put_login("approle", approle_method("web"))
    site.claviger("login remove eu/acme removed")
    resigned.post("auth/token/revoke-self").ok()
    site.claviger("credential revoke eu/acme revoked")
    exports = backups.export("resource change: credential revoked")

    backups.lose_everything()
    outcome = backups.insist(f"{backups.release()} --yes --redo {exports}")

    said = outcome.text + outcome.stderr
    assert "login method removed" in said and "login by" not in said
    await_service(vault)
    assert not any(map(is_valid, [revoked, resigned, *tokens]))
    assert [vault.login("approle", body).status for body in (lasting, single, dropped)] == [200, 400, 400]
    proof = {"role": "web", "jwt": signer.sign()}
    assert [vault.login(method, proof).status for method in ("jwt", "removed")] == [200, 400]
    vault.post("sys/wrapping/unwrap", wrapping).refused(400)


def test_a_recovery_repeats_the_revocations_that_its_survivor_has_missed(own_vault_site):
    site = own_vault_site
    evidence = RestoreSite(site.federation)
    vault = site.caller("eu/acme")
    kept, revoked = child_of(vault), child_of(vault)
    await_service(revoked.at("eu-north"))
    site.federation.kill("eu-north")
    wait_for("the token is revoked", lambda: revoked.post("auth/token/revoke-self").status in (204, 403))

    def exported():
        (site.folder / "eu.jsonl").unlink(missing_ok=True)
        site.claviger("audit export eu --jurisdiction EU --file eu.jsonl", check=False)
        return any("token revoked" in record["effect"] for record in evidence.records())

    wait_for("the export has the revocation", exported)
    lose(site.federation, "eu-west", "eu-central")
    site.claviger("local start eu-north --timeout 1", check=False)
    evidence.insist("placement recover --directory --yes")
    evidence.insist("placement recover eu --audit eu.jsonl --redo --yes")
    await_service(kept.at("eu-north"))
    assert not is_valid(revoked.at("eu-north"))


def test_methods_keys_and_users_tokens_wait_for_approval_and_logins_do_not(own_vault_site):
    site = own_vault_site
    guarded = GuardedSite(site.federation)
    vault = site.caller("eu/acme")
    guarded.name_approvers()
    line = "credential create eu/acme shop --vault"
    assert guarded.requests(line) == guarded.requests(line) != guarded.requests("credential create eu/acme shop")
    guarded.approve(line)
    assert is_valid(vault.with_token(site.json(line)["token"]))

    signer = Signer()
    with issuer_server() as issuer:
        issuer.pages["/keys"] = {"keys": [signer.jwk]}
        document = json.dumps(jwt_method(jwksURL=f"{issuer.url}/keys"))
        line = f"login put eu/acme jwt {guarded.write('jwt.json', document)}"
        ((_, request),) = guarded.requests(line)
        shown = site.claviger(f"approval show eu {request}").text
        assert 'create login-role "jwt/web"' in shown and hashlib.sha256(b"\1" + document.encode()).hexdigest() in shown
        guarded.with_approval(line)
        guarded.with_approval("login sync eu/acme jwt")
        site.claviger(line)
        site.claviger("login sync eu/acme jwt")
    token = child_of(holder_of(vault, vault.login("jwt", {"role": "web", "jwt": signer.sign()})))
    site.claviger("login remove eu/acme jwt --role web")
    wait_for("the token has ended", lambda: not is_valid(token))
    assert guarded.requests(line)


def test_the_authority_of_a_jurisdiction_logs_in_only_where_that_is_allowed(own_vault_site):
    site = own_vault_site
    uri = f"spiffe://{TRUST_DOMAIN}/workload/app"
    vault = site.caller()
    vault.put_login("cert", {"type": "cert", "roles": [{"name": "app", "identities": uri}]})
    for name in ("EU", "US"):
        site.claviger(f"ca init --dir {name} --trust-domain {TRUST_DOMAIN} --jurisdiction {name}")
        site.claviger(f"ca issue --ca {name} --uri {uri} --out app-{name}")
        site.claviger(f"ca trust --identity .local/nodes/eu-west/identity --add {name}/ca.pem")

    def login(name):
        with suppress(OSError):
            return vault.login("cert", identity=site.folder / f"app-{name}")
        return None

    foreign = wait_for("the node trusts both authorities", lambda: login("US"))
    foreign.refused(400, "the placement does not accept that certificate")
    login("EU").ok()
