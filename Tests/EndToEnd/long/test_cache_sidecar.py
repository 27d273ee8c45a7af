"""The sidecar while misses pile up, and when what it seals under has gone."""

import secrets
from collections.abc import Iterator
from contextlib import ExitStack

import pytest
from cache_site import OPERATING, Sidecar, cache_method, wrapped_data_key
from grpc_calls import grpc
from restore_site import NODES

from local_federation import ROOT, Federation, wait_for


@pytest.fixture
def federation(module_federation) -> Iterator[Federation]:
    """The tests share it, and each finds all nodes running."""
    yield module_federation
    module_federation.start(*NODES)


@pytest.fixture
def tenant(federation) -> str:
    name = f"tenant-{secrets.token_hex(4)}"
    federation.allow(placement="eu", tenant=name, actions=OPERATING)
    return f"eu/{name}"


@pytest.fixture
def key(federation, tenant) -> str:
    federation.claviger("key", "create", f"{tenant}/orders")
    return f"{tenant}/orders"


@pytest.fixture
def sidecar(federation, tenant, key) -> Iterator[Sidecar]:
    """It has a sealing entry for the key, and its calls of nodes outlast a test."""
    federation.claviger("key", "cache", tenant, "--max-age", "1h")
    started = Sidecar(federation, tenant, "--timeout", "600")
    try:
        started.start()
        wait_until_cached(started, key)
        yield started
    finally:
        started.server.kill()


def wait_until_cached(sidecar: Sidecar, key: str) -> None:
    wait_for("it seals", lambda: sidecar.call("Seal", {"key": key}).outcome == "ok")
    wait_for("it caches", lambda: len({wrapped_data_key(sidecar.seal(key)) for _ in range(2)}) == 1)


@pytest.mark.parametrize(("connections", "calls", "size", "waiting"), [(1, 1500, 100, 1024), (6, 600, 1 << 20, 31)])
def test_misses_in_an_outage_leave_hits_their_turn_and_fit_the_manifest(
    federation, key, sidecar, connections, calls, size, waiting
):
    method = cache_method("Seal")
    miss = method.request(key=key, plaintext=bytes(size), context=[{"name": "a", "value": "b"}]).SerializeToString()
    hit = method.request(key=key, plaintext=bytes(size)).SerializeToString()
    with ExitStack() as cleanup:
        own_connection = [("grpc.use_local_subchannel_pool", 1)]
        channels = [grpc.insecure_channel(f"unix://{sidecar.socket}", own_connection) for _ in range(connections)]
        senders = [cleanup.enter_context(channel).unary_unary(method.path) for channel in channels]
        federation.kill(*NODES)

        misses = [senders[number % connections].future(miss, timeout=600) for number in range(calls)]

        wait_for("the surplus is refused", lambda: sum(call.done() for call in misses) >= calls - waiting)
        assert "overloaded" in {dict(call.trailing_metadata()).get("claviger-code") for call in misses if call.done()}
        assert all(len(send(hit, timeout=60)) > size for send in senders)
        held = [call for call in misses if not call.done()]
        assert len(held) == waiting
        federation.start(*NODES)
        assert {call.code() for call in held} == {grpc.StatusCode.OK}
    assert "limits: {memory: 512Mi}" in (ROOT / "topology/kubernetes/cache-sidecar.yaml").read_text()
    assert sidecar.server.peak_memory() < 512 << 20


def test_a_refusal_at_opening_ends_the_sealing_under_that_version(federation, tenant, key, sidecar):
    message = sidecar.seal(key)
    federation.claviger("key", "disable", key)

    # With another key's name, a holder that is behind fills no entry for opening.
    wait_for("opening is refused", lambda: sidecar.open(message, key=f"{tenant}/other") == "invalidKeyState")

    after = sidecar.call("Seal", {"key": key})
    assert after.outcome == "invalidKeyState" or wrapped_data_key(after.reply.message) != wrapped_data_key(message)


def test_a_changed_alias_is_announced_and_its_messages_open_without_it(federation, tenant, key, sidecar):
    alias = f"{tenant}/current"
    federation.claviger("key", "create", f"{tenant}/next")
    federation.claviger("alias", "set", alias, key)
    wait_until_cached(sidecar, alias)

    changed = federation.claviger("alias", "set", alias, f"{tenant}/next")

    assert f"caches may seal under {key} until" in changed.stderr
    message = sidecar.seal(alias)
    assert sidecar.open(message) == b"order"
    assert sidecar.open(message, key="orders") == "invalidRequest"
    refused = sidecar.call("Open", {"message": message, "key": f"{tenant}/next"})
    assert "still names the message's key" in refused.message


def test_a_region_that_the_topology_lacks_gets_a_warning(federation, tenant):
    sidecar = Sidecar(federation, tenant, "--region", "eu-wets")
    try:
        sidecar.start()
        wait_for("it warns", lambda: "--region eu-wets has no effect" in sidecar.server.log.read_text(encoding="utf-8"))
    finally:
        sidecar.server.kill()
