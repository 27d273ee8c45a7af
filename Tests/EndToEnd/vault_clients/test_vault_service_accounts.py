"""Service accounts of a real kube-apiserver log in, as the guide and the manifests describe it."""

from dataclasses import dataclass

import pytest
import yaml
from aws_site import three_nodes
from page_blocks import substituted
from page_reader import Reader
from vault_guide import PROXY_IN_GUIDE, needs_clients, reader_variables, snippets, supervised
from vault_reader import reader_with_token
from vault_site import Caller, VaultSite

from kubernetes_demo.api_server import APIServer
from kubernetes_demo.etcd import Etcd
from local_federation import ROOT, Federation, Server, wait_for

GUIDE = "secrets-in-pods.md"

pytestmark = needs_clients


@dataclass(frozen=True)
class Cluster:
    api: APIServer
    administrator: Caller
    reader: Reader

    def token(self, namespace, account, audiences):
        """Asks for a token as the kubelet does. Without audiences the token is for the API server."""
        path = f"/api/v1/namespaces/{namespace}/serviceaccounts/{account}/token"
        return self.api.request(path, body={"spec": {"audiences": audiences}})["status"]["token"]

    def store_password(self, password):
        self.administrator.post("secret/data/shop/db", {"data": {"password": password}}).ok()

    def login(self, namespace, method, role, jwt):
        nobody = self.administrator.with_token(None)
        return nobody.post(f"auth/{method}/login", {"role": role, "jwt": jwt}, headers={"X-Vault-Namespace": namespace})


@pytest.fixture(scope="module")
def cluster(programs):
    """A cluster whose namespaces `shop` and `other` each have the account `shop`, after the guide's commands."""
    with Federation(programs) as federation:
        federation.up(three_nodes(federation.folder))
        site = VaultSite(federation)
        site.claviger("key create eu/cluster/secrets")
        etcd = Etcd(federation)
        api = APIServer(
            federation, etcd_url=etcd.url, plugin_socket=federation.start_plugin("eu/cluster/secrets").socket
        )
        with supervised(etcd), supervised(api), site.proxy() as url, reader_with_token(site) as reader:
            etcd.start()
            api.start()
            for namespace in ("shop", "other"):
                api.request("/api/v1/namespaces", body={"metadata": {"name": namespace}})
                api.request(f"/api/v1/namespaces/{namespace}/serviceaccounts", body={"metadata": {"name": "shop"}})
            cluster = Cluster(api, site.caller("eu/acme").at(url), reader)
            (site.folder / "cluster.token").write_text(cluster.token("other", "shop", []))
            (site.folder / "cluster-ca.pem").write_bytes((site.folder / "serving.crt").read_bytes())
            issuer = api.request("/.well-known/openid-configuration")["issuer"]
            reader.run(f"ISSUER={issuer} API_SERVER={issuer}")
            reader.play(f"guides/{GUIDE}", "Let pods log in")
            yield cluster


def manifest(name, kind):
    documents = yaml.safe_load_all((ROOT / "topology/kubernetes" / name).read_text(encoding="utf-8"))
    [found] = [document for document in documents if document["kind"] == kind]
    return found


def named(items, name):
    [found] = [item for item in items if item["name"] == name]
    return found


def agent(cluster, namespace):
    """Returns an Agent with the guide's settings, as the manifest's pod runs it, and the file that it writes."""
    pod = manifest("vault-agent.pod.yaml", "Pod")["spec"]
    mounts = named(pod["initContainers"], "agent")["volumeMounts"]
    projection = named(pod["volumes"], "token")["projected"]["sources"][0]["serviceAccountToken"]
    site = cluster.administrator.site
    folder = site.folder / f"pod-{namespace}"
    folder.mkdir()
    (folder / projection["path"]).write_text(
        cluster.token(namespace, pod["serviceAccountName"], [projection["audience"]])
    )
    replacements = {
        PROXY_IN_GUIDE: cluster.administrator.url,
        named(mounts, "token")["mountPath"]: folder,
        named(mounts, "secrets")["mountPath"]: folder,
        '"1m"': '"1s"',
    }
    (folder / "agent.hcl").write_text(substituted(*snippets("Agent", GUIDE), replacements))
    command = ["bao", "agent", f"-config={folder / 'agent.hcl'}"]
    variables = reader_variables(cluster.administrator.with_token(None))
    return Server(command, log=site.folder / f"agent-{namespace}.log", environment=variables), folder / "db-password"


