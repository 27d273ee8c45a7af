"""The federation of `make up` passes the conformance suite for Vault's API."""

import pytest
from vault_conformance import SUITE, certificate_options, run_suite
from vault_guide import needs_clients
from vault_site import VaultSite

from local_federation import ROOT

pytestmark = needs_clients


@pytest.fixture
def site(start_federation):
    if not SUITE.exists():
        pytest.skip("SKIPPED: the suite is missing; put it into ../shared")
    return VaultSite(start_federation(ROOT / "topology/local.yaml"))


def test_every_check_passes_at_a_node(site):
    caller = site.caller()
    findings = run_suite(caller, *certificate_options(caller))
    # Besides the seven of NOT_OFFERED, three checks need a sealed node or a replica, and one needs an exportable key.
    assert findings.endswith("\n187 passed, 0 failed, 11 skipped"), findings


def test_every_check_passes_through_the_proxy(site):
    with site.proxy() as url:
        findings = run_suite(site.caller().at(url))
    # A client's certificate does not pass the proxy, so the two checks of that login are left out too.
    assert findings.endswith("\n185 passed, 0 failed, 13 skipped"), findings
