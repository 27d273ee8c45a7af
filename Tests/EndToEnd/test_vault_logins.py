"""Logins at the Vault API, and the commands that store their methods."""

import base64
import hmac
import json
import re
import time
from collections import Counter

import pytest
from audit_searches import records
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from vault_logins import (
    AUDIENCE,
    ISSUER,
    Signer,
    approle_method,
    at_once,
    child_of,
    holder_of,
    is_valid,
    issuer_server,
    jwt_method,
    own,
    secret_id,
)
from vault_site import principal

from local_federation import ROOT, wait_for
from local_federation.federation import TRUST_DOMAIN

WRONG = "invalid role or secret ID"


def refusal(site, line, **options):
    result = site.claviger(line, check=False, **options)
    assert result.code != 0, result.text
    return result.stderr


def with_jwt(vault, text, role="web", method="jwt"):
    return vault.login(method, {"role": role, "jwt": text})


def test_an_approle_logs_in_as_its_principal(vault):
    vault.put_login("approle", approle_method("web", "other", ttl="10m", maxTTL="1h", secretIDTTL="1h"))
    vault.allow(["readSecret"], to=principal(vault.tenant, "web", "role"))
    vault.post("secret/data/a", {"data": {"k": "v"}}).ok()
    approle = vault.hvac.auth.approle
    made = approle.generate_secret_id("web", metadata={"host": "a", "role_name": "forged"})["data"]
    body = {"role_id": approle.read_role_id("web")["data"]["role_id"], "secret_id": made["secret_id"]}
    assert (made["secret_id_ttl"], made["secret_id_num_uses"]) == (3600, 0)

    client = vault.at("eu-north").with_token("expired").hvac
    auth = client.auth.approle.login(**body, mount_point=f"{vault.scope}/approle")["auth"]
    assert (auth["lease_duration"], auth["policies"], auth["orphan"]) == (600, ["default", "web"], True)
    assert auth["metadata"] == {"host": "a", "role_name": "web"}
    assert client.read("secret/data/a")["data"]["data"] == {"k": "v"}
    assert client.auth.token.renew_self("5h")["auth"]["lease_duration"] <= 3600
    assert vault.hvac.sys.list_auth_methods()["approle/"]["type"] == "approle"

    token = vault.with_token(auth["client_token"])
    token.post("auth/approle/role/web/secret-id").refused(403)
    token.get("auth/approle/role/web/role-id").refused(403)
    vault.login("approle", body | {"secret_id": "wrong"}).refused(400, WRONG)
    vault.login("approle", body | {"role_id": secret_id(vault, "other")["role_id"]}).refused(400, WRONG)
    vault.login("unknown", body).refused(400, "no such login method")
    vault.post("auth/approle/login", body).refused(400, "X-Vault-Namespace")
    vault.login("eu/another/approle", body).refused(404, "namespace")
    vault.post("auth/eu/another/approle/role/web/secret-id").refused(404, "namespace")
    vault.post("auth/approle/role/web/secret-id", {"ttl": "2h"}).refused(400, "higher than the role's")
    vault.post("auth/approle/role/web/secret-id", {"cidr_list": "10.0.0.0/8"}).refused(400, "not supported")

    wrapped = vault.post(f"auth/{vault.scope}/approle/login", body, headers={"X-Vault-Wrap-TTL": "60"}).ok().body
    unwrapped = holder_of(vault, vault.with_token(wrapped["wrap_info"]["token"]).post("sys/wrapping/unwrap"))
    assert wrapped["auth"] is None and own(unwrapped)["accessor"] == wrapped["wrap_info"]["wrapped_accessor"]


def test_concurrent_logins_get_exactly_the_uses_of_their_secret_id(vault):
    vault.put_login("approle", approle_method(tokenUses=1))
    for uses, expected in [(20, {200: 20, 400: 10}), (0, {200: 30})]:
        body = secret_id(vault, num_uses=uses)
        answers = at_once(vault, 30, lambda caller, body=body: caller.login("approle", body))
        assert Counter(answer.status for answer in answers) == expected
    token = holder_of(vault, answers[0])
    assert [is_valid(token), is_valid(token)] == [True, False]


