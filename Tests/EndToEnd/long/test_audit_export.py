"""`claviger audit export` counts a record as delivered only as far as it has checked that."""

import json
import shlex
import shutil
import socket
import ssl
import time
from pathlib import Path

import pytest
from audit_collectors import RECEIPT, Answer, Exporter, HTTPCollector, Request, SyslogCollector, serving

from local_federation import Federation, Result, wait_for

TOKEN = "s3cr3t-Zq81-token"


@pytest.fixture(scope="module")
def recorded(shared_federation: Federation) -> Federation:
    """The shared federation, once its logs have several records of the placement."""
    for _ in range(3):
        shared_federation.claviger("audit", "heads", "eu", "--fresh")
    return shared_federation


@pytest.fixture
def exporter(recorded: Federation, tmp_path: Path) -> Exporter:
    return Exporter(recorded, tmp_path)


@pytest.fixture
def tls(exporter: Exporter) -> ssl.SSLContext:
    """A collector's TLS, which requires a client certificate. The folder `identity` has that of both sides."""
    if not shutil.which("openssl"):
        pytest.skip("SKIPPED: there is no openssl; install it")
    folder = exporter.folder / "identity"
    folder.mkdir()
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=collector"
    files = ["-keyout", str(folder / "key.pem"), "-out", str(folder / "cert.pem")]
    exporter.federation.run(*request.split(), "-addext", "subjectAltName=IP:127.0.0.1", *files)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "cert.pem", folder / "key.pem")
    context.load_verify_locations(folder / "cert.pem")
    context.verify_mode = ssl.CERT_REQUIRED
    return context


def post(exporter: Exporter, collector: HTTPCollector, *options: str, path: str = "/") -> Result:
    with serving(collector) as address:
        return exporter.run("--https", f"http://{address}{path}", "--https-plain", *options)


def drain(connection: socket.socket, seconds: float) -> None:
    """Reads until the other side ends the connection or is silent for so long."""
    connection.settimeout(seconds)
    while connection.recv(1 << 20):
        pass


# Syslog


def test_a_syslog_collector_that_closes_by_itself_gets_no_credit(exporter: Exporter) -> None:
    def refuse(connection: socket.socket) -> None:
        connection.recv(1)
        connection.shutdown(socket.SHUT_WR)
        drain(connection, 60)

    with serving(refuse) as address:
        result = exporter.run("--syslog", address, "--syslog-plain", "--syslog-hold", "60")

    exporter.assert_nothing_counted(result, says="closed the connection unexpectedly")


def test_a_proxy_that_gives_up_after_the_hold_gets_no_credit(exporter: Exporter) -> None:
    def give_up(connection: socket.socket) -> None:
        # The first connection gets its second after the exporter has ended it, and the exporter's probe at once.
        connections.append(connection)
        if len(connections) == 1:
            drain(connection, 60)
        time.sleep(1)

    connections: list[socket.socket] = []
    with serving(give_up) as address:
        result = exporter.run("--syslog", address, "--syslog-plain", "--syslog-hold", "0.1")

    exporter.assert_nothing_counted(result, says="closed the connection unexpectedly")


def test_a_slow_syslog_collector_counts(exporter: Exporter) -> None:
    def close_late(connection: socket.socket) -> None:
        drain(connection, 60)
        time.sleep(0.5)

    with serving(close_late) as address:
        assert exporter.run("--syslog", address, "--syslog-plain", "--syslog-hold", "0.1").code == 0


def test_large_records_reach_syslog_in_parts_that_verify(exporter: Exporter, tls: ssl.SSLContext) -> None:
    # The record of this refusal has the jurisdiction's name.
    assert exporter.run("--jurisdiction", "X" * 700).code == 1
    exporter.save_heads()
    collector = SyslogCollector()
    identity = exporter.folder / "identity"
    options = [f"--syslog-ca={identity}/cert.pem", f"--syslog-identity={identity}", "--syslog-hold=0.1"]

    with serving(collector, tls) as address:
        result = exporter.run("--syslog", address, *options, "--syslog-max-bytes=1024")

    assert result.code == 0
    assert "syslog has no acknowledgements" in result.stderr
    assert "sent in parts" in result.stderr
    assert exporter.metric("up") == 1
    assert max(map(len, collector.messages)) <= 1024
    lines = collector.lines()
    assert "intact" in exporter.verify(lines).text
    lines.remove(next(line for line in lines if b'"part":2,"parts":2' in line))
    assert "lacks parts of record eu-west:" in exporter.verify(lines).stderr


