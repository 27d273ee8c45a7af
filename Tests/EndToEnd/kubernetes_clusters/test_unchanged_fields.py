"""`kubernetes rewrite` changes no field at a real API server, whatever would change one on an update.

All objects are stored in plaintext before the API server encrypts every resource, so etcd shows which were written.
"""

import json
from contextlib import ExitStack, closing, contextmanager

import pytest
from webhooks import Webhooks

from kubernetes_demo.api_server import APIServer, kms_provider, write_encryption, write_kubeconfig
from kubernetes_demo.etcd import Etcd
from kubernetes_demo.exchange import RequestError
from local_federation import Federation, wait_for

KEY = "eu/acme/kubernetes"
IDENTITY = {"identity": {}}
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MUTATORS = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations"
VALIDATORS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
TEXT = {"type": "string"}
NARROW = {"size": TEXT}
WIDE = {**NARROW, "password": TEXT}
DEFAULTING = {**WIDE, "colour": {**TEXT, "default": "red"}}
# The spec of the two objects of each resource. In a list, the one with more to lose comes first.
SPECS = {"full": {"size": "big", "password": "hunter2"}, "plain": {"size": "small"}}


def version(name, fields, *, storage=False, served=True):
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": fields}}}
    return {"name": name, "served": served, "storage": storage, "schema": {"openAPIV3Schema": schema}}


def without_password(item):
    return {**item, "spec": {name: value for name, value in item["spec"].items() if name != "password"}}


# The objects are created while v1beta1 is the storage version. Then each resource gets these versions.
VERSIONS = {
    "narrowers": [version("v1beta1", WIDE, storage=True), version("v1", NARROW)],
    "defaulters": [version("v1beta1", WIDE, storage=True), version("v1", DEFAULTING)],
    "converteds": [version("v1beta1", WIDE, storage=True), version("v1", WIDE)],
    "twins": [version("v1beta1", WIDE, storage=True, served=False), version("v1", WIDE)],
    "successors": [version("v1beta1", WIDE, served=False), version("v1", WIDE, storage=True)],
    "moveds": [version("v1beta1", WIDE), version("v1", NARROW, storage=True)],
    "trimmeds": [version("v1beta1", WIDE), version("v1", NARROW, storage=True)],
    "burieds": [version("v1beta1", WIDE, served=False), version("v1", NARROW, storage=True)],
    "lossies": [version("v1beta1", WIDE), version("v1", WIDE, storage=True)],
    "newdefaults": [version("v1beta1", WIDE), version("v1", DEFAULTING, storage=True)],
    "unserveds": [version("v1beta1", WIDE, storage=True, served=False), version("v1", NARROW)],
    "hiddens": [version("v1beta1", WIDE, served=False), version("v1", NARROW, storage=True)],
}
CONVERTED = ("converteds", "lossies")
# These keep their one version until a test changes them.
OTHERS = ("mutateds", "leavings", "upgradeds")


