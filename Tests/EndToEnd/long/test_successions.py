"""What a new federation remembers of the one whose backups it restores: that it is a copy, and what is missing."""

import json
import shutil

import pytest
from aws_site import three_nodes
from disasters import WEST, data_of, launch, lose
from releases import released
from restore_site import CUSTODIANS, EVERYTHING, NODES, RestoreSite

from local_federation import wait_for
from local_federation.federation import TRUST_DOMAIN

CREATE = "backup create eu --to vault/backups --shares vault/shares"
PRUNE = "backup prune eu --from vault/backups"


def set_aside(site, name):
    site.federation.kill(*NODES)
    for node in NODES:
        shutil.move(data_of(site.federation, node), site.folder / f"{name}.{node}")


def bring_back(site, name):
    lose(site.federation, *NODES)
    for node in NODES:
        shutil.move(site.folder / f"{name}.{node}", data_of(site.federation, node))
    site.federation.start(*NODES)


def set_up(site):
    site.insist("local up --topology topology.yaml")


def files(site, folder):
    return {path for path in (site.folder / "vault" / folder).rglob("*") if path.is_file()}


def test_a_copy_and_its_original_leave_each_other_alone(federation):
    site = RestoreSite(federation)
    site.claviger("placement configure eu --backup-retention 0d")
    site.claviger(f"ca issue --ca .local/ca --uri spiffe://{TRUST_DOMAIN}/operator/ann --out id-ann")
    site.create("orders")
    first = site.back_up()
    site.create("invoices")
    second = site.back_up()
    shares = files(site, "shares")
    set_aside(site, "original")

    set_up(site)
    site.claviger(f"ca revoke --uri spiffe://{TRUST_DOMAIN}/workload/shop")
    exports = [site.claviger(f"audit export --node {node} --jurisdiction EU").stdout for node in NODES]
    (site.folder / "twin.jsonl").write_bytes(b"".join(exports))
    restored = json.loads(site.insist(f"{site.release()} --as-copy --yes --output json").stdout)
    assert (restored["backup"], restored["copy"]) == (second, True)
    site.expect_opens("orders")
    wait_for("the restore's turnover is complete", lambda: site.json("placement epochs eu")["complete"])
    site.claviger("key disable eu/acme/orders")
    site.claviger(f"audit export --node {WEST} --jurisdiction EU --file copy.jsonl")
    assert site.json("recover eu --audit copy.jsonl --dry-run")["steps"] == []
    effects = [record["effect"] for record in site.records("copy.jsonl")]
    assert "placement eu noted as copied" in effects
    assert not [effect for effect in effects if "turned away" in effect]

    early, late = site.back_up(), site.back_up()
    assert "copy" in site.manifest(late)
    assert site.json(PRUNE)["removed"] == [early]
    site.claviger("custodian wipe eu --shares vault/shares --identity id-ann --also-unlisted")
    assert shares <= files(site, "shares")
    old = site.federation.run(str(released("0.3").folder / "claviger"), *CREATE.split(), check=False)
    assert old.code == 1 and "is a copy" in old.stderr, old

    site.federation.kill(WEST)
    disk = shutil.copytree(
        data_of(site.federation, WEST), site.folder / "copy.disk", ignore=shutil.ignore_patterns("*.sock")
    )
    site.federation.start(WEST)

    bring_back(site, "original")
    site.insist("key create eu/acme/later")
    site.seal("later")
    made = site.insist(f"{CREATE} --output json")
    assert made.stderr == ""
    newest = json.loads(made.stdout)["backup"]
    rows = site.json("backup list eu --from vault/backups")
    assert [row["backup"] for row in rows if row["branch"] == "copy"] == [late]
    assert site.json("backup verify eu --from vault/backups")["backup"] == newest
    assert site.json(PRUNE)["removed"] == [first, second]
    assert site.json("recover eu --backups vault/backups --dry-run")["steps"] == []
    for command in ("recover --yes", "placement open eu --redo"):
        assert "has records of a copy" in site.refusal(f"{command} --audit copy.jsonl")
        assert "records of another federation" in site.refusal(f"{command} --audit twin.jsonl")
    site.federation.kill(WEST)
    assert "belongs to a copy" in site.refusal(f"local start {WEST} --salvage {disk}")
    site.federation.start(WEST)
    site.expect_opens("orders")
    assert "workload/shop" not in site.claviger("ca revoked").text

    site.lose_everything()
    assert json.loads(site.insist(f"{site.release()} --yes --output json").stdout)["backup"] == newest
    site.expect_opens("later")


def test_the_federation_that_made_a_backup_cannot_become_its_copy(federation):
    site = RestoreSite(federation)
    site.back_up()
    assert "this federation has made the backup" in site.refusal(f"{site.release()} --as-copy --dry-run")
    assert "cannot be combined" in site.refusal("restore eu --from vault/backups --tenant acme --as-copy")
    assert "copy" not in site.manifest(site.back_up())


@pytest.fixture
def lost(start_federation, tmp_path):
    """A federation with `eu`, `pay` and `ops` that has lost everything, and has restored only `eu`."""
    more = "  pay: {jurisdictions: [EU], replicas: 3}\n  ops: {jurisdictions: [EU], replicas: 3}\n"
    site = RestoreSite(start_federation(three_nodes(tmp_path, more)))
    site.federation.allow(placement="pay", tenant="acme", actions=EVERYTHING)
    site.claviger("key create pay/acme/cards")
    site.ciphertexts["cards"] = site.claviger("encrypt pay/acme/cards", stdin=b"secret").stdout
    members = " ".join(f"--custodian spiffe://{TRUST_DOMAIN}/operator/{name}={name}.key.pub" for name in CUSTODIANS)
    site.claviger(f"backup custodians pay --required 2 {members}")
    site.claviger("backup destination pay vault --jurisdiction EU")
    site.insist("backup create pay --to vault/backups --shares vault/shares")
    site.create("orders")
    site.back_up()
    site.lose_everything()
    assert awaited(site) == []
    site.insist(f"{site.release()} --yes")
    return site


def awaited(site):
    needs = json.loads(site.claviger("recover --dry-run --output json", check=False).stdout)["needs"]
    return sorted(need["placement"] for need in needs if need["kind"] == "backups")


def test_the_other_placements_await_their_restore_until_it_is_made_or_forgone(lost):
    wait_for("both are awaited", lambda: awaited(lost) == ["ops", "pay"])
    assert lost.claviger("doctor", check=False).code != 0

    for name in CUSTODIANS:
        lost.insist(f"custodian release pay --shares vault/shares --key {name}.key --node {WEST} --out {name}.pay")
    lost.insist(f"restore pay --from vault/backups --node {WEST} --share ann.pay --share bob.pay --yes")
    lost.expect_opens("cards")
    # The backup of `pay` names `eu`, which is restored already.
    wait_for("only the last is awaited", lambda: awaited(lost) == ["ops"])

    lost.federation.kill(*NODES)
    launch(lost.federation, *NODES)
    wait_for("the directory remembers it", lambda: lost.claviger("key list eu/acme", check=False).code == 0)
    wait_for("it is still awaited", lambda: awaited(lost) == ["ops"])
    lost.insist("recover ops --from serving --yes")
    wait_for("none is awaited", lambda: awaited(lost) == [])
