"""What a silent node does, and what ends or prevents a hard drill."""

import json
import re
import secrets
import signal
import socket
import ssl
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from aws_site import three_nodes
from conftest import start
from disasters import CENTRAL, NORTH, WEST, at, log_of
from drills import (
    LENIENT,
    SERVICE,
    allow_drills,
    await_health,
    await_silence,
    gauge,
    hard,
    is_silent,
    objectives,
    prepare,
    running,
)
from health_probes import await_finding, probe
from raw_grpc import HEALTH, PING, Connection, frame, proto_field

from local_federation import ROOT, Federation, Programs, wait_for
from local_federation.waiting import PATIENCE_SECONDS

# How long a test listens to be sure that nothing comes.
QUIET_SECONDS = 1
RELEASED = ROOT / ".build/released/b57767f/bin"


@pytest.fixture(scope="module")
def shared(programs: Programs, request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Federation:
    federation = start(programs, three_nodes(tmp_path_factory.mktemp("drills")), request)
    allow_drills(federation)
    return federation


@pytest.fixture
def site(shared: Federation) -> Iterator[Federation]:
    await_health(shared)
    yield shared
    shared.claviger("drill", "end", check=False)


def port(federation: Federation, node: str, name: str) -> int:
    found = re.search(rf"name: {node},.*{name}: (\d+)", (federation.folder / "topology.yaml").read_text())
    assert found
    return int(found[1])


def secured(federation: Federation, port: int, identity: str = "admin") -> ssl.SSLSocket:
    """A connection whose handshake has not begun."""
    folder = federation.directory / "identities" / identity
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname = False
    tls.load_verify_locations(folder / "ca.pem")
    tls.load_cert_chain(folder / "cert.pem", folder / "key.pem")
    tls.set_alpn_protocols(["h2", "http/1.1"])
    plain = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_SECONDS)
    return tls.wrap_socket(plain, do_handshake_on_connect=False)


def assert_nothing_comes(connection: socket.socket) -> None:
    """An answer, a close and a reset all fail this."""
    connection.settimeout(QUIET_SECONDS)
    with pytest.raises(TimeoutError):
        connection.recv(1)


def test_a_silent_node_answers_nobody_but_livez_and_the_end(site: Federation) -> None:
    identity = ["--uri", "spiffe://claviger.local/workload/app", "--out", str(site.directory / "identities/app")]
    site.claviger("ca", "issue", "--ca", str(site.directory / "ca"), *identity)
    drill = secrets.token_bytes(16)
    with Connection(site, NORTH) as control, Connection(site, NORTH) as caller:
        kept = secured(site, port(site, NORTH, "httpPort"))
        kept.do_handshake()
        caller.ping()
        assert prepare(control, NORTH, drill, 60_000).status == "0"
        assert control.call(f"{SERVICE}/BeginSilence", proto_field(1, drill)).status == "0"

        caller.start(HEALTH, b"")
        caller.start("/claviger.v1.Unknown/Method", b"")
        caller.send(frame(PING, 0, 0, bytes(8)))
        assert_nothing_comes(caller.socket)
        with kept:
            kept.sendall(b"GET /v1/sys/health HTTP/1.1\r\nHost: localhost\r\n\r\n")
            assert_nothing_comes(kept)
        with secured(site, port(site, NORTH, "apiPort"), "app") as workload:
            workload.do_handshake()
            assert_nothing_comes(workload)
        for name in ("httpPort", "peerPort"):
            with socket.create_connection(("127.0.0.1", port(site, NORTH, name))) as fresh:
                fresh.sendall(b"what TLS would refuse at once")
                assert_nothing_comes(fresh)
        for path in ("/readyz", "/healthz/eu"):
            with socket.create_connection(("127.0.0.1", port(site, NORTH, "metricsPort"))) as fresh:
                fresh.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
                assert_nothing_comes(fresh)
        assert probe(site, NORTH, "/livez")[0] == 200
        wait_for("the peers give the node up", lambda: gauge(site, WEST, "claviger_peer_connected") == 1)
        assert "reset" not in log_of(site, WEST).rpartition("Peer disconnected")[2].splitlines()[0]

        def remaining() -> float | None:
            return gauge(site, NORTH, "claviger_silence_remaining_seconds")

        before = remaining()
        assert control.call(f"{SERVICE}/BeginSilence", proto_field(1, drill)).status == "0"
        # Scrapes in quick succession get the same page.
        wait_for("the node renders its metrics again", lambda: remaining() != before)
        after = remaining()
        assert before
        assert after
        assert after < before

    assert "silence ended" in site.claviger("drill", "end", *at(site, NORTH)).text
    assert not is_silent(site, NORTH)
    await_health(site)
    records = site.claviger("audit", "search", "--node", NORTH, "--action", "manageNodes").text
    assert re.search("prepared to be silent.*silent for at most 60000 ms.*silence ended", records, re.DOTALL)


