"""A node that a key service fails names the cause, and opens once that is gone."""

import os
import shutil
import threading
from concurrent.futures import ThreadPoolExecutor, as_completed

import pytest
from key_services import azure, google
from key_services.bench import CLASSES, Node, answering, kinds
from key_services.front import Reply, Request, write_certificate

from local_federation import RunError, wait_for

pytest_plugins = ["key_services.fixtures"]


def google_denial(reason: str) -> Reply:
    details = [{"@type": "type.googleapis.com/google.rpc.Help"}, {"reason": reason}]
    return Reply(403, {"error": {"code": 403, "status": "PERMISSION_DENIED", "details": details}})


def aws_error(name: str, status: int = 400) -> Reply:
    return Reply(status, {"__type": name, "message": name})


RETRIES = "the node retries"
OTHER_KEY = "is not the one that sealed the node"
UNKNOWN = "look this code up"
# What moto, OpenBao and the fakes cannot be brought to answer.
SCRIPTED = {
    "awsKMS": [
        (aws_error("IncorrectKeyException"), ["IncorrectKeyException", OTHER_KEY]),
        (aws_error("AccessDeniedException"), ["AccessDeniedException", "kms:Decrypt"]),
        (aws_error("KMSInvalidStateException"), ["KMSInvalidStateException", "state of", "custom key store"]),
        (aws_error("InvalidKeyUsageException"), ["InvalidKeyUsageException", "symmetric"]),
        (aws_error("InvalidGrantTokenException"), ["InvalidGrantTokenException", UNKNOWN]),
        (aws_error("LimitExceededException"), ["LimitExceededException", RETRIES]),
        (aws_error("com.amazonaws.kms#ThrottlingException"), ["400 ThrottlingException", RETRIES]),
        (aws_error("KeyUnavailableException", 500), ["KeyUnavailableException", RETRIES]),
        (aws_error("InvalidSignatureException"), ["InvalidSignatureException", "clock"]),
    ],
    "transit": [
        (Reply(400, {"errors": ["refusing to use soft-deleted key"]}), ["is soft-deleted"]),
        (Reply(429, {"errors": ["rate limit quota exceeded"]}), ["429", RETRIES]),
    ],
    "googleKMS": [
        (google.error(429, "RESOURCE_EXHAUSTED"), ["RESOURCE_EXHAUSTED", RETRIES]),
        (google.error(503, "UNAVAILABLE"), ["503 UNAVAILABLE", RETRIES]),
        (google.error(404, "NOT_FOUND"), ["NOT_FOUND", "does not exist"]),
        (google.error(400, "INVALID_ARGUMENT", "The checksum did not match."), ["wrong checksum", RETRIES]),
        (google_denial("ACCESS_TOKEN_SCOPE_INSUFFICIENT"), ["access scope", "PERMISSION_DENIED"]),
        (google_denial("SERVICE_DISABLED"), ["enable the Cloud KMS API"]),
        (google_denial("LOCATION_POLICY_VIOLATED"), ["LOCATION_POLICY_VIOLATED", UNKNOWN]),
        (google.unmet("KEY_ENABLED", "EXTERNAL_NOT_FOUND"), ["EXTERNAL_NOT_FOUND", "external key manager"]),
        (google.unmet("KEY_DISABLED"), ["is disabled; enable it"]),
        (google.unmet(), ["must be a symmetric encryption key"]),
        (google_denial("BILLING_DISABLED"), ["enable billing"]),
        (google_denial("SECURITY_POLICY_VIOLATED"), ["VPC Service Controls"]),
        (Reply(200, {"plaintext": "AAAA", "plaintextCrc32c": "1"}), ["wrong checksum", RETRIES]),
    ],
    "azureKeyVault": [
        (azure.error(400, "BadParameter"), ["BadParameter", OTHER_KEY]),
        (azure.error(403, "Forbidden", "ForbiddenByFirewall"), ["ForbiddenByFirewall", "must admit the node"]),
        (azure.error(403, "Forbidden", "ForbiddenByPolicy"), ["ForbiddenByPolicy", "access policy"]),
        (azure.error(403, "Forbidden", "KeyOperationForbidden"), ["among its operations"]),
        (azure.error(429, "Throttled"), ["429 Throttled", RETRIES]),
        (Reply(502, b"<html>"), ["502", RETRIES]),
    ],
}


@kinds()
def test_a_node_waits_and_names_each_error_and_then_opens_by_itself(node: Node, service) -> None:
    node.start()
    before = node.keyrings()
    node.kill()
    *errors, (last_reply, last_words) = SCRIPTED[service.kind]
    with answering(service, Reply(200, b"<html>")):
        node.waits_because("without a valid")
        # The page of a proxy tells nothing about keys or rights.
        pages = [(Reply(status, b"<html>"), [f"answers {status}", "any proxy"]) for status in (400, 403, 404)]
        for reply, words in errors + pages:
            with answering(service, reply):
                node.still_waits_because(*words)
        node.kill()
    # Each failure has made the pause before the next retry longer, and a new start has the shortest.
    with answering(service, last_reply):
        node.waits_because(*last_words)
    node.wait_until_open()
    assert node.keyrings() == before


