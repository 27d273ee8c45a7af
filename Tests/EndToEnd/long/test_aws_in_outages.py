"""The AWS KMS API while nodes fail, and after restores, turnovers and approvals."""

import datetime
import os
import re
import shutil
import signal
import ssl
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from aws_site import ALL_RIGHTS, HOLDERS, AWSSite, refused, three_nodes, works
from conftest import start
from guarded_site import GuardedSite
from restore_site import RestoreSite

from local_federation import ROOT, Server, wait_for


@pytest.fixture
def site(start_federation, tmp_path):
    return AWSSite(start_federation(three_nodes(tmp_path)))


@pytest.fixture(scope="module")
def shared_site(programs, request, tmp_path_factory):
    """For the tests that leave nodes and approvers alone, each in a tenant of its own."""
    return AWSSite(start(programs, three_nodes(tmp_path_factory.mktemp("aws")), request))


def pid_of(site, node):
    return next(row["pid"] for row in site.json("local status") if row["node"] == node)


def test_no_call_through_the_proxy_fails_until_no_node_is_left(site):
    user = site.user()
    with site.proxy() as url:
        kms = site.client(user, url)
        blob = kms.encrypt(KeyId=kms.create_key()["KeyMetadata"]["KeyId"], Plaintext=b"x")["CiphertextBlob"]
        pid = pid_of(site, "eu-west")
        os.kill(pid, signal.SIGSTOP)
        kms.create_key()
        # The node now reads the attempt that was given up.
        os.kill(pid, signal.SIGCONT)
        wait_for("the node has caught up", lambda: len(site.client(user).list_keys()["Keys"]) >= 2)
        site.federation.kill("eu-west")
        kms.create_key()
        assert len(kms.list_keys()["Keys"]) == 3
        site.federation.kill("eu-central")
        assert kms.decrypt(CiphertextBlob=blob)["Plaintext"] == b"x"
        refused("KMSInternal", site.client(user, site.url("eu-north")).describe_key, KeyId="alias/unknown")
        site.federation.kill("eu-north")
        refused("DependencyTimeout", kms.decrypt, CiphertextBlob=blob)


def test_create_key_is_repeated_after_the_placement_has_forgotten_it(shared_site):
    site = shared_site
    user = site.user("eu/forgetful")
    first = site.send(user, "CreateKey", {}, call="once")
    key = first["KeyMetadata"]["KeyId"]
    rotation = {"KeyId": key}
    site.send(user, "RotateKeyOnDemand", rotation, call="forgotten")
    kms = site.client(user)
    # A placement keeps the newest 10,000 records, and as many older ones.
    with ThreadPoolExecutor(10) as pool:
        list(pool.map(lambda _: kms.enable_key(KeyId=key), range(20_100)))

    assert site.send(user, "CreateKey", {}, call="once", node="eu-north")["KeyMetadata"]["KeyId"] == key
    assert len(kms.list_keys()["Keys"]) == 1
    # The rotation happens again, which shows that the writes above were enough.
    site.send(user, "RotateKeyOnDemand", rotation, call="forgotten")
    assert len(kms.list_key_rotations(KeyId=key)["Rotations"]) == 2


def test_a_restore_brings_everything_back_and_repeats_revocations(site):
    backups = RestoreSite(site.federation)
    kept, revoked = site.user(), site.user(name="former")
    kms = site.client(kept)
    key = kms.create_key(Description="Orders")["KeyMetadata"]
    kms.create_alias(AliasName="alias/Orders", TargetKeyId=key["KeyId"])
    kms.create_grant(KeyId=key["KeyId"], GranteePrincipal=revoked["arn"], Operations=["Decrypt"], Name="reader")
    grants = kms.list_grants(KeyId=key["KeyId"])["Grants"]
    blob = kms.encrypt(KeyId="alias/Orders", Plaintext=b"x")["CiphertextBlob"]
    spared = kms.create_key()["KeyMetadata"]["KeyId"]
    doomed = kms.create_key()["KeyMetadata"]["KeyId"]
    earlier = kms.encrypt(KeyId=doomed, Plaintext=b"x")["CiphertextBlob"]
    backups.back_up()
    kms.schedule_key_deletion(KeyId=doomed)
    kms.schedule_key_deletion(KeyId=spared)
    kms.cancel_key_deletion(KeyId=spared)
    site.claviger("credential revoke eu/acme former")
    exports = backups.export("resource change: credential revoked")

    backups.lose_everything()
    backups.insist(f"{backups.release()} --yes --redo {exports}")

    # A restore replaces the epoch and the tenant's key, so this also covers turnover.
    for node in HOLDERS:
        kms = site.client(kept, site.url(node))
        wait_for("the holder serves", lambda kms=kms: works(kms.decrypt, CiphertextBlob=blob))
        assert kms.describe_key(KeyId="alias/Orders")["KeyMetadata"] == key
        refused("UnrecognizedClient", site.client(revoked, site.url(node)).list_keys)
    assert kms.list_grants(KeyId=key["KeyId"])["Grants"] == grants
    assert kms.describe_key(KeyId=spared)["KeyMetadata"]["KeyState"] == "Disabled"

    for command in re.findall(r"`claviger (key \w+)`", refused("KMSInvalidState", kms.enable_key, KeyId=doomed)):
        site.claviger(f"{command} eu/acme/{doomed}")
    wait_for("the advice has helped", lambda: works(kms.encrypt, KeyId=doomed, Plaintext=b"x"))
    assert works(kms.decrypt, CiphertextBlob=earlier)


