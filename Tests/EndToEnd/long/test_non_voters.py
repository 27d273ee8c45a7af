"""Holders without a vote on real nodes: joining, absence, removal, and recoveries that involve them."""

import json
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from disasters import (
    CENTRAL,
    KEY,
    NORTH,
    WEST,
    at,
    await_fence,
    await_refusal,
    back_up,
    create_key,
    insist,
    launch,
    lose,
    name_custodians,
    release,
)

from local_federation import ROOT, Federation, wait_for

SOUTH = "eu-south"
VOTERS = sorted([WEST, CENTRAL, NORTH])
LATER = "eu/acme/later"
LISTED = f"nonVoters: [{SOUTH}]"


@pytest.fixture
def site(start_federation, tmp_path: Path) -> Federation:
    """Three voters, and the non-voter eu-south."""
    text = (ROOT / "chaos/topologies/clouds.yaml").read_text(encoding="utf-8")
    text = text.replace("[eu-west, eu-south, eu-central], survive: cloud", f"[eu-west], {LISTED}")
    text = text.replace("placements:", f"directory: {{voters: [{', '.join(VOTERS)}]}}\nplacements:")
    topology = tmp_path / "non-voters.yaml"
    topology.write_text(text, encoding="utf-8")
    federation = start_federation(topology)
    wait_for("the non-voter serves", lambda: SOUTH in holders(federation))
    return federation


def holders(federation: Federation) -> list[str]:
    return federation.json("placement", "show", "eu")["holders"]


def replicas(federation: Federation, group: str) -> list[dict]:
    return next(row for row in federation.json("federation", "status")["groups"] if row["name"] == group)["replicas"]


def await_roles(federation: Federation, group: str = "eu") -> None:
    """Waits until the three voters vote, and nobody else."""

    def voters() -> list[str]:
        return sorted(replica["node"] for replica in replicas(federation, group) if replica["isVoter"])

    wait_for(f"{group} has its voters", lambda: voters() == VOTERS)


def epochs(federation: Federation) -> list[dict]:
    return federation.json("placement", "epochs", "eu")["epochs"]


def turn_over(federation: Federation) -> None:
    """Replaces the epoch key, and waits until the new one wraps every tenant key."""
    last = epochs(federation)[-1]["epoch"]
    federation.claviger("placement", "turnover", "eu")

    def is_rewrapped() -> bool:
        rows = epochs(federation)
        return rows[-1]["epoch"] > last and not {"distributing", "rewrapping"} & {row["phase"] for row in rows}

    wait_for(f"epoch {last} is replaced", is_rewrapped)


def await_turnover(federation: Federation) -> None:
    wait_for("every holder has wiped the old epoch keys", lambda: len(epochs(federation)) == 1)


def opens_at(federation: Federation, node: str, key: str, ciphertext: bytes) -> bool:
    return insist(federation, "decrypt", key, *at(federation, node), stdin=ciphertext).text == key


def apply(federation: Federation, listed: str) -> str:
    text = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    file = federation.folder / "next.yaml"
    file.write_text(text.replace(LISTED, listed), encoding="utf-8")
    return federation.claviger("topology", "apply", str(file)).text


