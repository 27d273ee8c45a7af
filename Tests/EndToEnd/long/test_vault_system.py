"""What the Vault API says of a node that cannot serve, and how placements and mounts with secrets are removed."""

import os
import signal
from concurrent.futures import ThreadPoolExecutor

from aws_site import three_nodes
from restore_site import RestoreSite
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
    assert "it has secrets or leases, which would be lost" in plan.text + plan.stderr

    anybody = vault.with_token(None)
    site.federation.kill("eu-central", "eu-north")
    wait_for("the node is stale", lambda: anybody.get("sys/health").status == 503)
    assert anybody.get("sys/health").body["sealed"] and anybody.get("sys/seal-status").ok().body["sealed"]
    assert anybody.get("sys/health?sealedcode=299").status == 299
    site.federation.start("eu-central")
    wait_for("the node serves again", lambda: anybody.get("sys/health").status == 200)


def with_deleted_secrets(vault, mount, count):
    vault.request("POST", f"sys/mounts/{mount}", {"type": "kv-v2"})

    def write(number):
        vault.post(f"{mount}/data/{number}", {"data": {"a": "1"}}).ok()
        vault.delete(f"{mount}/data/{number}").ok()

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(write, range(count)))


def test_an_interrupted_removal_is_visible_and_its_refusals_are_final(own_vault_site):
    vault = own_vault_site.caller("eu/acme")
    federation = own_vault_site.federation
    leader = wait_for("a leader", lambda: federation.leader("eu"))
    remover = next(node for node in ("eu-west", "eu-north") if node != leader)
    vault = vault.at(leader)

    def is_pending():
        return vault.get("sys/mounts").data.get("big/", {}).get("removal_pending")

    def interrupt():
        """Returns false if the removal has destroyed the last secret before the kill."""
        with_deleted_secrets(vault, "big", 600)
        pid = next(row["pid"] for row in own_vault_site.json("local status") if row["node"] == remover)
        with ThreadPoolExecutor(1) as pool:
            removal = pool.submit(vault.at(remover).delete, "sys/mounts/big")
            while not removal.done() and not is_pending():
                pass
            # The command that kills a node needs longer to start than the removal needs to end.
            os.kill(pid, signal.SIGSTOP)
            federation.kill(remover)
        federation.start(remover)
        if vault.get("big/metadata/99").status == 200:
            return is_pending()
        vault.delete("sys/mounts/big").ok()
        return False

    wait_for("a removal is interrupted", interrupt)
    advice = "vault secrets disable big"
    for path in ("sys/mounts", "sys/mounts/big"):
        assert advice in vault.get(path).body["warnings"][0]
    vault.post("big/data/new", {"data": {"a": "1"}}).refused(400, advice)
    vault.post("sys/mounts/big", {"type": "kv-v2"}).refused(400, advice)
    refusal = own_vault_site.claviger("secret undelete eu/acme/big/99 --version 1", check=False).stderr
    assert advice in refusal and "outcomeUnknown" not in refusal
    vault.delete("sys/mounts/big").ok()
    assert "big/" not in vault.get("sys/mounts").data


def test_a_restore_lists_the_steps_of_a_removal_in_their_order(own_vault_site):
    vault = own_vault_site.caller("eu/acme")
    backups = RestoreSite(own_vault_site.federation)
    with_deleted_secrets(vault, "old", 2)
    backups.back_up()
    vault.delete("sys/mounts/old").ok()
    vault.post("transit/keys/last").ok()
    files = backups.export("createKey")
    backups.lose_everything()
    result = backups.insist(f"{backups.release()} --redo {files} --yes")
    lines = [line for line in (result.text + result.stderr).splitlines() if line.strip()[:1].isdigit()]
    steps = [line for line in lines if "manageMounts" in line or "destroySecret" in line]
    assert "mount old removed" in steps[-1] and len(steps) >= 3, steps
    assert not any("make this change again" in step for step in steps), steps
