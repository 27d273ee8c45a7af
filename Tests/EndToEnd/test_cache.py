"""Cache policies, and the messages of `claviger cache serve`."""

import json
import os
import signal
import stat
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from datetime import datetime, timedelta

import pytest
from cache_site import OPERATING, Sidecar, wrapped_data_key
from grpc_calls import Connection, search
from page_blocks import snippets
from plugin_probes import get

from local_federation import wait_for

BERLIN = [{"name": "shop", "value": "berlin"}]


@pytest.fixture
def key(shared_federation, tenant) -> str:
    """A key without a cache policy. The operator may set one."""
    shared_federation.allow(placement="eu", tenant=tenant.partition("/")[2], actions=OPERATING)
    shared_federation.claviger("key", "create", f"{tenant}/orders")
    return f"{tenant}/orders"


@pytest.fixture
def allow_caching(shared_federation) -> Callable[..., None]:
    """Sets a policy, and waits until every holder has it."""

    def run(name: str, *options: str) -> None:
        wanted = shared_federation.json("key", "cache", name, *options)
        for endpoint in shared_federation.endpoints().values():
            asked = ("key", "cache", name, "--only", "--endpoint", endpoint)
            wait_for("a holder has the policy", lambda asked=asked: shared_federation.json(*asked) == wanted)

    return run


@pytest.fixture
def start_sidecar(shared_federation, tenant) -> Iterator[Callable[..., Sidecar]]:
    with ExitStack() as cleanup:

        def start(*options: str, actions: tuple[str, ...] = ()) -> Sidecar:
            sidecar = Sidecar(shared_federation, tenant, *options, actions=actions)
            cleanup.callback(sidecar.server.kill)
            sidecar.start()
            return sidecar

        yield start


def test_a_key_inherits_the_default_of_its_tenant_until_it_has_its_own_policy(shared_federation, tenant, key):
    def cache(*arguments: str) -> tuple[object, ...]:
        row = shared_federation.json("key", "cache", *arguments)
        return row["maxAge"], row["maxMessages"], row["inherited"], row["longestAge"]

    assert cache(key) == (None, None, True, None)
    assert cache(tenant, "--max-age", "1h") == ("1h", None, False, "1h")
    assert cache(key) == ("1h", None, True, "1h")
    assert cache(key, "--max-age", "90s", "--max-messages", "7") == ("90s", 7, False, "1h")
    assert cache(key, "--off") == (None, None, False, "1h")
    assert "an earlier policy allowed up to 1h" in shared_federation.claviger("key", "cache", key).text
    assert cache(key, "--inherit") == ("1h", None, True, "1h")


def test_wrong_policies_are_refused_with_their_cause(shared_federation, tenant, key):
    shared_federation.claviger("key", "create", f"{tenant}/signing", "--algorithm", "ed25519")
    cases = [
        (f"{key} --max-age 25h", 2, "from 1s to 24h"),
        (f"{key} --max-age 500ms", 2, "from 1s to 24h"),
        (f"{key} --max-messages 5", 2, "requires --max-age"),
        (f"{key} --max-age 5m --max-messages 0", 2, "at least 1"),
        (f"{key} --max-age 5m --off", 2, "cannot be combined"),
        (f"{tenant} --inherit", 1, "no default to inherit"),
        (f"{tenant}/signing --max-age 5m", 1, "requires an aes-256 key"),
        (f"{tenant}/missing --max-age 5m", 1, "keyNotFound"),
        ("eu/foreign --max-age 5m", 1, "setCachePolicy"),
    ]
    for line, code, words in cases:
        result = shared_federation.claviger("key", "cache", *line.split(), check=False)
        assert (result.code, words in result.stderr) == (code, True), f"{line}: {result.stderr}"
    assert shared_federation.json("key", "cache", key)["longestAge"] is None


