"""Records of Kubernetes clusters keep floors and destruction away from their versions, at every protocol."""

import json
import secrets
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass
from typing import Any

import pytest
from aws_site import HOLDERS, refused
from grpc_calls import PROTOS, Answer, Connection, issue_identity, search
from vault_site import VaultSite

from local_federation import wait_for
from local_federation.federation import TRUST_DOMAIN

ALL_PROTOS = (*PROTOS, "kubernetes_service.proto")


@dataclass(frozen=True)
class Client:
    """One identity that calls the gRPC API about the placement `eu`."""

    connection: Connection

    def call(self, method: str, **fields: Any) -> Answer:
        return self.connection.call(method, secrets.token_hex(8), fields)

    def ok(self, method: str, **fields: Any) -> Any:
        answer = self.call(method, **fields)
        assert answer.outcome == "ok", answer
        return answer.reply

    def key(self, name: str, versions: int = 1) -> Any:
        key = self.ok("CreateKey", name=name).key
        for _ in range(versions - 1):
            key = self.ok("RotateKey", name=name).key
        return key

    def now(self) -> int:
        """Returns a time of the node that is later than everything so far."""
        first = self.ok("ListClusterRecords", placement="eu").read_at
        wait_for("the next millisecond", lambda: self.ok("ListClusterRecords", placement="eu").read_at > first)
        return int(first + 1)

    def records(self, key: Any) -> list[Any]:
        return list(self.ok("GetKeyUsage", name=key.name).cluster_records)

    def record(self, key: Any, cluster: str, found: Sequence[int], **fields: Any) -> Answer:
        counts = [{"resource": "secrets", "version": version, "objects": 10 * version} for version in found]
        request = {"placement": "eu", "key_id": key.id, "cluster": cluster, "live": True, "counts": counts} | fields
        return self.call("RecordCluster", **request, **({} if "began" in fields else {"began": self.now()}))

    def schedule(self, key: Any, version: int | None, *clusters: str) -> Answer:
        fields = {"name": key.name, "version": version, "even_if_used": True, "override_clusters": clusters}
        return self.call("ScheduleDestruction", **fields)


@pytest.fixture(scope="module")
def admin(vault_site) -> Iterator[Client]:
    federation = vault_site.federation
    with closing(Connection(federation, HOLDERS[0], federation.directory / "identities/admin", ALL_PROTOS)) as opened:
        yield Client(opened)


@pytest.fixture
def scope() -> str:
    return f"eu/tenant-{secrets.token_hex(4)}"


@pytest.fixture
def cluster() -> str:
    return f"prod-{secrets.token_hex(4)}"


def assert_needed(message: str, version: int, cluster: str) -> None:
    assert f"version {version} of the key" in message and f"Kubernetes cluster {cluster}" in message, message
    assert "claviger kubernetes rewrite" in message


def failure(site: VaultSite, line: str) -> str:
    result = site.claviger(line, check=False)
    assert result.code == 1, result
    return result.stderr


def test_a_live_cluster_needs_what_was_found_and_what_it_may_write(vault_site, admin, scope, cluster):
    key = admin.key(f"{scope}/etcd", versions=3)
    began = admin.now()
    admin.ok("RotateKey", name=key.name)
    record = admin.record(key, cluster, [1], began=began).reply.record
    admin.ok("RotateKey", name=key.name)

    assert record.needed_from == 3
    for version in (1, 3, 4):
        assert_needed(admin.schedule(key, version).message, version, cluster)
    assert admin.schedule(key, None).outcome == "invalidKeyState"
    assert admin.schedule(key, 2).outcome == "ok"
    refusal = failure(vault_site, f"key floor {key.name} --version 2")
    assert_needed(refusal, 1, cluster)
    assert "--override-cluster" in refusal
    assert vault_site.json(f"key floor {key.name} --version 2 --dry-run")["refusedFor"] == [cluster]
    (shown,) = vault_site.json(f"key usage {key.name}")["clusters"]
    assert (shown["cluster"], shown["source"], shown["foundVersions"], shown["neededFrom"]) == (cluster, "live", [1], 3)
    assert shown["counts"] == [{"resource": "secrets", "version": 1, "objects": 10}] and shown["ageSeconds"] >= 0
    assert "1, 3 and later" in vault_site.claviger(f"key usage {key.name}").text

    assert admin.record(key, cluster, [5], expected_revision=record.revision).outcome == "ok"
    assert admin.ok("SetKeyFloor", name=key.name, version=5).key.floor == 5
    assert admin.schedule(key, 1).outcome == "ok"
    assert f"WARNING: {cluster} has objects under version 5" in vault_site.claviger(f"key disable {key.name}").text


