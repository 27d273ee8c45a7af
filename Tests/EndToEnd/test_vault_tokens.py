"""The life of tokens of the Vault API, and wrapped answers."""

from collections import Counter

import pytest
from aws_site import refused
from vault_logins import at_once, child_of, holder_of, is_valid, own

from local_federation import wait_for

LONGEST = 768 * 3600
WRAP = {"X-Vault-Wrap-TTL": "5m"}
NOT_WRAPPING = "wrapping token is not valid or does not exist"


def renew(caller, increment=None):
    return caller.post("auth/token/renew-self", {"increment": increment})


def wrapped(caller, value="canary"):
    return caller.post("sys/wrapping/wrap", {"value": value}, headers=WRAP).ok().body["wrap_info"]["token"]


def test_a_users_token_is_a_credential(vault):
    site = vault.site
    (listed,) = site.json(f"credential list {vault.scope}")
    shown = vault.hvac.auth.token.lookup_self()["data"]
    assert (listed["api"], listed["accessKeyID"]) == ("vault", shown["accessor"]) and "token" not in listed
    assert (shown["id"], shown["ttl"], shown["expire_time"]) == (vault.token, 0, None)
    assert shown["policies"] == ["admin", "default"]
    renew(vault).refused(400, "not renewable")
    as_access_key = {"region": "eu", "accessKeyID": shown["accessor"], "secretAccessKey": vault.token.split(".")[2]}
    refused("UnrecognizedClient", site.client(as_access_key).list_keys)
    assert not is_valid(vault.with_token(vault.token.replace(".eu.", ".bank.")))

    script = site.claviger(f"credential create {vault.scope} admin --vault --until 2999-01-01").text
    second = vault.with_token(script.partition("export VAULT_TOKEN=")[2].split()[0])
    assert own(second)["expire_time"].startswith("2999-01-01T")
    second.post("auth/token/revoke-self").ok()
    assert not is_valid(second) and site.json(f"credential list {vault.scope}") == [listed]

    child = child_of(vault)
    site.claviger(f"credential revoke {vault.scope} admin")
    wait_for("the token has ended", lambda: not is_valid(vault))
    site.caller(vault.scope)
    assert not is_valid(child)


def test_renewals_keep_to_the_increment_the_period_and_the_maximum(vault):
    assert own(child_of(vault))["creation_ttl"] == LONGEST
    too_long = vault.post("auth/token/create", {"ttl": "9999h"})
    assert too_long.auth["lease_duration"] == LONGEST and too_long.body["warnings"]

    token = child_of(vault, ttl="10m", explicit_max_ttl="1h")
    assert [renew(token, step).auth["lease_duration"] for step in ("20m", 300, None)] == [1200, 300, 600]
    capped = renew(token, "2h")
    assert capped.auth["client_token"] == token.token and capped.body["warnings"]
    assert 1200 < own(token)["ttl"] <= capped.auth["lease_duration"] <= 3600

    periodic = renew(child_of(vault, period="768h"), 5)
    assert (periodic.auth["lease_duration"], periodic.body["warnings"]) == (LONGEST, None)
    renew(child_of(vault, renewable=False)).refused(400, "not renewable")


def test_a_token_ends_with_its_ancestors(vault):
    brief = child_of(vault, ttl="1h")
    grandchild = child_of(child_of(brief))
    assert "ends with its parent" in brief.post("auth/token/create", {"ttl": "2h"}).body["warnings"][0]
    renew(brief, 1).ok()
    parent = child_of(vault)
    child = child_of(parent)
    sibling = child_of(parent)
    descendant = child_of(child)
    child.hvac.auth.token.revoke_self()
    assert [is_valid(token) for token in (parent, sibling, child, descendant)] == [True, True, False, False]
    wait_for("the grandchild has expired with its ancestor", lambda: not is_valid(grandchild))
    renew(brief).refused(403, "permission denied")


def test_uses_are_counted_exactly_at_all_holders(vault):
    token = child_of(vault, num_uses=21)
    token.post("auth/token/create").refused(400, "restricted use")
    answers = at_once(token, 30, lambda caller: caller.get("auth/token/lookup-self"))
    assert Counter(answer.status for answer in answers) == {200: 20, 403: 10}


def test_a_child_never_has_more_than_its_parent(vault):
    vault.post("secret/data/a", {"data": {}}).ok()
    user = vault.user("shop")
    reading = user.allow(["readSecret"])
    writing = user.allow(["updateSecret"])

    def rights(caller):
        return [caller.get("secret/data/a").status, caller.post("secret/data/a", {"data": {}}).status]

    reader = child_of(user, policies=[reading])
    assert rights(reader) == rights(child_of(reader)) == rights(child_of(reader, policies=[])) == [200, 403]
    assert rights(child_of(user, policies=own(user)["policies"])) == [200, 200]
    for wider in ([writing], [reading, writing], ["shop"], ["root"]):
        reader.post("auth/token/create", {"policies": wider}).refused(400, "subset of parent")
    powerless = child_of(user, policies=["default"])
    assert rights(powerless) == rights(child_of(powerless)) == rights(child_of(user, policies=["admins"])) == [403, 403]
    assert "does not exist" in user.post("auth/token/create", {"policies": ["typo"]}).body["warnings"][0]


def test_a_policy_with_the_users_name_narrows(vault):
    user = vault.user(f"user-{vault.tenant}", ["readSecret"])
    name = user.principal.rpartition("/")[2]
    statement = {"effect": "allow", "principals": [user.principal], "actions": ["describeSecret"]}
    vault.site.put_policy([statement], name=name)
    child = child_of(user, policies=[name])
    assert [child.get(f"secret/{kind}/a").status for kind in ("data", "metadata")] == [403, 404]