class Cluster:
    def __init__(self, federation, cleanup):
        self.federation = federation
        federation.allow(placement="eu", tenant="acme", actions=["manage", "read"])
        federation.claviger("key", "create", KEY)
        plugin = federation.start_plugin(KEY)
        self.etcd = Etcd(federation)
        cleanup.callback(self.etcd.kill)
        self.etcd.start()
        file = write_encryption(federation.folder / "encryption.json", resources=["*.*"], providers=[IDENTITY])
        self.api = APIServer(federation, etcd_url=self.etcd.url, encryption=file)
        cleanup.callback(self.api.kill)
        self.api.start()
        self.webhooks = cleanup.enter_context(closing(Webhooks(federation.folder)))
        self._fill()
        self.api.kill()
        write_encryption(file, resources=["*.*"], providers=[kms_provider(plugin.socket), IDENTITY])
        self.api.start()

    def _fill(self):
        for plural in [*VERSIONS, *OTHERS]:
            names = {"plural": plural, "kind": plural.title()}
            versions = [version("v1beta1", WIDE, storage=True)]
            spec = {"group": "example.com", "scope": "Namespaced", "names": names, "versions": versions}
            self.api.request(DEFINITIONS, body={"metadata": {"name": f"{plural}.example.com"}, "spec": spec})
        for plural in [*VERSIONS, *OTHERS]:
            wait_for(f"{plural} are served", lambda plural=plural: self.succeeds(self.path(plural)))
            for name, spec in SPECS.items():
                kind = {"apiVersion": "example.com/v1beta1", "kind": plural.title()}
                self.api.request(self.path(plural), body={**kind, "metadata": {"name": name}, "spec": spec})
        for plural, versions in VERSIONS.items():
            definition = self.api.request(f"{DEFINITIONS}/{plural}.example.com")
            definition["spec"]["versions"] = versions
            if plural in CONVERTED:
                definition["spec"]["conversion"] = self.webhooks.converting(self._convert)
            self.api.request(f"{DEFINITIONS}/{plural}.example.com", method="PUT", body=definition)
        for plural in ("trimmeds", "burieds"):
            definition = self.api.request(f"{DEFINITIONS}/{plural}.example.com")
            definition["status"]["storedVersions"] = ["v1"]
            self.api.request(f"{DEFINITIONS}/{plural}.example.com/status", method="PUT", body=definition)
        for name, spec in SPECS.items():
            self.api.request(
                "/api/v1/namespaces/default/secrets", body={"metadata": {"name": name}, "stringData": spec}
            )

    @staticmethod
    def _convert(item):
        return without_password(item) if item["apiVersion"] == "example.com/v1" else item

    @staticmethod
    def path(plural, version="v1beta1"):
        root = "/api/v1" if plural == "secrets" else f"/apis/example.com/{version}"
        return f"{root}/namespaces/default/{plural}"

    def succeeds(self, path, **options):
        try:
            self.api.request(path, **options)
        except RequestError:
            return False
        return True

    def views(self, plural):
        """Returns every field of the objects in every served version, but for their resourceVersion."""
        served = [entry["name"] for entry in VERSIONS.get(plural, [version("v1beta1", WIDE)]) if entry["served"]]
        items = [item for name in served for item in self.api.request(self.path(plural, name))["items"]]
        assert len(items) == len(served) * len(SPECS)
        for item in items:
            del item["metadata"]["resourceVersion"]
        return items

    def encrypted(self, plural):
        values = self.etcd.values(f"/registry/{'' if plural == 'secrets' else 'example.com/'}{plural}/default")
        return {name for name, value in values.items() if value.startswith(b"k8s:enc:kms:v2:")}

    def rewrite(self, *options, kubeconfig=None):
        source = ["--kubeconfig", str(kubeconfig or self.api.kubeconfig), "--rate", "1000"]
        return self.federation.claviger("kubernetes", "rewrite", KEY, *source, *options, check=False)

    @contextmanager
    def mutating(self, plural, operations):
        calls = []
        webhook = self.webhooks.mutating([plural], lambda request: calls.append(request) or operations(request))
        self.api.request(MUTATORS, body={"metadata": {"name": "change"}, "webhooks": [webhook]})

        def is_called():
            calls.clear()
            path = f"{self.path(plural)}/plain"
            self.api.request(f"{path}?dryRun=All", method="PUT", body=self.api.request(path))
            return bool(calls)

        wait_for("the webhook is called", is_called)
        try:
            yield
        finally:
            self.api.request(f"{MUTATORS}/change", method="DELETE")
            wait_for("the webhook is gone", lambda: not is_called())


@pytest.fixture(scope="module")
def cluster(programs):
    with Federation(programs) as federation, ExitStack() as cleanup:
        federation.up()
        yield Cluster(federation, cleanup)


