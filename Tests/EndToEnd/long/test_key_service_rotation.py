"""A node follows the rotation of a key service's key, and no step of that loses its root key."""

import re
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest
from key_services.bench import CLASSES, HELPERS, Node, answering, kinds
from key_services.front import KeyService, Reply, Request

from local_federation import wait_for

pytest_plugins = ["key_services.fixtures"]

WITH_VERSIONS = ["transit", "google", "azure"]


def step_of_rewrap(service: KeyService, request: Request) -> str:
    """Returns the operation, but "check" for the unwrap of the stored copy. Clear `requests` before the rewrap."""
    has_wrapped = any(earlier.operation == "wrap" for earlier in service.requests)
    return "check" if request.operation == "unwrap" and not has_wrapped else request.operation


@kinds(*WITH_VERSIONS)
def test_a_node_follows_a_rotation_and_outlives_the_old_version(node: Node, service) -> None:
    node.start_and_settle()
    version = service.rotate()
    assert re.search(rf"\bok\b.*\b{version}\b", node.seal("rewrap").text)
    assert node.metric(f'claviger_seal_key_version_info{{seal="kms",version="{version}"}}') == "1"
    service.retire_old_versions()
    node.kill()
    # A node that was down during a rotation follows without a command.
    version = service.rotate()
    node.start_and_settle()
    assert node.row("kms")["keyVersion"] == version
    service.retire_old_versions()
    node.start()


@kinds(*WITH_VERSIONS)
def test_a_version_that_is_retired_too_early_needs_a_running_node_or_an_escrow(node: Node, service) -> None:
    key = node.folder / "safe"
    node._lender.claviger("seal", "keygen", str(key))
    node.configure(kms=service.seal(), safe={"escrow": f"{key}.pub"})
    node.start_and_settle()
    service.rotate()
    service.retire_old_versions()
    assert node.seal("prove", "kms", check=False).code == 1
    node.seal("rewrap")
    node.start_and_settle()
    node.kill()
    version = service.rotate()
    service.retire_old_versions()
    node.waits_because("the version that sealed the node")
    assert "restore the previous one" not in node.problem("kms")
    node.seal("unlock", "safe", "--key", str(key))
    wait_for("the node has mended its seal", lambda: node.row("kms")["keyVersion"] == version)
    node.start()


@pytest.fixture(scope="module")
def killer(tmp_path_factory) -> Path:
    library = tmp_path_factory.mktemp("killer") / "killer.so"
    options = ["-Wall", "-Werror", "-shared", "-fPIC"]
    subprocess.run(["clang", *options, "-o", library, HELPERS / "kill_at_rename.c"], check=True)
    return library


@kinds(*CLASSES, "kmip")
def test_a_kill_at_each_step_of_a_rewrap_loses_no_root_key(node: Node, service, killer: Path) -> None:
    if service.kind == "awsKMS":
        replicas = service.control("new_replicas")
        service.key = replicas[0]
        node.configure(kms=service.seal())
    plan = node.folder / "plan"
    node.variables = {"LD_PRELOAD": str(killer), "KILL_PLAN": str(plan)}
    node.start_and_settle()
    for step in (
        "check",
        "wrap",
        "unwrap",
        "before /keyring",
        "after /keyring",
        "before /keyring.second",
        "after /keyring.second",
    ):
        if service.kind == "awsKMS":
            # A key of AWS has no versions, so its slot is replaced only when the node moves to the key's replica.
            replicas.reverse()
            service.key = replicas[0]
            node.configure(kms=service.seal())
        elif service.kind == "kmip":
            # Nor has a KMIP key, whose slot is replaced when the server gets a new address.
            service.move()
            node.configure(kms=service.seal())
        else:
            service.rotate()
        before = node.keyrings()
        plan.write_text(step)
        service.requests.clear()
        service.intercept = lambda request, step=step: node.kill() if step_of_rewrap(service, request) == step else None
        assert node.seal("rewrap", check=False).code == 1
        assert node.metric("claviger_sealed") is None, step
        replaced = [copy != former for copy, former in zip(node.keyrings(), before, strict=True)]
        assert replaced == [step == "after /keyring" or "second" in step, step == "after /keyring.second"]
        plan.unlink()
        service.intercept = lambda _: None
        node.start_and_settle()
        first, second = node.keyrings()
        assert first == second != before[0]
        if service.kind not in ("awsKMS", "kmip"):
            service.retire_old_versions()
    node.start()


@kinds(*WITH_VERSIONS)
def test_a_slot_is_replaced_only_by_one_that_has_opened(node: Node, service) -> None:
    node.start_and_settle()
    before = node.keyrings()
    service.rotate()
    service.requests.clear()
    with answering(service, Reply(500), when=lambda request: step_of_rewrap(service, request) == "unwrap"):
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


@kinds("transit")
def test_another_key_of_the_same_name_does_not_get_the_root_key(node: Node, service) -> None:
    service.call(f"transit/keys/{service.name}-2")
    service.rotate()
    node.start_and_settle()
    before = node.keyrings()
    service.requests.clear()
    # The same address now leads to a server that has a key of its own under that name.
    service.intercept = lambda r: service.answer(replace(r, target=f"{r.target}-2")) if r.operation else None
    assert node.seal("rewrap", check=False).code == 1
    assert "no longer has the key that sealed the node" in node.row("kms")["rewrapProblem"]
    assert "wrap" not in [request.operation for request in service.requests]
    assert node.keyrings() == before
    node.kill()
    service.intercept = lambda _: None
    node.start()


@kinds("aws")
def test_a_running_node_is_saved_after_its_key_was_deleted(node: Node, service) -> None:
    node.start()
    service.control("delete", service.key)
    node.configure(kms=service.seal(), new=service.seal(key=service.control("new_key")))
    node.seal("add", "new")
    node.seal("remove", "kms")
    node.start()
