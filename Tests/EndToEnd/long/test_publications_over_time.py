"""A copy follows its owner while the link is up, and serves at every protocol."""

import base64
import json
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest
from aws_site import AWSSite
from etcd_files import NAMESPACE, kms_v2, snapshot
from grpc_calls import Connection, search
from health_probes import probe
from partner_site import BANK_NODES, SHOP_NODES
from publication_site import SECRET, PublicationSite, refusal
from vault_site import Caller

from local_federation import wait_for


@pytest.fixture(scope="module")
def site(partners) -> Iterator[PublicationSite]:
    site = PublicationSite(partners)
    yield site
    site.close()


def test_a_copy_serves_at_every_protocol_and_its_owner_opens_what_it_encrypts(site):
    ciphertext = site.share("shared")
    copy = site.copy("shared")
    made_here = site.subscriber(f"encrypt {copy}", stdin=SECRET).stdout
    assert site.owner("decrypt", stdin=made_here).stdout == SECRET
    stream = site.owner(f"encrypt {site.key('shared')} --stream", stdin=SECRET).stdout
    assert site.opens("shared", stream)
    site.bank.claviger("alias", "set", site.copy("current"), copy)
    assert site.opens("current", ciphertext)
    site.bank.claviger("key", "create", site.copy("own"))
    assert "ciphertextRejected" in refusal(site.bank, f"decrypt {site.copy('own')}", stdin=ciphertext)
    moved = site.subscriber(f"reencrypt {site.copy('own')} --from {copy}", stdin=ciphertext).stdout
    assert site.opens("own", moved)
    assert "there is no key" in refusal(site.bank, f"reencrypt {site.copy('none')} --from {copy}", stdin=ciphertext)

    http = AWSSite(site.bank)
    url = http.url(BANK_NODES[0])
    aws = http.client(http.user(f"dr/{site.tenant}", "aws"), url, attempts=10)
    opened = aws.decrypt(CiphertextBlob=ciphertext)
    assert opened["Plaintext"] == SECRET
    from_aws = aws.encrypt(KeyId=opened["KeyId"], Plaintext=SECRET)["CiphertextBlob"]
    assert site.owner("decrypt", stdin=from_aws).stdout == SECRET

    made = http.json(f"credential create dr/{site.tenant} vault --vault")
    site.bank.allow(placement="dr", tenant=site.tenant, actions=["use"], principal=made["principal"])
    any_site: Any = http
    vault = Caller(any_site, "dr", site.tenant, made["principal"], made["token"], url)
    body = {"ciphertext": "vault:v1:" + base64.b64encode(ciphertext).decode()}
    answer = wait_for("the policy has arrived", lambda: vault.post("transit/decrypt/shared", body).body.get("data"))
    assert base64.b64decode(answer["plaintext"]) == SECRET

    with closing(Connection(site.bank, BANK_NODES[0], site.bank.directory / "identities/admin")) as connection:
        items = [{"ciphertext": ciphertext, "placement": "dr"}, {"ciphertext": made_here, "key": copy}]
        batch = connection.call("DecryptBatch", "copies", {"items": items}).reply
    assert [(item.result.key, item.result.plaintext) for item in batch.items] == [(copy, SECRET)] * 2


@pytest.mark.parametrize("algorithm", ["ecdsa-p256", "ml-dsa-65"])
def test_a_copy_of_a_key_pair_has_the_same_key(site, algorithm):
    site.create(algorithm, f"--algorithm {algorithm}")
    site.publish(algorithm, "--action sign --lease 1h")
    site.subscribe(algorithm)

    theirs = site.subscriber(f"key public {site.copy(algorithm)}").stdout
    assert theirs == site.owner(f"key public {site.key(algorithm)}").stdout
    assert site.subscriber(f"sign {site.copy(algorithm)}", stdin=SECRET).stdout


def test_a_disabling_stops_the_partner_with_the_next_pull(site):
    """Chaos scenarios measure how long that takes."""
    ciphertext = site.share("stopped")
    assert site.opens("stopped", ciphertext)

    site.owner(f"key disable {site.key('stopped')}")

    # A pull may be on its way, but the one after it has begun later than the disabling.
    ended = successful_pulls(site)
    wait_for("two more pulls have ended", lambda: successful_pulls(site) >= ended + 2)
    row = site.subscriptions()["stopped"]
    assert (row["state"], row["disabledByOwner"], row["versions"]) == ("live", True, [1])
    site.await_refusal("stopped", ciphertext, "disabled")
    assert "disabled" in refusal(site.bank, f"encrypt {site.copy('stopped')}", stdin=SECRET)
    assert "ask that partner" in refusal(site.bank, f"key enable {site.copy('stopped')}")

    site.owner(f"key enable {site.key('stopped')}")
    assert site.opens("stopped", ciphertext)


