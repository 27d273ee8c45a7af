"""A node starts unattended with each key service and each source of credentials."""

import re

import pytest
from key_services import azure
from key_services.bench import CLASSES, Node, kinds
from key_services.front import KeyService, Request

pytest_plugins = ["key_services.fixtures"]


def logins(service: KeyService) -> int:
    return sum(bool(re.search(r"/(token|login)$", request.path)) for request in service.requests)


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