def test_the_check_of_the_guide_reads_the_secret(cluster):
    cluster.store_password("first")
    (cluster.reader.federation.folder / "shop.token").write_text(cluster.token("shop", "shop", ["claviger"]))
    cluster.reader.play(f"guides/{GUIDE}", "Check the login")


def test_further_clusters_get_methods_of_their_own(cluster):
    for name in ("paris", "warsaw"):
        cluster.reader.run(f"for end in .yaml .token -ca.pem; do cp cluster$end {name}$end; done")
    cluster.reader.play(f"guides/{GUIDE}", "Add further clusters")
    cluster.login("eu/acme", "paris", "shop", cluster.token("shop", "shop", ["claviger"])).ok()


def test_the_agent_logs_in_and_a_new_version_reaches_its_file(cluster):
    cluster.store_password("first")
    server, file = agent(cluster, "shop")
    with supervised(server):
        server.start(is_ready=file.exists)
        assert file.read_text() == "first"
        cluster.store_password("second")
        wait_for("the file has the new version", lambda: file.read_text() == "second")


def test_the_agent_of_another_namespace_is_refused(cluster):
    cluster.store_password("first")
    server, file = agent(cluster, "other")
    with supervised(server):
        server.start(is_ready=lambda: "Code: 403" in server.log.read_text())
    assert "/v1/auth/kubernetes/login" in server.log.read_text()
    assert "authentication successful" not in server.log.read_text()
    assert not file.exists()


def test_a_token_for_the_api_server_does_not_log_in(cluster):
    cluster.login("eu/acme", "kubernetes", "shop", cluster.token("shop", "shop", [])).refused(403)


def test_the_calls_of_external_secrets_succeed_with_the_settings_of_its_manifest(cluster):
    store = manifest("external-secrets.yaml", "SecretStore")
    vault = store["spec"]["provider"]["vault"]
    login = vault["auth"]["kubernetes"]
    [wanted] = manifest("external-secrets.yaml", "ExternalSecret")["spec"]["data"]
    account = login["serviceAccountRef"]
    namespace = {"X-Vault-Namespace": vault["namespace"]}
    cluster.store_password("for the operator")

    jwt = cluster.token(store["metadata"]["namespace"], account["name"], account["audiences"])
    token = cluster.login(vault["namespace"], login["mountPath"], login["role"], jwt).auth["client_token"]
    operator = cluster.administrator.with_token(token)
    # External Secrets takes a token with less than a minute left for expired.
    assert operator.get("auth/token/lookup-self", headers=namespace).data["ttl"] > 60
    path = f"{vault['path']}/data/{wanted['remoteRef']['key']}"
    assert operator.get(path, headers=namespace).data["data"][wanted["remoteRef"]["property"]] == "for the operator"
    operator.get(f"{vault['path']}/data/billing/db", headers=namespace).refused(403)
    operator.request("PUT", "auth/token/revoke-self", headers=namespace).ok()
    operator.get(path, headers=namespace).refused(403)


def test_the_calls_of_the_csi_provider_succeed_with_the_settings_of_its_manifest(cluster):
    parameters = manifest("secrets-store-csi.yaml", "SecretProviderClass")["spec"]["parameters"]
    pod = manifest("secrets-store-csi.yaml", "Pod")
    [wanted] = yaml.safe_load(parameters["objects"])
    namespace = parameters["vaultNamespace"]
    cluster.store_password("for the volume")

    jwt = cluster.token(pod["metadata"]["namespace"], pod["spec"]["serviceAccountName"], [parameters["audience"]])
    token = cluster.login(namespace, parameters["vaultAuthMountPath"], parameters["roleName"], jwt).auth["client_token"]
    secret = cluster.administrator.with_token(token).get(wanted["secretPath"], headers={"X-Vault-Namespace": namespace})
    assert secret.data["data"][wanted["secretKey"]] == "for the volume"
