"""Plays docs/guides/recovery.md as it is written. What the page says in prose, the tests do themselves."""

import re

import pytest
from disasters import CENTRAL, KEY, NORTH, WEST, at, await_fence, await_refusal, create_key, insist, launch, lose
from health_probes import await_finding
from page_blocks import steps
from recovery_pages import LATE, commands, export_audit, is_refused, keep_beforehand, operator_of, play, section, set_up

from local_federation import wait_for

PAGE = "guides/recovery.md"
AUDIT, _, AGAIN = commands("recovery", "A lost majority")
RECOVER = [AUDIT, AGAIN]
WAITS = 3


@pytest.fixture
def operator(federation):
    with operator_of(federation) as reader:
        yield reader


@pytest.fixture
def ciphertext(federation, operator):
    sealed = set_up(federation)
    operator.play(PAGE, "What to keep beforehand")
    return sealed


def leave_north_behind(federation):
    """Returns a ciphertext of the last key that eu-north gets."""
    sealed = create_key(federation, LATE)
    insist(federation, "decrypt", *at(federation, NORTH), stdin=sealed)
    federation.kill(NORTH)
    return sealed


def start(federation, *nodes):
    """Starts nodes, and waits until they answer, whatever they say."""
    launch(federation, *nodes)

    def answers(node):
        return f"{node} " in federation.claviger("federation", "status", *at(federation, node), check=False).text

    for node in nodes:
        wait_for(f"{node} answers", lambda node=node: answers(node))


def test_a_lost_majority_gets_back_the_keys_of_a_disk_that_returns(federation, operator, ciphertext):
    alone, with_the_others = steps(PAGE, "A lost majority")
    late = leave_north_behind(federation)
    insist(federation, "key", "create", "eu/acme/only-west")
    only_west = insist(federation, "encrypt", "eu/acme/only-west", *at(federation, WEST), stdin=b"west").stdout
    insist(federation, "key", "disable", LATE)
    insist(federation, "ca", "revoke", "--cert", "thief/cert.pem")
    export_audit(federation, WEST, CENTRAL)
    federation.kill(WEST)
    lose(federation, CENTRAL)
    start(federation, NORTH)

    assert f"start {WEST}" in operator.play_step(alone)

    assert insist(federation, "decrypt", "--identity", "app", stdin=ciphertext).stdout == KEY.encode()
    await_refusal(federation, "disabled", "decrypt", stdin=late)
    assert is_refused(federation, "thief", ciphertext)
    assert federation.claviger("doctor", check=False).code == 1

    launch(federation, WEST)
    await_fence(federation, WEST)
    start(federation, CENTRAL)
    operator.play_step(with_the_others)

    assert insist(federation, "decrypt", stdin=only_west).stdout == b"west"
    await_refusal(federation, "disabled", "decrypt", stdin=late)
    operator.play(PAGE, "Afterwards", repeating=["doctor"])


def test_a_total_loss_is_restored_with_the_shares_that_the_command_asks_for(federation, operator, ciphertext):
    lose(federation, WEST, CENTRAL, NORTH)
    federation.claviger("local", "up")
    asking, with_shares = steps(PAGE, "Everything is lost")
    (node,) = set(re.findall(r"--node \S+", with_shares.commands))

    assert f"custodian release eu {node}" in operator.play_step(asking)
    operator.play_step(with_shares)

    assert insist(federation, "decrypt", "--identity", "app", stdin=ciphertext).stdout == KEY.encode()
    insist(federation, "doctor")


def test_a_lost_policy_holds_the_placement_until_an_operator_opens_it(federation, ciphertext):
    leave_north_behind(federation)
    statement = "{id: out, effect: forbid, principals: ['spiffe://claviger.local/workload/thief'], actions: [use]}"
    (federation.folder / "out.yaml").write_text(f"statements: [{statement}]\n", encoding="utf-8")
    insist(federation, "policy", "put", "eu", "out", "out.yaml")
    export_audit(federation, WEST, CENTRAL)
    lose(federation, WEST, CENTRAL)
    start(federation, NORTH)
    (row,) = re.findall(r"^\| Lost writes .*", section("recovery", "What it asks for"), re.MULTILINE)
    listing, opening = re.findall(r"`(claviger [^`]+)`", row)

    assert "may have taken access away" in play(federation, RECOVER, WAITS).text

    await_refusal(federation, "stale", "decrypt", "--identity", "thief", stdin=ciphertext)
    assert opening in await_finding(federation, "failure", "recovery", "eu")["advice"]
    listed = play(federation, [listing])
    assert "policy" in (listed.text + listed.stderr).lower()

    insist(federation, "policy", "put", "eu", "out", "out.yaml")
    play(federation, [opening])
    start(federation, WEST, CENTRAL)
    play(federation, RECOVER)

    assert insist(federation, "decrypt", "--identity", "app", stdin=ciphertext).stdout == KEY.encode()
    assert is_refused(federation, "thief", ciphertext)


def test_backups_that_cannot_be_read_are_not_passed_over(federation, ciphertext):
    keep_beforehand(federation)
    older, newest = sorted((federation.folder / "srv/backups/eu/manifests").iterdir())
    newest.write_bytes(newest.read_bytes()[:100])
    lose(federation, WEST, CENTRAL, NORTH)
    federation.claviger("local", "up")
    _, _, *releases, with_shares = commands("recovery", "Everything is lost")

    wrong_place = play(federation, [AUDIT, *releases, with_shares.replace("srv/backups", "srv/backups/eu")], 1)
    assert "there is no backup of any placement" in wrong_place.stderr

    assert f"backup {newest.name} is damaged" in play(federation, [AUDIT, with_shares], 1).text
    play(federation, [AUDIT, f"{with_shares} eu --from {older.name}"])
    assert insist(federation, "decrypt", "--identity", "app", stdin=ciphertext).stdout == KEY.encode()
