"""The Vault API through `claviger proxy`, while nodes fail and after a restore."""

import base64
import os
import signal
import socket
import ssl
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from restore_site import RestoreSite

from local_federation import Server, wait_for
from local_federation.federation import TRUST_DOMAIN
from local_federation.waiting import PATIENCE_SECONDS

LARGE = "canary-" + "x" * 900_000
INDEX = "X-Vault-Index"


def write(caller, value, path="db"):
    return caller.post(f"secret/data/{path}", {"data": {"value": value}}).data["version"]


def read(caller, path="db"):
    found = caller.get(f"secret/data/{path}").data
    return found["metadata"]["version"], found["data"]["value"]


def index(position, group=7):
    return base64.b64encode(b"\x01" + group.to_bytes(8) + position.to_bytes(8)).decode()


def place(answer):
    """Returns the group and the position of an answer's index."""
    token = base64.b64decode(answer.headers[INDEX])
    return int.from_bytes(token[1:9]), int.from_bytes(token[9:])


@contextmanager
def scripted_node(site):
    """Yields a server that passes for a holder. It answers from its `script`, and keeps the headers in `received`."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def answer(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            status, answered = 200, None
            if not self.path.startswith("/healthz/"):
                server.received.append(self.headers)
                status, answered = server.script.pop(0)
            self.send_response(status)
            if answered:
                self.send_header(INDEX, answered)
            self.send_header("Content-Length", "2")
            self.end_headers()
            self.wfile.write(b"0\n")

        do_GET = do_POST = answer

        def log_message(self, *_):
            pass

    identity = site.federation.directory / "nodes/eu-west/identity"
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(identity / "cert.pem", identity / "key.pem")
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.script, server.received = [], []
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


@contextmanager
def proxy_of(site, node):
    """Yields the URL of a proxy that knows only the scripted node."""
    port = site.federation.ports.reserve()
    line = f"proxy eu --listen 127.0.0.1:{port} --ca {site.authority} --node 127.0.0.1:{node.server_port}"
    log = site.folder / f"proxy-{port}.log"
    server = Server(["claviger", *line.split()], log=log, environment=site.environment())
    try:
        server.start(is_ready=lambda: "listens on" in log.read_text())
        yield f"http://127.0.0.1:{port}"
    finally:
        server.kill()


def test_the_proxy_sends_the_latest_index_until_the_log_has_moved_back(vault):
    with scripted_node(vault.site) as node, proxy_of(vault.site, node) as url:

        def sent_before(status, answered, **options):
            node.script.append((status, answered))
            assert vault.at(url).get("secret/data/db", **options).status == status
            return node.received[-1].get_all(INDEX)

        assert sent_before(200, index(10)) is None
        assert sent_before(404, index(20)) == [index(10)]
        # A refusal does not show that the node has asked the quorum.
        assert sent_before(429, index(5)) == [index(20)]
        assert sent_before(200, "malformed") == [index(20)]
        assert sent_before(200, index(5), headers={INDEX: index(30, group=8)}) == [index(30, group=8), index(20)]
        assert sent_before(200, index(5)) == [index(20)]
        assert sent_before(200, index(1, group=8)) == [index(5)]
        assert sent_before(200, None) == [index(1, group=8)]


def test_the_proxy_repeats_a_write_under_one_key_and_only_after_a_fault(vault):
    with scripted_node(vault.site) as node, proxy_of(vault.site, node) as url:

        def keys_of_attempts(*statuses, method="POST", **options):
            node.received.clear()
            node.script = [(status, None) for status in statuses]
            assert vault.at(url).request(method, "secret/data/db", **options).status == statuses[-1]
            return [headers["Idempotency-Key"] for headers in node.received]

        first, second = keys_of_attempts(503, 200)
        third, fourth = keys_of_attempts(500, 400)
        assert first == second != third == fourth
        for status in [403, 404, 413, 429]:
            assert len(keys_of_attempts(status)) == 1
        assert keys_of_attempts(200, headers={"Idempotency-Key": "own"}) == ["own"]
        assert keys_of_attempts(200, method="GET") == [None]


def test_the_proxy_serves_lists_and_refuses_in_vaults_form(vault):
    with vault.site.proxy() as url:
        caller = vault.at(url)
        write(caller, "x", "shop/db")
        assert caller.hvac.secrets.kv.v2.list_secrets("shop")["data"]["keys"] == ["db"]
        removed = caller.delete("secret/data/shop/db")
        assert removed.status == 204 and "Content-Length" not in removed.headers
        caller.request("BREW", "secret/data/db").refused(405)
        caller.post("secret/data/db", b" " * ((2 << 20) + 1)).refused(413)
        caller.with_token(None).post("secret/data/db", b" " * ((64 << 10) + 1)).refused(413)


def test_nothing_of_another_placement_passes_the_proxy(vault_site):
    banker = vault_site.caller("bank/outages")
    banker.put_login("approle", {"type": "approle", "roles": [{"name": "web"}]})
    wrapped = banker.get("auth/token/lookup-self", headers={"X-Vault-Wrap-TTL": "10m"}).ok().body["wrap_info"]
    with vault_site.proxy() as url:
        astray = banker.at(url)
        astray.get("auth/token/lookup-self").refused(403, "serves placement eu only")
        astray.login("approle", {"role_id": "a", "secret_id": "b"}).refused(403, "serves placement eu only")
        unwrapping = astray.with_token(None).post("sys/wrapping/lookup", {"token": wrapped["token"]})
        unwrapping.refused(403, "serves placement eu only")
    assert banker.with_token(wrapped["token"]).post("sys/wrapping/unwrap").data["id"] == banker.token


def test_no_certificate_logs_in_through_the_proxy(vault):
    site = vault.site
    uri = f"spiffe://{TRUST_DOMAIN}/workload/gateway"
    site.claviger(f"ca issue --ca .local/ca --uri {uri} --ip 127.0.0.1 --out gateway")
    identity = site.folder / "gateway"
    vault.put_login("cert", {"type": "cert", "roles": [{"name": "gateway", "identities": [uri]}]})
    assert vault.login("cert", identity=identity).auth["client_token"]
    with site.proxy(f"--certificate {identity} --jurisdiction EU") as url:
        vault.at(url).login("cert").refused(400)
        with pytest.raises((ssl.SSLError, ConnectionError)):
            vault.at(url).login("cert", identity=identity)


def test_uploads_that_hang_shut_nobody_out(vault):
    context = ssl.create_default_context(cafile=vault.site.authority)

    def hang(stack, token):
        plain = socket.create_connection(("127.0.0.1", vault.site.ports["eu-west"]), timeout=PATIENCE_SECONDS)
        connection = stack.enter_context(context.wrap_socket(plain, server_hostname="127.0.0.1"))
        head = f"POST /v1/secret/data/a HTTP/1.1\r\nX-Vault-Token: {token}\r\nContent-Length: {2 << 20}\r\n\r\n"
        connection.sendall(head.encode() + b" " * 140_000)

    with ThreadPoolExecutor() as pool, ExitStack() as stack:
        for _ in range(40):
            hang(stack, "clv.eu." + "0" * 64)
        assert write(vault, LARGE) == 1
        for _ in range(40):
            hang(stack, vault.token)
        assert write(vault, "small") == 2
        waiting = pool.submit(write, vault, LARGE, "other")
        assert read(vault) == (2, "small")
    assert waiting.result() == 1


def test_no_call_through_the_proxy_fails_until_no_quorum_is_left(own_vault_site):
    site = own_vault_site
    direct = site.caller()
    with site.proxy() as url:
        caller = direct.at(url)
        assert write(caller, "canary-1") == 1
        pid = next(row["pid"] for row in site.json("local status") if row["node"] == "eu-west")
        os.kill(pid, signal.SIGSTOP)
        assert write(caller, "canary-2") == 2
        # The node now reads the attempt that was given up.
        os.kill(pid, signal.SIGCONT)
        wait_for("the node has caught up", lambda: direct.get("secret/data/db?version=2").status == 200)
        assert write(caller, LARGE) == 3
        site.federation.kill("eu-west")
        assert read(caller) == (3, LARGE)
        assert write(caller, "canary-4") == 4
        survivor = direct.at("eu-north")
        wait_for("the last holder has caught up", lambda: read(survivor)[0] == 4)

        site.federation.kill("eu-central")
        assert read(caller) == (4, "canary-4")
        group, position = place(survivor.get("secret/data/db"))
        ahead = index(position + 1000, group)
        caller.get("secret/data/db", headers={INDEX: ahead}).refused(503, INDEX)
        site.federation.kill("eu-north")
        caller.get("secret/data/db").refused(503, "No node serves placement eu")
    (log,) = [file.read_text() for file in site.folder.glob("proxy-*.log")]
    assert "does not serve" in log and "canary" not in log and direct.token[-64:] not in log


def test_a_restore_that_moves_the_log_back_locks_nobody_out(own_vault_site):
    site = own_vault_site
    backups = RestoreSite(site.federation)
    direct = site.caller()
    with site.proxy() as url:
        caller = direct.at(url)
        write(caller, "kept")
        backups.back_up()
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda number: write(caller, "lost", f"later/{number}"), range(100)))
        before = place(caller.get("secret/data/db"))
        backups.lose_everything()
        backups.insist(f"{backups.release()} --yes")
        wait_for("the proxy serves again", lambda: caller.get("secret/data/db").status == 200)
        assert write(caller, "new") == 2
        assert place(caller.get("secret/data/db")) < before
        wait_for(
            "the last holder has caught up", lambda: direct.at("eu-north").get("secret/data/db?version=2").status == 200
        )

        # Without a quorum, the index from before the restore would get a 503.
        site.federation.kill("eu-west", "eu-central")
        assert read(caller) == (2, "new")