@kinds()
def test_a_missing_right_is_named_by_a_new_node_and_by_a_restarted_one(node: Node, service) -> None:
    def allow(is_allowed: bool) -> None:
        if service.kind == "awsKMS":
            service.control("allow", ["kms:Encrypt", "kms:Decrypt"] if is_allowed else ["kms:ListKeys"])
        elif service.kind == "transit":
            service.allow(*(["encrypt", "decrypt"] if is_allowed else ["rewrap"]))
        else:
            service.is_allowed = is_allowed

    rights = {
        "awsKMS": ["kms:Encrypt", "kms:Decrypt"],
        "transit": ["on transit/encrypt/", "on transit/decrypt/"],
        "googleKMS": ["roles/cloudkms.cryptoKeyEncrypterDecrypter"] * 2,
        "azureKeyVault": ["Key Vault Crypto Service Encryption User", "unwrapKey"],
    }
    for right in rights[service.kind]:
        allow(False)
        node.waits_because(right)
        allow(True)
        node.wait_until_open()


@kinds()
def test_a_refused_identity_is_named_and_its_file_is_read_anew(node: Node, service) -> None:
    source, cause = {
        "awsKMS": ("webIdentity", "an OIDC provider"),
        "transit": ("jwt", "/login refuses the node"),
        "googleKMS": ("tokenFile", "invalid_grant"),
        "azureKeyVault": ("tokenFile", "AADSTS700213"),
    }[service.kind]
    node.configure(kms=service.seal(source))
    service.token_file.write_text(service.platform_token + "x")
    node.waits_because(cause)
    service.token_file.write_text(service.platform_token)
    node.wait_until_open()


def sts_error(code: str) -> Reply:
    return Reply(400, f"<ErrorResponse><Error><Code>{code}</Code></Error></ErrorResponse>".encode())


def entra_error(number: int) -> Reply:
    return Reply(400, {"error": "invalid_client", "error_codes": [number]})


@pytest.mark.parametrize(
    ("service", "source", "errors"),
    [
        (
            "aws",
            "webIdentity",
            [
                (sts_error("AccessDenied"), "allow sts:AssumeRoleWithWebIdentity"),
                (sts_error("ExpiredTokenException"), "has expired"),
                (sts_error("RegionDisabledException"), "activate STS"),
                (sts_error("IDPCommunicationError"), RETRIES),
                (sts_error("PackedPolicyTooLarge"), UNKNOWN),
            ],
        ),
        ("aws", "container", [(Reply(401), "check the token in"), (Reply(404), "needs a role")]),
        ("google", "tokenFile", [(Reply(400, {"error": "invalid_target"}), "must exist, and be enabled")]),
        (
            "azure",
            "tokenFile",
            [
                (entra_error(700024), "has expired"),
                (entra_error(700016), "has no client"),
                (entra_error(90002), "has no tenant"),
                (entra_error(53003), UNKNOWN),
            ],
        ),
    ],
    indirect=["service"],
)
def test_each_refusal_of_an_issuer_has_its_own_cause(node: Node, service, source: str, errors) -> None:
    node.configure(kms=service.seal(source))
    node.start()
    for reply, words in errors:
        with answering(service, reply, when=lambda _: True):
            assert words in node.seal("prove", check=False).text
    # The node's log is searched for tokens when the node ends.
    quotation = {"error": "invalid_grant", "error_description": service.platform_token}
    with answering(service, Reply(400, quotation), when=lambda _: True):
        assert service.platform_token not in node.seal("prove", check=False).text


@kinds("aws")
def test_a_role_that_does_not_trust_ec2_is_named(node: Node, service) -> None:
    refusal = Reply(200, {"Code": "AssumeRoleUnauthorizedAccess", "Message": "no"})
    with answering(service, refusal, when=lambda request: request.path.endswith("/default-role")):
        node.waits_because("AssumeRoleUnauthorizedAccess", "trust policy")


@kinds("azure")
def test_the_advice_for_a_managed_hsm_names_its_own_role(node: Node, service) -> None:
    node.configure(kms=service.seal(key="https://shop.managedhsm.invalid/keys/root"))
    token = Reply(200, {"access_token": "word-of-the-hsm", "expires_in": 60})
    service.intercept = lambda request: token if request.is_login else azure.error(403, "AccessDenied")
    node.waits_because("Managed HSM Crypto Service Encryption User")
    assert service.requests[0].query["resource"] == "https://managedhsm.invalid"


@kinds(*CLASSES, "kmip")
def test_a_keyring_does_not_open_in_another_federation(node: Node) -> None:
    node.start()
    topology = node.folder / "topology.yaml"
    topology.write_text(topology.read_text().replace("name: three", "name: other"))
    node.waits_because(OTHER_KEY)