def test_the_tokens_of_a_removed_role_never_return(vault):
    site = vault.site
    names = ["kept", "dropped", "removed"]
    method = {"type": "approle", "roles": [{"name": name, "roleID": name} for name in names]}
    vault.put_login("approle", method)
    bodies = [secret_id(vault, name) for name in names]
    tokens = [child_of(holder_of(vault, vault.login("approle", body))) for body in bodies]

    assert "role dropped have ended" in vault.put_login("approle", method | {"roles": method["roles"][::2]}).text
    site.claviger(f"login remove {vault.scope} approle --role removed")
    assert "removed is removed" in site.claviger(f"login show {vault.scope} approle").stderr
    vault.put_login("approle", method)
    vault.login("approle", secret_id(vault, "removed")).ok()
    assert [is_valid(token) for token in tokens] == [True, False, False]
    assert [vault.login("approle", body).status for body in bodies] == [200, 400, 400]

    site.claviger(f"login remove {vault.scope} approle")
    assert site.json(f"login list {vault.scope}") == []
    assert "no such login method" in refusal(site, f"login remove {vault.scope} approle")
    vault.put_login("approle", method)
    vault.login("approle", bodies[0]).refused(400, WRONG)
    assert not is_valid(tokens[0])


def test_a_put_warns_of_unknown_policies_and_keeps_the_type(vault):
    said = vault.put_login("apps", approle_method(policies=["admins", "nope"])).stderr
    assert "policy nope, which does not exist" in said and "admins" not in said
    other = json.dumps(jwt_method(keys=Signer().pem)).encode()
    assert "remove the method first" in refusal(vault.site, f"login put {vault.scope} apps -", stdin=other)


def test_every_kind_of_key_verifies_only_its_own_algorithm(vault):
    shared = rsa.generate_private_key(65537, 2048)
    signers = [Signer(f"{padding}{bits}", shared) for padding in ("RS", "PS") for bits in (256, 384, 512)]
    curves = {"ES256": ec.SECP256R1(), "ES384": ec.SECP384R1(), "ES512": ec.SECP521R1()}
    signers += [Signer(name, ec.generate_private_key(curve)) for name, curve in curves.items()]
    signers.append(Signer("EdDSA", ed25519.Ed25519PrivateKey.generate()))
    vault.put_login("pem", jwt_method(keys=[{"pem": signer.pem, "algorithm": signer.algorithm} for signer in signers]))
    vault.put_login("set", jwt_method(jwks={"keys": [signer.jwk for signer in signers]}))
    for signer in signers:
        for method in ("pem", "set"):
            with_jwt(vault, signer.sign(), method=method).ok()

    def encoded(value):
        return base64.urlsafe_b64encode(value).rstrip(b"=").decode()

    unlabelled = {name: value for name, value in signers[0].jwk.items() if name != "alg"}
    vault.put_login("jwt", jwt_method(jwks=json.dumps({"keys": [unlabelled]}), keys=[signers[0].pem]))
    claims = signers[0].sign().split(".")[1]
    unsigned, with_mac = (f"{encoded(json.dumps({'alg': name}).encode())}.{claims}" for name in ("none", "HS256"))
    mac = hmac.digest(signers[0].pem.encode(), with_mac.encode(), "sha256")
    for text in [
        signers[3].sign(),
        signers[1].sign(),
        f"{unsigned}.",
        f"{unsigned}.AAAA",
        f"{with_mac}.{encoded(mac)}",
    ]:
        with_jwt(vault, text).refused(400)
    with_jwt(vault, signers[0].sign() + "\n").ok()


def test_a_jwt_must_meet_every_condition_of_its_role(vault):
    signer = Signer()
    role = {"subjects": ["a*"], "claims": {"groups": ["ops", "dev"], "/org/paid": True}, "userClaim": "email"}
    vault.put_login("jwt", jwt_method(role | {"amr": ["pwd", "otp"], "acr": ["gold", "silver"]}, keys=signer.pem))
    good = {"groups": ["x", "dev"], "org": {"paid": True}, "amr": ["otp", "pwd"], "acr": "gold", "email": "a@b.test"}
    now = int(time.time())
    auth = with_jwt(vault, signer.sign(**good, aud=["other", AUDIENCE], nbf=now + 30)).auth
    assert auth["metadata"] == {"role": "web", "subject": "ann", "user": "a@b.test"}
    faults = [
        ("(iss)", {"iss": ISSUER + "/"}),
        ("(aud)", {"aud": "other"}),
        ("(aud)", {"aud": None}),
        ("(sub)", {"sub": "bob"}),
        ("(exp)", {"exp": None}),
        ("(exp)", {"exp": now - 1}),
        ("not a number", {"exp": str(now + 600)}),
        ("(nbf)", {"nbf": now + 3600}),
        ("validating claims", {"groups": ["x"]}),
        ("validating claims", {"org": {"paid": False}}),
        ("validating claims", {"org": None}),
        ("amr", {"amr": ["pwd"]}),
        ("acr", {"acr": None}),
        ("user claim", {"email": None}),
    ]
    for text, claims in faults:
        with_jwt(vault, signer.sign(**good | claims)).refused(400, text)
    with_jwt(vault, Signer().sign(**good)).refused(400, "signature")
    with_jwt(vault, signer.sign(**good), role="other").refused(400, "invalid role name")

    def logins():
        return records(vault.site.federation, f"search eu --tenant {vault.tenant} --action login")

    for record in wait_for("the login is recorded", logins):
        assert (record["principal"], record["authentication"]) == (principal(vault.tenant, "web", "role"), "login:jwt")
        assert f"login by jwt jwt as a@b.test (ann), token {auth['accessor']}" in record["effect"]


