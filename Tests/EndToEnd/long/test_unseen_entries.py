"""An answer says so when it may lack something, and `topology apply --strict` fails on what it has left open."""

import json

import pytest
from disasters import insist, issue

from local_federation import Federation, wait_for

PEOPLE = "spiffe://claviger.local/workload"
RIGHTS = ["read", "secrets", "listSecrets", "listLeases"]
LISTS = {
    "keys": "key list eu/acme",
    "aliases": "alias list eu/acme",
    "publications": "publication list eu/acme",
    "subscriptions": "subscription list eu/acme",
    "records of clusters": "kubernetes list",
    "secrets": "secret list eu/acme/secret",
    "schedules": "secret schedule list eu/acme",
    "leases": "lease list eu/acme",
    "databases": "database list eu/acme",
}


def statement(name: str, effect: str, callers: list[str], actions: list[str], **selectors: object) -> dict:
    principals = [f"{PEOPLE}/{caller}" for caller in callers]
    return {"id": name, "effect": effect, "principals": principals, "actions": actions, **selectors}


@pytest.fixture(scope="module")
def site(module_federation) -> Federation:
    """`all` may see everything, and `some` everything but what is called `hidden`."""
    federation = module_federation
    statements = [
        statement("see", "allow", ["all", "some"], RIGHTS),
        statement("keys", "forbid", ["some"], ["listKeys", "getKeyUsage"], keys={"name": "hidden"}),
        statement("secrets", "forbid", ["some"], ["listSecrets"], secrets={"path": "secret/hidden"}),
        statement("leases", "forbid", ["some"], ["listLeases"], secrets={"path": "database/creds/hidden"}),
    ]
    (federation.folder / "lists.yaml").write_text(json.dumps({"statements": statements}), encoding="utf-8")
    federation.claviger("policy", "put", "eu", "lists", "lists.yaml")
    for caller in ("all", "some", "nobody"):
        issue(federation, f"{PEOPLE}/{caller}", caller)
    return federation


def changed_topology(federation: Federation, field: str) -> str:
    text = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    (federation.folder / "next.yaml").write_text(text.replace("maxStaleness: 60s", field), encoding="utf-8")
    return "next.yaml"


@pytest.mark.parametrize("entries", LISTS)
def test_a_list_says_that_policies_may_hide_entries(site, entries):
    whole, filtered = (site.claviger(*LISTS[entries].split(), "--identity", caller) for caller in ("all", "some"))

    assert filtered.text == whole.text
    assert f"the result is partial: it contains only the {entries} that policies let you see" in filtered.stderr
    assert "partial" not in whole.stderr


def test_a_list_says_nothing_where_the_statements_do_not_reach(site):
    assert "partial" not in site.claviger("secret", "list", "eu/acme/secret/shop", "--identity", "some").stderr


def test_a_verification_without_any_answer_fails(site):
    blind = {"statements": [statement("blind", "forbid", ["nobody"], ["readCluster"])]}
    (site.folder / "blind.yaml").write_text(json.dumps(blind), encoding="utf-8")
    site.claviger("federation", "policy", "put", "blind", "blind.yaml")

    result = site.claviger("placement", "verify", "--allow-unreachable", "--identity", "nobody", check=False)

    assert result.code == 1
    assert "0 of 3 nodes answered; nothing was verified" in result.text


@pytest.mark.parametrize(
    ("line", "warning"),
    [
        ("backup list ue --from .", "has no backup of placement ue"),
        (f"custodian attest-wipe eu {PEOPLE}/nobody", "holds no share"),
        ("kubernetes list prod", "there is no record of prod"),
    ],
)
def test_a_name_that_nothing_has_gets_a_warning(site, line, warning):
    assert warning in site.claviger(*line.split()).stderr


def test_an_authority_that_was_not_trusted_is_not_called_removed(site):
    site.claviger("ca", "init", "--dir", "other", "--trust-domain", "claviger.local")

    assert "was not trusted" in site.claviger("ca", "trust", "--identity", "all", "--remove", "other/ca.pem").stderr


def test_a_value_that_is_dropped_gets_a_warning(site):
    result = site.claviger("ca", "unrevoke", "--uri", f"{PEOPLE}/one", "--uri", f"{PEOPLE}/two")

    assert "--uri takes one value, so only the last one counts" in result.stderr


def test_a_strict_apply_fails_until_the_policy_is_in_force(site):
    document = json.dumps({"statements": [statement("eve", "forbid", ["eve"], ["use"])]})
    file = changed_topology(site, f"policy: {json.dumps(document)}")

    assert "NOT IN FORCE" in site.claviger("topology", "apply", file).text
    assert len(site.json("topology", "plan", file)["notInForce"]) == 1
    assert site.claviger("topology", "apply", file, "--strict", check=False).code == 1

    (site.folder / "eve.yaml").write_text(document, encoding="utf-8")
    site.claviger("policy", "put", "eu", "topology", "eve.yaml")

    assert site.claviger("topology", "apply", file, "--strict").text == f"the federation matches {file}\n"


def test_a_plan_claims_no_match_for_a_placement_that_hides_its_rule(site):
    may_apply = {"statements": [statement("apply", "allow", ["planner"], ["applyTopology", "readCluster"])]}
    (site.folder / "apply.yaml").write_text(json.dumps(may_apply), encoding="utf-8")
    site.claviger("federation", "policy", "put", "apply", "apply.yaml")
    issue(site, f"{PEOPLE}/planner", "planner")
    line = ["topology.yaml", "--identity", "planner"]

    plan = insist(site, "topology", "plan", *line)

    assert "may differ from topology.yaml:\nNOT CHECKED: placements.eu" in plan.text
    assert len(site.json("topology", "plan", *line)["notChecked"]) == 1
    assert site.claviger("topology", "apply", *line, "--strict", check=False).code == 1


def test_the_removal_of_a_partner_says_what_it_could_not_check(site):
    blind = statement("blind", "forbid", ["remover"], ["listKeys"])
    document = {"statements": [statement("remove", "allow", ["remover"], ["putPolicy"]), blind]}
    (site.folder / "remover.yaml").write_text(json.dumps(document), encoding="utf-8")
    site.claviger("policy", "put", "eu", "remover", "remover.yaml")
    issue(site, f"{PEOPLE}/remover", "remover")
    site.claviger("ca", "init", "--dir", "bank", "--trust-domain", "bank.example")
    site.claviger("partner", "add", "eu", "bank", "bank/ca.pem")

    removal = site.claviger("partner", "remove", "eu", "bank", "--identity", "remover")

    assert "the publications of eu were not checked: permissionDenied" in removal.stderr


def test_a_plan_names_a_waiting_rule_and_a_missing_quorum(federation):
    federation.claviger("approval", "keygen", "ann.key")
    federation.claviger("approval", "configure", "eu", "--required", "1", "--approver", f"{PEOPLE}/ann=ann.key.pub")
    file = changed_topology(federation, "maxStaleness: 5m")
    federation.claviger("topology", "apply", file)

    wait_for("the plan names the rule", lambda: "NOT IN FORCE" in federation.claviger("topology", "plan", file).text)

    assert federation.claviger("topology", "apply", file, "--strict", check=False).code == 1

    federation.kill("eu-central", "eu-north")
    plan = insist(federation, "topology", "plan", file)

    assert "the federation matches" not in plan.text
    assert "the directory has no quorum" in plan.stderr
