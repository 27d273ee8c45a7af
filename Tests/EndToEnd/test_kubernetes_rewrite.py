"""`claviger kubernetes rewrite` with fake API servers. The tests in kubernetes_clusters use real ones."""

import base64
import json
import ssl
import subprocess
import threading
from contextlib import closing

import pytest
from fake_cluster import Answer, FakeCluster, refusal

from kubernetes_demo.evidence import PluginLog
from local_federation import wait_for
from local_federation.ports import HOST

KEY = "eu/rewritten/kubernetes"


class Site:
    """A key whose plugin tells the key_id of each version."""

    def __init__(self, federation):
        self.federation = federation
        self.kubeconfig = federation.folder / "fake.kubeconfig"
        federation.allow(placement="eu", tenant="rewritten", actions=["manage", "read"])
        federation.claviger("key", "create", KEY)
        self.plugin = federation.start_plugin(KEY)
        self.key_ids = [PluginLog(self.plugin).key_id(version=1)]
        self.rotate()

    def rotate(self):
        self.federation.claviger("key", "rotate", KEY)
        version = len(self.key_ids) + 1
        self.key_ids.append(wait_for("the plugin has rotated", lambda: PluginLog(self.plugin).key_id(version=version)))

    def cluster(self, tls=None):
        cluster = FakeCluster(old_key_id=self.key_ids[0], key_id=self.key_ids[-1], tls=tls)
        self.configure({"server": cluster.url}, {"token": "admin"})
        return closing(cluster)

    def configure(self, cluster, user):
        entries = {"contexts": {"cluster": "a", "user": "a"}, "clusters": cluster, "users": user}
        lists = {kind: [{"name": "a", kind[:-1]: entry}] for kind, entry in entries.items()}
        self.kubeconfig.write_text("\ufeff" + json.dumps({"current-context": "a", **lists}), encoding="utf-8")

    def command(self, *options):
        source = ["--kubeconfig", str(self.kubeconfig)]
        return ["claviger", "kubernetes", "rewrite", KEY, *source, "--wait", "0", "--rate", "1000", *options]

    def rewrite(self, *options):
        return self.federation.run(*self.command(*options), check=False)

    def is_current(self, cluster):
        return set(cluster.secrets.values()) == {self.key_ids[-1]}


@pytest.fixture(scope="module")
def site(shared_federation):
    site = Site(shared_federation)
    yield site
    site.plugin.kill()


@pytest.fixture
def cluster(site):
    with site.cluster() as cluster:
        yield cluster


def once(cluster, method, part, action):
    """Lets `action` answer the first request whose target contains `part`."""
    earlier = cluster.intercept
    pending = [action]

    def intercept(actual, target):
        return pending.pop()() if pending and actual == method and part in target else earlier(actual, target)

    cluster.intercept = intercept


def test_the_encrypted_resources_are_found_and_rewritten_at_the_rate(site, cluster):
    cluster.secrets["odd ?#%name"] = site.key_ids[0]
    cluster.secrets["secret-7"] = site.key_ids[-1]
    once(cluster, "PATCH", "secret-3", lambda: cluster.secrets.pop("secret-3") and None)

    report = json.loads(site.rewrite("--rate", "20", "--output", "json").stdout)

    assert report["complete"] and site.is_current(cluster)
    assert report["apiServers"] == ["one", "two"]
    assert report["resources"] == [
        {"resource": "secrets", "rewritten": 7, "alreadyCurrent": 1, "deleted": 1, "failed": 0}
    ]
    assert cluster.arrivals["secret-7"][0] - cluster.arrivals["secret-0"][0] >= 7 / 20


