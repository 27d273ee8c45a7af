"""Restores that are held, come after a new setup or a receipt, or meet the programs of 0.2."""

import pytest
from conftest import start
from restore_site import CUSTODIANS, NODES, RestoreSite

from local_federation import ROOT, Federation, Programs, wait_for
from local_federation.federation import TRUST_DOMAIN
from local_federation.waiting import PATIENCE_SECONDS

RELEASED = ROOT / ".build/released/b57767f/bin"


@pytest.fixture
def site(federation: Federation) -> RestoreSite:
    site = RestoreSite(federation)
    site.create("orders")
    return site


def test_a_placement_that_was_set_up_anew_does_not_bury_its_backups(site: RestoreSite) -> None:
    backup = site.back_up()
    site.lose_everything()
    for name in CUSTODIANS:
        for file in site.folder.glob(f"{name}.key*"):
            file.unlink()
    (site.folder / "app").rename(site.folder / "former-app")
    anew = RestoreSite(site.federation)
    anew.create(*(f"k-{number}" for number in range(12)))

    assert "was created again" in anew.refusal("backup create eu --to vault/backups --shares vault/shares")
    assert [file.name for file in (site.folder / "vault/backups/eu/manifests").iterdir()] == [backup]


def test_the_doctor_knows_who_opens_a_backup_that_was_restored(site: RestoreSite) -> None:
    site.back_up()
    site.claviger("custodian keygen cleo.key")
    members = [f"--custodian spiffe://{TRUST_DOMAIN}/operator/{name}={name}.key.pub" for name in [*CUSTODIANS, "cleo"]]
    site.claviger(f"backup custodians eu --required 2 {' '.join(members)}")
    site.back_up()
    site.lose_everything()
    site.claviger(f"{site.release()} --yes")

    said = wait_for(
        "the doctor knows of the restore",
        lambda: "since the restore" in (text := site.claviger("doctor", check=False).text) and text,
    )
    assert "former custodians" not in said


def test_nothing_happens_by_itself_while_a_placement_is_held(site: RestoreSite) -> None:
    site.claviger("key auto-rotate eu/acme/orders --uses 3")
    site.back_up()
    site.lose_everything()
    site.claviger(f"{site.release()} --hold --yes")
    for _ in range(5):
        site.seal("orders")
    site.claviger("key usage eu/acme/orders")
    site.claviger(f"placement turnover eu --wait --timeout {PATIENCE_SECONDS}")
    for line in ["key show eu/acme/orders", "grant list eu/acme/orders", "policy get eu"]:
        site.told(f"{line} --identity app --timeout 1", "serves operators only")
    for line in ["key create eu/acme/new", "key rotate eu/acme/orders"]:
        site.refusal(f"{line} --identity app --timeout 2")
    assert "permissionDenied" in site.refusal("placement open eu --identity app")
    assert len(site.json("key list eu")) == 1
    assert len(site.json("key show eu/acme/orders")["versions"]) == 1
    assert "serves operators only" not in site.federation.logs(lines=1000)

    site.claviger("placement open eu")
    wait_for("the key rotates", lambda: len(site.json("key show eu/acme/orders")["versions"]) == 2)


def test_a_version_whose_receipt_is_complete_is_gone_for_good(site: RestoreSite) -> None:
    site.claviger("placement configure eu --backup-retention 0d")
    backup = site.back_up()
    restore = f"{site.release()} --backup {backup} --key eu/acme/orders --yes"
    site.destroy("orders")
    site.claviger(f"placement turnover eu --wait --timeout {PATIENCE_SECONDS}")
    site.back_up()
    for name in CUSTODIANS:
        site.claviger(f"custodian attest-wipe eu spiffe://{TRUST_DOMAIN}/operator/{name}")
    assert site.json("key receipt eu/acme/orders")["goneFromBackupsFrom"]
    assert "cannot restore the versions" in site.refusal(restore)
    site.expect_refused("orders", "destroyed")


@pytest.mark.skipif(not RELEASED.is_dir(), reason="SKIPPED: the programs of 0.2 are missing; run 'make deps-test'")
def test_the_programs_of_0_2_work_with_these(programs: Programs, request: pytest.FixtureRequest) -> None:
    released = Programs(RELEASED.resolve())
    site = RestoreSite(start(released, ROOT / "topology/three.yaml", request))
    federation = site.federation
    site.create("orders", "disabled")
    site.claviger("key rotate eu/acme/orders")
    site.seal("orders", "second version")
    site.back_up()
    site.claviger("key disable eu/acme/disabled")
    site.destroy("orders", "--version 1")
    audit = site.export("destroyKey")
    site.lose_everything()
    restore = site.release()

    federation.programs = programs
    for option in ["--hold", "--replace", f"--redo {audit}", "--tenant acme"]:
        assert "federation upgrade" in site.refusal(f"{restore} {option} --yes")
    assert "older release" in site.claviger(f"{restore} --dry-run").stderr
    federation.kill(*NODES)
    federation.start(*NODES)
    site.told(f"{restore} --hold --yes", "finish the upgrade")
    site.insist(f"{restore} --yes")
    site.expect_opens("disabled")

    site.lose_everything()
    site.claviger(f"{site.release()} --redo {audit} --yes")
    site.expect_opens("second version")
    for label in ["orders", "disabled"]:
        site.expect_refused(label, "disabled")

    site.lose_everything()
    restore = site.release()
    federation.programs = released
    site.claviger(f"{restore} --yes")
    site.expect_opens("orders")
