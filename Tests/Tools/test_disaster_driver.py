"""The parts of the disaster driver that decide: its oracle, its ledger, its layouts and its reading of results."""

import json

import pytest

from disaster_driver.layout import Layout
from disaster_driver.ledger import Kind, Ledger, Write
from disaster_driver.oracle import Fault, Sight, compare, is_in_force, judge
from disaster_driver.recovery_run import DONE, FAILED, WAITS, Need, Outcome
from local_federation import RunError

DISK, EXPORT = {"a1"}, {"export1"}
BOTH = DISK | EXPORT


def write(kind: Kind, *, is_announced: bool = False) -> Write:
    return Write(kind, "eu", "orders", "id", media=set(DISK), exports=set(EXPORT), is_announced=is_announced)


def fault(write: Write, sight: Sight, at_hand: set[str], maybe_disabled=()) -> Fault | None:
    finding = judge(write, sight, at_hand, maybe_disabled)
    return finding and finding.fault


@pytest.mark.parametrize("kind", [Kind.CREATION, Kind.ROTATION, Kind.SECRET])
@pytest.mark.parametrize(
    ("sight", "at_hand", "is_announced", "expected"),
    [
        (Sight.SERVES, BOTH, False, None),
        (Sight.MISSING, DISK, False, Fault.STRANDED),
        (Sight.MISSING, BOTH, True, Fault.STRANDED),
        (Sight.DISABLED, DISK, False, Fault.STRANDED),
        (Sight.MISSING, EXPORT, False, Fault.SILENT_LOSS),
        (Sight.MISSING, EXPORT, True, None),
        (Sight.MISSING, {"b2"}, False, None),
    ],
)
def test_material_must_serve_or_be_listed_as_far_as_the_evidence_goes(kind, sight, at_hand, is_announced, expected):
    assert fault(write(kind, is_announced=is_announced), sight, at_hand) is expected


def test_a_disabling_excuses_a_refusal_of_its_own_key_and_no_absence():
    assert fault(write(Kind.ROTATION), Sight.DISABLED, BOTH, {"id"}) is None
    assert fault(write(Kind.ROTATION), Sight.DISABLED, BOTH, {"other"}) is Fault.STRANDED
    assert fault(write(Kind.ROTATION), Sight.MISSING, BOTH, {"id"}) is Fault.STRANDED


@pytest.mark.parametrize(
    ("kind", "sight", "at_hand", "is_announced", "expected"),
    [
        (Kind.DISABLING, Sight.DISABLED, BOTH, False, None),
        (Kind.DISABLING, Sight.MISSING, BOTH, False, None),
        (Kind.DISABLING, Sight.SERVES, EXPORT, True, Fault.REVIVAL),
        (Kind.DISABLING, Sight.SERVES, DISK, False, Fault.REVIVAL),
        (Kind.DISABLING, Sight.SERVES, DISK, True, None),
        (Kind.DISABLING, Sight.SERVES, set(), False, None),
        (Kind.POLICY_DELETION, Sight.MISSING, BOTH, False, None),
        (Kind.POLICY_DELETION, Sight.SERVES, EXPORT, False, Fault.REVIVAL),
        (Kind.POLICY_DELETION, Sight.SERVES, DISK, False, Fault.REVIVAL),
        (Kind.POLICY_DELETION, Sight.SERVES, BOTH, True, None),
    ],
)
def test_a_revocation_must_hold_or_be_announced(kind, sight, at_hand, is_announced, expected):
    assert fault(write(kind, is_announced=is_announced), sight, at_hand) is expected


def test_a_disabled_key_proves_its_creation_and_none_of_its_rotations():
    proved = [
        kind for kind in (Kind.CREATION, Kind.ROTATION, Kind.DISABLING) if is_in_force(write(kind), Sight.DISABLED)
    ]
    assert proved == [Kind.CREATION, Kind.DISABLING]


def test_one_holder_with_other_keys_is_a_second_history():
    keys = [{"id": "1", "enabled": True}]
    assert compare("eu", {"a": keys, "b": keys, "c": keys}) is None
    finding = compare("eu", {"a": keys, "b": keys, "c": [{"id": "1", "enabled": False}]})
    assert (finding.fault, finding.text) == (Fault.SECOND_HISTORY, "c and a list different keys of eu")


def test_a_write_leaves_a_former_holder_that_runs_and_stays_on_one_that_is_down():
    ledger = Ledger()
    key = ledger.add(Write(Kind.CREATION, "eu", "orders"))
    other = ledger.add(Write(Kind.CREATION, "pay", "cards"))
    ledger.replicate("eu", ["a", "b", "c"], running=["a", "b", "c", "d", "e"])

    ledger.replicate("eu", ["c", "d", "e"], running=["b", "c", "d", "e"])

    assert (key.media, other.media) == ({"a", "c", "d", "e"}, set())


def test_a_history_passes_on_only_what_it_is_known_to_have():
    ledger = Ledger()
    lost = ledger.add(Write(Kind.CREATION, "eu", "lost", media={"a", "b"}))
    ledger.serve()
    new = ledger.add(Write(Kind.CREATION, "eu", "new"))

    ledger.replicate("eu", ["b", "c"], running=["b", "c"])
    ledger.back_up("eu", "backup")
    ledger.copy("a", to="snapshot")
    assert (lost.media, new.media) == ({"a", "b", "snapshot"}, {"b", "c", "backup"})

    ledger.release(["b", "c"])
    assert (lost.media, new.media) == ({"a", "snapshot"}, {"b", "c", "backup"})


def test_an_announcement_counts_for_its_own_placement_key_and_action():
    ledger = Ledger()
    for placement in ("eu", "pay"):
        for kind in Kind:
            ledger.add(Write(kind, placement, "orders"))
    ledger.add(Write(Kind.ROTATION, "eu", "cards"))

    ledger.announce_loss("eu", "rotateKey", "eu/acme/orders")
    ledger.announce_loss("eu", "disableKey", "eu/acme/orders")
    ledger.announce_warnings("pay")

    announced = [(it.placement, it.kind) for it in ledger.writes if it.is_announced]
    assert announced == [("eu", Kind.ROTATION), ("pay", Kind.DISABLING), ("pay", Kind.POLICY_DELETION)]


@pytest.mark.parametrize("size", [3, 5])
def test_a_layout_without_a_node_keeps_three_holders_and_uses_no_name_twice(size):
    layout, gone = Layout.of(size), []
    for _ in range(4):
        gone.append(layout.holders["pay"][0])
        layout = layout.without(gone[-1])
        assert not set(gone) & set(layout.nodes)
        assert all(len(set(holders) & set(layout.nodes)) == 3 for holders in layout.holders.values())


def result(**parts) -> bytes:
    return json.dumps({"done": [], "steps": [], "needs": [], "waits": [], "lost": [], **parts}).encode()


def test_a_result_gives_the_operator_no_sentence():
    need = {"kind": "start-node", "placement": None, "node": "a", "sources": [], "text": "start a"}
    assert Outcome.read(WAITS, result(needs=[need]), "").needs == (Need("start-node", node="a"),)
    assert Outcome.read(FAILED, b"", "no node answers") == Outcome(FAILED, story="no node answers")


@pytest.mark.parametrize(("code", "stdout"), [(DONE, b""), (WAITS, b"{}"), (DONE, result(waits=["an election"]))])
def test_a_result_that_contradicts_its_exit_code_is_an_error(code, stdout):
    with pytest.raises(RunError):
        Outcome.read(code, stdout, "")
