"""What the doctor, the residency report and release 0.2 make of seals by a key service."""

import json
import re

import pytest
from key_services import google
from key_services.bench import Node, kinds
from key_services.front import Reply
from releases import released, since

from local_federation import Federation, RunError
from local_federation.sealed_node import write_seals

pytest_plugins = ["key_services.fixtures"]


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

    # A key that only the seals file names has never had the root key.
    service.intercept = lambda _: None
    folder = federation.directory / "nodes" / names[0]
    write_seals(folder / "seals.yaml", {"kms": service.seal(key=f"{google.KEY}-2")})
    assert federation.claviger("seal", "prove", "--data", str(folder / "data"), check=False).code == 1
    report = federation.claviger("report", "residency", "eu", "--format", "text").text
    assert re.search(rf"{names[0]} +kms +googleKMS +- +- +-", report), report

    # The service has bound each root key to its node's name, which a node that salvages the disk has to give.
    federation.kill(*names)
    federation.claviger("local", "start", names[1], "--salvage", str(folder / "data"))
    assert "remnant salvaged" in (federation.directory / "nodes" / names[1] / "log").read_text(encoding="utf-8")


@kinds("google")
def test_release_0_2_refuses_the_keyring_until_the_seal_is_removed(node: Node, service) -> None:
    second = released("0.2").folder
    node.passphrase.write_text("words")
    node.start()
    node.configure()
    before = node.keyrings()
    with pytest.raises(RunError, match="exited with 1"):
        node.start(programs=second)
    assert "or of a newer program" in node.log()
    assert node.keyrings() == before
    for version in since("0.3"):
        node.start(programs=released(version).folder)
    node.start()
    node.seal("remove", "kms")
    node.start(programs=second)