def test_a_node_gives_bounds_only_to_a_caller_who_asks_for_them(shared_federation, key, allow_caching):
    allow_caching(key, "--max-age", "5m", "--max-messages", "9")
    identity = shared_federation.directory / "identities/admin"
    with closing(Connection(shared_federation, "eu-north", identity)) as node:
        made = node.call("GenerateDataKey", "a", {"key": {"name": key}, "for_cache": True}).reply
        opened = node.call("Decrypt", "b", {"ciphertext": made.ciphertext, "for_cache": True}).reply
        others = [
            node.call("GenerateDataKey", "c", {"key": {"name": key}}),
            node.call("GenerateDataKey", "d", {"key": {"name": key}, "for_cache": True, "without_plaintext": True}),
            node.call("Decrypt", "e", {"ciphertext": made.ciphertext}),
        ]
    assert [(reply.cache.max_age_ms, reply.cache.max_messages) for reply in (made, opened)] == [(300_000, 9)] * 2
    assert [answer.reply.HasField("cache") for answer in others] == [False] * 3


def test_many_messages_take_two_calls_whose_records_say_so(shared_federation, key, allow_caching, start_sidecar):
    allow_caching(key, "--max-age", "5m")
    sidecar = start_sidecar()
    records = [f"order-{number}".encode() for number in range(20)]

    messages = [sidecar.seal(key, record, context=BERLIN, associated_data=record) for record in records]

    opened = [sidecar.open(m, context=BERLIN, associated_data=r) for m, r in zip(messages, records, strict=True)]
    assert opened == records
    assert len({wrapped_data_key(message) for message in messages}) == 1
    found = search(shared_federation, "eu", "--principal", sidecar.principal)
    # A slow node makes the client ask a second one.
    assert {(r["action"], r["effect"]) for r in found if r["outcome"] == "ok"} == {
        ("generateDataKey", "cached for 300 s"),
        ("decrypt", "cached for 300 s"),
    }
    metrics = get(sidecar.metrics_port, "/metrics")[1]
    assert 'claviger_cache_node_calls_total{result="cached"} 2' in metrics
    assert "claviger_cache_hits_total 38" in metrics
    assert get(sidecar.metrics_port, "/readyz")[0] == 200
    assert sidecar.open(messages[0], context=BERLIN, associated_data=records[1]) == "ciphertextRejected"
    assert sidecar.open(messages[0], associated_data=records[0]) == "ciphertextRejected"
    assert sidecar.open(messages[0], context=BERLIN, associated_data=records[0], key=key + "2") != records[0]


def test_a_data_key_serves_one_message_without_a_policy_and_its_bound_with_one(key, allow_caching, start_sidecar):
    sidecar = start_sidecar()
    assert len({wrapped_data_key(sidecar.seal(key)) for _ in range(3)}) == 3

    allow_caching(key, "--max-age", "5m", "--max-messages", "3")
    used = [wrapped_data_key(sidecar.seal(key)) for _ in range(12)]

    assert max(used.count(data_key) for data_key in used) in (2, 3)


def test_a_cache_that_may_only_seal_opens_nothing(key, allow_caching, start_sidecar):
    allow_caching(key, "--max-age", "5m")
    sidecar = start_sidecar(actions=("generateDataKey",))
    assert sidecar.open(sidecar.seal(key)) == "permissionDenied"


def test_a_cache_stops_after_a_destruction_and_the_receipt_says_when(
    shared_federation, key, allow_caching, start_sidecar
):
    allow_caching(key, "--max-age", "2s")
    sidecar = start_sidecar()
    message = sidecar.seal(key)
    assert sidecar.open(message) == b"order"
    shared_federation.claviger("key", "cache", key, "--max-age", "1s")

    shared_federation.claviger("key", "schedule-destroy", key, "--even-if-used")

    wait_for("opening stops", lambda: sidecar.open(message) == "invalidKeyState")
    wait_for("sealing stops", lambda: sidecar.call("Seal", {"key": key}).outcome == "invalidKeyState")
    receipt = shared_federation.json("key", "receipt", key)
    since, until = (datetime.fromisoformat(receipt[name]) for name in ("unusableSince", "cachesMayServeUntil"))
    assert until - since == timedelta(seconds=60 + 2)
    assert "callers' caches may serve until" in shared_federation.claviger("key", "receipt", key).text
    signed = shared_federation.claviger("key", "receipt", key, "--format", "json").text
    assert "cachesMayServeUntil" in signed and "callers' caches may serve until" in signed


def test_the_receipt_of_a_key_that_was_never_cached_has_no_such_line(shared_federation, key):
    shared_federation.claviger("key", "schedule-destroy", key, "--even-if-used")
    assert "caches" not in shared_federation.claviger("key", "receipt", key).text


