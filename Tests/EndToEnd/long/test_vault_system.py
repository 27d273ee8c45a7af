"""What the Vault API says of a node that cannot serve, and what secrets keep from being removed."""

from aws_site import three_nodes
from vault_site import ALL_RIGHTS, VaultSite

from local_federation import wait_for


def test_secrets_keep_their_placement_and_a_stale_node_counts_as_sealed(start_federation, tmp_path):
    file = three_nodes(tmp_path, "  bank: {jurisdictions: [EU], replicas: 3, maxStaleness: 5s}\n")
    text = file.read_text().replace("maxStaleness: 60s", "maxStaleness: 5s")
    file.write_text(text)
    site = VaultSite(start_federation(file))
    vault = site.caller("bank/acme")
    vault.allow(ALL_RIGHTS)
    vault.post("sys/mounts/shop", {"type": "kv-v2"}).ok()
    vault.post("shop/data/db", {"data": {"a": "1"}}).ok()
    running = (site.federation.folder / "topology.yaml").read_text().splitlines(keepends=True)
    without_bank = tmp_path / "without-bank.yaml"
    without_bank.write_text("".join(line for line in running if not line.startswith("  bank:")))
    plan = site.claviger(f"topology plan {without_bank}", check=False)
    assert "it has secrets, which would be lost" in plan.text + plan.stderr

    anybody = vault.with_token(None)
    site.federation.kill("eu-central", "eu-north")
    wait_for("the node is stale", lambda: anybody.get("sys/health").status == 503)
    assert anybody.get("sys/health").body["sealed"] and anybody.get("sys/seal-status").ok().body["sealed"]
    assert anybody.get("sys/health?sealedcode=299").status == 299
    site.federation.start("eu-central")
    wait_for("the node serves again", lambda: anybody.get("sys/health").status == 200)