@kinds("aws")
def test_the_states_of_a_key_of_aws(node: Node, service) -> None:
    node.start()
    service.control("rotate", service.key)
    before = node.keyrings()
    node.seal("rewrap")
    assert (node.keyrings(), node.row("kms")["keyVersion"]) == (before, None)
    node.start()
    service.control("disable", service.key)
    node.waits_because("DisabledException", "enable the key")
    service.control("delete", service.key)
    node.still_waits_because("NotFoundException", "does not exist")


@kinds("aws")
def test_moto_refuses_a_request_that_differs_from_what_was_signed(node: Node, service) -> None:
    def tamper(request: Request) -> Reply | None:
        changed = Request(request.method, request.target, {**request.headers, "host": "127.0.0.1:1"}, request.body)
        return service.answer(changed) if request.operation else None

    service.intercept = tamper
    node.waits_because("SignatureDoesNotMatch")


@kinds("transit")
def test_a_node_waits_for_a_sealed_openbao(node: Node, service) -> None:
    node.start()
    with service.sealed():
        node.waits_because("it is sealed", "503")
    node.wait_until_open()


@kinds("azure")
def test_the_metadata_service_of_azure_may_be_updating(node: Node, service) -> None:
    for status, words in ((404, RETRIES), (410, RETRIES), (400, "managed identity")):
        with answering(service, Reply(status), when=lambda request: request.path.startswith("/metadata/")):
            node.waits_because(words)


@kinds("google")
def test_a_node_follows_no_redirect_and_trusts_no_other_authority(node: Node, service) -> None:
    with answering(service, Reply(307, headers={"location": f"{service.plain_url}/elsewhere"})):
        node.waits_because("follows no redirect")
    assert "/elsewhere" not in [request.path for request in service.requests]
    write_certificate(service.ca_file)
    node.waits_because("TLS failed", "caFile")


@kinds("google")
def test_a_silent_service_delays_no_other_seal(node: Node, service) -> None:
    (node.folder / "words").write_text("words")
    node.configure(kms=service.seal(), words={"passphraseFile": str(node.folder / "words")})
    node.start()
    answer = threading.Event()
    service.intercept = lambda _: answer.wait() and None
    try:
        node.start()
        assert "has not answered within 10 s" in wait_for("the call has ended", lambda: node.problem("kms"))
    finally:
        answer.set()


@kinds("google")
def test_a_service_outside_the_regions_jurisdictions_never_sees_the_root_key(node: Node, service) -> None:
    node.start_and_settle()
    service.requests.clear()
    node.configure(kms=service.seal(), far=service.seal(jurisdictions=["EU", "US"]))
    assert "seals.far.googleKMS.jurisdictions" in node.seal("add", "far", check=False).stderr
    with pytest.raises(RunError, match="exited with 2"):
        node.start()
    assert "must be among those of the node's region: EU" in node.log()
    assert service.requests == []


@kinds("google")
def test_a_token_inside_the_data_directory_is_refused(node: Node, service) -> None:
    node.start()
    inside = shutil.copy(service.token_file, node.data)
    node.configure(kms=service.seal(), second=service.seal("tokenFile", tokenFile=inside))
    assert "is inside the data directory" in node.seal("add", "second", check=False).stderr


@kinds("google")
def test_a_pipe_is_refused_as_a_token_and_keeps_nobody_from_listing_seals(node: Node, service) -> None:
    node.start()
    pipe = node.folder / "pipe"
    os.mkfifo(pipe)
    for field in ("tokenFile", "caFile"):
        node.configure(kms=service.seal(), second=service.seal("tokenFile", **{field: str(pipe)}))
        assert f"{pipe} must be a regular file" in node.seal("add", "second", check=False).stderr
    # A passphrase may come from a pipe, so the node waits for this one.
    node.configure(kms=service.seal(), second={"passphraseFile": str(pipe)})
    with ThreadPoolExecutor(9) as pool:
        commands = [pool.submit(node.seal, "add", "second", check=False) for _ in range(9)]
        try:
            assert "8 earlier seal commands have not ended" in next(as_completed(commands)).result().stderr
            assert node.row("kms")["state"] == "ok"
        finally:
            node.kill()


@kinds("transit")
def test_a_wrong_key_or_namespace_in_the_seals_file_is_named(node: Node, service) -> None:
    node.start()
    node.configure(kms=service.seal(key="misspelt"), second=service.seal("tokenFile", namespace="nowhere"))
    assert "the seals file names another key" in node.seal("prove", check=False).text
    assert "in the namespace nowhere" in node.seal("add", "second", check=False).stderr


@kinds("transit")
def test_a_missing_key_is_named_where_the_server_creates_none(node: Node, service) -> None:
    service.call(f"sys/mounts/{service.name}", type="transit")
    service.call(f"{service.name}/config/keys", disable_upsert=True)
    token = str(service.backend.folder / "root-token")
    node.configure(kms=service.seal("tokenFile", mount=service.name, tokenFile=token))
    node.waits_because("does not exist")
