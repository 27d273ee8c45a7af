"""The comparison of recorded calls, and the script's coverage of the API."""

import copy
import json

import pytest

from recorded_calls.__main__ import main
from recorded_calls.comparison import FORMAT, compare

SIGN = "Sign: no rights"
BATCH = "EncryptBatch: no rights"
RECORDING = {
    "format": FORMAT,
    "calls": {
        SIGN: {
            "method": "Sign",
            "status": "PERMISSION_DENIED",
            "message": "the caller lacks the right",
            "trailers": {"claviger-code": "permissionDenied"},
            "reply": None,
            "audit": {"a": [{"decision": "deny", "rules": [], "effect": "", "change": None}]},
        },
        BATCH: {
            "method": "EncryptBatch",
            "status": "OK",
            "message": "",
            "trailers": {},
            "reply": {"items": [{"status": {"message": "the caller lacks the right", "reason": "permissionDenied"}}]},
            "audit": {},
        },
    },
    "counters": {"Sign": {"calls at a": 1}},
}
CHANGES = {
    "status": ("calls", SIGN, "status"),
    "trailers.claviger-code": ("calls", SIGN, "trailers", "claviger-code"),
    "audit.a[0].decision": ("calls", SIGN, "audit", "a", 0, "decision"),
    "audit.a[0].effect": ("calls", SIGN, "audit", "a", 0, "effect"),
    "audit.a[0].change": ("calls", SIGN, "audit", "a", 0, "change"),
    "audit.b": ("calls", SIGN, "audit", "b"),
    "reply.items[0].status.reason": ("calls", BATCH, "reply", "items", 0, "status", "reason"),
    "calls at a": ("counters", "Sign", "calls at a"),
}


def changed(*path, to="changed"):
    recording = copy.deepcopy(RECORDING)
    parent = recording
    for step in path[:-1]:
        parent = parent[step]
    parent[path[-1]] = to
    return recording


@pytest.fixture
def run(tmp_path, monkeypatch, capsys):
    """Compares RECORDING with another one by the command line. Returns the exit code and the output."""

    def run(after, *options):
        files = [tmp_path / "before.json", tmp_path / "after.json"]
        for file, recording in zip(files, (RECORDING, after), strict=True):
            file.write_text(json.dumps(recording))
        monkeypatch.setattr("sys.argv", ["recorded_calls", "compare", *map(str, files), *options])
        code = main()
        return code, "".join(capsys.readouterr())

    return run


def test_equal_recordings_pass(run):
    assert run(RECORDING) == (0, "3 compared, 0 differ, 0 not compared\n")


@pytest.mark.parametrize("options", [[], ["--ignore-messages"]])
@pytest.mark.parametrize("field", CHANGES)
def test_a_changed_field_fails_and_is_named(run, field, options):
    code, output = run(changed(*CHANGES[field]), *options)
    assert code == 1
    assert f"    {field}: " in output and '-> "changed"' in output


@pytest.mark.parametrize("path", [(SIGN, "message"), (BATCH, "reply", "items", 0, "status", "message")])
def test_a_reworded_message_fails_unless_messages_are_ignored(run, path):
    assert run(changed("calls", *path))[0] == 1
    assert run(changed("calls", *path), "--ignore-messages")[0] == 0


@pytest.mark.parametrize("count", [0, 2])
def test_a_lost_or_doubled_audit_record_fails(run, count):
    records = RECORDING["calls"][SIGN]["audit"]["a"] * count
    assert run(changed("calls", SIGN, "audit", "a", to=records))[0] == 1


def test_a_call_that_only_the_newer_recording_has_is_listed_and_a_lost_one_fails():
    longer = changed("calls", "SetAlias: operator", to={"method": "SetAlias", "status": "OK"})
    result = compare(RECORDING, longer)
    assert (result.differences, result.only_after) == ({}, ["SetAlias: operator"])
    assert list(compare(longer, RECORDING).differences) == ["SetAlias: operator"]


def test_a_method_that_only_the_newer_programs_serve_is_listed_and_a_lost_one_fails():
    without_sign = changed("calls", SIGN, "status", to="UNIMPLEMENTED")
    result = compare(without_sign, RECORDING)
    assert (result.differences, result.only_after) == ({}, [SIGN])
    assert list(compare(RECORDING, without_sign).differences) == [SIGN]


@pytest.mark.parametrize("content", [[], {"format": FORMAT, "calls": {}}, {**RECORDING, "format": FORMAT + 1}])
def test_a_file_that_is_no_recording_is_refused(run, content):
    code, output = run(content)
    assert code == 2 and "is not a recording" in output


def test_the_script_calls_every_method_of_the_descriptor_set():
    pytest.importorskip("grpc", reason="SKIPPED: there is no grpcio; make deps-interop")
    from recorded_calls import api, faults, samples, sweeps

    assert set(samples.SAMPLES) == set(api.methods()), "each method needs one entry in tools/recorded_calls/samples"
    for fault in (faults.NO_RIGHTS, faults.AT_OUTSIDER, faults.UNDECODABLE):
        assert all(sweeps.fits(fault, method) for method in api.methods())
