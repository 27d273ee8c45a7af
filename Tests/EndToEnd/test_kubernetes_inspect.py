"""`claviger kubernetes inspect` with small snapshots. The tests in kubernetes_clusters compare it with a real etcd."""

import gzip
import json
import struct

import pytest
from etcd_files import NAMESPACE, PAGE_SIZE, PLAINTEXT, database, kms_v2, snapshot, wrapped_seed

from local_federation import Federation

SECRET = ("/registry/secrets/shop/db", kms_v2(wrapped_seed(1)))
CLUSTER = [NAMESPACE, SECRET]


@pytest.fixture
def nowhere(programs):
    """A folder without a federation."""
    with Federation(programs) as folder:
        yield folder


def inspect(federation, content, *options):
    file = federation.folder / "etcd.db"
    file.write_bytes(content)
    return federation.claviger("kubernetes", "inspect", "--snapshot", file.name, *options, check=False)


def counts(result):
    rows = json.loads(result.stdout)["counts"]
    return {(row["resource"], row["provider"], row["version"]): row["objects"] for row in rows}


def test_objects_are_counted_by_resource_provider_and_version_without_a_federation(nowhere):
    values = {
        "secrets/a/first": kms_v2(wrapped_seed(1)),
        "secrets/a/second": kms_v2(wrapped_seed(2)),
        "secrets/b/second": kms_v2(wrapped_seed(2)),
        "secrets/a/large": PLAINTEXT * 1000,
        "secrets/a/cbc": b"k8s:enc:aescbc:v1:one:hunter2",
        "secrets/a/gcm": b"k8s:enc:aesgcm:v1:one:hunter2",
        "secrets/a/box": b"k8s:enc:secretbox:v1:one:hunter2",
        "secrets/a/old": b"k8s:enc:kms:v1:old:hunter2",
        "secrets/a/other": kms_v2(b"hunter2", provider="aws", key_id="arn"),
        "example.com/widgets/a/one": kms_v2(wrapped_seed(2)),
        "example.com/widgets/a/two": b'{"password": "hunter2"}',
        "services/specs/default/kubernetes": PLAINTEXT,
        "minions/worker": PLAINTEXT,
    }
    outside = [("compact_rev_key", b"7"), ("/registry-2/secrets/a/b", PLAINTEXT)]
    content = snapshot([NAMESPACE, *outside, *((f"/registry/{key}", value) for key, value in values.items())])

    result = inspect(nowhere, content, "--output", "json")
    text = inspect(nowhere, content).text

    others = {("secrets", name, None): 1 for name in ("aescbc", "aesgcm", "secretbox", "kms-v1", "kms-v2")}
    plain = ("secrets", "widgets.example.com", "services", "nodes", "namespaces")
    own = {("secrets", "claviger", 1): 1, ("secrets", "claviger", 2): 2, ("widgets.example.com", "claviger", 2): 1}
    assert result.code == 0
    assert counts(result) == own | others | {(name, "identity", None): 1 for name in plain}
    assert "secrets in plaintext:\n  a/large\n" in text
    assert "secrets under kms-v2 (aws):\n  a/other\n" in text
    assert "widgets.example.com in plaintext:\n  a/two\n" in text
    assert f"eu {'ab' * 16}" in text
    assert "worker" not in text and "Not shown: 3 objects of 3 resources" in text
    assert "hunter2" not in text + result.text
    assert "nodes in plaintext:\n  worker\n" in inspect(nowhere, content, "--resource", "nodes").text


def test_resources_are_found_by_the_names_of_an_encryption_configuration(nowhere):
    keys = ["deployments/a/web", "ingress/a/front", "example.com/widgets/a/one", "jobs/a/built-in"]
    content = snapshot([*CLUSTER, *((f"/registry/{key}", PLAINTEXT) for key in keys)])
    names = ["deployments.apps", "ingresses.networking.k8s.io", "widgets", "jobs.example.com"]

    text = inspect(nowhere, content, *(f"--resource={name}" for name in names)).text

    assert all(f"in plaintext:\n  a/{name}\n" in text for name in ("web", "front", "one"))
    assert "built-in" not in text and text.count("were found") == 1 and "No jobs.example.com were found" in text
    for name in ("*.apps", "ConfigMap", "secrets,configmaps"):
        assert "is not one resource" in inspect(nowhere, content, "--resource", name).stderr