@pytest.fixture(scope="module")
def narrow_account(cluster):
    """The kubeconfig of a user who may not read definitions or webhooks."""
    api = cluster.api
    accounts = "/api/v1/namespaces/default/serviceaccounts"
    api.request(accounts, body={"metadata": {"name": "narrow"}})
    rules = [
        {"apiGroups": ["example.com"], "resources": ["*"], "verbs": ["get", "list", "patch"]},
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list", "patch"]},
        {"apiGroups": ["coordination.k8s.io", "discovery.k8s.io"], "resources": ["*"], "verbs": ["get", "list"]},
        {"nonResourceURLs": ["/metrics", "/readyz"], "verbs": ["get"]},
    ]
    api.request(f"{RBAC}/clusterroles", body={"metadata": {"name": "narrow"}, "rules": rules})
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "narrow"}
    subjects = [{"kind": "ServiceAccount", "name": "narrow", "namespace": "default"}]
    binding = {"metadata": {"name": "narrow"}, "roleRef": role, "subjects": subjects}
    api.request(f"{RBAC}/clusterrolebindings", body=binding)
    user = {"token": api.request(f"{accounts}/narrow/token", body={"spec": {}})["status"]["token"]}
    file = cluster.federation.folder / "narrow.kubeconfig"
    return write_kubeconfig(file, server=api.url, authority=api.authority, user=user)


@pytest.mark.parametrize(
    ("plural", "written", "cause"),
    [
        ("narrowers", {"full", "plain"}, None),
        ("moveds", {"plain"}, "would remove spec.password of version v1beta1"),
        ("unserveds", set(), "no served version is known to be its storage version"),
        ("hiddens", set(), "written through example.com/v1beta1, which is not served"),
    ],
)
def test_no_field_changes_for_a_user_who_may_not_read_definitions(cluster, narrow_account, plural, written, cause):
    before = cluster.views(plural)
    with restored(cluster, plural):
        result = cluster.rewrite("--resource", plural, kubeconfig=narrow_account)

        assert cluster.views(plural) == before
        assert (result.code, cluster.encrypted(plural)) == (1 if cause else 0, written), result.text + result.stderr
        assert not cause or cause in result.text


def test_without_definitions_an_object_that_does_not_tell_its_version_is_skipped(cluster, narrow_account):
    with restored(cluster, "hiddens"):
        folder = "/registry/example.com/hiddens/default"
        for name, value in cluster.etcd.values(folder).items():
            stored = json.loads(value)
            del stored["metadata"]["managedFields"]
            cluster.etcd.control("put", f"{folder}/{name}", stdin=json.dumps(stored).encode())

        result = cluster.rewrite("--resource", "hiddens", kubeconfig=narrow_account)

        assert (result.code, cluster.encrypted("hiddens")) == (1, set()), result.text + result.stderr
        assert "no managed fields tell its version" in result.text


@contextmanager
def restored(cluster, plural):
    """Puts the objects back into etcd as they were stored, so that the next test finds them in plaintext."""
    folder = f"/registry/{'' if plural == 'secrets' else 'example.com/'}{plural}/default"
    stored = cluster.etcd.values(folder)
    try:
        yield
    finally:
        for name, value in stored.items():
            cluster.etcd.control("put", f"{folder}/{name}", stdin=value)


@pytest.mark.parametrize("plural", ["narrowers", "defaulters", "converteds", "twins", "successors"])
def test_custom_resources_with_two_versions_are_equal_in_every_field(cluster, plural):
    before = cluster.views(plural)

    result = cluster.rewrite("--resource", plural)

    assert cluster.views(plural) == before
    assert result.code == 0, result.text + result.stderr
    assert cluster.encrypted(plural) == set(SPECS)


@pytest.mark.parametrize(
    ("plural", "written", "cause"),
    [
        ("moveds", {"plain"}, "default/full: skipped, because storing it anew would remove spec.password of version"),
        ("trimmeds", {"plain"}, "default/full: skipped, because storing it anew would remove spec.password of version"),
        ("lossies", {"plain"}, "default/full: skipped, because storing it anew would remove spec.password of version"),
        ("burieds", set(), "written through example.com/v1beta1, which is not served, and a write could remove"),
        ("newdefaults", set(), "default/plain: skipped, because a write would add spec.colour;"),
        ("unserveds", set(), "skipped, because its storage version v1beta1 is not served"),
        ("hiddens", set(), "skipped, because objects may be stored at v1beta1, which is not served"),
    ],
)
def test_what_a_schema_or_a_conversion_would_change_is_skipped_and_named(cluster, plural, written, cause):
    before = cluster.views(plural)

    result = cluster.rewrite("--resource", plural)

    assert cluster.views(plural) == before
    assert (result.code, cluster.encrypted(plural)) == (1, written), result.text + result.stderr
    assert cause in result.text and "hunter2" not in result.text


