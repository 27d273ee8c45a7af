"""Restores that are interrupted, meet another one, or meet the programs of 0.2."""

import os
import pty
import re
import signal
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta

import pytest
from conftest import start
from disasters import CENTRAL, NORTH, WEST, at, await_voters, launch, log_of, lose
from restore_site import CUSTODIANS, NODES, RestoreSite

from local_federation import ROOT, Federation, Programs, wait_for
from local_federation.federation import OPERATOR, TRUST_DOMAIN
from local_federation.waiting import PATIENCE_SECONDS

RELEASED = ROOT / ".build/released/b57767f/bin"
EXPORT = f"audit export eu --node {WEST} --jurisdiction EU"


class Question:
    """A command that has finished its rehearsal and asks at a terminal."""

    def __init__(self, process: subprocess.Popen[bytes], terminal: int) -> None:
        self.process = process
        self.terminal = terminal

    def agree(self) -> None:
        os.write(self.terminal, b"y\n")

    def expect(self, words: str) -> None:
        """Reads on until the command has said the words."""
        said = b""
        while words.encode() not in said:
            more = os.read(self.process.stdout.fileno(), 65536)
            assert more, said.decode()
            said += more

    def outcome(self) -> tuple[int, str]:
        output, _ = self.process.communicate(timeout=PATIENCE_SECONDS)
        return self.process.returncode, output.decode()


@contextmanager
def asking(site: RestoreSite, line: str) -> Iterator[Question]:
    terminal, stdin = pty.openpty()
    environment = site.federation.programs.environment()
    output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    with subprocess.Popen(["claviger", *line.split()], cwd=site.folder, env=environment, stdin=stdin, **output) as run:
        try:
            question = Question(run, terminal)
            question.expect("[y/N]")
            yield question
        finally:
            run.kill()
            os.close(terminal)
            os.close(stdin)


def interrupt(site: RestoreSite, line: str, backup: str) -> None:
    """Runs a restore whose last chunk goes away after the rehearsal."""
    manifest = site.manifest(backup)
    chunk = site.folder / "vault/backups/eu/chunks" / manifest["chunks"][-1]
    with asking(site, line) as question:
        chunk.rename(site.folder / "away")
        question.agree()
        code, said = question.outcome()
    (site.folder / "away").rename(chunk)
    assert code == 1 and "missing or damaged" in said, said


def revoking(site: RestoreSite, *subjects: str) -> str:
    """Writes an export in which the subjects are revoked. Returns the option that names it."""
    record = {**site.records()[-1], "placement": "", "action": "manageNodes"}
    site.write_records("revoked.jsonl", [{**record, "effect": f"revoke {subject}"} for subject in subjects])
    return "--audit revoked.jsonl"


def node_id(node: str) -> str:
    return f"spiffe://{TRUST_DOMAIN}/region/{node}/node/{node}"


def fail_redo(site: RestoreSite, line: str) -> None:
    """Runs a restore whose redo would revoke one node, while another is lost after the rehearsal."""
    with asking(site, f"{line} {revoking(site, node_id(CENTRAL))}") as question:
        site.federation.kill(NORTH)
        question.agree()
        code, said = question.outcome()
    assert code == 1 and "the redo has not finished" in said, said
    launch(site.federation, NORTH)


def fill(site: RestoreSite, count: int) -> None:
    site.claviger("key create --file -", stdin="".join(f"eu/acme/k-{number}\n" for number in range(count)).encode())


@pytest.fixture
def site(federation: Federation) -> RestoreSite:
    site = RestoreSite(federation)
    site.create("orders")
    return site


