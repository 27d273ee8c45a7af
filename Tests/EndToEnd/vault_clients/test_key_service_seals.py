"""Seals of a real node by moto, by OpenBao, and by the fakes of Google Cloud KMS and Azure Key Vault."""

import json
import re
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from key_services import azure, google, real
from key_services.front import KeyService, Reply, Request, write_certificate
from vault_site import BAO

from local_federation import ROOT, Federation, RunError, wait_for
from local_federation.sealed_node import SealedNode, write_seals

HELPERS = ROOT / "Tests/EndToEnd/key_services"
SDK_PYTHON = ROOT / ".build/cloud-python/bin/python"
CLASSES = {"aws": real.AWS, "transit": real.Transit, "google": google.Google, "azure": azure.Azure}
WITH_VERSIONS = ["transit", "google", "azure"]

pytestmark = pytest.mark.skipif(
    not all(path.exists() for path in (BAO, real.MOTO_PYTHON, SDK_PYTHON)),
    reason="SKIPPED: OpenBao, moto or the libraries of Google and Azure are missing; make deps-vault",
)


def kinds(*names: str) -> Any:
    return pytest.mark.parametrize("service", names or list(CLASSES), indirect=True)


@pytest.fixture(scope="module")
def moto(tmp_path_factory) -> Iterator[real.Backend]:
    with real.running("aws", tmp_path_factory.mktemp("moto")) as backend:
        yield backend


@pytest.fixture(scope="module")
def bao(tmp_path_factory) -> Iterator[real.Backend]:
    with real.running("transit", tmp_path_factory.mktemp("bao")) as backend:
        yield backend


@pytest.fixture
def service(request, tmp_path: Path, shared_federation: Federation) -> Iterator[KeyService]:
    arguments = []
    if request.param == "aws":
        arguments = [request.getfixturevalue("moto")]
    if request.param == "transit":
        arguments = [request.getfixturevalue("bao"), shared_federation.directory / "nodes/eu-north/identity/ca.pem"]
    with CLASSES[request.param](tmp_path, *arguments) as service:
        yield service


class Node(SealedNode):
    """A node whose only seal is `kms`. Whenever it ends, its log is searched for tokens and root keys."""

    service: Any

    def kill(self) -> None:
        super().kill()
        log = self.log()
        assert [secret for secret in self.service.secrets() if secret in log] == []

    def log(self) -> str:
        path = self.folder / "node.log"
        return path.read_text() if path.exists() else ""

    def start_and_settle(self) -> None:
        """Starts, and waits for the first rewrap. The next one is due in an hour."""
        self.start()
        wait_for("the node has rewrapped", lambda: self.row("kms")["rewrapped"])

    def keyrings(self) -> list[bytes]:
        return [(self.data / "secrets" / name).read_bytes() for name in ("keyring", "keyring.second")]

    def waits_because(self, *words: str) -> None:
        """Restarts the node, and checks that it stays sealed and names the cause everywhere."""
        self.start(sealed=True)
        problem = wait_for("the seal has failed", lambda: self.problem("kms"))
        assert [word for word in words if word not in problem] == [], problem
        assert (self.metric("claviger_sealed"), self.up("kms")) == ("1", "0")
        wait_for("the log has the cause", lambda: words[0] in self.log())


@pytest.fixture
def node(shared_federation: Federation, service: KeyService) -> Iterator[Node]:
    # The path of the control socket may have only 107 bytes.
    with tempfile.TemporaryDirectory(prefix="claviger-") as folder:
        node = Node(shared_federation, Path(folder))
        node.service = service
        node.passphrase.unlink()
        node.configure(kms=service.seal())
        yield node
        node.kill()


@contextmanager
def answering(
    service: KeyService, reply: Reply, when: Callable[[Request], Any] = lambda r: r.operation
) -> Iterator[None]:
    service.intercept = lambda request: reply if when(request) else None
    yield
    service.intercept = lambda _: None


def logins(service: KeyService) -> int:
    return sum(bool(re.search(r"/(token|login)$", request.path)) for request in service.requests)


# Starts


@pytest.mark.parametrize(
    ("service", "source"),
    [(name, source) for name in CLASSES for source in CLASSES[name].sources],
    indirect=["service"],
)
def test_a_node_starts_unattended_with_each_source_of_credentials(node: Node, service, source: str) -> None:
    node.configure(kms=service.seal(source))
    node.start()
    node.start()
    assert "unsealed" in node.log()
    assert (node.row("kms")["kind"], node.row("kms")["state"]) == (service.kind, "ok")


