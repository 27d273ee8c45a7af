"""The four clusters of docs/guides/several-clusters.md, for the tests and the demo."""

import shutil

from cluster_administrator import Administrator
from cluster_callers import Secrets

from local_clusters import Cluster, ClusterPlan
from local_clusters.cluster import BOOT_SECONDS
from local_clusters.control_plane import ETCD_URL
from local_clusters.credentials import PKI
from local_federation import wait_for

GUIDE = "guides/several-clusters.md"
# The node and its region in each cloud.
NODES = {"aws": ("eu-1", "eu-west"), "gcp": ("eu-2", "eu-central"), "azure": ("eu-3", "eu-north")}
PLANS = (
    ClusterPlan("aws", ("eu-west",), aliases=("eu-1.keys.example", "signer.keys.example")),
    ClusterPlan("gcp", ("eu-central",), aliases=("eu-2.keys.example",)),
    ClusterPlan("azure", ("eu-north",), aliases=("eu-3.keys.example",)),
    ClusterPlan("shop", ("eu-west",), encryption="/etc/claviger/apiserver/encryption-configuration.yaml"),
)


class FourClusters:
    """Beside the guide's commands it only boots machines, and hands over the public certificate of etcd's authority."""

    def __init__(self, administrator: Administrator) -> None:
        self.administrator = administrator
        self.site = administrator.site
        self.clouds: dict[str, Cluster] = {name: self.site.clusters[name] for name in NODES}
        self.shop = self.site.clusters["shop"]
        self.secrets = Secrets(self.site, self.shop)
        administrator.endpoints = [f"{node}.keys.example:30201" for node, _ in NODES.values()]
        shutil.copy(self.shop.credentials.etcd_authority, administrator.folder / "shop-etcd.pem")

    def describe_federation(self) -> None:
        self.site.up(*self.clouds)
        self.administrator.play(GUIDE, "1. Describe the federation")

    def install_signer(self) -> None:
        self.administrator.play(GUIDE, "2. Install the signer")

    def install_nodes(self) -> None:
        self.administrator.play(GUIDE, "3. Install the nodes")
        self.administrator.play(GUIDE, "4. Apply the topology", repeating=["topology apply"])

    def start_shop(self) -> None:
        self.administrator.play(GUIDE, "5. Prepare the fourth cluster")
        self.shop.user_data = self.administrator.folder / "shop-user-data.sh"
        self.site.up("shop")
        self.administrator.play(GUIDE, "6. Start the fourth cluster")

    def cut_all_power(self) -> None:
        """Boots the fourth cluster first, so that it has to wait for the others, and the signer's last."""
        for cluster in self.site.clusters.values():
            cluster.power_off()
        for cluster in reversed(self.site.clusters.values()):
            cluster.power_on()

    def restart_api_server(self) -> None:
        """Returns when the former API server is gone, with the keys in its memory."""

        def start_time() -> str:
            lines = self.shop.kubectl("get", "--raw", "/metrics", check=False).text.splitlines()
            return next((line for line in lines if line.startswith("process_start_time_seconds")), "")

        former = wait_for("the API server answers", start_time)
        self.shop.restart_api_server()
        wait_for("another API server answers", lambda: start_time() not in ("", former))

    def wait_until_secrets_are_readable(self) -> None:
        assert self.secrets.stored
        wait_for("every Secret can be read", self.secrets.are_all_readable, seconds=BOOT_SECONDS)

    def stored_in_etcd(self, secret: str) -> bytes:
        """Returns the bytes that the fourth cluster's etcd has of a Secret in the namespace `default`."""
        client = f"{PKI}/apiserver-etcd-client"
        tls = [f"--cacert={PKI}/etcd/ca.crt", f"--cert={client}.crt", f"--key={client}.key"]
        key = f"/registry/secrets/default/{secret}"
        return self.shop.control_plane.run("etcdctl", f"--endpoints={ETCD_URL}", *tls, "get", key).stdout

    def plugin_name(self) -> str:
        """Returns the SPIFFE ID in the certificate on the fourth cluster's control-plane machine."""
        options = ["-in", "/etc/claviger/identity/cert.pem", "-noout", "-ext", "subjectAltName"]
        return self.shop.control_plane.run("openssl", "x509", *options).text.partition("URI:")[2].strip()

    def leader(self) -> str | None:
        groups = self.administrator.json("federation", "status")["groups"]
        return next(group["leader"] for group in groups if group["name"] == "eu")
