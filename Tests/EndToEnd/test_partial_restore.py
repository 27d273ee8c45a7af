"""Restores of one key or tenant into a running placement."""

import json

import pytest
from conftest import start
from restore_site import EVERYTHING, RestoreSite

from local_federation import ROOT, Programs


@pytest.fixture(scope="module")
def site(programs: Programs, request: pytest.FixtureRequest) -> RestoreSite:
    site = RestoreSite(start(programs, ROOT / "topology/three.yaml", request))
    site.create("orders", "invoices")
    site.federation.allow(placement="eu", tenant="other", actions=EVERYTHING)
    site.claviger("key create eu/other/orders")
    site.federation.allow(placement="eu", tenant="acme", actions=["restoreBackup"], principal=site.issue("keeper"))
    site.back_up()
    return site


def test_a_holder_opens_the_backup_by_its_own_keys_and_adds_nothing_that_is_there(site: RestoreSite) -> None:
    site.back_up()
    result = site.json("restore eu --from vault/backups --tenant other --yes")
    assert [(key["name"], key["present"]) for key in result["keys"]] == [("eu/other/orders", [1])]
    assert not result["restored"]
    assert "has no key eu/other/typo" in site.refusal("restore eu --from vault/backups --key eu/other/typo --yes")


def test_the_right_on_one_tenant_reaches_no_other(site: RestoreSite) -> None:
    restore = f"{site.release()} --dry-run --identity keeper"
    assert [key["name"] for key in site.json(f"{restore} --tenant acme")["keys"]] == [
        "eu/acme/invoices",
        "eu/acme/orders",
    ]
    for scope in ["--tenant other", "--key eu/other/orders", ""]:
        assert "permissionDenied" in site.refusal(f"{restore} {scope}")


def test_a_destroyed_version_returns_with_approval_and_later_versions_stay(site: RestoreSite) -> None:
    site.claviger("key rotate eu/acme/orders")
    site.seal("orders", "later")
    site.destroy("orders", "--version 1")
    site.destroy("invoices")
    site.name_approvers()
    restore = f"{site.release()} --key eu/acme/orders"

    assert site.json(f"{restore} --dry-run --redo {site.export('destroyKey')}")["later"] == []
    plan = site.json(f"{restore} --dry-run")
    assert (plan["keys"][0]["returned"], plan["missingApprovals"]) == ([1], 1)
    assert site.json("approval list eu") == []
    assert "approvalRequired" in site.refusal(f"{restore} --yes")
    site.approve()
    site.expect_refused("orders", "destroyed")
    result = json.loads(site.claviger(f"{restore} --yes --output json").stdout)

    assert result["restored"] and result["missingApprovals"] == 0
    site.expect_opens("orders")
    site.expect_opens("later")
    site.expect_refused("invoices", "destroyed")
    receipt = site.json("key receipt eu/acme/orders --version 1")
    assert receipt["broughtBack"] and receipt["destroyedBeforeRestore"] and not receipt["goneFromStoresSince"]
