"""Transit keys, also those from a real OpenBao, outlive turnovers, outages and restores."""

from restore_site import NODES, RestoreSite
from vault_guide import needs_clients
from vault_servers import OpenBao
from vault_source import Migration, Source, encoded

from local_federation import wait_for

MESSAGE = encoded("seven pears")

pytestmark = needs_clients


def post(caller, path, body=None):
    """Repeats a request until a node that serves the placement has answered."""

    def attempt():
        answer = caller.post(f"transit/{path}", body)
        return answer if answer.status in (200, 204, 400) else None

    return wait_for(f"{path} is answered", attempt)


def protect(side, key, **context):
    """Returns the bodies that decrypt and verify what the latest version makes."""
    ciphertext = side.post(f"transit/encrypt/{key}", {"plaintext": MESSAGE, **context}).data["ciphertext"]
    hmac = side.post(f"transit/hmac/{key}", {"input": MESSAGE}).data["hmac"]
    return key, {"ciphertext": ciphertext, **context}, {"input": MESSAGE, "hmac": hmac}


def expect_good(caller, *protected):
    for key, sealed, signed in protected:
        assert post(caller, f"decrypt/{key}", sealed).data["plaintext"] == MESSAGE
        assert post(caller, f"verify/{key}", signed).data["valid"]


def expect_refused(caller, *protected):
    for key, sealed, signed in protected:
        assert post(caller, f"decrypt/{key}", sealed).status == 400
        assert post(caller, f"verify/{key}", signed).status == 400


def test_versions_keep_their_hmac_keys_through_turnover_trimming_deletion_and_restores(own_vault_site):
    admin = own_vault_site.caller("eu/acme")
    backups = RestoreSite(own_vault_site.federation)
    context = {"context": encoded("shop")}
    with OpenBao(admin) as server:
        source = Source(server)
        source.post("sys/mounts/transit", {"type": "transit"})
        source.key("rows", derived=True)
        first = protect(source, "rows", **context)
        source.post("transit/keys/rows/rotate")
        second = protect(source, "rows", **context)
        for name in ("gone", "late"):
            source.key(name)
        gone = protect(source, "gone")
        late = protect(source, "late")
        assert Migration(source, admin).report()["complete"]
    admin.post("transit/keys/rows/rotate").ok()
    third = protect(admin, "rows", **context)
    for name in ("gone", "late"):
        admin.post(f"transit/keys/{name}/config", {"deletion_allowed": True}).ok()
    admin.delete("transit/keys/gone").ok()
    successor = protect(admin, "gone")

    backups.claviger("placement turnover eu --tenant-keys --wait")
    expect_good(admin.at("eu-north"), first, second, third, late, successor)
    backup = backups.back_up()

    admin.post("transit/keys/rows/config", {"min_decryption_version": 2, "min_encryption_version": 2}).ok()
    admin.post("transit/keys/rows/trim", {"min_available_version": 2}).ok()
    admin.delete("transit/keys/late").ok()
    backups.claviger("key disable " + backups.json("key create eu/acme/last")["name"])
    files = backups.export("disableKey")
    backups.lose_everything()
    backups.insist(f"{backups.release()} --backup {backup} --redo {files} --yes")

    expect_good(admin, second, third, successor)
    expect_refused(admin, first, late)
    admin.delete("transit/keys/late").ok()
    (deleted,) = backups.json("key list eu/acme/gone~")
    admin.post("transit/keys/gone/config", {"deletion_allowed": True}).ok()
    admin.delete("transit/keys/gone").ok()
    backups.claviger(f"key cancel-destroy {deleted['name']}")
    expect_good(admin, gone)


def test_a_rotation_stays_pending_while_a_holder_is_away_and_a_lone_node_knows_no_absence(own_vault_site):
    admin = own_vault_site.caller("eu/acme")
    federation = own_vault_site.federation
    protected = protect(admin, "orders")
    leader = wait_for("a leader", lambda: federation.leader("eu"))
    first, second = (node for node in NODES if node != leader)
    admin = admin.at(leader)
    federation.kill(first)

    once = {"Idempotency-Key": "once"}
    for caller in (admin, admin.at(second)):
        answer = caller.post("transit/keys/orders/rotate", headers=once)
        assert answer.data["latest_version"] == 1
        assert "version 2 is pending" in answer.body["warnings"][0]
    admin.post("transit/keys/orders/rotate").refused(503, "has changed nothing")

    federation.kill(second)
    expect_good(admin, protected)
    admin.post("transit/decrypt/unknown", protected[1]).refused(503, "no quorum")
    federation.start(first, second)
    wait_for("version 2 is active", lambda: post(admin, "encrypt/orders", {"plaintext": ""}).data["key_version"] == 2)
    assert len(own_vault_site.json("key show eu/acme/orders")["versions"]) == 2