def test_the_doctor_names_the_end_of_a_drill_before_it_gives_a_silent_node_up(site: Federation) -> None:
    drill = secrets.token_bytes(16)
    with Connection(site, NORTH) as control:
        assert prepare(control, NORTH, drill, 60_000).status == "0"
        assert control.call(f"{SERVICE}/BeginSilence", proto_field(1, drill)).status == "0"

    advice = await_finding(site, "failure", "node", NORTH)["advice"]

    assert advice.startswith("first rule out a drill with 'claviger drill end'")
    assert "silence ended" in site.claviger("drill", "end").text


def test_the_nodes_themselves_refuse_what_takes_too_much(site: Federation) -> None:
    drill = secrets.token_bytes(16)
    with Connection(site, WEST) as west:
        assert "maxStaleness" in prepare(west, WEST, drill, 60_001).fields["grpc-message"]
        assert "not a majority" in prepare(west, WEST, drill, 1000, NORTH).fields["grpc-message"]
        assert "not prepared" in west.call(f"{SERVICE}/BeginSilence", proto_field(1, drill)).fields["grpc-message"]
    assert not is_silent(site, WEST)


def test_of_two_drills_at_once_at_most_one_is_prepared(site: Federation) -> None:
    with Connection(site, WEST) as west, Connection(site, NORTH) as north, ThreadPoolExecutor() as pool:
        for _ in range(5):
            pairs = [(west, WEST), (north, NORTH)]
            calls = [pool.submit(prepare, link, node, secrets.token_bytes(16), 1000) for link, node in pairs]
            assert [call.result().status for call in calls].count("0") <= 1
            for link in (west, north):
                assert link.call(f"{SERVICE}/EndSilence", b"").status == "0"

        assert prepare(west, WEST, secrets.token_bytes(16), 1000).status == "0"
        assert "another drill" in prepare(west, WEST, secrets.token_bytes(16), 1000).fields["grpc-message"]
        assert WEST in prepare(north, NORTH, secrets.token_bytes(16), 1000).fields["grpc-message"]


def test_the_region_returns_by_itself_when_the_command_is_killed(site: Federation) -> None:
    with running(site, *hard(WEST, "4s")) as drill:
        await_silence(site, WEST, drill)

    wait_for("the silence ends", lambda: not is_silent(site, WEST))
    await_health(site)
    site.claviger("key", "show", "eu/drill/canary", *at(site, WEST))


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_ends_the_silence(site: Federation, number: int) -> None:
    with running(site, *hard(NORTH, "60s")) as drill:
        await_silence(site, NORTH, drill)
        drill.send_signal(number)
        assert "interrupted; all nodes are back in service" in drill.communicate(timeout=PATIENCE_SECONDS)[1]

    assert drill.returncode == 1
    assert not is_silent(site, NORTH)


def test_the_failure_of_another_node_ends_the_drill(site: Federation) -> None:
    with running(site, *hard(NORTH, "60s", "--output", "json")) as drill:
        await_silence(site, NORTH, drill)
        site.kill(CENTRAL)
        report = json.loads(drill.communicate(timeout=PATIENCE_SECONDS)[0])
    refused = site.claviger(*hard(NORTH, "2s"), check=False)
    site.start(CENTRAL)

    assert drill.returncode == 1
    assert report["problems"] == [{"problem": f"the drill was ended early: {CENTRAL} does not answer"}]
    assert f"the directory: {CENTRAL} would remain, but is unreachable" in refused.stderr
    assert "--force" not in refused.stderr


def test_a_restart_of_a_silent_node_fails_the_drill(site: Federation) -> None:
    with running(site, *hard(NORTH, "8s", "--output", "json")) as drill:
        await_silence(site, NORTH, drill)
        site.kill(NORTH)
        site.start(NORTH)
        report = json.loads(drill.communicate(timeout=PATIENCE_SECONDS)[0])

    assert drill.returncode == 1
    assert {"problem": f"{NORTH} restarted during the drill, which ended its silence"} in report["problems"]


def test_the_report_has_the_outage_that_an_operator_has_cut_short(site: Federation) -> None:
    with running(site, *hard(NORTH, "60s", "--output", "json")) as drill:
        await_silence(site, NORTH, drill)
        site.claviger("drill", "end", *at(site, NORTH))
        report = json.loads(drill.communicate(timeout=60 + PATIENCE_SECONDS)[0])

    assert report["problems"] == [{"problem": f"somebody else ended the silence of {NORTH} early"}]
    assert report["outage"] < 60