@pytest.mark.parametrize(
    ("change", "advice"),
    [
        ({"key_id": 0}, "two still uses version 1"),
        ({"key_id": "another"}, "two has no KMS provider that reports"),
        ({"key_id": "lost"}, "After a restore of the key, restart a plugin of 0.2"),
        ({"is_healthy": False}, "two fails its check kms-providers"),
        ({"is_reachable": False}, "two was not reached; name each API server with --api-server"),
        ({"is_reachable": False, "renewed": "2031-05-01T11:58:00Z"}, "add --stopped-api-server two"),
    ],
)
def test_nothing_is_rewritten_unless_every_api_server_uses_the_version(site, cluster, change, advice):
    for name, value in change.items():
        setattr(cluster.servers[1], name, site.key_ids[0] if change == {"key_id": 0} else value)

    result = site.rewrite()

    assert (result.code, cluster.patched) == (1, [])
    assert advice in result.stderr
    # Only a server that has stopped renewing its lease can be left out.
    assert (site.rewrite("--stopped-api-server", "two").code == 0) == ("renewed" in change)


def test_servers_that_agree_on_an_old_version_are_refused(site, cluster):
    for server in cluster.servers:
        server.key_id = site.key_ids[0]

    result = site.rewrite()

    assert (result.code, cluster.patched) == (1, [])


def test_a_write_with_an_old_version_during_the_run_is_noticed(site, cluster):
    def write_with_old_version():
        server = cluster.servers[1]
        server.key_id = site.key_ids[0]
        server.count("to_storage", server.write_prefix)
        server.key_id = site.key_ids[-1]

    once(cluster, "PATCH", "secret-5", write_with_old_version)

    result = site.rewrite()

    assert result.code == 1 and "wrote with an earlier version" in result.stderr


def test_a_resource_that_the_key_does_not_encrypt_is_no_success(site, cluster):
    unlisted = site.rewrite("--resource", "configmaps")
    misspelled = site.rewrite("--resource", "secret")
    cluster.servers[1].write_prefix = ""
    differing = site.rewrite()
    cluster.servers[0].write_prefix = ""
    decrypting = site.rewrite()

    assert unlisted.code == 1 and "the EncryptionConfiguration does not list it" in unlisted.text
    assert misspelled.code == 1 and "no resource 'secret'" in misspelled.stderr
    assert decrypting.code == 1 and "writes it with the provider identity" in decrypting.text
    assert differing.code == 1 and "on two, the API server writes it with the provider identity" in differing.text
    assert set(cluster.patched) == {"secret-0"}


def test_throttling_and_expired_lists_are_outlasted(site, cluster):
    once(cluster, "PATCH", "secret-1", lambda: Answer(429, {}, {"Retry-After": "1"}))
    once(cluster, "GET", "continue=secret-2", lambda: refusal(410, "expired", metadata={"continue": "secret-2+"}))
    once(cluster, "GET", "continue=secret-5", lambda: refusal(410, "expired"))

    result = site.rewrite("--output", "json")

    assert result.code == 0 and site.is_current(cluster)
    assert cluster.arrivals["secret-1"][1] - cluster.arrivals["secret-1"][0] >= 1
    (counts,) = json.loads(result.stdout)["resources"]
    assert counts["rewritten"] + counts["alreadyCurrent"] == 8


def test_refused_objects_are_named_and_tried_again_by_the_next_run(site, cluster, tmp_path):
    state = tmp_path / "state.json"
    once(cluster, "PATCH", "secret-1", lambda: refusal(400, "webhook \x1b[2J\ndenied"))
    once(cluster, "PATCH", "secret-4", lambda: refusal(404, 'namespaces "a" not found'))

    result = site.rewrite("--state", str(state))

    assert result.code == 1
    assert "Failed: secrets a/secret-1: status 400: webhook  [2J denied\n" in result.text
    assert "Failed: secrets a/secret-4: status 404: namespaces" in result.text
    assert cluster.secrets["secret-7"] == site.key_ids[-1]
    assert site.rewrite("--state", str(state)).code == 0 and site.is_current(cluster)


