"""A majority goes back in time. The node with the present state is fenced and rejoins, and its remnants are settled."""

import shutil
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any

from local_federation import RunError, wait_for
from recorded_calls.api import Fields
from recorded_calls.callers import TENANT, Caller
from recorded_calls.recorder import HOLDERS, LEADER, OUTSIDER, Call, Recorder
from recorded_calls.site import PLACEMENTS, Site
from recorded_calls.stories import play_as_all

_MAJORITY = (LEADER, "b")
_INTACT = "c"
_METHODS = ("FenceNode", "StartMerge", "MergeChunk", "DiscardSource")
# The placement whose remnant is merged has no resources, because their random IDs would change the number of chunks.
_MERGED = "ends"
_DISCARDED = "eu"
_LOST_KEY = f"{_MERGED}/{TENANT}/lost"
_DISABLED_KEY = f"{_MERGED}/{TENANT}/disabled-in-vain"


def remnants(site: Site) -> None:
    """Programs that lack these methods skip this part, and must still give equal recordings of the others.

    So the total loss, which erases all traces, comes next, and the calls of older methods are not counted.
    """
    recorder = site.recorder
    with recorder.uncounted():
        if any(recorder.send(Call(method, {})).status == "UNIMPLEMENTED" for method in _METHODS):
            return
        recorder.read_audit(PLACEMENTS)
        _go_back_in_time(site)
    # The caller from the foreign authority may manage nodes, so the operator finds the node fenced already.
    play_as_all(recorder, "diverged", "FenceNode", {"node": _INTACT}, node=_INTACT)
    with recorder.uncounted():
        sources = _rejoin(site)

    play_as_all(recorder, "remnant, rehearsal", "DiscardSource", {**sources[_MERGED], "rehearsal": True})
    _merge(recorder, "remnant, rehearsal", {**sources[_MERGED], "rehearsal": True})
    _merge(recorder, "remnant", sources[_MERGED])
    play_as_all(recorder, "remnant", "DiscardSource", sources[_DISCARDED])
    with recorder.uncounted():
        recorder.play("only the remnant had it", Call("DescribeKey", {"name": _LOST_KEY}, caller=Caller.TENANT))
        recorder.play("disabled in the remnant", Call("DescribeKey", {"name": _DISABLED_KEY}, caller=Caller.TENANT))


def _go_back_in_time(site: Site) -> None:
    """Ends when the intact node has stopped its replicas, because they have writes that the majority has lost."""
    recorder, federation = site.recorder, site.federation
    _write(recorder, "CreateKey", _DISABLED_KEY)
    federation.kill(*recorder.running)
    for node in _MAJORITY:
        shutil.copytree(_disk(site, node), federation.folder / node, ignore=shutil.ignore_patterns("*.sock"))

    # The outsider stays away, or its replica of the directory would diverge too. No call is recorded here and no audit
    # log is read, because the logs go back in time with the disks.
    _start(site, *HOLDERS)
    _write(recorder, "DisableKey", _DISABLED_KEY)
    for name in (_LOST_KEY, f"{_DISCARDED}/{TENANT}/lost"):
        _write(recorder, "CreateKey", name)
        wait_for(f"{_INTACT} has {name}", partial(recorder.succeeds, Call("DescribeKey", {"name": name}, node=_INTACT)))
    lost_terms = {group.id: group.term for group in _status(recorder).groups}
    federation.kill(*HOLDERS)

    for node in _MAJORITY:
        shutil.rmtree(_disk(site, node))
        (federation.folder / node).rename(_disk(site, node))
    _start(site, *_MAJORITY, OUTSIDER)
    _pass_terms(site, lost_terms)
    # A node with a diverged replica never becomes ready.
    federation.claviger("local", "start", _INTACT, "--timeout", "1", check=False)

    def has_diverged() -> bool:
        return {_MERGED, _DISCARDED} <= {group.placement for group in _status(recorder).groups if group.has_diverged}

    wait_for(f"the replicas of {_INTACT} have diverged", has_diverged)
    site.trust_foreign_authority()


def _pass_terms(site: Site, lost_terms: Mapping[int, int]) -> None:
    """Has the majority hold elections until its terms are the later ones. Otherwise the intact node might win one."""
    recorder = site.recorder

    def has_passed() -> bool:
        behind = [group for group in _status(recorder, LEADER).groups if group.last_term <= lost_terms[group.id]]
        for group in behind:
            leader, other = _MAJORITY if group.leader == LEADER else reversed(_MAJORITY)
            recorder.send(Call("TransferLeadership", {"group": group.id, "target_node": other}, node=leader))
        return not behind

    wait_for("the majority has passed the lost terms", has_passed)
    site.await_leaders()


def _rejoin(site: Site) -> dict[str, Fields]:
    """Readmits the fenced node with its stores. Returns, by placement, the request that names its remnant."""
    recorder = site.recorder
    wait_for(f"{_INTACT} is fenced", lambda: _status(recorder).HasField("fenced_disk"))
    request = {"node": _INTACT, "keep_stores": True, "fenced_disk": _status(recorder).fenced_disk}
    recorder.require("with its stores", Call("RejoinNode", request))

    def sources() -> dict[str, Fields] | None:
        found = {
            one.placement: {"placement": one.placement, "source": f"{_INTACT}/{one.id}"}
            for one in _status(recorder).remnants
            if one.standing == one.SOURCE
        }
        return found if {_MERGED, _DISCARDED} <= set(found) else None

    def votes() -> bool:
        groups = _status(recorder).groups
        voters = [{one.node for one in group.replicas if one.is_voter} for group in groups if not group.stopped]
        return voters == [set(HOLDERS)] * len(site.groups)

    found = wait_for("the remnants are compared", sources)
    # The node would have no audit records of entries that reach it in a snapshot.
    wait_for(f"{_INTACT} votes in all groups", votes)
    site.await_leaders()
    return found


def _merge(recorder: Recorder, label: str, request: Fields) -> None:
    started = play_as_all(recorder, label, "StartMerge", request).reply
    for number in range(started.chunks if started else 0):
        play_as_all(recorder, f"{label}, chunk {number}", "MergeChunk", {"session": started.session, "number": number})


def _start(site: Site, *nodes: str) -> None:
    site.federation.start(*nodes)
    site.recorder.disconnect()
    site.await_leaders()


def _write(recorder: Recorder, method: str, key: str) -> None:
    call = Call(method, {"name": key})
    if not recorder.succeeds(call):
        raise RunError(f"{method} of {key} must succeed, but got {call.outcome}: {call.message}")


def _status(recorder: Recorder, node: str = _INTACT) -> Any:
    """Waits for an answer, because the node may be starting."""

    def answer() -> Any:
        reply = recorder.send(Call("NodeStatus", {}, node=node)).reply
        if reply is None:
            recorder.disconnect()
        return reply

    return wait_for(f"{node} tells its status", answer)


def _disk(site: Site, node: str) -> Path:
    return site.federation.directory / "nodes" / node / "data"
