"""A node that PyKMIP's server seals."""

import os
import shutil
import threading
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from key_services.bench import Node, answering, kinds
from key_services.front import write_certificate
from key_services.kmip import KMIP, Request, failure, success
from kmip_messages import ENCRYPT, Reason, Tag

from local_federation import Federation, RunError, wait_for
from local_federation.ports import HOST

pytest_plugins = ["key_services.fixtures"]
pytestmark = kinds("kmip")

RETRIES = "the node retries"
OTHER_KEY = "is not the one that sealed the node"


def refusal_of_second(node: Node, service: KMIP, **changes: object) -> str:
    """Returns why a running node does not add a seal that differs so from its first."""
    node.configure(kms=service.seal(), second=service.seal(**changes))
    result = node.seal("add", "second", check=False)
    assert result.code == 1
    return result.stderr


@pytest.mark.parametrize("credentials", ["keyFile", "certificate"])
def test_a_node_starts_unattended_with_each_source_of_credentials(
    node: Node, service: KMIP, lender: Federation, credentials: str
) -> None:
    changes: dict[str, str | None] = {"endpoint": f"{HOST}:{service.backend.port}", "credentials": credentials}
    if credentials == "certificate":
        identity = lender.directory / "nodes/eu-north/identity"
        key = service.new_key(identity / "cert.pem", identity / "key.pem")
        changes |= {"key": key, "certificateFile": None, "keyFile": None}
    node.configure(kms=service.seal(**changes))
    node.start()
    node.start()
    assert "unsealed" in node.log()
    assert [node.row("kms")[field] for field in ("kind", "state", "keyVersion")] == ["kmip", "ok", None]


def test_the_keyring_has_the_root_key_under_aes_gcm_and_bound_to_the_node(node: Node, service: KMIP) -> None:
    node.start_and_settle()
    before = node.keyrings()
    node.seal("rewrap")
    assert node.keyrings() == before
    wraps = [request.payload for request in service.requests if request.operation == "wrap"]
    assert len({wrap[Tag.IV] for wrap in wraps}) == len(wraps) > 1
    nonce, root_key, binding = (wraps[0][tag] for tag in (Tag.IV, Tag.Data, Tag.AdditionalData))
    assert binding.startswith(b"claviger/root key/1/") and binding.endswith(b"/eu-north")
    with service.client() as client:
        sealed = AESGCM(client.get(service.key)).encrypt(nonce, root_key, binding)
    assert b"\0\x0c" + nonce + sealed[-16:] + sealed[:-16] in before[0]


def test_a_server_may_choose_the_iv_and_refuse_query(node: Node, service: KMIP) -> None:
    with service.client() as client:
        cipher = AESGCM(client.get(service.key))

    def answer(request: Request) -> bytes | None:
        if request.operation != "wrap":
            return None if request.operation else failure(Reason.OperationNotSupported)
        nonce = os.urandom(16)
        sealed = cipher.encrypt(nonce, request.payload[Tag.Data], request.payload[Tag.AdditionalData])
        return success("Encrypt", Data=sealed[:-16], IV=nonce, AuthenticatedEncryptionTag=sealed[-16:])

    service.intercept = answer
    node.start()
    node.start()


def test_a_node_waits_and_names_each_error_and_then_opens_by_itself(node: Node, service: KMIP) -> None:
    node.start()
    before = node.keyrings()
    (root_key,) = {request.payload[Tag.Data] for request in service.requests if request.operation == "wrap"}
    errors = [
        (failure(Reason.CryptographicFailure), ["Cryptographic Failure", OTHER_KEY, "restore the previous one"]),
        (failure(Reason.AuthenticationNotSuccessful), ["Authentication Not Successful", "register"]),
        (failure(Reason.FeatureNotSupported), ["Feature Not Supported", "AES-GCM in KMIP 1.4"]),
        # The node's log is searched for the root key when the node ends.
        (failure(0x8000_0001, root_key.hex()), ["an unknown reason", RETRIES]),
        (success("Decrypt", Data=b"short"), ["without a valid Data"]),
        (success("Decrypt", Data=bytes(32)), [OTHER_KEY]),
        (success("Encrypt", Data=root_key), ["answers another operation"]),
        (b"HTTP/1.1 400 Bad Request\r\n\r\n", ["is no Response Message"]),
        (bytes.fromhex("42007b01 7ffffff8"), ["more than 262144 bytes"]),
        (b"", ["ended the connection"]),
    ]
    with answering(service, failure(Reason.GeneralFailure)):
        node.waits_because("Decrypt with General Failure", RETRIES)
        for reply, words in errors:
            with answering(service, reply):
                node.still_waits_because(*words)
        # Each failure has made the pause before the next retry longer, and a new start has the shortest.
        node.waits_because("General Failure")
    node.wait_until_open()
    assert node.keyrings() == before