def test_each_cluster_has_its_own_method(vault):
    paris, warsaw = Signer(), Signer()
    role = {"name": "web", "audiences": AUDIENCE, "namespaces": ["shop-*"], "serviceAccounts": ["web"]}
    for name, signer in [("paris", paris), ("warsaw", warsaw)]:
        vault.put_login(name, {"type": "kubernetes", "issuer": ISSUER, "keys": [signer.pem], "roles": [role]})
    client = vault.with_token(None).hvac
    account = paris.service_account("shop-1", "web")
    metadata = client.auth.kubernetes.login("web", account, mount_point=f"{vault.scope}/paris")["auth"]["metadata"]
    assert (metadata["service_account_namespace"], metadata["service_account_name"]) == ("shop-1", "web")
    with_jwt(vault, account, method="warsaw").refused(403, "signature")
    with_jwt(vault, account, role="other", method="paris").refused(400, "invalid role name")
    for text in [
        paris.service_account("bank", "web"),
        paris.service_account("shop-1", "other"),
        paris.service_account("shop-1", "web", sub="system:serviceaccount:bank:web"),
        paris.service_account("shop-1", "web", aud="kubernetes"),
        paris.service_account("shop-1", "web", exp=None),
    ]:
        with_jwt(vault, text, method="paris").refused(403, "permission denied")


def test_a_certificates_token_counts_while_the_certificate_does(vault):
    site = vault.site
    uri = f"spiffe://{TRUST_DOMAIN}/workload/{vault.tenant}"
    site.claviger(f"ca issue --ca .local/ca --uri {uri} --out {vault.tenant}")
    identity = site.folder / vault.tenant
    roles = [{"name": "other", "identities": f"{uri}-other"}, {"name": "web", "identities": [uri]}]
    vault.put_login("cert", {"type": "cert", "roles": roles})
    token = holder_of(vault, vault.login("cert", identity=identity))
    assert own(token)["policies"] == ["default", "web"]
    vault.login("cert", {"name": "other"}, identity=identity).refused(400, "invalid certificate")
    vault.login("cert", {"name": "web"}).refused(400, "certificate must be supplied")

    child = child_of(token)
    for subject in [f"--cert {identity}/cert.pem", f"--uri {uri}", f"--uri {principal(vault.tenant, 'web', 'role')}"]:
        site.claviger(f"ca revoke {subject}")
        wait_for("the tokens have ended", lambda: not is_valid(token) and not is_valid(child))
        site.claviger(f"ca unrevoke {subject}")
        wait_for("the token counts again", lambda: is_valid(child))


def test_sync_stores_usable_keys_and_keeps_them_through_failures(vault):
    site = vault.site
    old, new = Signer(kid="old"), Signer(kid="new")
    line = f"login sync {vault.scope}"
    with issuer_server() as issuer:
        discovery = {"issuer": ISSUER, "jwks_uri": f"{issuer.url}/keys"}
        issuer.pages = {"/.well-known/openid-configuration": discovery}
        assert "no keys yet" in vault.put_login("jwt", jwt_method(discoveryURL=issuer.url)).stderr
        with_jwt(vault, old.sign()).refused(400, "no keys yet")
        issuer.pages["/keys"] = {"keys": [old.jwk, new.jwk | {"use": "enc"}, {"kty": "future"}]}
        assert site.json(line) == [{"method": "jwt", "keys": 1, "changed": True}]
        assert site.json(line) == [{"method": "jwt", "keys": 1, "changed": False}]

        for page, text in [({"keys": []}, "no usable key"), ("<html>", "Key Set"), (302, "redirect")]:
            issuer.pages["/keys"] = page
            assert text in refusal(site, line)
        issuer.pages["/keys"] = {"keys": [new.jwk]}
        discovery["issuer"] = "https://other.test"
        assert "names the issuer" in refusal(site, line)
        vault.put_login("jwt", jwt_method({"ttl": "5m"}, discoveryURL=issuer.url))
        assert with_jwt(vault, old.sign()).auth["lease_duration"] == 300
        with_jwt(vault, new.sign()).refused(400, "signature")

        discovery["issuer"] = ISSUER
        site.claviger(line)
        assert [with_jwt(vault, signer.sign()).status for signer in (new, old)] == [200, 400]