@kinds("aws", "azure")
def test_the_platforms_variables_name_the_identity(node: Node, service) -> None:
    if service.kind == "awsKMS":
        seal = service.seal("webIdentity", role=None, tokenFile=None)
        variables = {"AWS_ROLE_ARN": service.backend.seal["role"], "AWS_WEB_IDENTITY_TOKEN_FILE": service.token_file}
    else:
        seal = service.seal("tokenFile", tenant=None, clientID=None, tokenFile=None)
        variables = {"AZURE_TENANT_ID": azure.TENANT, "AZURE_CLIENT_ID": azure.CLIENT}
        variables["AZURE_FEDERATED_TOKEN_FILE"] = service.token_file
    node.configure(kms=seal)
    node.waits_because(f"{next(iter(variables))} is not set")
    assert service.requests == []
    node.variables = {name: str(value) for name, value in variables.items()}
    node.start()


@kinds("transit")
def test_a_key_can_be_in_a_namespace_and_any_mount(node: Node, service) -> None:
    service.call(f"sys/namespaces/{service.name}")
    service.call("sys/mounts/a/b", service.name, type="transit")
    service.call("a/b/keys/root", service.name)
    token = {"tokenFile": str(service.backend.folder / "root-token")}
    node.configure(kms=service.seal("tokenFile", namespace=service.name, mount="a/b/", key="root", **token))
    node.start()
    node.start()


@kinds()
def test_credentials_are_kept_and_replaced_once_when_they_are_refused(node: Node, service) -> None:
    def end_sessions_before_the_first_proof(request: Request) -> None:
        if request.operation == "unwrap":
            service.intercept = lambda _: None
            service.end_sessions()

    service.intercept = end_sessions_before_the_first_proof
    node.start()
    assert [request.operation for request in service.requests if request.operation] == ["wrap", "unwrap", "unwrap"]
    assert logins(service) == 2
    assert "seal fails" not in node.log()


@kinds("google")
def test_a_token_past_half_its_life_is_not_used(node: Node, service) -> None:
    service.token_seconds = 0
    node.start()
    assert logins(service) == 2


# Errors


def aws_error(name: str, status: int = 400) -> Reply:
    return Reply(status, {"__type": name, "message": name})


RETRIES = "the node retries"
OTHER_KEY = "is not the one that sealed the node"
# What moto, OpenBao and the fakes cannot be brought to answer.
SCRIPTED = {
    "awsKMS": [
        (aws_error("IncorrectKeyException"), ["IncorrectKeyException", OTHER_KEY]),
        (aws_error("AccessDeniedException"), ["AccessDeniedException", "kms:Decrypt"]),
        (aws_error("KMSInvalidStateException"), ["KMSInvalidStateException", "pending deletion"]),
        (aws_error("com.amazonaws.kms#ThrottlingException"), ["400 ThrottlingException", RETRIES]),
        (aws_error("KeyUnavailableException", 500), ["KeyUnavailableException", RETRIES]),
        (aws_error("InvalidSignatureException"), ["InvalidSignatureException", "clock"]),
    ],
    "transit": [(Reply(429, {"errors": ["rate limit quota exceeded"]}), ["429", RETRIES])],
    "googleKMS": [
        (google.error(429, "RESOURCE_EXHAUSTED"), ["RESOURCE_EXHAUSTED", RETRIES]),
        (google.error(503, "UNAVAILABLE"), ["503 UNAVAILABLE", RETRIES]),
        (google.error(404, "NOT_FOUND"), ["NOT_FOUND", "does not exist"]),
        (google.error(400, "INVALID_ARGUMENT", "The checksum did not match."), ["wrong checksum", RETRIES]),
        (Reply(200, {"plaintext": "AAAA", "plaintextCrc32c": "1"}), ["wrong checksum", RETRIES]),
    ],
    "azureKeyVault": [
        (azure.error(400, "BadParameter"), ["BadParameter", OTHER_KEY]),
        (azure.error(429, "Throttled"), ["429 Throttled", RETRIES]),
        (Reply(502, b"<html>"), ["502", RETRIES]),
    ],
}