@pytest.mark.parametrize(("plural", "field"), [("secrets", "data"), ("mutateds", "spec")])
def test_what_a_mutating_webhook_would_change_is_skipped_and_named(cluster, narrow_account, plural, field):
    before = cluster.views(plural)

    def replace_password(request):
        change = {"op": "replace", "path": f"/{field}/password", "value": "b3RoZXI="}
        return [change] if request["name"] == "full" else []

    with restored(cluster, plural), cluster.mutating(plural, replace_password):
        for kubeconfig in (cluster.api.kubeconfig, narrow_account):
            result = cluster.rewrite("--resource", plural, kubeconfig=kubeconfig)

            assert cluster.views(plural) == before
            assert (result.code, cluster.encrypted(plural)) == (1, {"plain"}), result.text + result.stderr
            assert f"default/full: skipped, because a write would change {field}.password;" in result.text


def test_a_webhook_that_spares_dry_runs_stops_the_rewrite_at_the_first_object(cluster):
    def enlarge(request):
        return [] if request["dryRun"] else [{"op": "replace", "path": "/spec/size", "value": "huge"}]

    with restored(cluster, "mutateds"), cluster.mutating("mutateds", enlarge):
        result = cluster.rewrite("--resource", "mutateds")

        assert (result.code, cluster.encrypted("mutateds")) == (1, {"full"})
        assert "default/full although its dry run had not (change spec.size)" in result.stderr


def test_a_webhook_that_is_installed_during_the_rewrite_stops_it(cluster):
    api, calls = cluster.api, []
    late = {"metadata": {"name": "late"}, "webhooks": [cluster.webhooks.mutating(["secrets"], lambda _: [])]}

    def install(request):
        calls.append(request)
        if not request["dryRun"]:
            cluster.succeeds(MUTATORS, body=late)

    watch = {"metadata": {"name": "watch"}, "webhooks": [cluster.webhooks.observing(["secrets"], install)]}
    path = f"{cluster.path('secrets')}/plain"
    with restored(cluster, "secrets"):
        api.request(VALIDATORS, body=watch)
        wait_for(
            "updates are watched",
            lambda: api.request(f"{path}?dryRun=All", method="PUT", body=api.request(path)) and calls,
        )
        result = cluster.rewrite("--resource", "secrets")
        for configuration in (f"{VALIDATORS}/watch", f"{MUTATORS}/late"):
            api.request(configuration, method="DELETE")

    assert result.code == 1 and "may have begun to change secrets" in result.stderr, result.text + result.stderr


def test_an_object_that_gets_a_field_of_a_new_storage_version_during_the_rewrite_keeps_it(cluster):
    api, writes = cluster.api, []
    upgraded = f"{cluster.path('upgradeds', 'v1')}/plain"

    def has_colour():
        item = api.request(upgraded)
        api.request(upgraded, method="PUT", body={**item, "spec": {**item["spec"], "colour": "red"}})
        return "colour" in api.request(upgraded)["spec"]

    def upgrade():
        definition = api.request(f"{DEFINITIONS}/upgradeds.example.com")
        newer = version("v1", {**WIDE, "colour": TEXT}, storage=True)
        definition["spec"]["versions"] = [version("v1beta1", WIDE), newer]
        api.request(f"{DEFINITIONS}/upgradeds.example.com", method="PUT", body=definition)
        wait_for("the new version is served", lambda: cluster.succeeds(upgraded))
        wait_for("the new version is stored", has_colour)

    def observe(request):
        if request["name"] == "full":
            writes.append(request["dryRun"])
            # The first two writes are probes. The third comes after the list that also has the other object.
            if not request["dryRun"] and writes.count(False) == 3:
                upgrade()

    webhook = {**cluster.webhooks.observing(["upgradeds"], observe), "timeoutSeconds": 30}
    api.request(VALIDATORS, body={"metadata": {"name": "upgrade"}, "webhooks": [webhook]})
    path = f"{cluster.path('upgradeds')}/full"
    wait_for(
        "updates are watched",
        lambda: api.request(f"{path}?dryRun=All", method="PUT", body=api.request(path)) and writes,
    )
    result = cluster.rewrite("--resource", "upgradeds")
    api.request(f"{VALIDATORS}/upgrade", method="DELETE")

    assert api.request(upgraded)["spec"] == {**SPECS["plain"], "colour": "red"}
    assert result.code == 1 and "have changed meanwhile" in result.text, result.text + result.stderr
    assert cluster.rewrite("--resource", "upgradeds").code == 0