def test_only_the_name_of_each_cluster_overrides_its_record(vault_site, admin, scope, cluster):
    key = admin.key(f"{scope}/etcd", versions=2)
    admin.record(key, cluster, [1])
    admin.record(key, "snapshot", [1], live=False)
    both = f"--override-cluster {cluster} --override-cluster snapshot"

    assert_needed(admin.schedule(key, 1, cluster).message, 1, "snapshot")
    assert "no record of a cluster typo" in admin.schedule(key, 1, cluster, "snapshot", "typo").message
    assert admin.call("DeactivateKey", name=key.name, override_clusters=[cluster]).outcome == "invalidRequest"
    vault_site.claviger(f"key floor {key.name} --version 2 {both}")
    scheduled = vault_site.json(f"key schedule-destroy {key.name} --version 1 {both}")
    assert [row["heldVersions"] for row in scheduled["clusters"]] == [[], []]
    assert_needed(failure(vault_site, f"key destroy {key.name} --version 1 --even-if-used"), 1, cluster)
    destroyed = vault_site.claviger(f"key destroy {key.name} --version 1 {both}").text
    assert f"{cluster} has objects under version 1 of {key.name}, which is destroyed" in destroyed

    records = search(vault_site.federation, "eu", "--tenant", scope.partition("/")[2])
    overriding = {row["action"] for row in records if f"overrides clusters [{cluster}, snapshot]" in row["effect"]}
    assert overriding == {"setKeyFloor", "scheduleDestruction", "destroyKey"}
    summary = f"resource change: cluster {cluster} recorded: live, writes from version 2 on, objects under versions 1"
    assert any(row["effect"].startswith(summary) for row in records)


def test_a_record_holds_back_an_earlier_schedule_until_it_is_forgotten(vault_site, admin, scope, cluster):
    key = admin.key(f"{scope}/etcd", versions=2)
    admin.schedule(key, 1)
    risks = admin.record(key, cluster, [1, 7], live=False).reply.record.risks

    assert [(risk.version, risk.decrypts, risk.holds_destruction) for risk in risks] == [(1, 0, 1), (7, 0, 0)]
    assert "which this record holds back" in vault_site.claviger(f"key show {key.name}").text
    findings = json.loads(vault_site.claviger("doctor --output json", check=False).stdout)["findings"]
    assert [row["severity"] for row in findings if row["check"] == "destruction"] == ["warning"]
    assert_needed(admin.call("DestroyKey", name=key.name, version=1, even_if_used=True).message, 1, cluster)
    assert [row["heldVersions"] for row in vault_site.json(f"kubernetes list {cluster}")] == [[1]]
    vault_site.claviger(f"kubernetes forget {cluster} --dry-run")
    assert "goes ahead" in vault_site.claviger(f"kubernetes forget {cluster} --key {key.name}").stderr
    assert "no record of" in failure(vault_site, f"kubernetes forget {cluster}")
    admin.ok("DestroyKey", name=key.name, version=1, even_if_used=True)


def test_an_inspection_replaces_only_the_record_that_it_saw(admin, scope, cluster):
    key = admin.key(f"{scope}/etcd")
    request = {"began": admin.now(), "idempotency_key": secrets.token_bytes(16)}
    first = admin.record(key, cluster, [], **request).reply.record
    assert admin.record(key, cluster, [], **request).reply.record == first
    assert admin.record(key, cluster, [1]).outcome == "generationConflict"
    assert admin.record(key, cluster, [1], live=False, expected_revision=first.revision).outcome == "alreadyExists"

    with ThreadPoolExecutor() as pool:
        rivals = pool.map(lambda _: admin.record(key, cluster, [1], expected_revision=first.revision), range(3))
        others = pool.map(lambda number: admin.record(key, f"other-{number}", [1]), range(3))

    assert sorted(answer.outcome for answer in rivals) == ["generationConflict", "generationConflict", "ok"]
    assert {answer.outcome for answer in others} == {"ok"} and len(admin.records(key)) == 4
    late = admin.call("ForgetCluster", placement="eu", key_id=key.id, cluster=cluster, expected_revision=first.revision)
    assert late.outcome == "generationConflict"