def test_a_killed_run_continues_at_its_last_page(site, cluster, tmp_path):
    state = tmp_path / "state.json"
    reached = threading.Event()
    killed = threading.Event()

    def hang():
        reached.set()
        killed.wait()

    once(cluster, "GET", "continue=secret-5", hang)
    environment = site.federation.programs.environment()
    with subprocess.Popen(site.command("--state", str(state)), cwd=site.federation.folder, env=environment) as process:
        wait_for("the third page is asked for", reached.is_set)
        process.kill()
    killed.set()
    cluster.patched.clear()
    with site.cluster():
        assert "another cluster" in site.rewrite("--state", str(state)).stderr
    site.configure({"server": cluster.url}, {"token": "admin"})

    report = json.loads(site.rewrite("--state", str(state), "--output", "json").stdout)

    assert set(cluster.patched) == {"secret-0", "secret-6", "secret-7"}
    assert report["resources"][0]["rewritten"] == 8 and site.is_current(cluster)
    assert not state.exists()
    assert "is not overwritten" in site.rewrite("--state", str(site.kubeconfig)).stderr


def test_progress_that_a_restore_of_etcd_has_undone_is_not_trusted(site, cluster, tmp_path):
    state = tmp_path / "state.json"
    snapshot = dict(cluster.secrets)
    once(cluster, "PATCH", "secret-7", lambda: refusal(400, "denied"))
    assert site.rewrite("--state", str(state)).code == 1
    cluster.secrets = snapshot

    result = site.rewrite("--state", str(state))

    assert result.code == 0 and site.is_current(cluster)
    assert "secrets: beginning again" in result.stderr


def test_a_custom_resource_that_serves_no_version_is_no_success(site, cluster):
    resources = [{"resource": "customresourcedefinitions", "verbs": ["list", "patch"]}]
    group = {"metadata": {"name": "apiextensions.k8s.io"}, "versions": [{"version": "v1", "resources": resources}]}
    answers = {
        "apis": Answer(200, {"items": [group]}),
        "customresourcedefinitions": Answer(
            200, {"metadata": {}, "items": [{"metadata": {"name": "old.example.com"}}]}
        ),
    }
    cluster.intercept = lambda _, target: answers.get(target.partition("?")[0].rpartition("/")[2])

    result = site.rewrite()

    assert result.code == 1 and "Failed: old.example.com: it serves no version" in result.text
    assert site.is_current(cluster)
    assert site.rewrite("--resource", "secrets").code == 0


def test_no_patch_is_sent_to_an_extension_server(site, cluster):
    resources = [{"resource": "flunders", "verbs": ["list", "patch"]}]
    group = {"metadata": {"name": "wardle.example.com"}, "versions": [{"version": "v1", "resources": resources}]}
    answers = {
        "apis": Answer(200, {"items": [group]}),
        "v1.wardle.example.com": Answer(200, {"spec": {"service": {"namespace": "wardle", "name": "api"}}}),
        "flunders": Answer(200, {"metadata": {}, "items": [{"metadata": {"name": "flat"}}]}),
        "flat": Answer(200, {"metadata": {"name": "flat"}}),
    }
    cluster.intercept = lambda _, target: answers.get(target.partition("?")[0].rpartition("/")[2])

    result = site.rewrite("--resource", "flunders")

    assert result.code == 1 and "an extension server stores it" in result.text
    assert not cluster.arrivals


def test_a_definition_that_is_deleted_during_the_run_is_no_failure(site, cluster):
    resources = [{"resource": "widgets", "verbs": ["delete", "deletecollection", "get", "list", "watch"]}]
    group = {"metadata": {"name": "example.com"}, "versions": [{"version": "v1", "resources": resources}]}
    cluster.intercept = lambda _, target: Answer(200, {"items": [group]}) if target == "/apis" else None

    result = site.rewrite("--resource", "widgets", "--resource", "secrets")

    assert result.code == 0 and site.is_current(cluster)


