"""The end of the script: the federation loses all disks and is restored, and then loses its majority."""

import shutil
from functools import partial

from local_federation import wait_for
from local_federation.waiting import PATIENCE_SECONDS
from recorded_calls import faults
from recorded_calls.api import Fields
from recorded_calls.callers import TENANT, Caller
from recorded_calls.faults import Fault
from recorded_calls.recorder import LEADER, OUTSIDER, Call
from recorded_calls.site import CUSTODIANS, PLACEMENTS, Site
from recorded_calls.stories import epochs_at_rest, play_as_all, write_chunks
from recorded_calls.sweeps import sweep


def total_loss(site: Site) -> None:
    recorder = site.recorder
    recorder.read_audit(PLACEMENTS)
    with recorder.uncounted():
        site.federation.kill(*recorder.running)
        for node in recorder.running:
            shutil.rmtree(site.federation.directory / "nodes" / node / "data")
        site.federation.claviger("local", "up", "--topology", "topology.yaml", "--timeout", str(PATIENCE_SECONDS))
        recorder.topology = (site.federation.folder / "topology.yaml").read_text(encoding="utf-8")
        recorder.disconnect()
        site.trust_foreign_authority()
        site.await_leaders()
        site.anchor_audit_logs()
        shares = _released_shares(site)

    start = {"manifest": site.manifest, "shares": shares, "redo": True, "hold": True}
    recorder.play("without shares", Call("StartRestore", {"manifest": site.manifest}))
    play_as_all(recorder, "empty placement, rehearsal", "StartRestore", {**start, "rehearsal": True})
    recorder.require("to be abandoned", Call("StartRestore", start))
    play_as_all(recorder, "loading", "AbandonRestore", _attempt(site, "to be abandoned"))

    session = recorder.require("after a total loss", Call("StartRestore", start)).session
    write_chunks(site, "restore", "WriteChunk", session)
    play_as_all(recorder, "restore", "FinishRestore", {"session": session})
    attempt = _attempt(site, "redoing")
    site.anchor_audit_logs()
    _sweep_closed(site, "redoing")
    change = f"disable {recorder.calls['CreateKey: setup, eu'].reply.key.id.hex()}"
    play_as_all(recorder, "redoing", "RepeatChanges", {**attempt, "changes": [change, f"disable {'0' * 32}"]})
    play_as_all(recorder, "redoing", "FinishRedo", attempt)
    _sweep_closed(site, "held")
    _await_sources(site, attempt)
    play_as_all(recorder, "held", "OpenPlacement", attempt)
    recorder.play("after a restore", Call("DescribeKey", {"name": f"eu/{TENANT}/spare"}, caller=Caller.TENANT))
    lost = epochs_at_rest(recorder, "after a restore").former_holders[0]
    play_as_all(
        recorder, "lost disk", "AttestWipe", {"placement": "eu", "node": lost.node, "incarnation": lost.incarnation}
    )


def node_removal(site: Site) -> None:
    recorder = site.recorder
    recorder.read_audit(PLACEMENTS)
    removal = Call("RemoveNode", {"node": OUTSIDER})
    with recorder.uncounted():
        recorder.running.remove(OUTSIDER)
        recorder.require("first steps", Call("RemoveNode", removal.request))
        wait_for("the node is removed", lambda: not recorder.succeeds(removal) or not removal.reply.steps)
        wait_for("the removed node has exited", lambda: site.federation.states()[OUTSIDER] != "running")


def lost_majority(site: Site) -> None:
    recorder = site.recorder
    recorder.read_audit(PLACEMENTS)
    with recorder.uncounted():
        recorder.running = [LEADER]
        site.federation.kill("b", "c")
    for placement in ("", "eu"):
        label = f"lost majority of {placement or 'the directory'}"
        plan = recorder.play_until_allowed(f"{label}, plan", Call("Recover", {"placement": placement}))
        request = {"placement": placement, "from_index": plan.survivors[0].last_index}
        recorder.play(f"{label}, wrong index", Call("Recover", {**request, "from_index": 1 << 40}))
        recorder.play(f"{label}, no rights", Call("Recover", request, caller=Caller.STRANGER))
        recorder.require(label, Call("Recover", request))
        confirmed = Call("DescribeEpochs", {"placement": placement}) if placement else Call("ListRevocations", {})
        with recorder.uncounted():
            wait_for("the recovered group has a leader", partial(recorder.succeeds, confirmed))
    play_as_all(recorder, "lost disk", "RejoinNode", {"node": "b"})
    recorder.read_audit(["eu"])


def drain(site: Site) -> None:
    """The drained node exits, so this is the last call."""
    recorder = site.recorder
    recorder.counters.stop()
    recorder.play("the node itself", Call("DrainNode", {"node": LEADER}))
    site.federation.kill(LEADER)
    recorder.audit.read(LEADER)


def _released_shares(site: Site) -> list[bytes]:
    shares = []
    for custodian in CUSTODIANS:
        options = ["--shares", "vault/shares", "--key", f"{custodian}.key", "--node", LEADER, "--out", custodian]
        site.federation.claviger("custodian", "release", "eu", *options)
        shares += (site.federation.folder / custodian).read_bytes().splitlines()
    return shares


def _attempt(site: Site, label: str) -> Fields:
    state = site.recorder.require(label, Call("DescribeRestore", {"placement": "eu"}))
    return {"placement": "eu", "attempt": state.attempt}


def _await_sources(site: Site, attempt: Fields) -> None:
    """Leaves the placement held, as it is with programs that lack these methods."""
    recorder = site.recorder
    if play_as_all(recorder, "held", "Conclude", attempt).reply is None:
        return
    with recorder.uncounted():
        recorder.send(Call("RepeatChanges", attempt))
    play_as_all(recorder, "redoing", "AwaitSources", attempt)


def _sweep_closed(site: Site, stage: str) -> None:
    closed = Fault(f"placement in the stage {stage}", placement="eu", prevents_changes=True)
    delegate = closed & faults.DELEGATE
    sweep(site, delegate, closed & faults.NO_RIGHTS, delegate & faults.UNKNOWN_KEY)
    sweep(site, closed & faults.UNKNOWN_KEY, delegate & faults.MALFORMED_ARGUMENT)