def test_bad_records_are_refused_and_long_ones_keep_every_version(admin, scope, cluster):
    key = admin.key(f"{scope}/etcd")
    flaws = [{"began": 0}, {"key_id": b"short"}, {"counts": [{"version": 1}]}, {"live": False, "counts": []}]
    assert {admin.record(key, cluster, [1], **flaw).outcome for flaw in flaws} == {"invalidRequest"}
    assert admin.record(key, cluster, [1], origin=bytes(33)).outcome == "invalidRequest"
    assert {admin.record(key, name, [1]).outcome for name in ("", "Prod", "a b", "x" * 64)} == {"invalidRequest"}
    assert admin.record(key, cluster, [1], key_id=bytes(16)).outcome == "keyNotFound"
    assert admin.record(key, cluster, [1], placement="bank").outcome in ("permissionDenied", "keyNotFound")
    assert admin.records(key) == []

    counts = [{"resource": f"kind{number}.example.com", "version": number, "objects": 2} for number in range(1, 101)]
    stored = admin.record(key, cluster, [], counts=[*counts, {"resource": "a\nb", "version": 1, "objects": 9}])
    kept = stored.reply.record.counts
    assert {count.version for count in kept} == set(range(1, 101)) and sum(count.objects for count in kept) == 209
    assert sum(1 for count in kept if count.resource) == 31


def test_rights_on_one_tenant_neither_pin_nor_unpin_nor_show_another(vault_site, admin, scope, cluster):
    own, foreign = admin.key(f"{scope}/etcd"), admin.key(f"{scope}-other/etcd")
    theirs = admin.record(foreign, cluster, [1]).reply.record
    with ExitStack() as cleanup:

        def client(actions: list[str]) -> Client:
            principal = f"spiffe://{TRUST_DOMAIN}/workload/{secrets.token_hex(4)}"
            federation = vault_site.federation
            federation.allow(placement="eu", tenant=scope.partition("/")[2], actions=actions, principal=principal)
            connection = Connection(federation, HOLDERS[0], issue_identity(federation, principal), ALL_PROTOS)
            return Client(cleanup.enter_context(closing(connection)))

        user, manager, destroyer = client(["use", "describeKey"]), client(["manage"]), client(["scheduleDestruction"])
        assert user.record(own, cluster, [1], began=1).outcome == "permissionDenied"
        assert user.call("ListClusterRecords", placement="eu").outcome == "permissionDenied"
        first = manager.record(own, cluster, [1]).reply.record
        assert list(user.ok("DescribeKey", name=own.name).cluster_records) == []
        mine = {"placement": "eu", "key_id": own.id, "cluster": cluster}
        assert manager.record(own, cluster, [], expected_revision=first.revision).outcome == "permissionDenied"
        assert manager.call("ForgetCluster", **mine, expected_revision=first.revision).outcome == "permissionDenied"

        assert [record.key for record in destroyer.ok("ListClusterRecords", placement="eu").records] == [own.name]
        denials = [
            destroyer.record(foreign, "pin", [1]),
            destroyer.record(foreign, cluster, [], expected_revision=theirs.revision),
            destroyer.call("ForgetCluster", **mine | {"key_id": foreign.id}, expected_revision=theirs.revision),
        ]
        assert all(answer.outcome == "permissionDenied" and "-other" not in answer.message for answer in denials)
        second = destroyer.record(own, cluster, [], expected_revision=first.revision).reply.record
        destroyer.ok("ForgetCluster", **mine, expected_revision=second.revision)
    assert (admin.records(own), admin.records(foreign)) == ([], [theirs])


def test_the_aws_api_does_not_schedule_the_deletion_of_a_needed_key(vault_site, admin, scope, cluster):
    kms = vault_site.client(vault_site.user(scope))
    key_id = kms.create_key()["KeyMetadata"]["KeyId"]
    (key,) = admin.ok("ListKeys", prefix=f"{scope}/").keys
    admin.record(key, cluster, [1])

    assert_needed(refused("KMSInvalidState", kms.schedule_key_deletion, KeyId=key_id), 1, cluster)
    vault_site.claviger(f"kubernetes forget {cluster}")
    assert kms.schedule_key_deletion(KeyId=key_id)["KeyState"] == "PendingDeletion"


def test_the_vault_api_neither_archives_nor_trims_nor_deletes_a_needed_version(vault, admin, cluster):
    vault.post("transit/keys/etcd").ok()
    vault.post("transit/keys/etcd/rotate").ok()
    key = admin.ok("DescribeKey", name=f"{vault.scope}/etcd").key
    admin.record(key, cluster, [1])

    assert_needed(vault.post("transit/keys/etcd/config", {"min_decryption_version": 2}).refused(400), 1, cluster)
    admin.ok("SetKeyFloor", name=key.name, version=2, override_clusters=[cluster])
    vault.post("transit/keys/etcd/config", {"min_encryption_version": 2, "deletion_allowed": True}).ok()
    assert_needed(vault.post("transit/keys/etcd/trim", {"min_available_version": 2}).refused(400), 1, cluster)
    assert_needed(vault.delete("transit/keys/etcd").refused(400), 1, cluster)
    vault.site.claviger(f"kubernetes forget {cluster}")
    vault.delete("transit/keys/etcd").ok()