def test_secrets_get_a_dry_run_only_if_something_may_mutate_them(site, cluster):
    assert site.rewrite().code == 0
    assert not cluster.dry_runs

    metric = 'apiserver_manifest_admission_config_controller_last_config_info{plugin="MutatingAdmissionWebhook"}'
    cluster.servers[1].samples[metric] = 1

    assert site.rewrite().code == 0
    assert set(cluster.dry_runs) == set(cluster.secrets)


def test_a_rotation_in_the_middle_starts_another_pass(site, cluster):
    def rotate():
        site.rotate()
        for server in cluster.servers:
            server.key_id = site.key_ids[-1]

    once(cluster, "PATCH", "secret-5", rotate)

    result = site.rewrite()

    assert result.code == 0 and site.is_current(cluster)
    assert f"use version {len(site.key_ids)} of {KEY}" in result.text


def test_tokens_of_files_and_plugins_are_renewed_when_they_are_refused(site, cluster):
    token = site.federation.folder / "token"
    plugin = site.federation.folder / "log-in"
    plugin.write_text('#!/bin/sh\nprintf \'{"status": {"token": "%s"}}\' "$(tr -d "\\r\\n" < "$FOLDER/$1")"\n')
    plugin.chmod(0o755)
    variables = [{"name": "FOLDER", "value": str(site.federation.folder)}]
    execution = {"apiVersion": "client.authentication.k8s.io/v1", "command": "./log-in", "args": ["token"]}

    def renew():
        cluster.token += "+"
        token.write_text(f"{cluster.token}\r\n")

    for user in ({"tokenFile": "token"}, {"exec": {**execution, "env": variables}}):
        renew()
        site.configure({"server": cluster.url}, user)
        once(cluster, "PATCH", "secret-2", renew)
        result = site.rewrite()
        assert result.code == 0, result.stderr


def test_a_plugin_gets_the_cluster_with_its_extension_and_runs_again_when_its_token_expires(site, cluster):
    plugin = site.federation.folder / "note-request"
    requests = site.federation.folder / "requests"
    # Only its first token has expired.
    plugin.write_text(
        f'#!/bin/sh\nyear=2000; [ -f {requests} ] && year=2200\necho "$KUBERNETES_EXEC_INFO" >> {requests}\n'
        'printf \'{"status": {"token": "admin", "expirationTimestamp": "%s-01-01T00:00:00+01:00"}}\' $year\n'
    )
    plugin.chmod(0o755)
    site.kubeconfig.write_text(f"""
        current-context: a
        contexts: [{{name: a, context: {{cluster: a, user: a}}}}]
        clusters:
        - name: a
          cluster:
            server: {cluster.url}
            disable-compression: true
            extensions:
            - {{name: other, extension: {{audience: other}}}}
            - name: client.authentication.k8s.io/exec
              extension: {{audience: shop, id: "007", numbers: [12, -0x10, 1.5], flags: [false, yes, "no", null]}}
        users:
        - name: a
          user:
            as-user-extra: {{}}
            exec: {{apiVersion: client.authentication.k8s.io/v1, command: {plugin}, provideClusterInfo: true}}
    """)

    result = site.rewrite()

    assert result.code == 0, result.stderr
    config = {"audience": "shop", "id": "007", "numbers": [12, -16, 1.5], "flags": [False, True, "no", None]}
    expected = {"server": cluster.url, "disable-compression": True, "config": config}
    assert [json.loads(line)["spec"]["cluster"] for line in requests.read_text().splitlines()] == [expected] * 2


