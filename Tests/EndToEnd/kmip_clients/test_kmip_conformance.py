"""Runs an independent conformance suite for KMIP, which is not part of the project."""

import subprocess

import pytest
from kmip_programs import PYTHON, environment, needs_clients

from local_federation import ROOT

SUITE = ROOT.parent / "shared/judges/kmip/judge.py"
# The suite demands a refusal here, where Claviger stores the dates and enforces them.
EXPECTED_DIFFERENCES = {"life/dates": "tomorrow as Activation Date"}

pytestmark = [
    pytest.mark.skipif(not SUITE.exists(), reason="SKIPPED: the suite is missing; put it into ../shared"),
    needs_clients,
]


def test_every_check_passes_but_for_the_expected_differences(kmip_site):
    site = kmip_site
    federation = site.federation
    identities = federation.folder / "suite"
    tenant = site.caller(folder=identities / "main").tenant
    site.caller(folder=identities / "held", releasable=False)
    site.caller(folder=identities / "limited", tenant=tenant, actions=["describeKey", "listKeys", "encrypt"])
    site.caller(folder=identities / "other")
    site.caller(folder=identities / "pinned", pinned=True)
    federation.allow(placement="eu", tenant=tenant, actions=["manage", "read"])
    native = federation.json("key", "create", f"eu/{tenant}/native", "--exportable")

    options = {
        "endpoint": site.endpoint(),
        "second-endpoint": site.endpoint("eu-north"),
        "outside-endpoint": site.outside_endpoint(),
        "ca": site.authority,
        "identities": identities,
        "native-key": native["id"],
        "audit-command": f"claviger audit search eu --tenant {tenant} --format json",
        "port-base": federation.ports.reserve_row(2),
    }
    command = [str(PYTHON), str(SUITE), *(f"--{option}={value}" for option, value in options.items())]
    variables = environment(federation)
    done = subprocess.run(command, cwd=federation.folder, env=variables, capture_output=True, text=True, check=False)
    findings = [line for line in (done.stdout + done.stderr).splitlines() if not line.startswith("PASS")]
    assert findings[-1:] == ["69 passed, 1 failed, 0 skipped"], "\n".join(findings)
    for line, (check, cause) in zip(findings[:-1], EXPECTED_DIFFERENCES.items(), strict=True):
        assert line.startswith(f"FAIL {check}: ") and cause in line
