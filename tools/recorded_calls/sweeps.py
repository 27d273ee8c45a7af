"""Applies faults to the samples of all methods."""

import time
from collections.abc import Iterator
from dataclasses import replace

from local_federation import wait_for
from recorded_calls import faults
from recorded_calls.api import Fields, field_path, merged
from recorded_calls.callers import TENANT, Caller
from recorded_calls.faults import Body, Fault, Subject
from recorded_calls.recorder import REQUEST_ID, Call
from recorded_calls.samples import SAMPLES
from recorded_calls.samples.sample import Names, Sample
from recorded_calls.scene import Scene
from recorded_calls.site import PLACEMENTS, Site

_KEYS = {Names.KEY, Names.KEY_WITH_PURPOSE}
_FITTING_NAMES = {
    Subject.SOUND: set(Names),
    Subject.MALFORMED_PLACEMENT: set(Names) - {Names.NOTHING},
    Subject.UNKNOWN_PLACEMENT: set(Names) - {Names.NOTHING},
    Subject.MALFORMED_KEY: {Names.NEW_KEY, *_KEYS},
    Subject.UNKNOWN_KEY: _KEYS,
    Subject.WRONG_PURPOSE: {Names.KEY_WITH_PURPOSE},
}
# Field 1 announces 127 bytes, and only three follow.
_UNDECODABLE = b"\x0a\x7fabc"


def fits(fault: Fault, method: str) -> bool:
    sample = SAMPLES[method]
    return (
        sample.names in _FITTING_NAMES[fault.subject]
        and (fault.state is None or sample.names in _KEYS)
        and (fault.placement is None or sample.names is not Names.NOTHING)
        and (fault.body is not Body.MALFORMED_ARGUMENT or sample.flaw is not None)
        and (fault.prevents_changes or not sample.is_disruptive)
        and all(field_path(method, name) for name in fault.common_fields)
    )


def sweep(site: Site, *applied: Fault) -> None:
    """Plays every method with each of the faults that fits it."""
    for fault in applied:
        for method in _fitting(fault):
            scene = _scene(site, fault, method)
            _clean_up(scene, site.recorder.play(fault.name, _call(scene, method)))


def common_faults(site: Site) -> None:
    for placement in PLACEMENTS:
        request = {"name": f"{placement}/{TENANT}/idempotent", **faults.REUSED_IDEMPOTENCY_KEY.common_fields}
        site.recorder.require(f"takes an idempotency key in {placement}", Call("CreateKey", request))
    sweep(site, *faults.SINGLE, *faults.COMBINED)


def wrong_headers(site: Site) -> None:
    later_disk = {"claviger-incarnation": f"{site.lineage}.9"}
    sweep(site, Fault("bad request ID", headers={REQUEST_ID: "not an ID!"}))
    sweep(site, Fault("caller knows a later incarnation", headers=later_disk, prevents_changes=True))


def retries(site: Site) -> None:
    """Sends each write twice with the same idempotency key."""
    template = Fault("first attempt", common_fields={"idempotency_key": b""})
    for method in _fitting(template):
        fault = replace(template, common_fields={"idempotency_key": method.encode()})
        call = _call(_scene(site, fault, method), method)
        site.recorder.play(fault.name, call)
        site.recorder.play("retry with the same idempotency key", replace(call))


def unreachable_tokens(site: Site) -> None:
    """A node waits ten seconds for such a token, so all these calls wait at the same time."""
    template = Fault("unreachable token", common_fields={"consistency_token": b""})
    others = (faults.NO_RIGHTS, faults.FOREIGN_AUTHORITY, faults.MALFORMED_KEY, faults.MALFORMED_ARGUMENT)
    calls = []
    for fault in (template, *(other & template for other in (*others, faults.UNKNOWN_PLACEMENT, faults.AT_OUTSIDER))):
        for method in _fitting(fault):
            sample = SAMPLES[method]
            group = site.groups["" if sample.names is Names.NOTHING else sample.placement]
            token = b"\x01" + group.to_bytes(8) + (1 << 40).to_bytes(8)
            scene = _scene(site, replace(fault, common_fields={"consistency_token": token}), method)
            calls.append(site.recorder.keep(fault.name, replace(_call(scene, method), has_deadline=False)))
    site.recorder.send(*calls)


