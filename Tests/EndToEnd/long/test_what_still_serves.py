"""Each command that takes access away names the holders, partners and copies that go on, and until when."""

import json
from datetime import UTC, datetime

from aws_site import HOLDERS
from console_pages import record_cluster
from disasters import CENTRAL
from publication_site import PublicationSite
from releases import released
from restore_site import CUSTODIANS, RestoreSite
from vault_logins import approle_method

from local_federation.federation import TRUST_DOMAIN

SHOP = f"spiffe://{TRUST_DOMAIN}/workload/shop"


def test_a_partner_that_is_cut_off_is_named_with_the_end_of_its_lease(own_partners):
    site = PublicationSite(own_partners)
    key = site.key("orders")
    site.share("orders", "--action decrypt --lease 90d")
    site.bank.claviger("local", "down")
    end = datetime.fromisoformat(site.publication("orders")["leaseEnds"])

    def partner_in(rows):
        (row, *_) = [row for row in rows if row["kind"] == "partner"]
        assert row["subject"] == "bank" and 0 <= (datetime.fromisoformat(row["until"]) - end).total_seconds() <= 1
        return row["until"]

    disabled = site.owner(f"key disable {key} --output json")
    until = partner_in(json.loads(disabled.stdout)["mayStillServe"])
    assert until in disabled.stderr and until in site.owner(f"key show {key}").text
    assert partner_in(json.loads(site.owner("report keys eu --format json").stdout)["stillServing"]) == until
    site.owner(f"key enable {key}")
    (authority,) = site.shop.json("partner", "list", "eu")[0]["authorities"]
    site.owner("ca init --dir next --trust-domain bank.example")
    for line in (
        "ca revoke --uri spiffe://bank.example/region/a/node/a --placement eu",
        f"ca revoke --key {authority['key']}",
    ):
        assert until in site.owner(line).stderr, line
    assert until in site.approved("partner add eu bank next/ca.pem").stderr
    for line in (
        f"key deactivate {key}",
        f"publication revoke {key} --partner bank",
        "partner remove eu bank",
    ):
        assert until in site.owner(line).stderr, line


def test_each_command_names_a_holder_that_has_not_confirmed_it(own_vault_site):
    site = own_vault_site
    admin = site.caller("eu/acme")
    key, secret = "eu/acme/orders", "eu/acme/secret/db"
    site.put_policy([{"effect": "allow", "principals": [site.federation.operator], "actions": ["setCachePolicy"]}])
    policy = site.put_policy([{"effect": "allow", "principals": [SHOP], "actions": ["decrypt"]}])
    admin.put_login("approle", approle_method("web"))
    for line in (f"key create {key}", f"key rotate {key}", f"alias set eu/acme/now {key}", f"secret put {secret} a=b"):
        site.claviger(line)
    site.claviger(f"kmip bind eu till --tenant acme --principal {SHOP}")
    site.claviger(f"grant create {key} --principal {SHOP} --action decrypt --until 2999-01-01")
    (grant,) = site.json(f"grant list {key}")
    assert site.claviger(f"key disable {key}").stderr == ""
    site.claviger(f"key enable {key}")

    site.claviger(f"key cache {key} --max-age 1h")
    silent = next(node for node in reversed(HOLDERS) if node != site.federation.leader("eu"))
    site.federation.kill(silent)
    caches, known = "callers' caches", "keeps its value"
    expected = {
        f"policy delete eu {policy}": [caches, known, "1 grant may go on"],
        f"grant revoke {key} {grant['id']}": [caches],
        f"key tag {key} tier=low": [caches],
        f"key change-tags {key} --remove tier": [caches],
        f"key cache {key} --off": [caches],
        "alias remove eu/acme/now": [caches],
        "credential revoke eu/acme admin": [caches, known],
        "login remove eu/acme approle": [caches, known],
        "kmip unbind eu till": [caches, known],
        f"ca revoke --uri {SHOP} --placement eu": [caches, known],
        "limit set eu tenant acme --rate 1000": [],
        f"secret delete {secret}": [known],
        f"secret destroy {secret} --all --yes": [known],
        f"key floor {key} --version 2 --even-if-cached": [caches],
        f"key compromise {key} --version 2": [caches],
        f"key disable {key}": [caches],
        f"key schedule-destroy {key} --even-if-used --even-if-cached": [caches],
        f"key destroy {key} --even-if-used --even-if-cached": [caches],
    }
    for line, phrases in expected.items():
        said = site.claviger(line).stderr
        assert said.count("has not confirmed the change") == 1, (line, said)
        assert all(phrase in said for phrase in [f"holder {silent} has", *phrases]), (line, said)

    # The destruction has a date, from which the holder's minute and the hour of the caches count.
    rows = {row["kind"]: datetime.fromisoformat(row["until"]) for row in site.json(f"key show {key}")["mayStillServe"]}
    assert 3600 < (rows["caches"] - datetime.now(UTC)).total_seconds() <= 3661

    said = site.claviger(f"ca revoke --uri {SHOP}").stderr
    assert f"node {silent} has not confirmed" in said and f"in placement eu, {caches}" in said


