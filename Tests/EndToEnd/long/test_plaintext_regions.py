"""Clients send no plaintext to a holder that `servePlaintextAt` excludes, and do not fail because of it."""

import json
import re
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest
from audit_searches import records
from aws_site import refused, three_nodes
from generated_secrets import await_further_versions
from vault_site import VaultSite

from local_federation import ROOT, Federation, wait_for

# It leads the placement, and is the first node that clients and the proxy know.
EXCLUDED = "eu-west"


@pytest.fixture(scope="module")
def site(programs, tmp_path_factory) -> Iterator[VaultSite]:
    text = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    text = re.sub(r"metricsPort: 760(\d)", r"\g<0>, httpPort: 770\1", text)
    text = text.replace("eu-west: {cloud: aws, jurisdictions: [EU]}", "eu-west: {cloud: aws, jurisdictions: [CH]}")
    text = text.replace("eu: {jurisdictions: [EU],", "eu: {jurisdictions: [EU, CH], servePlaintextAt: [EU],")
    topology = tmp_path_factory.mktemp("plaintext") / "excluded.yaml"
    topology.write_text(text, encoding="utf-8")
    with Federation(programs) as federation:
        federation.up(topology)
        wait_for("the excluded node leads", lambda: federation.leader("eu") == EXCLUDED)
        yield VaultSite(federation)


def refusals(site: VaultSite, tenant: str) -> list[str]:
    """The actions of the tenant's calls that have reached a node which may not see their plaintext."""
    found = records(site.federation, f"search eu --tenant {tenant}")
    assert found, "The search does not find the tenant's records."
    return [row["action"] for row in found if row["outcome"] == "sovereigntyViolation"]


def test_a_direct_call_is_refused_and_names_only_the_holders_that_serve(site):
    endpoints = site.federation.endpoints()
    only = f"--only --endpoint {endpoints.pop(EXCLUDED)}"
    result = site.claviger(f"secret put eu/direct/secret/db password=x {only}", check=False)
    assert "plaintext of placement eu is not served in region eu-west" in result.stderr
    allowed = re.findall(r"\(allowed: ([^)]*)\)", result.stderr)
    assert sorted(allowed[0].split(", ")) == sorted(endpoints.values())
    assert refusals(site, "direct") == ["updateSecret"]


def test_the_command_line_passes_the_excluded_leader_by(site):
    site.claviger("secret put eu/shell/secret/db password=first")
    site.claviger("secret put eu/shell/secret/db user=shop --patch")
    assert json.loads(site.claviger("secret get eu/shell/secret/db --raw").stdout)["password"] == "first"
    site.claviger("key create eu/shell/orders")
    ciphertext = site.claviger("encrypt eu/shell/orders", stdin=b"order 7").stdout
    assert site.claviger("decrypt", stdin=ciphertext).stdout == b"order 7"
    site.claviger("key create eu/shell/releases --algorithm ed25519")
    site.claviger("sign eu/shell/releases", stdin=b"release 1")
    assert refusals(site, "shell") == []


def test_a_plugin_in_the_excluded_region_uses_the_other_holders(site):
    site.claviger("key create eu/plugin/kubernetes")
    # A plugin listens only after it has encrypted and decrypted.
    assert site.federation.start_plugin("eu/plugin/kubernetes", regions=[EXCLUDED]).is_listening()
    assert refusals(site, "plugin") == []


def test_the_proxy_passes_the_excluded_node_by(site):
    direct = site.caller("eu/proxied").at(EXCLUDED)
    assert direct.get("secret/data/db").status == 403
    with site.proxy() as url:
        caller = replace(direct, url=url)
        caller.post("secret/data/db", {"data": {"password": "first"}}).ok()
        assert caller.get("secret/data/db").data["data"] == {"password": "first"}


def test_an_aws_call_is_refused_so_that_a_proxy_goes_on_and_a_client_learns_where(site):
    kms = site.client(site.user("eu/signed"), site.url(EXCLUDED))
    assert refused("UnrecognizedClient", kms.list_keys).endswith("It is served in: eu-central, eu-north.")

    as_proxy = {"Claviger-Proxy-Placement": "eu"}
    kms.meta.events.register("before-send", lambda request, **_: request.headers.update(as_proxy))
    assert "Try another holder" in refused("KMSInternal", kms.list_keys)


def test_no_aws_call_through_the_proxy_fails_while_its_node_is_excluded(start_federation, tmp_path):
    file = three_nodes(tmp_path)
    text = file.read_text().replace("{cloud: aws, jurisdictions: [EU]}", "{cloud: aws, jurisdictions: [CH]}")
    file.write_text(text.replace("eu: {jurisdictions: [EU],", "eu: {jurisdictions: [EU, CH],"))
    site = VaultSite(start_federation(file))
    topology = site.folder / "topology.yaml"
    topology.write_text(topology.read_text().replace("replicas: 3,", "replicas: 3, servePlaintextAt: [EU],"))
    user = site.user()
    is_over = threading.Event()

    with site.proxy("--balance first") as url, ThreadPoolExecutor() as pool:
        kms = site.client(user, url)
        key = kms.create_key()["KeyMetadata"]["KeyId"]

        def encrypt() -> None:
            while not is_over.is_set():
                kms.encrypt(KeyId=key, Plaintext=b"x")

        callers = [pool.submit(encrypt) for _ in range(2)]
        try:
            site.claviger("topology apply topology.yaml --yes")
            wait_for("the node is excluded", lambda: site.request(EXCLUDED, "GET", "/healthz/eu")[0] != 200)
        finally:
            is_over.set()
        for caller in callers:
            caller.result()


def test_values_are_generated_only_where_they_may_be_seen(site):
    site.federation.allow(placement="eu", tenant="drawn", actions=["scheduleSecret"])
    only = f"--only --endpoint {site.federation.endpoints()[EXCLUDED]}"
    assert "is not served in region" in site.claviger(f"secret generate eu/lone/secret/db {only}", check=False).stderr

    site.claviger("secret generate eu/drawn/secret/db --every 10s")
    await_further_versions(site.federation, "eu/drawn/secret/db", 2)
    site.claviger("secret schedule stop eu/drawn/secret/db")

    assert refusals(site, "drawn") == []
    found = records(site.federation, "search eu --tenant drawn --action updateSecret")
    makers = {row["principal"] for row in found if row["effect"].startswith("generated on schedule")}
    assert makers and f"node/{EXCLUDED}" not in makers