def test_a_configured_server_name_is_the_only_one_that_counts(site):
    folder = site.federation.folder
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "named.key"]
    names = f"subjectAltName=IP:{HOST},IP:10.0.0.1,IP:fd00::1,DNS:api.test,DNS:*.zone.test"
    site.federation.run(
        "openssl", "req", "-x509", *key, "-subj", "/CN=common.test", "-addext", names, "-out", "named.crt"
    )
    site.federation.run("openssl", "req", "-x509", *key[:-1], "other.key", "-subj", "/CN=other", "-out", "other.crt")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(folder / "named.crt", folder / "named.key")
    with site.cluster(tls) as cluster:
        requests = []
        cluster.intercept = lambda _, target: requests.append(target) or refusal(404, "enough")

        def is_reached(name, *, host=HOST, authority="named.crt"):
            requests.clear()
            server = cluster.url.replace(HOST, host)
            entry = {"server": server, "tls-server-name": name, "certificate-authority": authority}
            site.configure(entry, {"token": "admin"})
            result = site.rewrite()
            assert requests or "does not name" in result.stderr or "TLS failed" in result.stderr, result.stderr
            return bool(requests)

        accepted = ["", "API.test.", "a.zone.test", "10.0.0.1", "[fd00:0::1]"]
        refused = ["other.test", "common.test", "zone.test", "a.b.zone.test", "10.0.0.2"]
        assert [name for name in accepted + refused if is_reached(name)] == accepted
        assert is_reached("", host="localhost")
        assert not is_reached("api.test", authority="other.crt")


@pytest.mark.parametrize(
    ("entry", "user", "cause"),
    [
        ({}, {"token": "hunter2"}, "refuses the credentials"),
        ({}, {"token": "hunter2\r\nx: y"}, "one word of printable ASCII"),
        ({}, {"token": "admin", "as": "somebody"}, "user.as: this field is not supported"),
        ({"insecure-skip-tls-verify": True}, {}, "insecure-skip-tls-verify: this field is not supported"),
        ({}, {"exec": {"apiVersion": "v1", "command": "./absent", "installHint": "Ask Ann"}}, "directory. Ask Ann"),
        ({}, {"exec": {"apiVersion": "v1", "command": "echo", "args": ["hunter2"]}}, "printed no ExecCredential"),
        ({}, {"exec": {"apiVersion": "v1", "command": "true", "interactiveMode": "Always"}}, "is no terminal"),
        ({}, {"exec": {"apiVersion": "v1", "command": "true", "interactiveMode": "never"}}, "not a known value"),
    ],
)
def test_a_wrong_kubeconfig_is_refused_without_quoting_a_credential(site, cluster, entry, user, cause):
    site.configure({"server": cluster.url, **entry}, user)

    result = site.rewrite()

    assert result.code == 1 and cause in result.stderr
    assert "hunter2" not in result.stderr


def test_client_certificates_work_with_the_load_balancer_and_with_the_endpoints(site):
    folder = site.federation.folder
    for name in ("fake", "user"):
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", f"{name}.key"]
        names = ["-subj", f"/CN={name}", "-addext", f"subjectAltName=DNS:{name}.test,DNS:kubernetes.default.svc"]
        site.federation.run("openssl", "req", "-x509", *key, *names, "-out", f"{name}.crt")
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=folder / "user.crt")
    tls.verify_mode = ssl.CERT_REQUIRED
    tls.load_cert_chain(folder / "fake.crt", folder / "fake.key")
    files = {"client-certificate": "user.crt", "client-key": "user.key"}
    data = {f"{name}-data": base64.b64encode((folder / file).read_bytes()).decode() for name, file in files.items()}
    with site.cluster(tls) as cluster:
        cluster.token = None

        def rewrite(user, *, name="fake.test", authority="fake.crt"):
            site.configure({"server": cluster.url, "tls-server-name": name, "certificate-authority": authority}, user)
            return site.rewrite()

        assert "does not name other.test" in rewrite(files, name="other.test").stderr
        assert "TLS failed" in rewrite(files, authority="user.crt").stderr
        assert rewrite(files).code == 0

        # Now only its address in the Service `kubernetes` leads to the second server.
        cluster.servers[1].is_reachable = False
        endpoints = {
            "endpoints": [{"addresses": [HOST]}],
            "ports": [{"port": cluster.listen(lambda: cluster.servers[1])}],
        }
        cluster.intercept = lambda _, target: Answer(200, endpoints) if "endpointslices" in target else None
        assert "The API servers on one, two use" in rewrite(data).text