def test_the_right_to_disable_is_enough_to_learn_what_is_left(shared_federation, tenant):
    federation, key = shared_federation, f"{tenant}/signing"
    name = tenant.partition("/")[2]
    guard = f"spiffe://{TRUST_DOMAIN}/workload/{name}"
    federation.claviger("key", "create", key, "--algorithm", "ed25519")
    federation.claviger("ca", "issue", "--ca", ".local/ca", "--uri", guard, "--out", name)
    federation.allow(placement="eu", tenant=name, actions=["disableKey"], principal=guard)
    assert "whoever has the public key" in federation.claviger("key", "disable", key, "--identity", name).stderr


def test_a_cluster_outlasts_its_key_its_policy_and_its_identity(federation):
    site, key = RestoreSite(federation), "eu/acme/etcd"
    site.create("etcd")
    record_cluster(federation, key, "prod", 3)
    plugin, guard = site.issue("plugin"), site.issue("guard")
    statement = {"id": "guard", "effect": "allow", "principals": [guard], "actions": ["disableKey"]}
    (site.folder / "guard.yaml").write_text(json.dumps({"statements": [statement]}))
    site.claviger("policy put eu guard guard.yaml")

    unnamed = site.claviger(f"key disable {key} --identity guard").stderr
    assert "API servers may go on" in unnamed and "prod" not in unnamed
    for line in (
        "policy delete eu guard",
        f"ca revoke --uri {plugin} --placement eu",
        "ca revoke --cert plugin/cert.pem",
    ):
        assert "the API servers of cluster prod" in site.claviger(line).stderr, line


def test_former_custodians_authorities_and_nodes_are_named(four):
    site = RestoreSite(four)
    kept, gone, *_ = CUSTODIANS
    site.claviger("custodian keygen heir.key")
    members = [f"--custodian spiffe://{TRUST_DOMAIN}/operator/{name}={name}.key.pub" for name in (kept, "heir")]
    said = site.claviger(f"backup custodians eu --required 2 {' '.join(members)}").stderr
    assert f"operator/{gone} opens its shares of earlier backups" in said and f"operator/{kept} " not in said

    site.claviger(f"ca init --dir old --trust-domain {TRUST_DOMAIN}")
    assert site.claviger("ca trust --identity app --add old/ca.pem").stderr == ""
    assert "accepts a removed authority" in site.claviger("ca trust --identity app --remove old/ca.pem").stderr

    four.kill(CENTRAL)
    said = site.claviger(f"node replace {CENTRAL} --with spare --abandon {CENTRAL}").stderr
    assert f"node {CENTRAL} may not know that it is removed" in said and "clients do not learn" in said


def test_a_node_that_cannot_tell_does_not_pass_for_one_that_has_found_nothing(new_federation, programs):
    federation = new_federation()
    federation.programs = released("0.3")
    federation.up()
    federation.programs = programs
    federation.allow(placement="eu", tenant="acme", actions=["manage", "read"])
    federation.claviger("key", "create", "eu/acme/orders")
    assert "what may still serve is not known" in federation.claviger("key", "disable", "eu/acme/orders").stderr

    # Such a node must not take the revocation for one of the whole federation.
    revoke = federation.claviger("ca", "revoke", "--uri", SHOP, "--placement", "eu", check=False)
    assert revoke.code == 1 and federation.json("ca", "revoked") == []
