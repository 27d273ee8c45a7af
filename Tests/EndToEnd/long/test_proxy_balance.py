"""Which nodes serve the calls through a proxy, by their audit records. Only eu-north is in another region."""

import pytest
from aws_site import HOLDERS, refused, three_nodes
from conftest import start
from grpc_calls import search
from vault_site import VaultSite

from local_federation import wait_for

NEAR = {"eu-west", "eu-central"}
PLAINTEXT = {"plaintext": "YQ=="}


@pytest.fixture(scope="module")
def site(programs, request, tmp_path_factory):
    file = three_nodes(tmp_path_factory.mktemp("balance"))
    text = file.read_text(encoding="utf-8")
    for old, new in (
        ("  eu-central: {cloud: gcp, jurisdictions: [EU]}\n", ""),
        ("region: eu-central,", "region: eu-west,"),
        ("leaderPreference: [eu-west, eu-central], survive: region", "leaderPreference: [eu-west], survive: node"),
    ):
        assert old in text
        text = text.replace(old, new)
    file.write_text(text, encoding="utf-8")
    site = VaultSite(start(programs, file, request))
    wait_for("all nodes serve", lambda: all(site.request(node, "GET", "/healthz/eu")[0] == 200 for node in HOLDERS))
    return site


def servers(site, principal, action):
    return {row["log"] for row in search(site.federation, "eu", "--principal", principal, "--action", action)}


def servers_after(call, site, principal):
    """Encrypts 30 times, and returns the nodes that have ever encrypted for the principal."""
    for _ in range(30):
        call()
    return servers(site, principal, "encrypt")


def check_spreading(site, options, expected):
    with site.proxy(options) as url:
        vault = site.caller().at(url)
        vault.post("transit/keys/orders").ok()
        vault.post("secret/data/db", {"data": {"password": "x"}}).ok()

        def encrypt_and_read():
            vault.post("transit/encrypt/orders", PLAINTEXT).ok()
            vault.get("secret/data/db").ok()

        wait_for(f"{expected} serve", lambda: servers_after(encrypt_and_read, site, vault.principal) == expected)
        assert servers(site, vault.principal, "readSecret") == {"eu-west"}


def test_the_proxy_spreads_transit_as_told_and_no_reads_of_secrets(site):
    check_spreading(site, "--balance first", {"eu-west"})
    check_spreading(site, "", NEAR)
    check_spreading(site, "--balance all", set(HOLDERS))
    refusal = site.claviger(site.proxy_line(site.federation.ports.reserve(), "--balance some"), check=False)
    assert refusal.code == 2
    assert "--balance" in refusal.stderr


def test_an_aws_client_sees_its_changes_although_its_calls_are_spread(site):
    user = site.user()
    with site.proxy() as url:
        kms = site.client(user, url)
        key = kms.create_key()["KeyMetadata"]["KeyId"]

        def encrypt():
            kms.encrypt(KeyId=key, Plaintext=b"x")

        for _ in range(20):
            kms.disable_key(KeyId=key)
            refused("Disabled", kms.encrypt, KeyId=key, Plaintext=b"x")
            kms.enable_key(KeyId=key)
            encrypt()
        wait_for("the region shares the calls", lambda: servers_after(encrypt, site, user["principal"]) == NEAR)
