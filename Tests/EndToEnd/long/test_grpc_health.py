"""gRPC's health service, and the descriptor set."""

import re

from disasters import CENTRAL, NORTH, WEST, await_fence, insist, launch
from raw_grpc import HEALTH, NOT_SERVING, SERVING, Connection, proto_field

from local_federation import ROOT, Federation, wait_for

PROTOS = ROOT / "Sources/Messages/ClientMessages/Protos"


def health(federation: Federation, node: str, service: str = "") -> bytes:
    with Connection(federation, node) as connection:
        return connection.call(HEALTH, proto_field(1, service.encode())).message


def test_the_node_and_each_of_its_services_are_serving(module_federation: Federation) -> None:
    names = [""]
    for proto in PROTOS.glob("*.proto"):
        text = proto.read_text(encoding="utf-8")
        package = re.findall(r"^package (\S+);", text, re.MULTILINE)[0]
        names += [f"{package}.{name}" for name in re.findall(r"^service (\w+)", text, re.MULTILINE)]
    assert {"claviger.v1.KeyService", "grpc.health.v1.Health"} < set(names)

    for name in names:
        wait_for(f"'{name}' is serving", lambda name=name: health(module_federation, WEST, name) == SERVING)


def test_other_names_methods_and_messages_get_their_status(module_federation: Federation) -> None:
    with Connection(module_federation) as connection:
        for name in [b"KeyService", b"claviger.v1", b"claviger.v1.KeyService/Encrypt", b"claviger.v1.keyservice"]:
            assert connection.call(HEALTH, proto_field(1, name)).status == "5"
        assert connection.call("/grpc.health.v1.Health/Watch", b"").status == "12"
        assert connection.call(HEALTH, b"\x0a\x05a").status == "3"


def test_an_isolated_node_and_a_fenced_one_are_not_serving(federation: Federation) -> None:
    def isolate(seconds: int) -> bool:
        with Connection(federation, NORTH) as connection:
            request = proto_field(1, NORTH.encode()) + bytes([0x10, seconds])
            return connection.call("/claviger.v1.FederationService/IsolateNode", request).status == "0"

    wait_for("the node is isolated", lambda: isolate(127))
    assert health(federation, NORTH) == NOT_SERVING
    assert health(federation, NORTH, "claviger.v1.KeyService") == NOT_SERVING
    wait_for("the isolation ends", lambda: isolate(0))
    wait_for("the node serves again", lambda: health(federation, NORTH) == SERVING)

    federation.kill(WEST, CENTRAL)
    insist(federation, "placement", "recover", "--directory", "--yes")
    launch(federation, WEST)
    await_fence(federation, WEST)

    def is_not_serving() -> bool:
        try:
            return health(federation, WEST) == NOT_SERVING
        except ConnectionRefusedError:
            return False

    wait_for("the fenced node says so", is_not_serving)


def test_the_program_writes_the_descriptor_set_of_the_repository(module_federation: Federation) -> None:
    assert module_federation.claviger("protoset").stdout == (PROTOS / "claviger.protoset").read_bytes()