def test_a_follower_sends_again_what_syslog_refused(exporter: Exporter) -> None:
    exporter.scope = ["eu"]
    exporter.save_heads()
    collector = SyslogCollector()
    refused: list[bytes] = []

    def refuse_once(connection: socket.socket) -> None:
        if refused:
            collector(connection)
        else:
            refused.append(connection.recv(1))

    with serving(refuse_once) as address, exporter.following("--syslog", address, "--syslog-plain", "--syslog-hold=.2"):
        nodes = ["eu-west", "eu-central", "eu-north"]
        wait_for("all is delivered", lambda: all(exporter.metric("caught_up_timestamp_seconds", n) for n in nodes))

    assert exporter.verify(list(dict.fromkeys(collector.lines()))).code == 0


# Standard output


def test_records_that_a_pipe_s_reader_left_unread_do_not_count(exporter: Exporter) -> None:
    reader = "dd bs=1 count=1 status=none"
    result = exporter.federation.run("sh", "-c", f"{shlex.join(exporter.command())} | {reader}")

    assert result.stdout == b"{"
    assert exporter.position() == 0
    assert exporter.metric("up") == 0
    assert exporter.run().code == 0
    assert exporter.position() > 0


# HTTPS


def test_records_posted_with_a_client_certificate_and_a_token_verify(exporter: Exporter, tls: ssl.SSLContext) -> None:
    exporter.save_heads()
    token = exporter.folder / "token"
    token.write_bytes(b"\xef\xbb\xbffirst \r\n")
    (exporter.folder / "headers").write_bytes(b"X-Scope: audit\r\n\r\nContent-Type: application/json\r\n")

    def rotate(_: Request) -> Answer:
        token.write_text("second")
        return RECEIPT

    collector = HTTPCollector(rotate)
    identity = exporter.folder / "identity"
    with serving(collector, tls) as address:
        url = ["--https", f"https://{address}/in?a=b", "--https-max-bytes=2048"]
        exporter.assert_nothing_counted(exporter.run(*url), says="TLS failed with this --https-ca")
        files = [f"--https-token-file={token}", f"--https-header-file={exporter.folder}/headers"]
        result = exporter.run(*url, f"--https-ca={identity}/cert.pem", f"--https-identity={identity}", *files)

    assert result.code == 0, result
    first, second = collector.requests[:2]
    assert first.path == "/in?a=b"
    assert first.headers["x-scope"] == "audit"
    assert first.headers.get_all("content-type") == ["application/json"]
    assert [first.headers["authorization"], second.headers["authorization"]] == ["Bearer first", "Bearer second"]
    assert all(len(request.body) <= 2048 or request.body.count(b"\n") == 1 for request in collector.requests)
    assert "intact" in exporter.verify(collector.lines).text


@pytest.mark.parametrize(
    ("answer", "says"),
    [
        ((200, {"content-type": "text/html; charset=utf-8"}, b"Sign in"), "a web page"),
        ((200, {}, b"\n<!doctype html><form>"), "a web page"),
        ((200, {}, b"Please log in \x1b[2J"), "not an acknowledgement: Please log in \\u001b[2J"),
        ((200, {}, b'{"took":3,"errors":true}'), "reported an error"),
        ((200, {}, b"x" * 70_000), "more than 65536 bytes"),
        ((302, {"location": "/login"}, b""), "does not follow redirects"),
        ((401, {}, TOKEN.encode()), "401. Check --https-token-file"),
        ((400, {}, f"bad header: {TOKEN[:12]}".encode()), "400"),
        ((413, {}, b""), "413 for the single record eu-west:"),
    ],
    ids=["html", "form", "text", "errors", "huge", "redirect", "401", "echo", "413"],
)
def test_an_answer_that_is_no_receipt_does_not_count(exporter: Exporter, answer: Answer, says: str) -> None:
    (exporter.folder / "token").write_text(TOKEN)
    collector = HTTPCollector(lambda _: answer)

    result = post(exporter, collector, f"--https-token-file={exporter.folder}/token", path=f"/?key={TOKEN}")

    exporter.assert_nothing_counted(result, says)
    assert TOKEN[:6] not in result.stderr
    assert {request.path for request in collector.requests} == {f"/?key={TOKEN}"}


def test_a_token_stays_in_force_while_its_file_is_empty(exporter: Exporter) -> None:
    token = exporter.folder / "token"
    token.write_text(TOKEN)

    def empty(_: Request) -> Answer:
        token.write_text("")
        return RECEIPT

    collector = HTTPCollector(empty)
    result = post(exporter, collector, f"--https-token-file={token}", "--https-max-bytes=2048")

    assert result.code == 0 and result.stderr.count("the former one stays in force") == 1, result
    assert len(collector.requests) > 1
    assert {request.headers["authorization"] for request in collector.requests} == {f"Bearer {TOKEN}"}