def test_a_key_that_cannot_seal_is_named_and_is_not_added(node: Node, service: KMIP) -> None:
    node.start_and_settle()
    before = node.keyrings()
    absent = refusal_of_second(node, service, key="nothing")
    assert "Item Not Found: the key nothing does not exist" in absent and "Unique Identifier" in absent
    assert "Decrypt with Permission Denied" in refusal_of_second(node, service, key=service.new_key(mask=ENCRYPT))
    with answering(service, success("Encrypt", Data=bytes(48))):
        assert "without a valid Authenticated Encryption Tag" in refusal_of_second(node, service)
    assert node.keyrings() == before


def test_a_running_node_is_saved_after_its_key_was_destroyed(node: Node, service: KMIP) -> None:
    node.start()
    with service.client() as client:
        client.revoke(service.key)
        assert "must be active" in node.seal("prove", check=False).text
        client.call("Destroy", UniqueIdentifier=service.key)
    assert "does not exist" in node.seal("prove", check=False).text
    node.configure(kms=service.seal(), new=service.seal(key=service.new_key()))
    node.seal("add", "new")
    node.seal("remove", "kms")
    node.start()


def test_only_a_rotation_moves_the_root_key_to_another_key(node: Node, service: KMIP) -> None:
    node.start_and_settle()
    node.configure(kms=service.seal(key=service.new_key()))
    service.requests.clear()
    assert node.seal("rewrap", check=False).code == 1
    assert OTHER_KEY in node.row("kms")["rewrapProblem"]
    assert "wrap" not in service.operations()
    node.seal("rotate")
    with service.client() as client:
        client.revoke(service.key)
    node.start()


def test_no_request_reaches_a_server_unless_both_certificates_are_right(
    node: Node, service: KMIP, tmp_path: Path
) -> None:
    node.start_and_settle()
    service.requests.clear()
    other = tmp_path / "other.pem"
    write_certificate(other)
    key = other.with_suffix(".key")
    assert "name its authority in caFile" in refusal_of_second(node, service, caFile=other)
    assert "name its authority in caFile" in refusal_of_second(node, service, caFile=None)
    assert "does not belong to the certificate" in refusal_of_second(node, service, keyFile=key)
    # The server's alert may be lost when it closes the connection with the request unread.
    assert "certificate" in refusal_of_second(node, service, certificateFile=other, keyFile=key)
    elsewhere = tmp_path / "elsewhere.pem"
    write_certificate(elsewhere, host="127.0.0.2", is_rsa=True)
    service.show(elsewhere)
    assert "does not name this host" in refusal_of_second(node, service, caFile=elsewhere)
    assert service.requests == []


def test_files_are_read_anew_as_people_save_them_and_not_from_the_data(node: Node, service: KMIP) -> None:
    certificate = service.backend.client_certificate
    both = node.folder / "client.pem"
    node.configure(kms=service.seal(certificateFile=both, keyFile=both))
    node.waits_because(f"{both}: cannot be opened")
    text = certificate.read_text() + certificate.with_suffix(".key").read_text()
    both.write_bytes(("\ufeff" + text.replace("\n", "\r\n")).encode())
    node.wait_until_open()
    assert "is inside the data directory" in refusal_of_second(node, service, keyFile=shutil.copy(both, node.data))
    pipe = node.folder / "pipe"
    os.mkfifo(pipe)
    for field in ("certificateFile", "keyFile", "caFile"):
        assert f"{pipe} must be a regular file" in refusal_of_second(node, service, **{field: pipe})


def test_a_silent_server_delays_no_other_seal(node: Node, service: KMIP) -> None:
    node.passphrase.write_text("words")
    node.start()
    answer = threading.Event()
    service.intercept = lambda _: b"" if answer.wait() else None
    try:
        node.start()
        assert "has not answered within 10 s" in wait_for("the call has ended", lambda: node.problem("kms"))
    finally:
        answer.set()


def test_a_server_outside_the_regions_jurisdictions_never_sees_the_root_key(node: Node, service: KMIP) -> None:
    node.configure(kms=service.seal(jurisdictions=["US"]))
    with pytest.raises(RunError, match="exited with 2"):
        node.start()
    assert "seals.kms.kmip.jurisdictions" in node.log()
    assert service.requests == []