@pytest.mark.parametrize("size", [0, 5, 1 << 20])
def test_the_manuals_python_program_and_the_command_line_open_a_message(shared_federation, key, start_sidecar, size):
    program = snippets("streams-in-other-languages.md", "With HKDF and AES-GCM")[0]
    plaintext = os.urandom(size)
    message = start_sidecar().seal(key, plaintext, context=BERLIN, associated_data=b"order-7")

    def opened(command: list[str], stdin: bytes = message) -> bytes | None:
        result = shared_federation.run(*command, stdin=stdin, check=False)
        return result.stdout if result.code == 0 else None

    python = [sys.executable, "-c", program]
    assert opened([*python, "order-7", "shop=berlin"]) == plaintext
    assert opened([*python, "order-8", "shop=berlin"]) is None
    assert opened([*python, "order-7", "shop=berlin"], message[:-1]) is None
    decrypt = ["claviger", "decrypt", "--context", "shop=berlin"]
    assert opened([*decrypt, "--associated-data", "order-7"]) == plaintext
    assert "--associated-data" in shared_federation.run(*decrypt, stdin=message, check=False).stderr


def test_the_sidecar_opens_streams(shared_federation, key, start_sidecar):
    sidecar = start_sidecar()
    encrypt = ("encrypt", key, "--stream", "--associated-data", "order-7")
    stream = shared_federation.claviger(*encrypt, stdin=b"order").stdout
    assert sidecar.open(stream, associated_data=b"order-7") == b"order"


def test_the_sidecar_refuses_wrong_requests_and_goes_on(key, start_sidecar):
    sidecar = start_sidecar()
    wrong: list[tuple[str, dict[str, object] | bytes, str]] = [
        ("Seal", {"plaintext": b"x"}, "invalidRequest"),
        ("Seal", {"key": "orders"}, "invalidRequest"),
        ("Seal", {"key": key + "2"}, "keyNotFound"),
        ("Seal", {"key": "eu/foreign/orders"}, "permissionDenied"),
        ("Seal", {"key": key, "plaintext": bytes((1 << 20) + 1)}, "invalidRequest"),
        ("Seal", {"key": key, "associated_data": bytes((64 << 10) + 1)}, "invalidRequest"),
        ("Seal", {"key": key, "context": BERLIN * 2}, "invalidRequest"),
        ("Seal", {"key": key, "context": [{"name": "shop", "value": "b" * 20_000}]}, "invalidRequest"),
        ("Seal", b"\xff", "invalidRequest"),
        ("Seal", bytes([10, len(key)]) + key.encode() + b"\x4a\x01x", "invalidRequest"),
        ("Open", {}, "ciphertextRejected"),
        ("Open", {"message": b"CLVG not a message"}, "ciphertextRejected"),
    ]
    assert [sidecar.call(name, request).outcome for name, request, _ in wrong] == [code for _, _, code in wrong]
    assert sidecar.open(sidecar.seal(key, b"a secret order")) == b"a secret order"
    assert "a secret order" not in sidecar.server.log.read_text()


def test_the_socket_is_guarded_kept_and_removed(shared_federation, key, start_sidecar):
    sidecar = start_sidecar("--allow-user", str(os.getuid() + 1))
    assert stat.S_IMODE(sidecar.socket.stat().st_mode) == 0o660
    refused = sidecar.call("Seal", {"key": key})
    assert (refused.outcome, "--allow-user" in refused.message) == ("permissionDenied", True)
    assert "in use by a running process" in shared_federation.run(*sidecar.command, check=False).stderr

    sidecar.socket.unlink()
    wait_for("the socket is back", sidecar.is_listening)
    sidecar.server.kill()
    sidecar.start()
    sidecar.server.send_signal(signal.SIGTERM)

    wait_for("the socket is removed", lambda: not sidecar.socket.exists())


def test_the_trace_of_a_message_reaches_the_record_of_its_data_key(shared_federation, key, start_sidecar):
    trace = os.urandom(16).hex()
    answer = start_sidecar().call("Seal", {"key": key}, trace=f"00-{trace}-00f067aa0ba902b7-01")
    assert answer.outcome == "ok"
    records = search(shared_federation, "eu", "--trace-id", trace)
    assert {record["action"] for record in records} == {"generateDataKey"}, json.dumps(records)