@kinds()
def test_a_node_waits_and_names_each_error_and_then_opens_by_itself(node: Node, service) -> None:
    node.start()
    before = node.keyrings()
    for reply, words in [(Reply(200, b"<html>"), ["without a valid"]), *SCRIPTED[service.kind]]:
        node.kill()
        with answering(service, reply):
            node.waits_because(*words)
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
        "awsKMS": ("webIdentity", "sts:AssumeRoleWithWebIdentity"),
        "transit": ("jwt", "/login refuses the node"),
        "googleKMS": ("tokenFile", "invalid_grant"),
        "azureKeyVault": ("tokenFile", "AADSTS700213"),
    }[service.kind]
    node.configure(kms=service.seal(source))
    service.token_file.write_text(service.platform_token + "x")
    node.waits_because(cause)
    service.token_file.write_text(service.platform_token)
    node.wait_until_open()


@kinds()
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
    node.waits_because("NotFoundException", "does not exist")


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


# Rotation


@kinds(*WITH_VERSIONS)
def test_a_node_follows_a_rotation_and_outlives_the_old_version(node: Node, service) -> None:
    node.start_and_settle()
    version = service.rotate()
    assert re.search(rf"\bok\b.*\b{version}\b", node.seal("rewrap").text)
    assert node.metric(f'claviger_seal_key_version_info{{seal="kms",version="{version}"}}') == "1"
    service.destroy_old_versions()
    node.kill()
    # A node that was down during a rotation follows without a command.
    version = service.rotate()
    node.start_and_settle()
    assert node.row("kms")["keyVersion"] == version
    service.destroy_old_versions()
    node.start()


@kinds(*WITH_VERSIONS)
def test_a_version_that_is_destroyed_too_early_needs_a_running_node_or_an_escrow(node: Node, service) -> None:
    key = node.folder / "safe"
    node._lender.claviger("seal", "keygen", str(key))
    node.configure(kms=service.seal(), safe={"escrow": f"{key}.pub"})
    node.start_and_settle()
    service.rotate()
    service.destroy_old_versions()
    assert node.seal("prove", "kms", check=False).code == 1
    node.seal("rewrap")
    node.start_and_settle()
    node.kill()
    version = service.rotate()
    service.destroy_old_versions()
    node.waits_because("the version that sealed the node")
    node.seal("unlock", "safe", "--key", str(key))
    wait_for("the node has mended its seal", lambda: node.row("kms")["keyVersion"] == version)
    node.start()


@pytest.fixture(scope="module")
def killer(tmp_path_factory) -> Path:
    library = tmp_path_factory.mktemp("killer") / "killer.so"
    options = ["-Wall", "-Werror", "-shared", "-fPIC"]
    subprocess.run(["clang", *options, "-o", library, HELPERS / "kill_at_rename.c"], check=True)
    return library


@kinds()
def test_a_kill_at_each_step_of_a_rewrap_loses_no_root_key(node: Node, service, killer: Path) -> None:
    plan = node.folder / "plan"
    node.variables = {"LD_PRELOAD": str(killer), "KILL_PLAN": str(plan)}
    node.start_and_settle()
    for step in (
        "wrap",
        "unwrap",
        "before /keyring",
        "after /keyring",
        "before /keyring.second",
        "after /keyring.second",
    ):
        if service.kind == "awsKMS":
            # A key of AWS has no versions, so its slot is replaced only when the key gets a new name.
            service.key = re.sub(
                r"^arn:[^:]+", "arn:aws" if "arn:aws:" not in service.key else "arn:aws-cn", service.key
            )
            node.configure(kms=service.seal())
        else:
            service.rotate()
        before = node.keyrings()
        plan.write_text(step)
        service.intercept = lambda request, step=step: node.kill() if request.operation == step else None
        assert node.seal("rewrap", check=False).code == 1
        assert node.metric("claviger_sealed") is None, step
        replaced = [copy != former for copy, former in zip(node.keyrings(), before, strict=True)]
        assert replaced == [step == "after /keyring" or "second" in step, step == "after /keyring.second"]
        plan.unlink()
        service.intercept = lambda _: None
        node.start_and_settle()
        first, second = node.keyrings()
        assert first == second != before[0]
        if service.kind != "awsKMS":
            service.destroy_old_versions()
    node.start()


@kinds(*WITH_VERSIONS)
def test_a_slot_is_replaced_only_by_one_that_has_opened(node: Node, service) -> None:
    node.start_and_settle()
    before = node.keyrings()
    service.rotate()
    with answering(service, Reply(500), when=lambda request: request.operation == "unwrap"):
        assert "destroy no version" in node.seal("rewrap", check=False).stderr
    assert node.keyrings() == before
    assert node.metric('claviger_seal_rewrap_up{seal="kms"}') == "0"


