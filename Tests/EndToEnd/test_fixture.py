"""The fixture must leave nothing behind, and must keep away from the user's own federation."""

import socket
import subprocess
import types

import pytest

from local_federation import ROOT, Federation, RunError, wait_for, waiting


def refuses_connections(endpoint):
    host, port = endpoint.split(":")
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) != 0


def test_leaving_a_federation_ends_its_processes_and_removes_its_files(programs):
    with Federation(programs) as federation:
        federation.up()
        endpoints = federation.endpoints().values()
        assert not any(refuses_connections(endpoint) for endpoint in endpoints)

    wait_for("no node listens", lambda: all(refuses_connections(endpoint) for endpoint in endpoints))
    assert not federation.folder.exists()


def test_endpoints_follow_the_topology_that_was_last_used(programs):
    with Federation(programs) as federation:
        topology = federation.folder / "moving.yaml"
        federation.directory.mkdir()
        (federation.directory / "topology").write_text(f"{topology}\n")
        for port in ("7598", "7599"):
            topology.write_text((ROOT / "topology/three.yaml").read_text().replace("7501", port))
            assert federation.endpoints()["eu-west"] == f"127.0.0.1:{port}"


def test_a_topology_that_would_use_default_ports_is_refused(programs, tmp_path):
    topology = tmp_path / "topology.yaml"
    topology.write_text((ROOT / "topology/three.yaml").read_text().replace("apiPort", "comment"))

    with Federation(programs) as federation, pytest.raises(RunError, match="cannot be moved to free ports"):
        federation.up(topology)


def test_commands_see_no_variable_that_leads_elsewhere(programs, monkeypatch):
    names = {"CLAVIGER_ENDPOINT", "CLAVIGER_DIR", "https_proxy", "HTTP_PROXY"}
    for name in names:
        monkeypatch.setenv(name, "elsewhere")

    assert names.isdisjoint(programs.environment())


@pytest.mark.parametrize(
    ("runs_program", "steady", "last"), [(True, False, 1), (True, True, 0.25), (False, False, 0.25)]
)
def test_only_a_probe_that_runs_a_program_is_asked_less_often(monkeypatch, runs_program, steady, last):
    pauses = []
    monkeypatch.setattr(waiting, "time", types.SimpleNamespace(monotonic=lambda: sum(pauses), sleep=pauses.append))

    def probe():
        if runs_program:
            subprocess.run(["true"], check=True)

    with pytest.raises(RunError, match="Waited 8 s in vain"):
        wait_for("nothing happens", probe, seconds=8, steady=steady)
    assert (pauses[0], pauses[-1]) == (0.25, last)
