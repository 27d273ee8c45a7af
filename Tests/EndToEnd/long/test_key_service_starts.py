"""A node starts unattended with each key service and each source of credentials."""

import time

import pytest
from key_services import azure
from key_services.bench import CLASSES, Node, answering, kinds
from key_services.front import KeyService, Reply, Request

from local_federation import wait_for

pytest_plugins = ["key_services.fixtures"]


def logins(service: KeyService) -> int:
    return sum(request.is_login for request in service.requests)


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
    assert [request.operation for request in service.requests if request.operation] == ["wrap"] + ["unwrap"] * 4
    assert logins(service) == 2
    assert "seal fails" not in node.log()


@kinds("google")
def test_a_token_past_half_its_life_is_not_used(node: Node, service) -> None:
    service.token_seconds = 0
    node.start()
    assert logins(service) == sum(bool(request.operation) for request in service.requests) > 1


@kinds()
def test_the_regular_test_of_a_seal_logs_in_as_a_start_would(node: Node, service) -> None:
    node.start()
    # After a failure, the next regular test comes within seconds. The node has a valid token then.
    with answering(service, Reply(503)):
        assert node.seal("prove", check=False).code == 1
        service.intercept = lambda request: Reply(400) if request.is_login else None
        wait_for("the node has tested again", lambda: "answers 503" not in node.problem("kms"))
        assert "answers 400" in node.problem("kms")


@kinds("transit")
def test_the_logins_of_tests_leave_no_tokens_behind(node: Node, service) -> None:
    node.start()
    for _ in range(3):
        node.seal("prove")
    sent = {request.headers["x-vault-token"] for request in service.requests if request.operation}
    lookups = [Request("GET", "/v1/auth/token/lookup-self", {"x-vault-token": token}, b"") for token in sent]
    assert sorted(service.answer(lookup).status for lookup in lookups) == [200, 403, 403, 403]


@kinds("azure")
@pytest.mark.parametrize("is_new", [True, False], ids=["first start", "restart"])
def test_a_node_keeps_the_pause_that_a_service_asks_for(node: Node, service, is_new: bool) -> None:
    times = []

    def throttle_once(request: Request) -> Reply | None:
        if not request.operation:
            return None
        times.append(time.monotonic())
        return Reply(429, azure.error(429, "Throttled").body, {"Retry-After": "8"}) if len(times) == 1 else None

    if not is_new:
        node.start()
        node.kill()
    service.intercept = throttle_once
    node.start()
    assert times[1] - times[0] >= 8


@kinds("azure")
@pytest.mark.parametrize("platform", ["appService", "arc"])
def test_a_node_starts_with_the_managed_identity_of_its_platform(node: Node, service, platform: str) -> None:
    node.variables = service.move_to(platform)
    node.configure(kms=service.seal(arcTokenDirectory=str(service.arc_folder)))
    node.start()
    node.start()


@kinds("azure")
def test_arc_gets_no_other_file_and_gives_no_other_identity(node: Node, service) -> None:
    node.variables = service.move_to("arc")
    node.configure(kms=service.seal(arcTokenDirectory=str(service.arc_folder)))
    node.start()
    outside = service.folder / "outside.key"
    outside.write_text("private")
    (service.arc_folder / "long.key").write_text("private" * 600)
    (service.arc_folder / "other.pem").write_text("private")
    for path, words in (
        (outside, "the group himds"),
        (service.arc_folder / "other.pem", "without a valid challenge"),
        (service.arc_folder / "../outside.key", "the group himds"),
        (service.arc_folder / "long.key", "up to 4096 bytes"),
    ):
        challenge = Reply(401, headers={"www-authenticate": f"Basic realm={path}"})
        with answering(service, challenge, when=lambda request: request.is_login):
            assert words in node.seal("prove", check=False).text
    assert not any("private" in request.headers.get("authorization", "") for request in service.requests)
    service.arc_knows_clients = False
    assert "has not confirmed that its token is for the client" in node.seal("prove", check=False).text


@kinds("aws")
def test_the_agent_for_containers_gets_the_token_of_its_variable(node: Node, service) -> None:
    node.configure(kms=service.seal("container", tokenFile=None))
    node.waits_because("name the agent's token")
    node.variables = {"AWS_CONTAINER_AUTHORIZATION_TOKEN": "another"}
    node.waits_because("check the token in AWS_CONTAINER_AUTHORIZATION_TOKEN")
    node.variables = {"AWS_CONTAINER_AUTHORIZATION_TOKEN": service.platform_token}
    node.start()


@kinds("google")
def test_an_instance_of_another_universe_sends_nothing_to_the_service(node: Node, service) -> None:
    service.universe = "s3nsapis.fr"
    node.configure(kms=service.seal(universeDomain="googleapis.com"))
    node.waits_because("this instance is in the universe s3nsapis.fr")
    assert [request for request in service.requests if request.operation or request.is_login] == []
    node.configure(kms=service.seal(universeDomain="s3nsapis.fr"))
    node.wait_until_open()
