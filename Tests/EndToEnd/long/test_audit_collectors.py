"""`claviger audit export` with its default settings, against rsyslog and HAProxy."""

import json
import socket
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from audit_collectors import Exporter

from local_federation import ROOT, Federation, Server, wait_for
from local_federation.federation import OPERATOR

Start = Callable[[str, int, str], None]

UNPACKED = ROOT / ".build/collectors/usr"


@pytest.fixture
def exporter(shared_federation: Federation, tmp_path: Path) -> Exporter:
    exporter = Exporter(shared_federation, tmp_path)
    exporter.save_heads()
    return exporter


@pytest.fixture
def start(exporter: Exporter) -> Iterator[Start]:
    """Starts rsyslogd or haproxy with a configuration, and waits until its port is open."""
    servers: list[Server] = []

    def run(program: str, port: int, configuration: str) -> None:
        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        path = UNPACKED / "sbin" / program
        if not path.exists():
            pytest.skip(f"SKIPPED: there is no {program}; make deps-interop")
        file = exporter.folder / f"{program}.conf"
        file.write_text(configuration)
        (modules,) = UNPACKED.glob("lib/*-linux-*/rsyslog")
        options = ["-db"] if program == "haproxy" else ["-n", "-i", str(exporter.folder / "pid"), "-M", str(modules)]
        environment = exporter.federation.programs.environment()
        server = Server([str(path), *options, "-f", str(file)], log=file.with_suffix(".log"), environment=environment)
        servers.append(server)
        server.start(is_ready=listens)

    yield run
    for server in servers:
        server.kill()


def rsyslog(port: int, stored: Path) -> str:
    return f"""
        module(load="imtcp")
        input(type="imtcp" address="127.0.0.1" port="{port}")
        template(name="message" type="string" string="%msg%\\n")
        if $app-name == "claviger" then action(type="omfile" file="{stored}" template="message")
        """


def haproxy(port: int, collector: int, option: str = "") -> str:
    timeouts = [f"timeout {side} 120s" for side in ("connect", "client", "server")]
    lines = ["listen syslog", *timeouts, option, f"bind 127.0.0.1:{port}", f"server a 127.0.0.1:{collector}"]
    return "\n ".join(lines) + "\n"


def test_rsyslog_behind_haproxy_stores_a_record_above_its_size_limit(exporter: Exporter, start: Start) -> None:
    federation = exporter.federation
    # A record names every statement that allowed its call.
    statement = {"effect": "allow", "principals": [OPERATOR], "actions": ["manage"], "keys": {"tenant": "large"}}
    policy = exporter.folder / "policy.yaml"
    policy.write_text(json.dumps({"statements": [{"id": f"s{n:062}", **statement} for n in range(64)]}))
    federation.claviger("policy", "put", "eu", "p" * 63, str(policy))
    federation.claviger("key", "create", "eu/large/key")
    search = ["audit", "search", *exporter.scope, "--tenant", "large", "--format", "json"]
    record = wait_for("the node has the record", lambda: federation.claviger(*search).stdout.splitlines())[0]
    assert len(record) > 8192
    exporter.save_heads()
    proxy = federation.ports.reserve()
    collector = federation.ports.reserve()
    stored = exporter.folder / "messages"
    stored.touch()
    start("rsyslogd", collector, rsyslog(collector, stored))
    start("haproxy", proxy, haproxy(proxy, collector))

    assert exporter.run("--syslog", f"127.0.0.1:{proxy}", "--syslog-plain").code == 0

    wait_for("the stored lines verify", lambda: exporter.verify(stored.read_bytes().splitlines()).code == 0)


def test_rsyslog_that_refuses_the_sender_gets_no_credit(exporter: Exporter, start: Start) -> None:
    port = exporter.federation.ports.reserve()
    # Without the prefix length, rsyslogd 8.2302 aborts in its parser if the folder's path has certain lengths.
    start("rsyslogd", port, "$AllowedSender TCP, 127.0.0.9/32\n" + rsyslog(port, exporter.folder / "messages"))

    for _ in range(20):
        result = exporter.run("--syslog", f"127.0.0.1:{port}", "--syslog-plain")
        exporter.assert_nothing_counted(result, says="the collector at")


@pytest.mark.parametrize("option", ["", "option abortonclose", "retries 6"])
def test_haproxy_without_a_collector_gets_no_credit(exporter: Exporter, start: Start, option: str) -> None:
    port = exporter.federation.ports.reserve()
    start("haproxy", port, haproxy(port, exporter.federation.ports.reserve(), option))

    result = exporter.run("--syslog", f"127.0.0.1:{port}", "--syslog-plain")

    exporter.assert_nothing_counted(result, says="the collector at")
