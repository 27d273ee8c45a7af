"""The reason of an error reaches gRPC's own client, from a node and through the programs in front of it."""

import sys
from collections.abc import Iterator
from contextlib import closing

import pytest
from cache_site import Sidecar
from grpc_calls import Answer, Connection, grpc

from local_federation import ROOT, wait_for
from local_federation.waiting import PATIENCE_SECONDS


@pytest.fixture
def node(shared_federation) -> Iterator[Connection]:
    with closing(Connection(shared_federation, "eu-west", shared_federation.directory / "identities/admin")) as node:
        yield node


@pytest.fixture
def key(shared_federation, tenant) -> str:
    shared_federation.claviger("key", "create", f"{tenant}/orders")
    return f"{tenant}/orders"


def names(answer: Answer) -> tuple[str, str | None]:
    return answer.outcome, answer.reason


def test_a_node_names_the_reason_of_a_use_a_change_and_an_item(node, tenant, key):
    token = node.call("DisableKey", "a", {"name": key}).reply.consistency_token

    def encrypt(name: str) -> Answer:
        return node.call("Encrypt", "b", {"key": name, "plaintext": b"x", "consistency_token": token})

    assert names(encrypt(key)) == ("invalidKeyState", "keyDisabled")
    assert names(encrypt(f"{tenant}/absent")) == ("keyNotFound", "notFound.key")
    assert names(encrypt("eu/nobody/orders")) == ("permissionDenied", "accessDenied")
    assert names(node.call("CreateKey", "c", {"name": key})) == ("alreadyExists", "refused.keyExists")
    assert names(node.call("EncryptBatch", "d", {})) == ("invalidRequest", None)

    batch = {"items": [{"key": key}, {"key": f"{tenant}/absent"}], "consistency_token": token}
    statuses = [item.status for item in node.call("EncryptBatch", "e", batch).reply.items]
    assert [(status.reason, status.detailed_reason) for status in statuses] == [
        ("invalidKeyState", "keyDisabled"),
        ("keyNotFound", "notFound.key"),
    ]


def test_no_reason_tells_why_a_ciphertext_was_rejected(node, tenant, key):
    token = node.call("CreateKey", "a", {"name": f"{tenant}/other"}).reply.consistency_token
    sealed = node.call("Encrypt", "b", {"key": key, "plaintext": b"x", "consistency_token": token}).reply
    requests = [
        {"ciphertext": sealed.ciphertext, "context": [{"name": "other", "value": "context"}]},
        {"ciphertext": sealed.ciphertext.replace(sealed.key_id, bytes(range(len(sealed.key_id))))},
        {"ciphertext": sealed.ciphertext, "key": f"{tenant}/other"},
    ]

    answers = [node.call("Decrypt", "c", request) for request in requests]

    assert [names(answer) for answer in answers] == [("ciphertextRejected", None)] * 3


def test_the_sidecar_passes_the_reason_on(shared_federation, tenant):
    sidecar = Sidecar(shared_federation, tenant)

    def seal(name: str) -> tuple[str, str | None]:
        return names(sidecar.call("Seal", {"key": name, "plaintext": b"x"}))

    try:
        sidecar.start()
        wait_for("the sidecar's policy counts", lambda: seal(f"{tenant}/absent") == ("keyNotFound", "notFound.key"))
        assert seal("mars/acme/orders") == ("invalidRequest", "unknownPlacement")
    finally:
        sidecar.server.kill()


def test_the_plugin_passes_the_reason_on(shared_federation, key):
    plugin = shared_federation.start_plugin(key)
    sys.path.append(str(ROOT / "Sources/Agents/KubernetesKMS/Protos"))
    messages, services = grpc.protos_and_services("kmsv2.proto")
    with grpc.insecure_channel(f"unix://{plugin.socket}") as channel:
        stub = services.KeyManagementServiceStub(channel)
        wrapped = stub.Encrypt(messages.EncryptRequest(plaintext=b"seed"), timeout=PATIENCE_SECONDS)
        request = messages.DecryptRequest(ciphertext=wrapped.ciphertext, key_id=wrapped.key_id)
        shared_federation.claviger("key", "disable", key)

        def refusal() -> Answer | None:
            try:
                stub.Decrypt(request, timeout=PATIENCE_SECONDS)
            except grpc.RpcError as error:
                return Answer.of_failure(error)
            return None

        assert names(wait_for("the plugin refuses", refusal)) == ("StatusCode.FAILED_PRECONDITION", "keyDisabled")
    plugin.kill()
