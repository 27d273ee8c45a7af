"""Runs an independent conformance suite for AWS KMS, which is not part of the project."""

import subprocess
import time

import pytest
from aws_site import AWSSite

from local_federation import ROOT

SUITE = ROOT.parent / "shared/judges/awskms/judge.py"
NOT_OFFERED = [
    "--without=HMAC_224,ML_DSA_44,ML_KEM_512,ED25519_PH_SHA_512",
    "--skip=crypto/import*,keys/multi-region-[prdt]*,sdk/multi-region,keys/last-usage",
]
VERDICT = "178 passed, 0 failed"

needs_clients = pytest.mark.skipif(
    not (ROOT / ".build/aws-programs/installed").exists(), reason="SKIPPED: clients are missing; run make deps-aws"
)
# The suite gives a node 60 seconds to make an RSA key of 4,096 bits.
pytestmark = [needs_clients, pytest.mark.timed]


@pytest.fixture
def site(start_federation):
    if not SUITE.exists():
        pytest.skip("SKIPPED: the suite is missing; put it into ../shared")
    return AWSSite(start_federation(ROOT / "topology/local.yaml"))


def start_suite(site, url):
    users = {"": site.user(), "other-": site.user(name="other", actions=[]), "second-": site.user("us/acme")}
    command = ["python", str(SUITE), f"--endpoint={url}", "--region=eu", f"--ca={site.authority}", *NOT_OFFERED]
    command += [f"--second-endpoint={site.url('us-east')}", "--second-region=us"]
    command += [f"--other-principal={users['other-']['arn']}"]
    for prefix, user in users.items():
        command += [f"--{prefix}access-key={user['accessKeyID']}", f"--{prefix}secret-key={user['secretAccessKey']}"]
    with (site.folder / "suite.txt").open("wb") as output:
        return subprocess.Popen(command, env=site.environment(), stdout=output, stderr=output)


def findings(site):
    lines = (site.folder / "suite.txt").read_text().splitlines()
    return "\n".join(line for line in lines if not line.startswith(("PASS", "SKIP")))


def test_every_check_passes_at_a_node(site):
    start_suite(site, site.url()).wait()
    assert VERDICT in findings(site), findings(site)


def test_every_check_passes_through_the_proxy_while_its_node_is_killed(site):
    kills = 0
    with site.proxy() as url, start_suite(site, url) as suite:
        time.sleep(3)
        while suite.poll() is None:
            next_kill = time.monotonic() + 10
            # The proxy uses the first of its nodes whenever that serves.
            site.federation.kill("eu-west")
            kills += 1
            site.federation.start("eu-west")
            time.sleep(max(0, next_kill - time.monotonic()))
    assert kills and VERDICT in findings(site), findings(site)