def test_only_the_latest_revision_of_a_key_counts(nowhere):
    replaced, deleted, revived = (f"/registry/secrets/a/{name}" for name in ("replaced", "deleted", "revived"))
    first = kms_v2(wrapped_seed(1))
    changes = [(replaced, PLAINTEXT), (deleted, first), (revived, first), (deleted, None), (revived, None)]
    changes += [(replaced, kms_v2(wrapped_seed(2))), (revived, kms_v2(wrapped_seed(3))), NAMESPACE]

    result = inspect(nowhere, snapshot(changes), "--output", "json")

    assert set(counts(result)) == {
        ("secrets", "claviger", 2),
        ("secrets", "claviger", 3),
        ("namespaces", "identity", None),
    }
    assert "1 earlier revision of secrets in plaintext" in result.text


def test_names_are_limited_and_stay_text(nowhere):
    names = ["\x1b[2J\nforged", "b", "c", "d", "e", "f", "g"]

    text = inspect(
        nowhere, snapshot([NAMESPACE, *((f"/registry/secrets/a/{n}", PLAINTEXT) for n in names)]), "--names", "2"
    ).text

    assert "secrets in plaintext:\n  a/\\u001b[2J\\nforged\n  a/b\n  and 5 more" in text


def changed(content, offset, replacement):
    return content[:offset] + replacement + content[offset + len(replacement) :]


WRONG_FILES = {
    "it is empty": b"",
    "not a snapshot of etcd": b"apiVersion: v1\n" * 1000,
    "packed with gzip": gzip.compress(snapshot(CLUSTER)),
    "truncated: it has 4 of 5 pages": snapshot(CLUSTER)[: 4 * PAGE_SIZE],
    "neither a page nor a checksum": snapshot(CLUSTER)[:-1],
    "checksum is wrong": changed(snapshot(CLUSTER), 5 * PAGE_SIZE - 1, b"x"),
    "not that of etcd": database(CLUSTER, bucket=b"logs"),
    "in a circle": changed(database(CLUSTER), 3 * PAGE_SIZE + 24, struct.pack("<Q", 3)),
    "the missing page": changed(database(CLUSTER), 3 * PAGE_SIZE + 24, struct.pack("<Q", 2**63)),
    "overlap": changed(database(CLUSTER), 4 * PAGE_SIZE + 28, b"\xff" * 4),
    "has no key below /registry/": snapshot([("/kubernetes.io/secrets/a/b", PLAINTEXT)]),
    "no namespaces below /registry/": snapshot([("/registry/events/a/b", PLAINTEXT)]),
}


@pytest.mark.parametrize("cause", WRONG_FILES)
def test_a_wrong_file_is_refused_with_its_cause_and_without_counts(nowhere, cause):
    result = inspect(nowhere, WRONG_FILES[cause])

    assert (result.code, result.stdout) == (1, b"")
    assert cause in result.stderr


def test_another_prefix_and_a_members_file_are_read(nowhere):
    content = database([(key.replace("/registry", "/prod/one"), value) for key, value in CLUSTER])

    result = inspect(nowhere, content, "--prefix", "prod/one/", "--output", "json")

    assert counts(result)["secrets", "claviger", 1] == 1
    assert "has no checksum" in result.text


def test_only_a_complete_inspection_is_recorded(shared_federation, tenant):
    key = f"{tenant}/kubernetes"
    name = tenant.partition("/")[2]
    shared_federation.claviger("key", "create", key)
    first = shared_federation.claviger("encrypt", key, stdin=bytes(32)).stdout
    shared_federation.claviger("key", "rotate", key)
    second = ("/registry/secrets/a/b", kms_v2(shared_federation.claviger("encrypt", key, stdin=bytes(32)).stdout))

    def may_destroy_first():
        return (
            shared_federation.claviger(
                "key", "schedule-destroy", key, "--version", "1", "--even-if-used", check=False
            ).code
            == 0
        )

    recorded = inspect(shared_federation, snapshot([NAMESPACE, (SECRET[0], kms_v2(first))]), "--record", name)
    assert recorded.code == 0, recorded.stderr
    assert f"secrets   claviger  {key}  1" in recorded.text
    damaged = [kms_v2(first)[:-1], kms_v2(first[:40]), b"k8s:enc:newer:v9:x", b""]
    incomplete = [[NAMESPACE, second, (SECRET[0], value)] for value in damaged] + [[second]]
    for changes in incomplete:
        result = inspect(shared_federation, snapshot(changes), "--record", name)
        assert result.code == 1 and "nothing was recorded" in result.stderr
    assert not may_destroy_first()

    # Another snapshot takes the name only if the operator gives the first one up.
    other = inspect(shared_federation, snapshot([NAMESPACE, second]), "--record", name)
    assert other.code == 1 and "was recorded from another snapshot" in other.stderr
    assert not may_destroy_first()
    assert inspect(shared_federation, snapshot([NAMESPACE, second]), "--record", name, "--replace-record").code == 0
    assert inspect(shared_federation, snapshot([NAMESPACE, second]), "--record", name).code == 0
    assert may_destroy_first()