def test_sync_does_not_undo_a_put_and_shows_its_token_to_one_server(vault):
    site = vault.site
    former, current = Signer(), Signer()
    site.claviger(f"ca issue --ca .local/ca --uri spiffe://{TRUST_DOMAIN}/issuer/a --ip 127.0.0.1 --out issuer")
    (site.folder / "bearer").write_text("for-the-cluster\n")
    line = f"login sync {vault.scope} jwt --token-file bearer"
    with issuer_server(site.folder / "issuer") as first, issuer_server(site.folder / "issuer") as second:
        first.pages = {"/former": {"keys": [former.jwk]}}
        first.pages["/.well-known/openid-configuration"] = {"issuer": ISSUER, "jwks_uri": f"{second.url}/keys"}
        second.pages = {"/keys": {"keys": [current.jwk]}}
        vault.put_login("jwt", jwt_method(jwksURL=f"{first.url}/former"))
        assert "--ca-file" in refusal(site, line)
        said = refusal(site, f"{line}-itself")
        assert "--token-file" in said and "bearer-itself" not in said
        mistaken = refusal(site, line.replace("bearer", "canary"))
        assert "--token-file: its file cannot be opened" in mistaken and "canary" not in mistaken
        first.before.append(lambda: vault.put_login("jwt", jwt_method({"ttl": "5m"}, discoveryURL=first.url)))
        site.claviger(f"{line} --ca-file {site.authority}")
    assert (first.authorizations, second.authorizations) == (["Bearer for-the-cluster"] * 2, [None])
    assert with_jwt(vault, current.sign()).auth["lease_duration"] == 300
    with_jwt(vault, former.sign()).refused(400, "signature")
    assert "requires the name of a method" in refusal(site, f"login sync {vault.scope} --token-file bearer")

    vault.put_login("jwt", jwt_method(jwksURL=f"{first.url}/moved"))
    assert site.json(f"login show {vault.scope} jwt")["keys"] == []


PRIVATE = Signer().key.private_bytes(
    serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
)
WRONG_FILES = {
    "line 4: roles[0].secretIdUses: unknown field; did you mean 'secretIDUses'": (
        "type: approle\nroles:\n  - name: web\n    secretIdUses: 1\n"
    ),
    "audiences: unknown field": approle_method(audiences=["a"]),
    "listed twice": approle_method("web", "web"),
    "at most 768h": approle_method(ttl="769h"),
    "either ttl or period": approle_method(ttl="1h", period="1h"),
    "at most 60 roles": approle_method(*map(str, range(61))),
    "keys are missing": jwt_method(),
    "loopback": jwt_method(jwksURL="http://issuer.test/keys"),
    "the list is empty": jwt_method({"audiences": []}, keys=Signer().pem),
    "give subjects or claims": jwt_method(keys=Signer().pem, roles=[{"name": "web", "audiences": "a"}]),
    "does not fit the key": jwt_method(keys=[{"pem": Signer().pem, "algorithm": "RS256"}]),
    "at least 2048 bits": jwt_method(keys=Signer("RS256", rsa.generate_private_key(65537, 1024)).pem),
    "keys: this is a private": jwt_method(keys=PRIVATE.decode()),
    "jwks: this is a private": jwt_method(jwks={"keys": [Signer().jwk | {"d": "AAAA"}]}),
}


@pytest.mark.parametrize("text", WRONG_FILES)
def test_a_wrong_file_is_refused_with_its_cause(vault_site, text):
    document = WRONG_FILES[text]
    content = document if isinstance(document, str) else json.dumps(document)
    assert text in refusal(vault_site, "login put eu/wrong-files method -", stdin=content.encode())


def test_the_file_in_the_reference_is_accepted(vault):
    page = (ROOT / "docs/reference/logins.md").read_text()
    [document] = re.findall(r"^```yaml\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)
    vault.put_login("method", document)
    assert vault.site.claviger(f"login show {vault.scope} method").text == document
    assert len(vault.site.json(f"login list {vault.scope}")) == 1