def test_an_interrupted_restore_is_replaced_or_abandoned_or_goes_on_at_another_node(site: RestoreSite) -> None:
    older = site.back_up()
    fill(site, 2200)
    newer = site.back_up()
    site.lose_everything()
    restore = site.release()

    interrupt(site, restore, newer)
    site.expect_refused("orders", "being restored")
    assert "only partly restored" in site.refusal("placement open eu")
    assert "--replace" in site.refusal(f"{restore} --backup {older} --dry-run")
    assert site.json("restore eu --abandon --yes")["keys"] == 2201

    interrupt(site, f"{restore} --backup {older}", older)
    interrupt(site, f"{restore} --replace", newer)
    assert site.json(f"{site.release(NODES[1])} --yes")["keys"] == 2201
    site.expect_opens("orders", "--identity app")
    site.claviger(f"placement turnover eu --wait --timeout {PATIENCE_SECONDS}")
    site.expect_opens("orders", "--identity app")


def test_operators_get_no_answer_from_half_of_the_rows(site: RestoreSite) -> None:
    fill(site, 2200)
    backup = site.back_up()
    site.lose_everything()
    restore = site.release()
    interrupt(site, restore, backup)

    reads = ["report keys eu", "key list eu", "key show eu/acme/orders", "backup status eu", "placement epochs eu"]
    for line in [*reads, "credential revoke eu/acme shop", "key disable eu/acme/orders"]:
        site.told(f"{line} --timeout 1", "placement eu is being restored")
    for line in ["federation status", "placement show eu", "placement verify", "audit search eu", "approval list eu"]:
        site.insist(line)
    assert "claviger restore eu" in site.refusal("doctor")

    site.claviger(f"{restore} --yes")
    site.insist("report keys eu")


def test_whoever_finishes_a_restore_keeps_its_hold(site: RestoreSite) -> None:
    fill(site, 2200)
    backup = site.back_up()
    site.lose_everything()
    restore = site.release()
    interrupt(site, f"{restore} --hold", backup)

    assert "begun with --hold" in site.refusal(f"{restore} --yes")
    assert site.json(f"{restore} --hold --yes")["stage"] == "held"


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


def empty_holders(site: RestoreSite) -> None:
    """Leaves the directory working, and every replica of the placement without a log."""
    federation = site.federation
    lose(federation, WEST, CENTRAL)
    site.insist("placement recover --directory --yes")
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "directory")
    # The new voters may not know of their promotion yet. One that has won an election does.
    site.insist(f"leadership transfer directory --to {WEST}")
    lose(federation, NORTH)
    launch(federation, NORTH)
    site.insist(f"node rejoin {NORTH}")


def test_no_key_gets_in_while_a_restore_waits_for_a_slow_holder(site: RestoreSite) -> None:
    federation = site.federation
    site.back_up()
    empty_holders(site)
    restore = site.release(WEST)
    site.insist(f"{restore} --dry-run")
    slow = next(node["pid"] for node in federation.json("local", "status") if node["node"] == NORTH)
    logged = len(log_of(federation, WEST))
    at_west = f"{' '.join(at(federation, WEST))} --timeout 2"

    with asking(site, restore) as question:
        question.agree()
        wait_for(
            "the group is founded", lambda: re.search("leader changed.*group=2", log_of(federation, WEST)[logged:])
        )
        os.kill(slow, signal.SIGSTOP)
        try:
            site.claviger(f"policy put eu acme-admin policy-acme-admin.yaml {at_west}", check=False)
            site.refusal(f"key create eu/acme/orders {at_west}")
        finally:
            os.kill(slow, signal.SIGCONT)
        code, said = question.outcome()

    assert code == 0, said
    site.expect_opens("orders")


def test_of_two_restores_that_would_found_the_group_at_most_one_succeeds(site: RestoreSite) -> None:
    federation = site.federation
    site.back_up()
    empty_holders(site)
    restores = [site.release(WEST), site.release(CENTRAL)]
    for restore in restores:
        site.insist(f"{restore} --dry-run")
    with asking(site, restores[0]) as first, asking(site, restores[1]) as second:
        first.agree()
        second.agree()
        outcomes = sorted([first.outcome(), second.outcome()])
    assert outcomes[1][0] == 1, outcomes
    if outcomes[0][0] != 0:
        site.insist(f"{restores[0]} --yes")
    for node in NODES:
        site.expect_opens("orders", " ".join(at(federation, node)))