@contextmanager
def running(federation: Federation, *change: str) -> Iterator[subprocess.Popen[str]]:
    with subprocess.Popen(
        ["claviger", *change, "--wait", "180"],
        cwd=federation.folder,
        env=federation.programs.environment(),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def test_a_non_voter_serves_swaps_roles_and_leaves(site):
    ciphertext = create_key(site)
    assert opens_at(site, SOUTH, KEY, ciphertext)
    assert holders(site)[-1] == SOUTH
    assert f"{SOUTH} non-voter" in site.claviger("federation", "status").text
    assert "1 of 1 non-voters work" in site.claviger("doctor", "--output", "json", check=False).text
    assert "no vote" in site.claviger("report", "residency", "eu", check=False).text
    site.claviger("placement", "verify")
    await_refusal(site, f"{SOUTH} is a non-voter of placement eu", "leadership", "transfer", "eu", "--to", SOUTH)
    await_refusal(site, f"abandon it with `claviger node remove {SOUTH}`", "placement", "attest-wipe", "eu", SOUTH)

    apply(site, f"nonVoters: [{NORTH}]")
    roles = {replica["node"]: (replica["isVoter"], replica["isNonVoter"]) for replica in replicas(site, "eu")}
    assert (roles[SOUTH], roles[NORTH]) == ((True, False), (False, True))
    apply(site, LISTED)
    await_roles(site)

    assert f"nonVoters: [{SOUTH}] -> []" in apply(site, "nonVoters: []")
    assert sorted(holders(site)) == VOTERS
    await_refusal(site, "no longer holds", "decrypt", KEY, *at(site, SOUTH), stdin=ciphertext)
    site.claviger("placement", "verify")

    apply(site, LISTED)
    assert opens_at(site, SOUTH, KEY, ciphertext)


def test_a_strict_apply_fails_while_a_non_voter_is_not_known_to_serve(site):
    site.kill(SOUTH)
    # The non-voter has its copy, so nothing is open until it misses an epoch key.
    site.claviger("placement", "turnover", "eu")
    wait_for("the step is open", lambda: site.json("topology", "plan", "topology.yaml")["notDone"])

    lenient = site.claviger("topology", "apply", "topology.yaml")
    strict = site.claviger("topology", "apply", "topology.yaml", "--strict", "--output", "json", check=False)

    assert "NOT DONE" in lenient.text
    assert "matches" not in lenient.text
    assert (strict.code, len(json.loads(strict.text)["notDone"])) == (1, 1)
    site.start(SOUTH)
    insist(site, "topology", "apply", "topology.yaml", "--strict")


def test_a_waiting_removal_says_so_and_does_not_undo_the_change_of_another_operator(site):
    site.kill(SOUTH)
    with running(site, "node", "remove", SOUTH) as removal:
        assert any(re.match(rf"waiting for \d+ s: .*{SOUTH}", line) for line in removal.stdout)
        removal.send_signal(signal.SIGSTOP)
        site.start(SOUTH)
        apply(site, LISTED)
        removal.send_signal(signal.SIGCONT)

        assert "the removal would undo that" in removal.stdout.read()
        assert removal.wait() == 1
    assert site.json("placement", "show", "eu")["nonVoters"] == [SOUTH]


def test_a_wipe_is_not_done_because_its_node_answers_again(site):
    site.kill(SOUTH)
    with running(site, "node", "remove", SOUTH) as removal:
        assert any(line.startswith("now:") and "it does not answer" in line for line in removal.stdout)
        launch(site, SOUTH)

        done = [line for line in removal.stdout if line.startswith("done:") and "wipe" in line]

        assert done == [f"done: placement eu: wipe the replica at {SOUTH}\n"]


def test_twenty_epochs_pass_an_absent_non_voter_and_a_receipt_waits_for_it(site):
    ciphertext = create_key(site)
    create_key(site, LATER)
    site.kill(SOUTH)
    site.claviger("key", "schedule-destroy", LATER, "--even-if-used")
    site.claviger("key", "destroy", LATER, "--even-if-used")
    for _ in range(20):
        turn_over(site)

    assert len(epochs(site)) > 20
    assert sorted(holders(site)) == VOTERS
    assert f"receipts wait for {SOUTH}" in site.claviger("doctor", check=False).text
    receipt = site.json("key", "receipt", LATER, "--version", "1")
    assert {row["node"]: row["confirmed"] for row in receipt["holders"]} == dict.fromkeys([*VOTERS, SOUTH])

    site.start(SOUTH)
    await_turnover(site)
    receipt = site.json("key", "receipt", LATER, "--version", "1")
    assert sorted(row["node"] for row in receipt["holders"] if row["confirmed"]) == sorted([*VOTERS, SOUTH])
    assert opens_at(site, SOUTH, KEY, ciphertext)

    # A non-voter that never returns is abandoned, and its disk stays on record.
    site.kill(SOUTH)
    insist(site, "node", "remove", SOUTH, "--abandon", SOUTH)
    await_turnover(site)
    former = site.json("placement", "epochs", "eu")["formerHolders"]
    assert [(row["node"], row["confirmed"]) for row in former] == [(SOUTH, None)]


def test_a_non_voter_is_the_only_survivor(site):
    ciphertext = create_key(site)
    name_custodians(site)
    back_up(site)
    later = create_key(site, LATER)
    assert opens_at(site, SOUTH, LATER, later)
    lose(site, *VOTERS)
    insist(site, "placement", "recover", "--directory", "--yes")
    launch(site, *VOTERS)
    await_roles(site, "directory")

    # The empty voters must not take a backup in place of the later keys.
    await_refusal(site, f"node {SOUTH} still has placement eu", *release(site, WEST), "--yes")
    recovered = insist(site, "placement", "recover", "eu", "--yes")

    assert f"node {SOUTH} is a non-voter" in recovered.text + recovered.stderr
    await_roles(site)
    for node in [*VOTERS, SOUTH]:
        assert opens_at(site, node, KEY, ciphertext)
        assert opens_at(site, node, LATER, later)
    turn_over(site)


def test_one_command_continues_from_a_non_voter_while_the_voters_stay_away(site):
    ciphertext = create_key(site)
    assert opens_at(site, SOUTH, KEY, ciphertext)
    lose(site, *VOTERS)

    report = json.loads(site.claviger("recover", "--yes", "--output", "json", check=False).stdout)

    assert {need["kind"] for need in report["needs"]} == {"start-node"}
    assert opens_at(site, SOUTH, KEY, ciphertext)


def test_a_restore_names_the_lost_disk_of_a_holder_that_came_after_the_backup(site):
    ciphertext = create_key(site)
    name_custodians(site)
    apply(site, "nonVoters: []")
    back_up(site)
    apply(site, LISTED)
    assert opens_at(site, SOUTH, KEY, ciphertext)

    lose(site, WEST, CENTRAL, SOUTH)
    insist(site, "placement", "recover", "--directory", "--yes")
    launch(site, WEST, CENTRAL, SOUTH)
    await_roles(site, "directory")
    insist(site, "node", "rejoin", SOUTH)
    insist(site, "leadership", "transfer", "directory", "--to", WEST)
    lose(site, NORTH)
    launch(site, NORTH)
    insist(site, "node", "rejoin", NORTH)
    insist(site, *release(site, WEST), "--yes")

    former = site.json("placement", "epochs", "eu")["formerHolders"]
    assert sorted(row["node"] for row in former if not row["confirmed"]) == sorted([*VOTERS, SOUTH])


def test_a_redo_leaves_out_old_calls_that_timed_out(site):
    ciphertext = create_key(site)
    site.claviger("key", "disable", KEY)
    site.claviger("key", "enable", KEY)
    assert opens_at(site, SOUTH, LATER, create_key(site, LATER))
    exported = site.claviger("audit", "export", "eu", "--jurisdiction", "EU").text
    records = [json.loads(line) for line in exported.splitlines()]
    disabled = next(record for record in records if record.get("action") == "disableKey")
    timed_out = {name: value for name, value in disabled.items() if name != "change"} | {"outcome": "outcomeUnknown"}
    never_made = timed_out | {"timeNanoseconds": str(int(timed_out["timeNanoseconds"]) - 3600 * 10**9)}
    file = site.folder / "records.jsonl"
    file.write_text("".join(json.dumps(line) + "\n" for line in [never_made, timed_out, *records]), encoding="utf-8")

    # After a restart without a quorum, the survivor does not know when its state was last confirmed.
    lose(site, *VOTERS)
    site.kill(SOUTH)
    launch(site, SOUTH)
    insist(site, "placement", "recover", "--directory", "--yes")
    launch(site, *VOTERS)
    await_roles(site, "directory")
    recovered = insist(site, "placement", "recover", "eu", "--yes", "--redo", "--audit", str(file))

    assert "disableKey" not in recovered.text + recovered.stderr
    assert opens_at(site, SOUTH, KEY, ciphertext)


def test_a_log_whose_epoch_key_is_lost_is_not_taken(site):
    ciphertext = create_key(site)
    assert opens_at(site, WEST, KEY, ciphertext)
    secrets = site.directory / "nodes" / SOUTH / "data/secrets"
    site.kill(WEST, SOUTH)
    shutil.copytree(secrets, site.folder / "secrets-before")
    site.start(SOUTH)
    insist(site, "placement", "epochs", "eu")
    turn_over(site)
    assert opens_at(site, SOUTH, LATER, create_key(site, LATER))

    # The non-voter has the log of the turnover without its key. The voter that is left has neither.
    site.kill(SOUTH)
    lose(site, CENTRAL, NORTH)
    shutil.rmtree(secrets)
    shutil.copytree(site.folder / "secrets-before", secrets)
    launch(site, WEST, SOUTH)
    insist(site, "placement", "recover", "--directory", "--yes")
    launch(site, CENTRAL, NORTH)
    await_roles(site, "directory")

    for options in [[], ["--hold"]]:
        await_refusal(site, f"recovers from node {WEST}", "placement", "recover", "eu", "--yes", *options)
    # A command that repeats the refused call would outlast the test's patience.
    refused = site.claviger("placement", "recover", "eu", "--yes", "--timeout", "3600", check=False)
    assert "sealed: the non-voter" in refused.stderr, refused.stderr
    assert "`claviger node rejoin NODE --keep-stores`" in refused.stderr
    site.kill(SOUTH)
    insist(site, "placement", "recover", "eu", "--yes")

    await_roles(site)
    assert opens_at(site, WEST, KEY, ciphertext)
    launch(site, SOUTH)
    await_fence(site, SOUTH)
