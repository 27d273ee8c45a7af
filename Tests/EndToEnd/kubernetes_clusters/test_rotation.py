"""A rotation from its beginning to the destruction of the old version, with real API servers.

The tests continue one story with one cluster. CLUSTER_OBJECTS lowers the number of objects for a quick run.
"""

import base64
import json
import os
import random
import ssl
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPSConnection
from urllib.parse import urlsplit

import pytest
import yaml

from kubernetes_demo import stored
from kubernetes_demo.api_server import APIServer, kms_provider, write_encryption, write_kubeconfig
from kubernetes_demo.etcd import Etcd
from kubernetes_demo.evidence import PluginLog
from kubernetes_demo.exchange import TIMEOUT_SECONDS, RequestError
from local_federation import ROOT, Federation, wait_for

KEY = "eu/acme/kubernetes"
OBJECTS = int(os.environ.get("CLUSTER_OBJECTS", "10000"))
# A rewrite asks the API server for each object, so on a busy machine it outlasts the limit of other commands.
REWRITE_SECONDS = 360 + OBJECTS // 10
RESOURCES = ("secrets", "configmaps")
WIDGETS = "/apis/example.com/v1/namespaces/odd/widgets"
IDENTITY = {"identity": {}}
WRITERS = 4


class Cluster:
    """One etcd with API servers, and the value that each Secret and ConfigMap in the namespace `shop` must have."""

    def __init__(self, federation, cleanup):
        self.federation = federation
        self.cleanup = cleanup
        federation.allow(placement="eu", tenant="acme", actions=["manage", "read", "destroy"])
        federation.claviger("key", "create", KEY)
        self.plugin = federation.start_plugin(KEY)
        self.etcd = Etcd(federation)
        cleanup.callback(self.etcd.kill)
        self.etcd.start()
        self.api = self.server("one", [IDENTITY])
        self.values = {}

    def server(self, name, providers):
        options = {"etcd_url": self.etcd.url, "encryption": self.configure(name, providers)}
        server = APIServer(self.federation, name=name, hostname=name, **options)
        self.cleanup.callback(server.kill)
        server.start()
        return server

    def configure(self, name, providers):
        file = self.federation.folder / f"{name}.json"
        return write_encryption(file, resources=[*RESOURCES, "*.example.com"], providers=providers)

    def restart(self, providers):
        self.api.kill()
        self.configure("one", providers)
        self.api.start()

    @contextmanager
    def session(self):
        """Yields a function that sends requests over one connection, since a handshake costs more than a request."""
        url = urlsplit(self.api.url)
        tls = ssl.create_default_context(cafile=self.api.authority)
        with closing(HTTPSConnection(url.hostname, url.port, timeout=TIMEOUT_SECONDS, context=tls)) as connection:

            def send(method, path, body=None):
                headers = {"Authorization": f"Bearer {self.api.token}", "Content-Type": "application/json"}
                connection.request(method, path, body=body and json.dumps(body), headers=headers)
                response = connection.getresponse()
                answer = json.loads(response.read())
                assert response.status in (200, 201), answer
                return answer

            yield send

    def store(self, send, resource, name, value):
        """Creates or replaces an object. Both resources accept base64 as their data."""
        path = f"/api/v1/namespaces/shop/{resource}"
        body = {"metadata": {"name": name}, "data": {"value": base64.b64encode(value.encode()).decode()}}
        send(*(("PUT", f"{path}/{name}") if (resource, name) in self.values else ("POST", path)), body)
        self.values[resource, name] = body["data"]["value"]

    def create_quarter(self, label):
        def create(writer):
            with self.session() as send:
                for number in range(writer, OBJECTS // 4, WRITERS):
                    self.store(send, RESOURCES[number % 2], f"{label}-{number}", f"hunter2 {label} {number}")

        with ThreadPoolExecutor(WRITERS) as pool:
            list(pool.map(create, range(WRITERS)))

    def key_id(self, version):
        return wait_for(f"the plugin has version {version}", lambda: PluginLog(self.plugin).key_id(version=version))

    def rotate(self, version):
        """Returns when the API server writes with the new version."""
        self.federation.claviger("key", "rotate", KEY)

        def is_in_use():
            self.api.request("/readyz")
            with self.session() as send:
                self.store(send, "secrets", "probe", str(random.random()))
            return stored.key_id(
                self.etcd.control("get", "--print-value-only", "/registry/secrets/shop/probe")[:-1]
            ) == self.key_id(version)

        wait_for(f"the API server uses version {version}", is_in_use)

    def counted_by_etcdctl(self):
        """Finds the version by the key_id in the plugin's log, while `inspect` reads the ciphertext's header."""
        log = PluginLog(self.plugin)
        versions = {key_id: version for version in range(1, 5) if (key_id := log.key_id(version=version))}
        counts = Counter()
        for resource in RESOURCES:
            for pair in json.loads(self.etcd.control("get", "--prefix", f"/registry/{resource}/", "-w", "json"))["kvs"]:
                value = base64.b64decode(pair["value"])
                counts[resource, "identity" if value.startswith(b"k8s\0") else versions[stored.key_id(value)]] += 1
        return counts

    def inspect(self, *options):
        rows = self.federation.json("kubernetes", "inspect", *options)["counts"]
        rows = [row for row in rows if row["resource"] in RESOURCES]
        assert {row["key"] for row in rows} <= {KEY, None}
        return {(row["resource"], row["version"] or row["provider"]): row["objects"] for row in rows}

    def rewrite(self, *options, kubeconfig=None):
        source = ["--kubeconfig", str(kubeconfig or self.api.kubeconfig)]
        command = ["claviger", "kubernetes", "rewrite", KEY, *source, "--rate", "1000", *options]
        return self.federation.run(*command, check=False, seconds=REWRITE_SECONDS)

    def destroy_first(self):
        version = [KEY, "--version", "1", "--even-if-used"]
        result = self.federation.claviger("key", "schedule-destroy", *version, check=False)
        return result if result.code else self.federation.claviger("key", "destroy", *version)

    def read_all(self):
        lists = {resource: self.api.request(f"/api/v1/namespaces/shop/{resource}") for resource in RESOURCES}
        return {(kind, o["metadata"]["name"]): o["data"]["value"] for kind in lists for o in lists[kind]["items"]}

    @contextmanager
    def concurrent_writes(self):
        """Changes, creates and deletes objects until the block ends. Every request must succeed."""
        stop = threading.Event()

        def work():
            chance = random.Random(1)
            count = 0
            with self.session() as send:
                while not stop.wait(0.02):
                    count += 1
                    resource, name = chance.choice(list(self.values))
                    if count % 5 == 0:
                        send("DELETE", f"/api/v1/namespaces/shop/{resource}/{name}")
                        del self.values[resource, name]
                    else:
                        self.store(send, resource, f"new-{count}" if count % 5 == 1 else name, f"changed {count}")
            return count

        with ThreadPoolExecutor(1) as pool:
            writer = pool.submit(work)
            try:
                yield
            finally:
                stop.set()
            assert writer.result() >= 5


def create_unusual_objects(api):
    """Returns the paths of objects that a careless rewrite would change or fail on."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    versions = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
    names = {"plural": "widgets", "kind": "Widget"}
    specification = {"group": "example.com", "scope": "Namespaced", "names": names, "versions": versions}
    definition = {"metadata": {"name": "widgets.example.com"}, "spec": specification}
    api.request("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", body=definition)
    deep = {"big": 2**63 - 1, "odd": 2**53 + 1, "text": "<\u2028é\U0001f511>", "empty": {}}
    for _ in range(40):
        deep = {"inner": deep}
    widget = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "deep"}, "spec": deep}
    for namespace in ("odd", "leaving"):
        api.request("/api/v1/namespaces", body={"metadata": {"name": namespace}})
        secret = {"metadata": {"name": "fixed"}, "immutable": True, "stringData": {"a": "b"}}
        api.request(f"/api/v1/namespaces/{namespace}/secrets", body=secret)
    wait_for("the custom resource is served", lambda: succeeds(api, WIDGETS, body=widget))
    # Without controllers, the namespace stays in the phase Terminating.
    api.request("/api/v1/namespaces/leaving", method="DELETE")
    return [f"{WIDGETS}/deep", "/api/v1/namespaces/odd/secrets/fixed", "/api/v1/namespaces/leaving/secrets/fixed"]


def succeeds(api, path, **options):
    try:
        api.request(path, **options)
    except RequestError:
        return False
    return True


@pytest.fixture(scope="module")
def cluster(programs):
    with Federation(programs) as federation, ExitStack() as cleanup:
        federation.up()
        yield Cluster(federation, cleanup)


def test_an_old_version_can_be_destroyed_only_after_a_rewrite(cluster):
    api = cluster.api
    api.request("/api/v1/namespaces", body={"metadata": {"name": "shop"}})
    cluster.create_quarter("plain")
    cluster.restart([kms_provider(cluster.plugin.socket), IDENTITY])
    cluster.create_quarter("first")
    unusual = {path: api.request(path) for path in create_unusual_objects(api)}
    cluster.rotate(2)
    cluster.create_quarter("second")
    cluster.rotate(3)
    cluster.create_quarter("third")
    cluster.etcd.control("snapshot", "save", "before.db")

    expected = cluster.counted_by_etcdctl()
    assert len(expected) == 8 and sum(expected.values()) >= OBJECTS
    assert cluster.inspect("--etcd", cluster.etcd.url, "--record", "prod") == expected
    assert cluster.inspect("--snapshot", "before.db") == expected
    refusal = cluster.destroy_first()
    assert refusal.code == 1 and "prod" in refusal.stderr

    with cluster.concurrent_writes():
        result = cluster.rewrite("--output", "json")
    assert result.code == 0, result.text + result.stderr
    found = [row["resource"] for row in json.loads(result.stdout)["resources"]]
    assert sorted(found) == ["configmaps", "secrets", "widgets.example.com"]
    assert set(cluster.counted_by_etcdctl()) == {("secrets", 3), ("configmaps", 3)}
    assert cluster.destroy_first().code == 1
    assert cluster.inspect("--etcd", cluster.etcd.url, "--record", "prod") == cluster.counted_by_etcdctl()
    assert cluster.destroy_first().code == 0

    # Now no process has a seed in its memory, and no provider reads plaintext.
    cluster.plugin.kill()
    cluster.plugin.start()
    cluster.restart([kms_provider(cluster.plugin.socket)])
    assert cluster.read_all() == cluster.values
    for path, before in unusual.items():
        after = api.request(path)
        assert after["metadata"].pop("resourceVersion") != before["metadata"].pop("resourceVersion")
        assert after == before


@pytest.fixture(scope="module")
def small_cluster(cluster):
    """The cluster without the objects in `shop`."""
    for resource in RESOURCES:
        cluster.etcd.control("del", "--prefix", f"/registry/{resource}/shop/")
    cluster.restart([kms_provider(cluster.plugin.socket), IDENTITY])
    return cluster


def test_the_shipped_roles_suffice(small_cluster):
    api = small_cluster.api
    account, role, binding = yaml.safe_load_all((ROOT / "topology/kubernetes/rewrite-rbac.yaml").read_text())
    api.request("/api/v1/namespaces/kube-system/serviceaccounts", body=account)
    token = api.request("/api/v1/namespaces/kube-system/serviceaccounts/claviger-rewrite/token", body={"spec": {}})
    file = small_cluster.federation.folder / "account.kubeconfig"
    write_kubeconfig(file, server=api.url, authority=api.authority, user={"token": token["status"]["token"]})
    named = ["--resource", "secrets", "--resource", "configmaps"]
    assert "rewrite-rbac.yaml" in small_cluster.rewrite(*named, kubeconfig=file).stderr

    api.request("/apis/rbac.authorization.k8s.io/v1/clusterroles", body=role)
    api.request("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", body=binding)

    wait_for("the roles suffice", lambda: small_cluster.rewrite(*named, kubeconfig=file).code == 0, seconds=60)
    assert "with --resource" in small_cluster.rewrite(kubeconfig=file).stderr

    # The account's files lie where a pod has them, in a mount namespace of this command alone.
    folder = "/var/run/secrets/kubernetes.io/serviceaccount"
    steps = ["mount -t tmpfs none /var/run", f"mkdir -p {folder}", f"cp {api.authority} {folder}/ca.crt"]
    pod = " && ".join([*steps, f"cat > {folder}/token", 'exec "$@"'])
    address = urlsplit(api.url)
    variables = [f"KUBERNETES_SERVICE_HOST={address.hostname}", f"KUBERNETES_SERVICE_PORT={address.port}"]
    command = ["env", "-u", "HOME", "-u", "KUBECONFIG", *variables, "claviger", "kubernetes", "rewrite", KEY, *named]
    small_cluster.federation.run(
        "unshare", "--mount", "sh", "-c", pod, "sh", *command, stdin=token["status"]["token"].encode()
    )


def test_objects_that_are_refused_or_unreadable_are_reported(small_cluster):
    api = small_cluster.api
    for namespace in ("guarded", "gone"):
        api.request("/api/v1/namespaces", body={"metadata": {"name": namespace}})
        api.request(f"/api/v1/namespaces/{namespace}/secrets", body={"metadata": {"name": "left"}})
    small_cluster.etcd.control("del", "/registry/namespaces/gone")
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["secrets"]}
    selector = {"matchLabels": {"kubernetes.io/metadata.name": "guarded"}}
    # Nothing listens at this port, so the webhook refuses every update.
    target = {"url": f"https://127.0.0.1:{small_cluster.federation.ports.reserve()}"}
    webhook = {"name": "guard.example.com", "rules": [rule], "namespaceSelector": selector, "clientConfig": target}
    webhook |= {"sideEffects": "None", "admissionReviewVersions": ["v1"]}
    hooks = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    api.request(hooks, body={"metadata": {"name": "guard"}, "webhooks": [webhook]})
    update = {"method": "PUT", "body": {"metadata": {"name": "left"}}}
    wait_for("the webhook refuses", lambda: not succeeds(api, "/api/v1/namespaces/guarded/secrets/left", **update))

    refused = small_cluster.rewrite("--resource", "secrets", "--output", "json")

    assert refused.code == 1
    assert {problem["object"] for problem in json.loads(refused.stdout)["problems"]} == {"gone/left", "guarded/left"}

    api.request(f"{hooks}/guard", method="DELETE")
    # A value is bound to its key, so it cannot be decrypted under another one.
    value = small_cluster.etcd.values("/registry/secrets/gone")["left"]
    small_cluster.etcd.control("del", "/registry/secrets/gone/left")
    small_cluster.etcd.control("put", "/registry/secrets/guarded/moved", stdin=value)

    unreadable = small_cluster.rewrite("--resource", "secrets")

    small_cluster.etcd.control("del", "/registry/secrets/guarded/moved")
    assert unreadable.code == 1 and "Failed: secrets: its list cannot be read" in unreadable.text


def test_a_second_api_server_must_be_reached_and_must_have_the_version(small_cluster):
    plugin = small_cluster.federation.start_plugin(KEY)
    second = small_cluster.server("two", [IDENTITY, kms_provider(plugin.socket)])
    leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"
    wait_for("both servers have leases", lambda: len(second.request(leases)["items"]) == 2)
    at_once = ["--resource", "secrets", "--wait", "0"]

    assert "the API server on two was not reached" in small_cluster.rewrite(*at_once).stderr
    differing = small_cluster.rewrite(*at_once, "--api-server", second.url)
    assert differing.code == 1 and "on two, the API server writes it with the provider identity" in differing.text

    plugin.kill()
    small_cluster.federation.claviger("key", "rotate", KEY)
    lagging = small_cluster.rewrite(*at_once, "--api-server", second.url)
    assert lagging.code == 1 and "the API server on two still uses version" in lagging.stderr

    second.kill()
    result = small_cluster.rewrite("--stopped-api-server", "two")
    assert result.code == 0, result.text + result.stderr
    assert "waiting: the API server on two" in result.stderr
    assert set(small_cluster.counted_by_etcdctl()) == {("secrets", 4), ("configmaps", 4)}
