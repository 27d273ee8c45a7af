"""`make compare-calls` requires a call of each method to succeed. This finds a missing story without a recording."""

import inspect

import pytest

from local_federation import ROOT


def test_a_story_names_each_method_whose_sample_is_refused(start_federation):
    pytest.importorskip("grpc", reason="SKIPPED: there is no grpcio; make deps-interop")
    from recorded_calls import disasters, divergence, faults, partnership, stories, sweeps
    from recorded_calls.recorder import Recorder
    from recorded_calls.site import Site

    recorder = Recorder(start_federation(ROOT / "tools/recorded_calls/topology.yaml"))
    try:
        site = Site(recorder)
        site.set_up()
        sweeps.sweep(site, faults.OPERATOR)
    finally:
        recorder.disconnect()

    calls = recorder.calls.values()
    served = {call.method for call in calls if call.status != "UNIMPLEMENTED"}
    refused = served - {call.method for call in calls if call.status == "OK"}
    text = "".join(map(inspect.getsource, (stories, partnership, divergence, disasters)))
    untold = sorted(method for method in refused if f'"{method}"' not in text)
    assert not untold, "each of these methods needs a story in tools/recorded_calls in which it succeeds"
