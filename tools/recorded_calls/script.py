"""The order of the script's parts."""

import time
from pathlib import Path

from local_federation import Federation, Programs, RunError
from recorded_calls import disasters, divergence, partnership, stories, sweeps
from recorded_calls.comparison import FORMAT, Recording, unserved_methods
from recorded_calls.normalization import Normalizer
from recorded_calls.recorder import Recorder
from recorded_calls.site import Site

_PARTS = (
    Site.set_up,
    sweeps.common_faults,
    sweeps.wrong_headers,
    sweeps.retries,
    sweeps.unreachable_tokens,
    sweeps.rate_limits,
    sweeps.drill,
    stories.second_forms,
    stories.grants,
    stories.approvals,
    partnership.publications,
    stories.backups,
    stories.turnover,
    stories.pruning,
    stories.hard_drill,
    divergence.remnants,
    disasters.total_loss,
    disasters.node_removal,
    disasters.lost_majority,
    disasters.drain,
)


def record(programs: Programs) -> Recording:
    """Plays the script against a new federation of these programs."""
    with Federation(programs) as federation:
        try:
            federation.up(Path(__file__).with_name("topology.yaml"))
            recorder = Recorder(federation)
            _play(recorder)
        except RunError as error:
            error.add_note(federation.logs(lines=10))
            raise
    return {"format": FORMAT, "calls": Normalizer(recorder).calls(), "counters": recorder.counters.by_operation()}


def methods_without_success(recording: Recording) -> list[str]:
    """Returns the methods that the programs serve, and whose every call was refused."""
    calls = recording["calls"].values()
    succeeded = {call["method"] for call in calls if call["status"] == "OK"}
    return sorted({call["method"] for call in calls} - succeeded - unserved_methods(recording))


def _play(recorder: Recorder) -> None:
    site = Site(recorder)
    recorder.counters.start(recorder.running)
    try:
        for part in _PARTS:
            started = time.monotonic()
            count = len(recorder.calls)
            part(site)
            seconds = time.monotonic() - started
            print(
                f"{part.__name__.replace('_', ' ')}: {len(recorder.calls) - count} calls in {seconds:.1f} s", flush=True
            )
    finally:
        recorder.disconnect()