def test_credentials_and_grants_wait_for_approval_and_revocations_do_not(site):
    guarded = GuardedSite(site.federation)
    user = site.user()
    kms = site.client(user)
    key = kms.create_key()["KeyMetadata"]["KeyId"]
    guarded.name_approvers()

    line = "credential create eu/acme shop"
    assert guarded.requests(line) == guarded.requests(line)
    guarded.approve(line)
    assert guarded.requests(f"{line} --until 2999-01-01")
    assert works(site.client(site.json(line)).list_keys)
    assert guarded.requests(line)

    grant = {"KeyId": key, "GranteePrincipal": user["arn"], "Operations": ["Decrypt"], "Name": "reader"}
    guarded.sign("eu", refused("AccessDenied", kms.create_grant, **grant).partition("request ")[2][:64])
    kms.create_grant(**grant)
    site.claviger("credential revoke eu/acme shop")
    assert site.json("credential list eu") == []


def test_a_credential_ends_at_its_date(shared_site):
    site = shared_site
    site.user("eu/brief")
    end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=15)
    kms = site.client(site.json(f"credential create eu/brief shop --until {end:%Y-%m-%dT%H:%M:%SZ}"))
    wait_for("the credential has ended", lambda: not works(kms.list_keys))
    assert datetime.datetime.now(datetime.UTC) >= end.replace(microsecond=0)
    refused("UnrecognizedClient", kms.list_keys)


def test_no_name_of_a_european_key_reaches_an_american_disk(start_federation):
    site = AWSSite(start_federation(ROOT / "topology/local.yaml"))
    european = site.user("eu/canary-tenant")
    site.federation.allow(placement="eu", tenant="canary-tenant", actions=ALL_RIGHTS)
    site.claviger("key create eu/canary-tenant/canary-key")
    site.claviger("alias set eu/canary-tenant/canary-alias eu/canary-tenant/canary-key")
    sealed = site.client(european).encrypt(KeyId="alias/canary-alias", Plaintext=b"x")
    prefix, _, key = sealed["KeyId"].partition("key/")

    american = site.client(site.user("us/acme"), site.url("us-east"))
    refused("AccessDenied", american.decrypt, CiphertextBlob=sealed["CiphertextBlob"])
    for name in [
        key,
        sealed["KeyId"],
        "alias/canary-alias",
        f"{prefix}alias/canary-alias",
        "eu/canary-tenant/canary-key",
    ]:
        refused("NotFound", american.describe_key, KeyId=name)
    astray = site.client(european, site.url("us-east"))
    assert "eu-central, eu-north, eu-west" in refused("UnrecognizedClient", astray.describe_key, KeyId=key)

    site.claviger("local down")
    found = site.federation.run("grep", "-rlE", f"canary|{key}", ".local/nodes").text
    assert "eu-west" in found and "/us-" not in found


def test_the_port_shows_another_authoritys_certificate_and_reloads_it(site):
    def issue():
        request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=kms"
        site.federation.run("openssl", *request.split(), "-keyout", "key.pem", "-out", "cert.pem")
        return (site.folder / "cert.pem").read_text()

    def shown():
        return ssl.get_server_certificate(("127.0.0.1", site.ports["eu-north"]))

    first = issue()
    command = Path(f"/proc/{pid_of(site, 'eu-north')}/cmdline").read_text().split("\0")[:-1]
    site.federation.kill("eu-north")
    log = site.folder / "node.log"
    node = Server([*command, "--http-certificate", str(site.folder)], log=log, environment=site.environment())
    try:
        node.start(is_ready=lambda: "node started" in log.read_text())
        shutil.copy(site.authority, site.folder / "cert.pem")
        wait_for("the wrong file is refused", lambda: "cert.pem: TLS cannot use this" in log.read_text())
        assert shown() == first
        second = issue()
        wait_for("the new certificate is shown", lambda: shown() == second)
    finally:
        node.kill()