def test_a_second_restore_is_refused_while_the_first_is_running(site: RestoreSite) -> None:
    fill(site, 6000)
    site.back_up()
    site.lose_everything()
    with asking(site, site.release(NODES[0])) as first, asking(site, site.release(NODES[1])) as second:
        first.agree()

        def has_begun() -> bool:
            said = site.claviger("placement open eu", check=False).stderr
            return "only partly restored" in said or first.process.poll() is not None

        wait_for("the first has begun", has_begun)
        second.agree()
        outcomes = sorted([first.outcome(), second.outcome()])
    assert [code for code, _ in outcomes] == [0, 1], outcomes


def test_a_restore_says_that_its_node_is_gone(site: RestoreSite) -> None:
    site.back_up()
    site.lose_everything()
    with asking(site, site.release(WEST)) as question:
        site.federation.kill(WEST)
        question.agree()
        question.expect(f"node {WEST} does not answer")


def test_a_rehearsal_finds_the_revocations_that_a_redo_could_not_repeat(site: RestoreSite) -> None:
    site.back_up()
    site.export("createKey")
    site.lose_everything()
    restore = f"{site.release()} --redo --audit eu.jsonl"

    site.claviger(f"{restore} --dry-run {revoking(site, node_id(CENTRAL))}")
    both = revoking(site, node_id(CENTRAL), node_id(NORTH))
    assert "1 of the directory's 3 voters" in site.refusal(f"{restore} --dry-run {both}")
    for consent in ("--dry-run", "--yes"):
        assert "lock you out" in site.refusal(f"{restore} {consent} {revoking(site, OPERATOR)}")
    assert "was already open" in site.claviger("placement open eu").text
    assert not site.json("ca revoked")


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


def test_a_redo_that_fails_leaves_the_placement_closed_to_everybody(site: RestoreSite) -> None:
    site.back_up()
    site.claviger("key disable eu/acme/orders")
    audit = site.export("disableKey")
    site.lose_everything()
    restore = f"{site.release()} --redo {audit}"

    fail_redo(site, restore)
    site.expect_refused("orders", "closed until")
    assert "--without-redo" in site.refusal("placement open eu")
    assert site.json(f"{restore} --yes")["stage"] == "open"
    site.expect_refused("orders", "disabled")

    # The redo's own records are enough for the next loss.
    for node in NODES:
        (site.folder / f"{node}.jsonl").unlink()
    site.export("redo ended")
    site.lose_everything()
    site.claviger(f"{site.release()} --redo --hold --yes --audit eu.jsonl")
    site.expect_refused("orders", "disabled")

    fail_redo(site, f"{site.release()} --replace --redo --audit eu.jsonl")
    site.claviger("placement open eu --without-redo")
    site.expect_opens("orders", "--identity app")


def test_a_held_recovery_is_replaced_by_a_backup_that_is_ahead_and_by_no_other(site: RestoreSite) -> None:
    federation = site.federation
    behind = site.back_up()
    site.create("known")
    site.expect_opens("known", " ".join(at(federation, NORTH)))
    federation.kill(NORTH)
    site.insist("key create eu/acme/late")
    site.seal("late")
    site.back_up()
    site.claviger("key disable eu/acme/orders")
    wait_for("the export has the write", lambda: "disableKey" in site.claviger(EXPORT, check=False).text)
    (site.folder / "eu.jsonl").write_bytes(site.claviger(EXPORT, check=False).stdout)
    lose(federation, WEST, CENTRAL)
    launch(federation, NORTH)
    site.insist("placement recover --directory --yes")
    site.insist("placement recover eu --hold --redo --audit eu.jsonl --yes")
    site.expect_refused("orders", "disabled")
    site.expect_refused("known", "serves operators only", "--identity app")
    launch(federation, WEST, CENTRAL)
    await_voters(federation, "eu")

    restore = f"{site.release(NORTH)} --replace --yes"
    for refused in ["restore eu --abandon --yes", f"{restore} --hold --backup {behind}"]:
        assert "not behind that node" in site.refusal(refused)
    assert "begun with --redo" in site.refusal(restore)
    site.insist(f"{restore} --redo --audit eu.jsonl")
    for label in ["known", "late"]:
        site.expect_opens(label, "--identity app")
    site.expect_refused("orders", "disabled", "--identity app")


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


