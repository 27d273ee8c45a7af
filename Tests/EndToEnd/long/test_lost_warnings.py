"""The lost writes that no redo repeats, and exports that turn up after a placement has opened."""

import json

import pytest
from releases import released
from restore_site import RestoreSite

from local_federation import Federation, Programs
from local_federation.federation import TRUST_DOMAIN


@pytest.fixture
def site(federation: Federation) -> RestoreSite:
    site = RestoreSite(federation)
    site.create("orders")
    return site


def put_federation_policy(site: RestoreSite, name: str) -> None:
    principal = f"spiffe://{TRUST_DOMAIN}/operator/{name}"
    statement = {"id": "x", "effect": "allow", "principals": [principal], "actions": ["manageNodes"]}
    (site.folder / "policy.yaml").write_text(json.dumps({"statements": [statement]}))
    site.claviger(f"federation policy put {name} policy.yaml")


def test_a_redo_warns_of_lost_policies_until_an_operator_has_seen_them(site: RestoreSite) -> None:
    for name in ("former", "kept"):
        put_federation_policy(site, name)
    site.back_up()
    site.claviger("federation policy delete former")
    site.federation.allow(placement="eu", tenant="other", actions=["read"])
    audit = site.export("policy other-admin")
    site.lose_everything()

    restored = site.claviger(f"{site.release()} {audit} --redo --yes --output json")

    result = json.loads(restored.stdout)
    assert result["stage"] == "open" and "--hold" in restored.stderr
    assert [(change["placement"], change["narrows"]) for change in result["later"]] == [("eu", True), ("", True)]
    warnings = result["redo"]["warnings"]
    assert len(warnings) == 2 and "policy other-admin" in warnings[0] and "policy former deleted" in warnings[1]

    shown = site.json("placement open eu --dry-run")
    assert (shown["warnings"], shown["acknowledged"]) == (warnings, False)
    acknowledged = site.json("placement open eu")
    assert (acknowledged["warnings"], acknowledged["acknowledged"], acknowledged["opened"]) == (warnings, True, False)
    again = site.claviger(f"placement open eu --redo {audit}")
    assert "show no lost write" in again.stderr and "WARNING" not in again.stderr
    assert site.json("placement open eu")["warnings"] == []


def test_a_late_export_by_the_former_release_is_repeated_once_in_the_open_placement(site: RestoreSite) -> None:
    old = str(released("0.3").folder / "claviger")
    site.back_up()
    site.claviger("key compromise eu/acme/orders")
    site.create("other")
    site.claviger("key disable eu/acme/orders")
    site.export("disableKey")
    site.federation.run(old, "audit", "export", "eu", "--jurisdiction", "EU", "--file", "old.jsonl")
    assert not any("redo" in record for record in site.records("old.jsonl"))
    site.lose_everything()
    site.claviger(f"{site.release()} --yes")
    site.insist("key rotate eu/acme/orders")
    site.seal("orders", "since")

    plan = site.json("placement open eu --redo --audit old.jsonl --dry-run")
    assert [change["action"] for change in plan["later"]] == ["compromiseKey", "createKey", "disableKey"]
    site.expect_opens("orders")

    assert site.json("placement open eu --redo --audit old.jsonl")["redo"]["repeated"] == 2
    site.expect_refused("since", "disabled")
    site.claviger("key enable eu/acme/orders")
    assert site.json("placement open eu --redo --audit eu.jsonl")["redo"]["repeated"] == 0
    site.expect_opens("since")
    site.expect_refused("orders", "compromised")


def test_a_restore_below_the_level_of_marks_warns_of_the_directory_too(programs: Programs) -> None:
    with Federation(released("0.3")) as federation:
        federation.up()
        site = RestoreSite(federation)
        site.create("orders")
        put_federation_policy(site, "former")
        site.back_up()
        site.claviger("federation policy delete former")
        site.claviger("key disable eu/acme/orders")
        audit = site.export("disableKey")
        site.lose_everything()
        restore = f"{site.release()} {audit} --redo --yes --output json"

        restored = federation.run(str(programs.folder / "claviger"), *restore.split())

        (warning,) = json.loads(restored.stdout)["redo"]["warnings"]
        assert "policy former deleted" in warning and "--hold" in restored.stderr
        site.expect_refused("orders", "disabled")