def rate_limits(site: Site) -> None:
    recorder = site.recorder
    limit = {"scope": "principal", "subject": Caller.LIMITED.principal, "rate": 1, "burst": 1}
    recorder.require("one call a second", Call("SetLimit", {"placement": "eu", "limit": limit}))
    limited = Fault("rate limit reached", caller=Caller.LIMITED)
    others = (faults.UNKNOWN_KEY, faults.WRONG_PURPOSE, faults.DISABLED, faults.MALFORMED_ARGUMENT)
    with recorder.uncounted():
        for fault in (limited, *(limited & other for other in others)):
            for method in _fitting(fault):
                # Limits count the uses of keys. The other methods show once that they are not limited.
                if fault is limited or SAMPLES[method].names is Names.KEY_WITH_PURPOSE:
                    _play_at_limit(site, fault, method)
    recorder.require("one call a second", Call("RemoveLimit", {"placement": "eu", "limit": limit}))


def drill(site: Site) -> None:
    recorder = site.recorder
    recorder.require("begins a drill", Call("IsolateNode", {"node": "c", "seconds": 3600}, node="c"))
    in_drill = Fault("node in a drill", node="c", prevents_changes=True)
    sweep(site, in_drill, in_drill & faults.NO_RIGHTS, in_drill & faults.UNDECODABLE)
    recorder.require("ends a drill", Call("IsolateNode", {"node": "c"}, node="c"))


def _play_at_limit(site: Site, fault: Fault, method: str) -> None:
    """The bucket refills after a second. A call that took longer than that proves nothing, and is made again."""
    recorder = site.recorder
    scene = _scene(site, fault, method)
    call = _call(scene, method)
    is_write = field_path(method, "idempotency_key") is not None
    drain = Call("GenerateRandom", {"scope": "eu", "length": 1}, caller=fault.caller)

    def is_made_while_empty() -> bool:
        started = time.monotonic()
        wait = int(recorder.send(drain).trailers.get("claviger-retry-after-ms", 0)) / 1000
        if wait < 0.3:
            return False
        if recorder.send(call).outcome == "quotaExceeded" or time.monotonic() - started < wait:
            return True
        # A write cannot be made twice. If it has left the new token in the bucket, then it is not limited.
        return is_write and recorder.send(drain).outcome != "quotaExceeded"

    wait_for(f"{method} is called while the bucket is empty", is_made_while_empty)
    _clean_up(scene, recorder.keep(fault.name, call))


def _fitting(fault: Fault) -> Iterator[str]:
    return (method for method in SAMPLES if fits(fault, method))


def _scene(site: Site, fault: Fault, method: str) -> Scene:
    return Scene(site, fault, name=f"{method}: {fault.name}", home=fault.placement or SAMPLES[method].placement)


def _call(scene: Scene, method: str) -> Call:
    fault = scene.fault
    request = _request(scene, method, SAMPLES[method])
    return Call(method, request, caller=fault.caller, node=fault.node, headers=fault.headers)


def _request(scene: Scene, method: str, sample: Sample) -> Fields | bytes:
    if scene.fault.body is Body.UNDECODABLE:
        return _UNDECODABLE
    if scene.fault.body is Body.EMPTY:
        return {}
    request = sample.request(scene)
    if scene.fault.body is Body.MALFORMED_ARGUMENT:
        request = merged(request, sample.flaw or {})
    for name, value in scene.fault.common_fields.items():
        for part in reversed(field_path(method, name) or ()):
            value = {part: value}
        request = merged(request, value)
    return request


def _clean_up(scene: Scene, call: Call) -> None:
    if call.method == "CreateReport" and call.reply is not None:
        scene.read_report(call.reply.id, as_owner=False)
