"""A key service has to refuse a wrong binding, and one that was adopted without that proof loses no root key."""

import json
import time
from dataclasses import replace
from typing import Any

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from key_services.bench import CLASSES, Node, kinds
from key_services.front import Reply, decoded
from key_services.kmip import success
from kmip_messages import Tag
from releases import released

from local_federation import Federation, wait_for
from local_federation.sealed_node import write_seals

pytest_plugins = ["key_services.fixtures"]

UNBOUND = "seal kms is not bound to this node"


def is_with_wrong_binding(request: Any) -> bool:
    if request.operation != "unwrap":
        return False
    if hasattr(request, "message"):
        return b"wrong-binding-test" in request.message
    bound = request.json.get("associated_data") or request.json.get("additionalAuthenticatedData", "")
    return b"wrong-binding-test" in request.body + decoded(bound)


def accept_any_binding(service: Any) -> None:
    """Answers a wrong binding as the service has answered the unwrap before it."""
    answers = []

    def answer(request: Any) -> Any:
        if request.operation != "unwrap":
            return None
        if not is_with_wrong_binding(request):
            answers.append(service.answer(request))
        return answers[-1]

    service.intercept = answer


def ignore_associated_data(service: Any) -> None:
    """Lets the server work as one that does not know the field, such as Vault before 1.13."""
    if service.kind == "transit":

        def strip(request: Any) -> Reply:
            body = {name: value for name, value in request.json.items() if name != "associated_data"}
            headers = {name: value for name, value in request.headers.items() if name != "content-length"}
            return service.answer(replace(request, headers=headers, body=json.dumps(body).encode()))

        service.intercept = lambda request: strip(request) if request.operation else None
        return
    with service.client() as client:
        cipher = AESGCM(client.get(service.key))

    def compute(request: Any) -> bytes:
        nonce, data = request.payload[Tag.IV], request.payload[Tag.Data]
        if request.operation == "unwrap":
            tag = request.payload[Tag.AuthenticatedEncryptionTag]
            return success("Decrypt", Data=cipher.decrypt(nonce, data + tag, None))
        sealed = cipher.encrypt(nonce, data, None)
        return success("Encrypt", Data=sealed[:-16], AuthenticatedEncryptionTag=sealed[-16:])

    service.intercept = lambda request: compute(request) if request.operation else None


@kinds("aws", "transit", "google", "kmip")
def test_a_service_that_accepts_a_wrong_binding_seals_no_node(node: Node, service) -> None:
    accept_any_binding(service)
    node.waits_because("returns the root key for a wrong binding")
    assert not (node.data / "secrets/keyring").exists()
    service.intercept = lambda _: None
    node.start()
    before = node.keyrings()
    node.configure(kms=service.seal(), second=service.seal())
    accept_any_binding(service)
    for command in (["add", "second"], ["rotate"]):
        assert "returns the root key for a wrong binding" in node.seal(*command, check=False).stderr
    assert node.keyrings() == before


@kinds(*CLASSES, "kmip")
def test_a_stored_seal_is_tested_at_a_start(node: Node, service) -> None:
    node.start()
    node.kill()
    service.requests.clear()
    node.start_and_settle()
    assert node.row("kms")["warnings"] == []
    # Azure has no associated data, so the node itself compares the binding.
    assert sum(map(is_with_wrong_binding, service.requests)) == (service.kind != "azureKeyVault")


@kinds("aws")
def test_a_denial_of_the_wrong_binding_is_a_refusal_and_an_outage_is_none(node: Node, service) -> None:
    def answer_wrong_binding(reply: Reply) -> None:
        service.intercept = lambda request: reply if is_with_wrong_binding(request) else None

    answer_wrong_binding(Reply(400, {"__type": "AccessDeniedException"}))
    node.start()
    answer_wrong_binding(Reply(503))
    refusal = node.seal("rotate", check=False).stderr
    assert "wrong binding has no result" in refusal and "answers 503" in refusal
    node.start_and_settle()
    assert "has not answered the test" in node.seal("list").stderr
    service.intercept = lambda _: None
    assert node.seal("prove").stderr == ""


@kinds("google")
def test_a_node_keeps_the_pause_that_the_answer_to_a_wrong_binding_asks_for(node: Node, service) -> None:
    times = []

    def throttle(request: Any) -> Reply | None:
        if times or is_with_wrong_binding(request):
            times.append(time.monotonic())
        return Reply(429, headers={"Retry-After": "8"}) if len(times) == 1 else None

    node.start()
    node.kill()
    service.intercept = throttle
    node.start_and_settle()
    assert times[1] - times[0] >= 8


@kinds("transit")
def test_a_seal_that_does_not_answer_moves_to_no_server_that_ignores_the_binding(node: Node, service) -> None:
    (node.folder / "words").write_text("words")
    words = {"passphraseFile": str(node.folder / "words")}
    node.configure(kms=service.seal(), words=words)
    node.start()
    node.kill()
    service.call(f"transit/keys/{service.name}-2")
    ignore_associated_data(service)
    node.configure(kms=service.seal(key=f"{service.name}-2"), words=words)
    node.start()
    assert "returns the root key for a wrong binding" in node.seal("rotate", check=False).stderr


@kinds("transit", "kmip")
@pytest.mark.parametrize("is_running", [True, False], ids=["running", "stopped"])
def test_a_seal_of_release_0_3_outlives_the_upgrade_of_its_server(node: Node, service, is_running: bool) -> None:
    ignore_associated_data(service)
    node.start(programs=released("0.3").folder)
    node.start_and_settle()
    assert UNBOUND in node.seal("list").stderr
    # Neither command makes the seal any worse, so both still work.
    node.seal("rotate")
    node.seal("rewrap")
    assert UNBOUND in node.row("kms")["warnings"][0]

    service.intercept = lambda _: None
    if is_running:
        assert UNBOUND in node.seal("prove").stderr
        node.seal("rewrap")
    else:
        node.start_and_settle()
    assert node.row("kms")["warnings"] == []
    wait_for("the log tells of it", lambda: "seal is now bound to the node" in node.log())
    # That release opens only what is bound.
    node.start(programs=released("0.3").folder)


@kinds("google")
def test_the_doctor_says_what_to_do_about_an_ignored_binding(federation: Federation, service) -> None:
    folder = federation.directory / "nodes/eu-west"
    write_seals(folder / "seals.yaml", {"kms": service.seal()})
    federation.kill("eu-west")
    federation.start("eu-west")
    federation.claviger("seal", "add", "kms", "--data", str(folder / "data"))
    accept_any_binding(service)
    federation.claviger("seal", "prove", "--data", str(folder / "data"))
    findings = json.loads(federation.claviger("doctor", "--output", "json", check=False).stdout)["findings"]
    (finding,) = [row for row in findings if UNBOUND in row["text"]]
    assert (finding["severity"], finding["subject"]) == ("warning", "eu-west")
    assert "claviger seal rewrap" in finding["advice"]