@pytest.mark.parametrize(
    "body",
    [
        {"no_parent": True},
        {"id": "chosen"},
        {"type": "other"},
        {"policies": ["root"]},
        {"num_uses": -1},
        {"ttl": "-1h"},
        {"meta": {"large": "x" * 5000}},
    ],
)
def test_a_child_that_cannot_be_made_as_asked_is_refused(vault, body):
    vault.post("auth/token/create", body).refused(400)


def test_an_accessor_serves_ancestors_and_those_who_manage_credentials(vault):
    def by_accessor(caller, verb, token):
        return caller.post(f"auth/token/{verb}-accessor", {"accessor": accessors[token.token]})

    parent = child_of(vault)
    child = child_of(parent, type="batch", meta={"job": "7"})
    other = vault.user("other")
    stranger = vault.site.caller()
    accessors = {token.token: own(token)["accessor"] for token in (vault, parent, child)}
    shown = by_accessor(parent, "lookup", child).data
    assert (shown["id"], shown["type"], shown["meta"], shown["orphan"]) == ("", "batch", {"job": "7"}, False)
    child.post("auth/token/revoke-self").refused(400, "batch tokens cannot be")
    stranger.allow(["manageCredentials"])
    for caller, token in [(child, parent), (parent, vault), (other, child), (stranger, child), (stranger, vault)]:
        by_accessor(caller, "revoke", token).refused(403, "invalid accessor")
    stranger.post("auth/token/lookup", {"token": child.token}).refused(403, "bad token")
    assert other.post("auth/token/lookup", {"token": child.token}).data["id"] == child.token

    by_accessor(vault, "revoke", child).ok()
    other.allow(["manageCredentials"])
    wait_for("the policy is in force", lambda: by_accessor(other, "revoke", parent).status == 204)
    assert [is_valid(token) for token in (vault, parent, child)] == [True, False, False]


def test_a_repeated_request_gets_a_token_that_is_stored(vault):
    same = {"Idempotency-Key": "same"}
    answers = at_once(vault, 3, lambda caller: caller.post("auth/token/create", {}, headers=same))
    tokens = [holder_of(vault, answer) for answer in answers]
    assert len({token.token for token in tokens}) == 3 and all(map(is_valid, tokens))


def test_a_wrapped_answer_is_given_out_once(vault):
    token = vault.with_token(wrapped(vault))
    assert token.hvac.adapter.post("/v1/sys/wrapping/lookup")["data"]["creation_path"] == "sys/wrapping/wrap"
    same = {"Idempotency-Key": "same"}
    answers = at_once(token, 12, lambda caller: caller.post("sys/wrapping/unwrap", headers=same))
    assert [answer.data for answer in answers if answer.status != 400] == [{"value": "canary"}]
    token.post("sys/wrapping/lookup").refused(400, NOT_WRAPPING)


def test_only_the_right_callers_unwrap_and_any_other_use_spends_the_token(vault):
    body = {"token": wrapped(child_of(vault, num_uses=1))}
    vault.with_token(None).post("sys/wrapping/unwrap", body).refused(403, "permission denied")
    vault.site.caller().post("sys/wrapping/unwrap", body).refused(400, NOT_WRAPPING)
    vault.post("sys/wrapping/unwrap").refused(400, NOT_WRAPPING)
    receiver = child_of(vault, num_uses=1, policies=["default"])
    assert receiver.hvac.sys.unwrap(body["token"])["data"] == {"value": "canary"}
    assert not is_valid(receiver) and is_valid(vault)

    for path in ("auth/token/create", "no-mount/x", "sys/no-route", "secret/x", "auth/token/lookup-self"):
        misused = vault.with_token(wrapped(vault))
        misused.post(path).refused(403, "this use has spent it")
        misused.post("sys/wrapping/unwrap").refused(400, NOT_WRAPPING)


def test_the_plaintexts_of_a_failed_batch_are_wrapped_too(vault):
    ciphertext = vault.post("transit/encrypt/orders", {"plaintext": "c2V2ZW4="}).data["ciphertext"]
    batch = {"batch_input": [{"ciphertext": ciphertext}, {"ciphertext": "damaged"}]}
    answer = vault.post("transit/decrypt/orders", batch, headers=WRAP).ok()
    assert b"c2V2ZW4=" not in answer.content
    good, bad = vault.post("sys/wrapping/unwrap", {"token": answer.body["wrap_info"]["token"]}).data["batch_results"]
    assert good["plaintext"] == "c2V2ZW4=" and bad["error"]


def test_a_wrapped_answer_has_a_size_and_a_time(vault):
    large = "x" * 32_000
    assert vault.post("sys/wrapping/unwrap", {"token": wrapped(vault, large)}).data == {"value": large}
    vault.post("sys/wrapping/wrap", {"value": large + "x" * 1000}, headers=WRAP).refused(400, "32768 bytes")
    vault.post("sys/wrapping/wrap", {}).refused(400, "X-Vault-Wrap-TTL")
    brief = vault.post("sys/wrapping/wrap", {}, headers={"X-Vault-Wrap-TTL": "1"}).body["wrap_info"]
    wait_for("the token has expired", lambda: vault.post("sys/wrapping/lookup", brief).status == 400)
    vault.post("sys/wrapping/unwrap", brief).refused(400, NOT_WRAPPING)


def test_rate_limits_count_wrapped_bodies(vault):
    def wrap():
        return vault.request("POST", "sys/wrapping/wrap", {"a": "b"}, headers={"X-Vault-Wrap-TTL": "60"})

    wrap().ok()
    vault.site.claviger(f"limit set eu tenant {vault.tenant} --rate 1 --burst 1")
    wait_for("a wrap is refused", lambda: wrap().status == 429)