@kinds("azure")
def test_an_expired_key_of_azure_still_opens_and_alerts(node: Node, service) -> None:
    node.start()
    service.has_expired = True
    node.start()
    wait_for("the rewrap has failed", lambda: node.metric('claviger_seal_rewrap_up{seal="kms"}') == "0")
    assert node.up("kms") == "1"
    assert "cannot rewrap" in node.seal("list").text


@kinds("transit")
def test_only_a_rotation_moves_the_root_key_to_another_key(node: Node, service) -> None:
    node.start_and_settle()
    service.call(f"transit/keys/{service.name}-2")
    node.configure(kms=service.seal(key=f"{service.name}-2"))
    service.requests.clear()
    assert node.seal("rewrap", check=False).code == 1
    assert "names another key" in node.row("kms")["rewrapProblem"]
    assert "wrap" not in [request.operation for request in service.requests]
    node.seal("rotate")
    node.start()


@kinds("aws")
def test_a_running_node_is_saved_after_its_key_was_deleted(node: Node, service) -> None:
    node.start()
    service.control("delete", service.key)
    node.configure(kms=service.seal(), new=service.seal(key=service.control("new_key")))
    node.seal("add", "new")
    node.seal("remove", "kms")
    node.start()


# The federation


@kinds("google")
def test_doctor_and_the_residency_report_know_the_seals_of_all_holders(federation: Federation, service) -> None:
    def seal(name: str, *words: str) -> None:
        federation.claviger("seal", *words, "--data", str(federation.directory / "nodes" / name / "data"))

    def findings() -> str:
        answer = json.loads(federation.claviger("doctor", "--output", "json", check=False).stdout)
        return "\n".join(f"{row['severity']} {row['text']}" for row in answer["findings"] if row["check"] == "seal")

    names = ["eu-west", "eu-central"]
    for name in names:
        write_seals(federation.directory / "nodes" / name / "seals.yaml", {"kms": service.seal()})
        federation.kill(name)
        federation.start(name)
        seal(name, "add", "kms")
    seal(names[0], "remove", "passphrase")
    assert "warning" not in findings()
    seal(names[1], "remove", "passphrase")
    assert re.search("warning a majority .* only with one key of Google Cloud KMS in europe-west6", findings())

    service.rotate()
    seal(names[0], "rewrap")
    assert "eu-west has 2" in findings() and "eu-central has 1" in findings()
    seal(names[1], "rewrap")
    assert "different versions" not in findings() and findings().count("kms (key version 2)") == 2

    federation.allow(placement="eu", tenant="acme", actions=["use", "manage", "read"])
    service.intercept = lambda _: Reply(503)
    federation.claviger("key", "create", "eu/acme/orders")
    federation.claviger("placement", "turnover", "eu", "--wait")
    report = federation.claviger("report", "residency", "eu", "--format", "text").text
    for name in names:
        assert re.search(rf"{name} +kms +googleKMS +{google.KEY} +{service.url} +EU", report), report
    assert re.search("eu-north +passphrase +passphrase", report)


@kinds("google")
def test_release_0_2_refuses_the_keyring_until_the_seal_is_removed(node: Node, service) -> None:
    released = ROOT / ".build/released/b57767f/bin"
    if not (released / "clavigerd").exists():
        pytest.skip("SKIPPED: the programs of release 0.2 are missing; make released")
    node.passphrase.write_text("words")
    node.start()
    node.configure()
    before = node.keyrings()
    with pytest.raises(RunError, match="exited with 1"):
        node.start(programs=released)
    assert "or of a newer program" in node.log()
    assert node.keyrings() == before
    node.start()
    node.seal("remove", "kms")
    node.start(programs=released)


# The test bench


@kinds("google", "azure")
def test_the_providers_own_library_accepts_the_fake(service) -> None:
    seal = json.dumps(service.seal("tokenFile"))
    subprocess.run([SDK_PYTHON, HELPERS / "sdk_calls.py", seal], env={}, check=True, timeout=180)
    assert {"wrap", "unwrap"} <= {request.operation for request in service.requests}


@kinds("google")
def test_no_test_can_leave_an_address_to_its_default(service, tmp_path: Path) -> None:
    for field in ("endpoint", "credentialsEndpoint"):
        with pytest.raises(RunError, match=field):
            write_seals(tmp_path / "seals.yaml", {"kms": service.seal(**{field: None})})