def test_a_tenant_gets_what_it_lacks_across_an_interruption_and_turnovers(site: RestoreSite) -> None:
    older = site.back_up()
    site.claviger("key rotate eu/acme/orders")
    site.create("late")
    for _ in range(60):
        site.claviger("key rotate eu/acme/late")
    site.seal("late", "latest")
    until = (datetime.now(UTC) + timedelta(days=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
    site.claviger(f"grant create eu/acme/late --principal {site.issue('till')} --action decrypt --until {until}")
    fill(site, 600)
    newer = site.back_up()
    site.lose_everything()
    restore = site.release()
    site.claviger(f"{restore} --backup {older} --yes")
    site.claviger("key rotate eu/acme/orders")
    site.seal("orders", "own")
    site.name_approvers()
    restore += f" --backup {newer} --tenant eu/acme"
    assert "approvalRequired" in site.refusal(f"{restore} --yes")
    site.approve()

    with ThreadPoolExecutor() as pool:
        with asking(site, restore) as question:
            chunk = site.folder / "vault/backups/eu/chunks" / site.manifest(newer)["chunks"][-1]
            chunk.rename(site.folder / "away")
            question.agree()
            turnover = pool.submit(site.claviger, "placement turnover eu --tenant-keys", check=False)
            assert question.outcome()[0] == 1
        (site.folder / "away").rename(chunk)
        turnover.result()
    keys = {key["name"]: key for key in site.json(f"{restore} --yes")["keys"]}

    assert (keys["eu/acme/orders"]["present"], keys["eu/acme/orders"]["differing"]) == ([1], [2])
    assert len(site.json("key list eu/acme")) == 602
    site.claviger(f"placement turnover eu --wait --timeout {PATIENCE_SECONDS}")
    for label in ["late", "latest"]:
        site.expect_opens(label, "--identity till")
    site.expect_opens("own")
    site.seal("late")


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


def test_records_that_are_missing_from_an_export_are_found_by_its_heads(site: RestoreSite) -> None:
    site.back_up()
    site.claviger("audit heads eu --fresh")
    site.claviger("key disable eu/acme/orders")
    site.export("disableKey")
    site.claviger("audit heads eu --fresh")
    (site.folder / "eu.jsonl").unlink()
    site.claviger("audit export eu --jurisdiction EU --file eu.jsonl")
    site.write_records("cut.jsonl", [record for record in site.records() if record["action"] != "disableKey"])
    site.lose_everything()
    plan = f"{site.release()} --dry-run --audit"
    assert "GAP" not in site.claviger(f"{plan} eu.jsonl").stderr
    assert "GAP: 1 record is missing" in site.claviger(f"{plan} cut.jsonl").stderr


def test_a_redo_spares_the_cancelled_versions_of_a_key_that_was_scheduled_as_a_whole(federation: Federation) -> None:
    site = RestoreSite(federation)
    # A record lists up to four versions, and names more by their range.
    versions = {"few": 2, "many": 7}
    for key, count in versions.items():
        site.create(key)
        for _ in range(1, count):
            site.claviger(f"key rotate eu/acme/{key}")
        site.seal(key, f"last of {key}")
    site.destroy("many", "--version 3")
    site.back_up()
    for key, count in versions.items():
        site.claviger(f"key schedule-destroy eu/acme/{key} --even-if-used")
        site.claviger(f"key cancel-destroy eu/acme/{key} --version {count}")
    site.federation.allow(placement="eu", tenant="other", actions=["read"])
    audit = site.export("policy other-admin")
    site.lose_everything()

    restored = site.claviger(f"{site.release()} {audit} --redo --yes")

    # The files show no lost version, but one may be newer than they are.
    assert "restart their caches" in restored.stderr
    for key in versions:
        site.expect_opens(f"last of {key}")
        site.expect_refused(key, "disabled")