def test_an_output_that_fails_loses_no_other(site: Federation) -> None:
    folder = site.folder / "gone"
    folder.mkdir()
    files = ["--metrics", "gone/drill.prom", "--out", "gone/drill.txt", "--out", "kept.json"]
    with running(site, *hard(NORTH, "4s", *files)) as drill:
        await_silence(site, NORTH, drill)
        folder.rmdir()
        printed, complaints = drill.communicate(timeout=PATIENCE_SECONDS)

    assert drill.returncode == 1
    assert "gone/drill.prom" in complaints
    assert "gone/drill.txt" in complaints
    assert "== Objectives" in printed
    assert json.loads((site.folder / "kept.json").read_text())["nodes"] == [NORTH]


def test_a_silence_that_ends_before_the_election_proves_no_rto(start_federation, tmp_path: Path) -> None:
    topology = tmp_path / "slow.yaml"
    three = (ROOT / "topology/three.yaml").read_text(encoding="utf-8")
    topology.write_text(f"{three}timing: {{election: 6s}}\n", encoding="utf-8")
    federation = start_federation(topology)
    allow_drills(federation)

    result = federation.claviger(*hard(federation.leader("eu"), "3s", "--output", "json"), check=False)

    assert result.code == 1
    (problem,) = json.loads(result.stdout)["problems"]
    assert re.match("placement eu: writes did not resume during the silence.*a longer --hold", problem["problem"])


def test_a_missed_objective_of_a_cloud_exits_with_1(site: Federation) -> None:
    options = ["--hard", "--cloud", "azure", "--hold", "2s", "--around", "1s", "--writes-back", "1ms"]

    result = site.claviger("drill", "region-loss", *options, "--audit-rpo", "1s", "--output", "json", check=False)

    report = json.loads(result.stdout)
    assert (result.code, report["passed"], report["cloud"], report["nodes"]) == (1, False, "azure", [NORTH])
    assert objectives(report)["RTO"]["verdict"] == objectives(report)["Audit RPO"]["verdict"] == "missed"


def test_a_soft_drill_of_a_cloud_keeps_its_summary_and_can_be_signed(site: Federation) -> None:
    summary = site.json("drill", "region-loss", "--cloud", "gcp", "--hold", "1s", *LENIENT, "--out", "soft.json")

    assert (summary["drill"], summary["isolated"], summary["isGood"]) == ("cloud-loss", [CENTRAL], True)
    report = json.loads((site.folder / "soft.json").read_text())
    assert (report["mode"], objectives(report)["RPO"]["verdict"]) == ("soft", "not measured")


def test_the_audit_rpo_is_that_of_the_exporter(site: Federation) -> None:
    export = ["audit", "export", "eu", "--jurisdiction", "EU", "--follow", "--cursor", "cursor", "--file", "eu.jsonl"]
    series = 'claviger_audit_unexported_seconds{exporter="following",placement="eu"}'
    assert gauge(site, NORTH, series) is None
    with running(site, *export):
        wait_for("the node sees the exporter follow", lambda: gauge(site, NORTH, series) is not None)
        with running(site, *hard(NORTH, "5s", "--audit-rpo", "5m", "--output", "json")) as drill:
            await_silence(site, NORTH, drill)
            report = json.loads(drill.communicate(timeout=PATIENCE_SECONDS)[0])
        assert objectives(report)["Audit RPO"]["verdict"] == "met"
    await_health(site)

    stopped = json.loads(site.claviger(*hard(NORTH, "2s", "--audit-rpo", "1s", "--output", "json"), check=False).stdout)

    # The probes have used the node for the second of --around, and nobody has exported that.
    (records,) = stopped["auditRecords"]
    assert objectives(stopped)["Audit RPO"]["verdict"] == "missed"
    assert records["exporter"]
    assert records["notExported"] > 0
    assert (gauge(site, NORTH, series) or 0) > records["oldest"] > 1


def test_a_node_of_version_0_2_is_neither_silenced_nor_counted_on(programs: Programs) -> None:
    if not RELEASED.is_dir():
        pytest.skip("SKIPPED: the programs of version 0.2 are missing; make released")
    with Federation(Programs(RELEASED)) as federation:
        federation.up()
        allow_drills(federation)
        federation.programs = programs
        federation.kill(WEST)
        federation.start(WEST)
        await_health(federation)

        for region in (NORTH, WEST):
            result = federation.claviger(*hard(region, "2s"), check=False)
            assert result.code == 1
            assert "runs a version before 0.3" in result.stderr
        with Connection(federation, WEST) as west:
            assert "older than version 0.3" in prepare(west, WEST, bytes(16), 1000).fields["grpc-message"]
        assert "drill" not in log_of(federation, NORTH)