@pytest.mark.parametrize("option", ["--https-token-file", "--https-header-file"])
def test_a_token_in_place_of_its_file_is_not_repeated(exporter: Exporter, option: str) -> None:
    result = post(exporter, HTTPCollector(lambda _: (200, {}, b"")), f"{option}={TOKEN}")

    assert result.code == 1 and f"{option}: its file cannot be opened" in result.stderr
    assert TOKEN[:6] not in result.stderr


def test_batches_are_split_and_retried_and_none_with_a_receipt_comes_again(exporter: Exporter) -> None:
    exporter.save_heads()
    script = iter([429, 503, 200, 400])

    def answer(request: Request) -> Answer:
        return (413 if request.body.count(b"\n") > 2 else next(script, 200)), {}, b""

    collector = HTTPCollector(answer)

    assert post(exporter, collector).code == 1
    assert exporter.position() == json.loads(collector.lines[-1])["sequence"]
    assert exporter.metric("caught_up_timestamp_seconds") == 0
    assert post(exporter, collector).code == 0
    assert "intact" in exporter.verify(collector.lines).text


def test_splunk_s_batch_counts_when_it_is_indexed(exporter: Exporter) -> None:
    (exporter.folder / "token").write_text(TOKEN)
    options = [f"--https-token-file={exporter.folder}/token", "--format=ocsf"]
    polls = iter([(200, b'{"acks":{"7":false}}'), (400, b'{"text":"ACK is disabled","code":14}')])

    def answer(request: Request) -> Answer:
        if request.path == "/services/collector/ack":
            status, body = next(polls, (200, b'{"acks":{"7":true}}'))
            return status, {}, body
        return 200, {}, b'{"text":"Success","code":0,"ackId":7}'

    collector = HTTPCollector(answer)
    path = "/services/collector/event"

    exporter.assert_nothing_counted(post(exporter, HTTPCollector(), *options, path=path), says="lacks the code 0")
    exporter.assert_nothing_counted(post(exporter, collector, *options, path=path), says="ACK is disabled")
    assert post(exporter, collector, *options, path=path).code == 0
    batch, poll = collector.requests[:2]
    assert batch.headers["authorization"] == f"Splunk {TOKEN}"
    assert json.loads(batch.body.splitlines()[0])["event"]["class_uid"] == 6003
    assert json.loads(poll.body) == {"acks": [7]}
    assert poll.headers["x-splunk-request-channel"] == batch.headers["x-splunk-request-channel"] is not None


@pytest.mark.parametrize(
    ("url", "says"), [("http://127.0.0.1:1/", "--https-plain"), (f"https://a:{TOKEN}@127.0.0.1:1/", "no user")]
)
def test_a_url_that_would_expose_credentials_is_refused(exporter: Exporter, url: str, says: str) -> None:
    result = exporter.run("--https", url)

    assert result.code == 2
    assert says in result.stderr
    assert TOKEN not in result.stderr


# Metrics and formats


def test_an_exporter_that_reaches_no_node_shows_in_its_metrics(exporter: Exporter) -> None:
    nowhere = f"--dir={exporter.folder}/none"

    assert exporter.run(nowhere).code == 1
    assert exporter.metric("up") == 0
    assert exporter.metric("caught_up_timestamp_seconds") == 0
    assert exporter.metric("lag_records") is None

    assert exporter.run().code == 0
    success = exporter.metric("caught_up_timestamp_seconds")
    assert success
    assert exporter.metric("up") == 1

    assert exporter.run(nowhere).code == 1
    assert exporter.metric("up") == 0
    assert exporter.metric("caught_up_timestamp_seconds") == success


def test_deletions_are_ocsf_s_delete(shared_federation: Federation, tenant: str) -> None:
    name = tenant.partition("/")[2]
    shared_federation.claviger("limit", "set", "eu", "tenant", name, "--rate", "100")
    shared_federation.claviger("limit", "remove", "eu", "tenant", name)
    shared_federation.claviger("policy", "delete", "eu", f"{name}-admin")

    def activities() -> set[tuple[str, str]]:
        lines = shared_federation.claviger("audit", "search", "eu", "--format", "ocsf").stdout.splitlines()
        events = [event for event in map(json.loads, lines) if name in event.get("message", "")]
        return {(event["api"]["operation"], event["activity_name"]) for event in events}

    expected = {(action, activity) for action in ("putPolicy", "setLimit") for activity in ("Update", "Delete")}
    # The record that holds the policy's text names the tenant too, and OCSF has no activity for it.
    expected.add(("audit.detail", "audit.detail"))
    wait_for("the holders have written the records", lambda: activities() == expected)
