"""The fixture must leave nothing behind, and must keep away from the user's own federation."""

import socket

import pytest

from local_federation import ROOT, Federation, RunError, wait_for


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
