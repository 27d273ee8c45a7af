"""What applications reach by other protocols: secrets, credentials, logins, databases, KMIP and Kubernetes."""

import json
import re
from contextlib import closing
from types import SimpleNamespace

from etcd_files import NAMESPACE, kms_v2, snapshot
from fake_cluster import FakeCluster
from lease_site import program_of
from vault_logins import Signer, approle_method, issuer_server, jwt_method
from vault_site import Caller

from kubernetes_demo.evidence import PluginLog
from local_federation import wait_for
from promises.script.scenery import DOMAIN, allow, healthy, policy, topology
from promises.steps import Story, as_data, as_json, both, fails, misused, prepare, refused, write

CLUSTER_KEY = "eu/acme/kubernetes"


def serve_pages(stage, name, pages):
    server = stage.cleanup.enter_context(issuer_server())
    server.pages = pages
    stage.name_port(name, int(server.url.rpartition(":")[2]))
    return server.url


def start_issuer(stage):
    url = serve_pages(stage, "issuer", {"/keys": {"keys": [Signer(kid="one").jwk]}})
    stage.write("jwt.json", json.dumps(jwt_method(jwksURL=f"{url}/keys")))


def start_vault(stage):
    """A Vault with one secret, and one mount that cannot move."""
    mounts = {"old/": {"type": "kv", "uuid": "1"}, "pki/": {"type": "pki", "uuid": "2"}}
    pages = {"sys/mounts": mounts, "old/?list=true": {"keys": ["app"]}, "old/app": {"password": "moved"}}
    serve_pages(stage, "vault", {f"/v1/{path}": {"data": data} for path, data in pages.items()})
    stage.write("vault.token", "source\n")


def lease_accounts(stage):
    """Stands in for claviger-database: registers two databases, and leases an account of each."""
    site = SimpleNamespace(federation=stage.federation, authority=str(stage.folder / ".local/ca/ca.pem"))
    url = f"https://127.0.0.1:{stage.values['port_7401']}"
    till = Caller(site, "eu", "acme", f"{DOMAIN}/tenant/acme/user/till", stage.values["token"], url)
    with program_of(till, "west") as program:
        for name in ("text", "json"):
            program.name = f"eu/acme/database/config/{name}"
            program.register(names=[name])
            program.lease(path=f"database/creds/{name}")


def start_cluster(stage):
    """API servers with Secrets under an earlier key, and a snapshot with one under the cluster's key."""
    plugin = stage.federation.start_plugin(CLUSTER_KEY)
    key_id = wait_for("the plugin names its key", lambda: PluginLog(plugin).key_id(version=1))
    plugin.kill()
    cluster = stage.cleanup.enter_context(closing(FakeCluster(old_key_id="earlier", key_id=key_id)))
    stage.name_port("cluster", int(cluster.url.rpartition(":")[2]))
    entries = {"context": {"cluster": "a", "user": "a"}, "cluster": {"server": cluster.url}, "user": {"token": "admin"}}
    lists = {f"{kind}s": [{"name": "a", kind: entry}] for kind, entry in entries.items()}
    stage.write("kubeconfig", json.dumps({"current-context": "a", **lists}))
    secret = ("/registry/secrets/shop/db", kms_v2((stage.folder / "seed").read_bytes(), key_id=key_id))
    stage.write("etcd.db", snapshot([NAMESPACE, secret]))


WITH_HTTP = re.sub(r"metricsPort: 73(\d\d)", r"\g<0>, httpPort: 74\1", topology())