def successful_pulls(site: PublicationSite) -> float:
    metrics = "".join(probe(site.bank, node, "/metrics")[1] for node in BANK_NODES)
    return total(metrics, "claviger_pulls_total", 'result="ok"')


def test_an_inspection_finds_the_copy_and_its_record_protects_it(site):
    seed = site.share("cluster")
    copy = site.copy("cluster")
    version = len(b"CLVG\1\1\0\2eu") + 16
    undelivered = seed[:version] + (2).to_bytes(4) + seed[version + 4 :]

    def inspect(seeds: list[bytes], *options: str) -> Any:
        objects = [(f"/registry/secrets/a/{number}", kms_v2(one)) for number, one in enumerate(seeds)]
        (site.bank.folder / "etcd.db").write_bytes(snapshot([NAMESPACE, *objects]))
        return site.bank.json("kubernetes", "inspect", "--snapshot", "etcd.db", *options)

    (warning,) = inspect([seed, undelivered])["warnings"]
    assert f"version 2 of {copy} need a version that the copy does not have" in warning
    report = inspect([seed], "--record", "restored")
    (row,) = (row for row in report["counts"] if row["resource"] == "secrets")
    assert (row["placement"], row["key"], row["copies"], report["warnings"]) == ("eu", copy, [copy], [])
    assert report["notes"] == [f"{copy} is a copy of {site.key('cluster')} from the partner shop."]

    said = refusal(site.bank, f"subscription remove {copy} --even-if-used")
    assert "is needed by the Kubernetes cluster restored" in said and "--override-cluster" not in said
    site.bank.claviger("kubernetes", "forget", "restored")
    site.bank.claviger("subscription", "remove", copy, "--even-if-used")


def test_rotation_revocation_and_destruction_reach_the_partner(site):
    """One test has them all, so that they share their waits for pulls."""
    names = ("rotated", "revoked", "destroyed", "paused")
    sealed = {name: site.share(name) for name in names}
    assert all(site.opens(name, sealed[name]) for name in names)
    site.bank.claviger("key", "disable", site.copy("paused"))

    revocation = site.shop.json("publication", "revoke", site.key("revoked"), "--partner", "bank")
    site.owner(f"key rotate {site.key('paused')} --without-partners")
    site.owner(f"key rotate {site.key('rotated')}")

    wait_for("version 2 encrypts", lambda: site.shop.json("key", "show", site.key("rotated"))["primaryVersion"] == 2)
    # The owner has encrypted with nothing that the partner lacks, so no retry is needed.
    assert site.publication("rotated")["confirmedVersions"] == [1, 2]
    assert site.bank.claviger("decrypt", site.copy("rotated"), stdin=site.seal("rotated")).stdout == SECRET
    paused = site.await_subscription("paused", lambda row: row["versions"] == [1, 2])
    assert (paused["disabledHere"], paused["disabledByOwner"]) == (True, False)
    site.await_refusal("paused", sealed["paused"], "disabled")

    assert (revocation["state"], revocation["openWipes"]) == ("revoked", [1])
    site.await_refusal("revoked", sealed["revoked"], "destroyed")
    site.await_publication("revoked", lambda row: not row["needsRotation"])
    assert site.shop.json("key", "show", site.key("revoked"))["primaryVersion"] == 2

    usage = ["key", "usage", site.key("destroyed")]
    wait_for("the owner knows of the use", lambda: "partner/bank" in site.shop.claviger(*usage).text)
    assert "--even-if-used" in refusal(site.shop, f"key schedule-destroy {site.key('destroyed')}")
    site.owner(f"key schedule-destroy {site.key('destroyed')} --even-if-used")
    site.approved(f"key destroy {site.key('destroyed')} --even-if-used")
    site.subscriber(f"subscription remove {site.copy('rotated')} --even-if-used")

    site.await_refusal("destroyed", sealed["destroyed"], "destroyed")
    for name, versions in (("destroyed", [1]), ("revoked", [1]), ("rotated", [1, 2])):
        row = site.await_publication(name, lambda row: row["declaredWipes"] == row["deliveredVersions"])
        assert (row["deliveredVersions"], row["openWipes"]) == (versions, [])
    wait_for("the removed subscription has reported its wipe", lambda: "rotated" not in site.subscriptions())
    assert [site.subscriptions()[name]["state"] for name in ("revoked", "destroyed")] == ["revoked", "destroyed"]