def test_the_objects_of_a_definition_that_is_being_deleted_are_rewritten(cluster):
    path = f"{cluster.path('leavings')}/full"
    kept = cluster.api.request(path)
    kept["metadata"]["finalizers"] = ["example.com/keep"]
    cluster.api.request(path, method="PUT", body=kept)
    cluster.api.request(f"{DEFINITIONS}/leavings.example.com", method="DELETE")

    def is_terminating():
        resources = cluster.api.request("/apis/example.com/v1beta1")["resources"]
        [resource] = [entry for entry in resources if entry["name"] == "leavings"]
        return "patch" not in resource["verbs"] and not cluster.succeeds(f"{cluster.path('leavings')}/plain")

    wait_for("only the finalizer keeps the definition", is_terminating)
    wait_for("the object is marked", lambda: "deletionTimestamp" in cluster.api.request(path)["metadata"])
    # The deletion has encrypted the object, so it is stored in plaintext again.
    plaintext = json.dumps(cluster.api.request(path)).encode()
    cluster.etcd.control("put", "/registry/example.com/leavings/default/full", stdin=plaintext)

    result = cluster.rewrite("--resource", "leavings")

    assert (result.code, cluster.encrypted("leavings")) == (0, {"full"}), result.text + result.stderr
    assert cluster.api.request(path)["spec"] == SPECS["full"]


def test_the_name_of_the_server_may_end_in_a_dot(cluster):
    settings = json.loads(cluster.api.kubeconfig.read_text())
    settings["clusters"][0]["cluster"]["tls-server-name"] = "LOCALHOST."
    file = cluster.federation.folder / "dotted.kubeconfig"
    file.write_text(json.dumps(settings))

    result = cluster.rewrite("--resource", "narrowers", kubeconfig=file)

    assert result.code == 0, result.text + result.stderr


def test_no_built_in_object_is_skipped(cluster):
    pod = {"containers": [{"name": "shop", "image": "shop"}]}
    template = {"metadata": {"labels": {"app": "shop"}}, "spec": pod}
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "shop"}
    specs = {
        "/api/v1/namespaces/default/pods": pod,
        "/api/v1/namespaces/default/services": {"type": "NodePort", "ports": [{"port": 80}]},
        "/apis/apps/v1/namespaces/default/deployments": {
            "selector": {"matchLabels": {"app": "shop"}},
            "template": template,
        },
        "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers": {
            "scaleTargetRef": target,
            "maxReplicas": 2,
        },
    }
    cluster.api.request("/api/v1/namespaces/default/serviceaccounts", body={"metadata": {"name": "default"}})
    for path, spec in specs.items():
        cluster.api.request(path, body={"metadata": {"name": "shop"}, "spec": spec})

    report = json.loads(cluster.rewrite("--output", "json").stdout)

    unsafe = ("trimmeds", "burieds", "moveds", "lossies", "newdefaults", "unserveds", "hiddens")
    assert {problem["resource"] for problem in report["problems"]} == {f"{name}.example.com" for name in unsafe}, report
    done = {row["resource"] for row in report["resources"]}
    assert done >= {"pods", "services", "deployments.apps", "clusterroles.rbac.authorization.k8s.io"}