SECRETS = [
    lambda stage: stage.write_topology("topology.yaml", WITH_HTTP),
    prepare("local up --topology topology.yaml"),
    healthy(),
    refused("secret put eu/acme/secret/early a=b", "permissionDenied"),
    *allow("all", "use", "manage", "read", "destroy", "secrets", "manageMounts", "scheduleSecret", "manageSecretRules"),
    both("secret put eu/acme/secret/{form} user=shop password=first"),
    both("secret put eu/acme/secret/{form} password=second --patch --cas 1"),
    refused("secret put eu/acme/secret/json password=third --cas 1", "generationConflict"),
    both("secret get eu/acme/secret/json"),
    as_data("secret get eu/acme/secret/json --field password"),
    as_data("secret get eu/acme/secret/json --version 1 --raw"),
    refused("secret get eu/acme/secret/missing", "keyNotFound"),
    both("secret list eu/acme/secret --recursive"),
    both("secret rollback eu/acme/secret/{form} --version 1"),
    both("secret configure eu/acme/secret/{form} --max-versions 20 --metadata owner=ann"),
    both("secret configure eu/acme/secret --mount"),
    both("secret delete eu/acme/secret/{form}"),
    refused("secret get eu/acme/secret/json", "invalidKeyState"),
    both("secret undelete eu/acme/secret/{form} --version 3"),
    fails("secret destroy eu/acme/secret/json --version 1"),
    as_json("secret destroy eu/acme/secret/json --version 1 --dry-run"),
    both("secret destroy eu/acme/secret/{form} --version 1 --yes"),
    both("secret history eu/acme/secret/json"),
    prepare("placement turnover eu --wait"),
    both("secret receipt eu/acme/secret/json"),
    both("secret rule put eu/acme {form} --length 12 --alphabet digits"),
    both("secret rule list eu/acme"),
    both("secret generate eu/acme/secret/{form} --field pin --rule json --every 30d"),
    refused("secret generate eu/acme/secret/json --rule missing", "keyNotFound"),
    both("secret schedule list eu/acme"),
    both("secret schedule stop eu/acme/secret/{form}"),
    both("secret rule remove eu/acme {form}"),
    start_vault,
    both("migrate vault eu/{form} --from http://127.0.0.1:{vault} --token-file vault.token --mount old"),
    both("migrate vault eu/json --from http://127.0.0.1:{vault} --token-file vault.token --dry-run", code=3),
]

CALLERS = [
    both("credential create eu/acme {form} --until 2099-01-01"),
    as_json("credential create eu/acme reader --vault"),
    both("credential list eu/acme"),
    both("credential revoke eu/acme {form}"),
    misused("credential revoke eu/acme reader --access-key ''"),
    write("approle.json", json.dumps(approle_method("web", "batch"))),
    both("login put eu/acme {form} approle.json"),
    refused("login put eu/acme broken all.yaml", "invalidRequest"),
    start_issuer,
    prepare("login put eu/acme ci jwt.json"),
    both("login sync eu/acme ci"),
    fails("login sync eu/acme json"),
    both("login list eu/acme"),
    both("login show eu/acme json"),
    both("login remove eu/acme {form}"),
    refused("login show eu/acme json", "keyNotFound"),
    both("kmip bind eu {form} --tenant disks --principal {domain}/workload/{form} --releasable --jurisdiction EU"),
    misused("kmip bind eu nobody --tenant disks"),
    both("kmip list eu"),
    as_json("report access eu --format json"),
    both("kmip unbind eu {form}"),
    refused("kmip unbind eu json", "keyNotFound"),
]

DATABASES = [
    *allow("leases", "serveDatabase", "createLease", "listLeases", "revokeLease"),
    policy("till", f"{DOMAIN}/tenant/acme/user/till", ["createLease"]),
    prepare("policy put eu till till.yaml"),
    prepare("credential create eu/acme till --vault", token=lambda credential: credential["token"]),
    lease_accounts,
    both("database list eu/acme"),
    both("lease list eu/acme"),
    refused("database remove eu/acme/database/config/json", "invalidRequest"),
    both("lease revoke eu/acme/database/creds/{form} --prefix --force --no-wait"),
    fails("lease revoke eu/acme/database/creds/shop/" + "0" * 24),
    both("database remove eu/acme/database/config/{form}"),
    fails("database remove eu/acme/database/config/json"),
]

KUBERNETES = [
    prepare(f"key create {CLUSTER_KEY}"),
    write("plain-seed", bytes(32)),
    prepare(f"encrypt {CLUSTER_KEY} < plain-seed > seed"),
    start_cluster,
    both(f"kubernetes rewrite {CLUSTER_KEY} --kubeconfig kubeconfig --rate 1000"),
    refused("kubernetes rewrite eu/acme/missing --kubeconfig kubeconfig", "keyNotFound"),
    both("kubernetes inspect --snapshot etcd.db --record {form}"),
    both("kubernetes list"),
    refused(f"key schedule-destroy {CLUSTER_KEY} --even-if-used", "invalidKeyState"),
    both("kubernetes forget {form}"),
    fails("kubernetes forget json"),
]

STORY = Story("applications", {"0.3": SECRETS + CALLERS + DATABASES + KUBERNETES}, has_older_callers=True)