def test_a_subscription_waits_for_its_publication_and_both_sides_keep_records(site):
    site.create("late")
    site.subscribe("late")
    site.await_subscription("late", lambda row: row["state"] == "unpublished")
    site.publish("late")
    site.await_publication("late", lambda row: row["confirmedVersions"] == [1] and row["lastPull"])

    def effects(federation: Any, placement: str) -> str:
        records = search(federation, placement, "--key", "late")
        return json.dumps([(record["action"], record["principal"], record["effect"]) for record in records])

    at_owner = effects(site.shop, "eu")
    assert "to partner bank; actions [encrypt, decrypt" in at_owner and "approved in request" in at_owner
    assert "spiffe://bank.example/region/" in at_owner and "delivered versions [1]; lease granted" in at_owner
    assert "received versions [1]" in effects(site.bank, "dr")
    owner_metrics = "".join(probe(site.shop, node, "/metrics")[1] for node in SHOP_NODES)
    subscriber_metrics = "".join(probe(site.bank, node, "/metrics")[1] for node in BANK_NODES)
    assert total(owner_metrics, "claviger_versions_delivered_total") >= 1
    assert total(subscriber_metrics, "claviger_subscriptions", 'state="live"') >= 1
    assert site.tenant not in owner_metrics + subscriber_metrics
    # A node can die after it has sent its answer.
    for federation, nodes in ((site.shop, SHOP_NODES), (site.bank, BANK_NODES)):
        assert [probe(federation, node, "/livez")[0] for node in nodes] == [200] * len(nodes)


def test_a_revocation_closes_and_names_the_requests_to_publish_the_key(site):
    site.create("asked")
    publish = f"publication create {site.key('asked')} --partner bank --action decrypt --lease 1h"
    revoke = f"publication revoke {site.key('asked')} --partner bank"
    site.approve(publish)
    assert "requests to publish it are now closed" in refusal(site.shop, revoke)
    site.approved(publish)
    site.approve(f"{publish} --action encrypt")
    assert f"is closed: publish {site.key('asked')} to partner bank" in site.owner(revoke).stderr


def total(exposition: str, name: str, label: str = "") -> float:
    lines = [line for line in exposition.splitlines() if line.startswith(name + "{") and label in line]
    return sum(float(line.rpartition(" ")[2]) for line in lines)


def test_only_a_declared_node_of_the_partner_pulls_and_only_for_its_own_placement(site):
    site.create("guarded")
    site.publish("guarded")
    owner, subscriber = (json.loads(file.read_text()) for file in (site.partners.shop_file, site.partners.bank_file))
    sound = {
        "placement": "eu",
        "cluster_id": bytes.fromhex(owner["clusterId"]),
        "subscriber_placement": "dr",
        "subscriber_cluster_id": bytes.fromhex(subscriber["clusterId"]),
        "serve_plaintext_at": ["EU"],
        "recipient": bytes(1184) + b"\x09" + bytes(31),
        "reports": [{"source": site.key("guarded"), "subscription": 1, "wants_versions": True, "wants_lease": True}],
    }

    def pull(path: str, **changes: Any) -> Any:
        identity = site.bank.folder / f"puller-{path.replace('/', '-')}"
        if not identity.exists():
            uri = f"spiffe://{site.bank.trust_domain}/{path}"
            site.bank.claviger("ca", "issue", "--ca", ".local/ca", "--uri", uri, "--out", str(identity))
            (identity / "ca.pem").write_bytes((site.shop.directory / "ca/ca.pem").read_bytes())
        with closing(Connection(site.shop, SHOP_NODES[0], identity, ("publication_service.proto",))) as connection:
            return connection.call("Pull", "pull", sound | changes)

    node = "region/paris/node/paris"
    assert pull("operator/admin").outcome == "permissionDenied"
    assert pull("region/ohio/node/ohio").outcome == "permissionDenied"
    assert pull(node, placement="internal").outcome == "permissionDenied"
    for flaw in (
        {"subscriber_placement": "world"},
        {"subscriber_cluster_id": bytes(16)},
        {"cluster_id": bytes(16)},
        {"recipient": b"short"},
        {"reports": sound["reports"] * 65},
        {"reports": [{"source": site.key("guarded"), "held": [2, 1]}]},
    ):
        assert pull(node, **flaw).outcome == "invalidRequest", flaw
    (withheld,) = pull(node, serve_plaintext_at=["EU", "US"]).reply.answers
    (unknown,) = pull(node, reports=[{"source": site.key("missing"), "wants_versions": True}]).reply.answers
    assert not (withheld.material or withheld.grants_lease or unknown.HasField("key"))
    assert site.publication("guarded")["deliveredVersions"] == []

    (granted,) = pull(node).reply.answers
    assert granted.grants_lease and [one.version for one in granted.material] == [1]
    assert site.publication("guarded")["deliveredVersions"] == [1]
