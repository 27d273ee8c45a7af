"""`claviger kubernetes inspect --record` with a real etcd, and with keys in two placements."""

import secrets
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest
from etcd_files import NAMESPACE, kms_v2, snapshot, wrapped_seed
from grpc_calls import search
from test_real_etcd import relay, write
from vault_site import ALL_RIGHTS, VaultSite

from kubernetes_demo.etcd import Etcd
from local_federation import Result


@dataclass(frozen=True)
class Cluster:
    """The name of a record, which is also that of a tenant in each placement, and an etcd of its own."""

    site: VaultSite
    etcd: Etcd
    name: str

    def key(self, placement: str) -> str:
        key = f"{placement}/{self.name}/etcd"
        self.site.claviger(f"key create {key}")
        return key

    def store(self, name: str, key: str | None) -> None:
        """Writes a Secret under the key's primary version. None deletes it."""
        value = kms_v2(self.site.claviger(f"encrypt {key}", stdin=bytes(32)).stdout) if key else None
        write(self.etcd, [(f"/registry/secrets/shop/{name}", value)])

    def record(self, options: str = "", *, url: str = "") -> Result:
        line = f"kubernetes inspect --etcd {url or self.etcd.url} --record {self.name} {options}"
        return self.site.claviger(line, check=False)

    def needs(self) -> dict[str, Any]:
        rows = self.site.json(f"kubernetes list {self.name}")
        return {row["key"]: (row["foundVersions"], row["neededFrom"]) for row in rows}


@pytest.fixture
def cluster(vault_site) -> Iterator[Cluster]:
    name = f"prod-{secrets.token_hex(4)}"
    vault_site.federation.allow(placement="bank", tenant=name, actions=ALL_RIGHTS[:4])
    etcd = Etcd(vault_site.federation, name=name, tls=())
    try:
        etcd.start()
        write(etcd, [NAMESPACE])
        yield Cluster(vault_site, etcd, name)
    finally:
        etcd.kill()


def test_each_placement_gets_its_own_keys_and_a_key_that_is_gone_is_released_last(cluster):
    first, second = cluster.key("eu"), cluster.key("bank")
    cluster.store("first-secret", first)
    cluster.store("second-secret", second)
    assert cluster.record().code == 0
    assert cluster.needs() == {first: ([1], 1), second: ([1], 1)}
    records = str(search(cluster.site.federation, "bank"))
    assert cluster.site.json(f"key show {second}")["id"] in records
    assert cluster.site.json(f"key show {first}")["id"] not in records and "second-secret" not in records

    cluster.store("second-secret", None)
    write(cluster.etcd, [("/registry/secrets/shop/foreign", kms_v2(wrapped_seed(1)))])
    partial = cluster.record()
    assert partial.code == 1 and "another federation" in partial.stderr
    assert set(cluster.needs()) == {first, second}

    cluster.store("foreign", None)
    assert f"released {second}" in cluster.record().text
    assert set(cluster.needs()) == {first}
    cluster.store("first-secret", None)
    assert cluster.record().code == 1
    assert cluster.needs() == {first: ([1], 1)}


def test_a_named_key_without_objects_stays_and_no_snapshot_takes_its_name(cluster):
    used, named = cluster.key("eu"), cluster.key("bank")
    assert "--record-key" in cluster.record().stderr
    assert cluster.record(f"--record-key {named}").code == 0
    cluster.store("first-secret", used)
    assert cluster.record().code == 0
    assert cluster.needs() == {used: ([1], 1), named: ([], 1)}

    (cluster.site.folder / "recording.db").write_bytes(snapshot([NAMESPACE]))
    refused = cluster.site.claviger(f"kubernetes inspect --snapshot recording.db --record {cluster.name}", check=False)
    assert refused.code == 1 and "is recorded as a live cluster" in refused.stderr
    cluster.site.claviger(f"kubernetes forget {cluster.name} --key {named}")
    assert set(cluster.needs()) == {used}


def test_another_cluster_does_not_replace_a_record(cluster, request):
    def name_cluster(etcd: Etcd, value: bytes) -> None:
        write(etcd, [("/registry/namespaces/kube-system", value)])

    key, other_key = cluster.key("eu"), cluster.key("bank")
    own, foreign = (b"k8s\0\n\x0bkube-system*$" + str(uuid.uuid4()).encode() for _ in range(2))
    name_cluster(cluster.etcd, own)
    cluster.store("first-secret", key)
    assert cluster.record().code == 0

    # A copy of the cluster has its UID, and a cluster with the same addresses has the ID of its etcd.
    copy = Cluster(cluster.site, Etcd(cluster.site.federation, name=f"{cluster.name}-copy"), cluster.name)
    request.addfinalizer(copy.etcd.kill)
    copy.etcd.start()
    name_cluster(copy.etcd, own)
    copy.store("first-secret", other_key)
    name_cluster(cluster.etcd, foreign)
    for refused in (copy.record(), cluster.record()):
        assert refused.code == 1 and "was recorded from another cluster" in refused.stderr
    assert cluster.needs() == {key: ([1], 1)}

    # Once namespaces are encrypted, the ID of etcd decides alone.
    name_cluster(cluster.etcd, b"k8s:enc:aescbc:v1:one:hidden")
    assert cluster.record().code == 0
    assert copy.record().code == 1
    assert copy.record("--replace-record").code == 0
    assert cluster.needs() == {other_key: ([1], 1)}


def test_a_rotation_during_the_inspection_keeps_the_earlier_primary_and_a_slow_inspection_loses(cluster):
    key = cluster.key("eu")
    cluster.store("first-secret", key)
    cluster.site.claviger(f"key rotate {key}")
    with relay(cluster.etcd, lambda: cluster.site.claviger(f"key rotate {key}")) as url:
        assert cluster.record(url=url).code == 0
    assert cluster.needs() == {key: ([1], 2)}

    newer: list[Result] = []

    def overtake() -> None:
        cluster.store("second-secret", key)
        newer.append(cluster.record())

    with relay(cluster.etcd, overtake) as url:
        slow = cluster.record(url=url)
    assert slow.code == 1 and "somebody else has changed the record" in slow.stderr
    assert "may still write with version 2" in newer[0].stderr
    assert cluster.needs() == {key: ([1, 3], 3)}
