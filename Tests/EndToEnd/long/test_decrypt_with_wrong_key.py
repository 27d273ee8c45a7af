"""`key` in a decryption can name a partner's copy. Without partners it only refuses, as it did in 0.1 and 0.2."""

import re
from contextlib import closing

from disasters import insist
from grpc_calls import Connection

from local_federation import ROOT, wait_for

KEY = "eu/acme/orders"
ELSEWHERE = "us/acme/orders"
WRONG_KEYS = ("eu/acme/other", ELSEWHERE, "nowhere/acme/orders")


def test_the_placement_of_the_ciphertext_decides_whichever_key_is_named(start_federation, tmp_path):
    # Without HTTP ports, the programs of 0.2 can run this test too.
    topology = tmp_path / "local.yaml"
    topology.write_text(re.sub(r", httpPort: \d+", "", (ROOT / "topology/local.yaml").read_text(encoding="utf-8")))
    federation = start_federation(topology)
    for placement in ("eu", "us"):
        federation.allow(placement=placement, tenant="acme", actions=["use", "manage", "read"])
    for key in (KEY, "eu/acme/other", "eu/acme/disabled", ELSEWHERE):
        insist(federation, "key", "create", key)
    sound = insist(federation, "encrypt", KEY, stdin=b"order 7").stdout
    disabled = insist(federation, "encrypt", "eu/acme/disabled", stdin=b"order 8").stdout
    foreign = sound.replace(b"\2eu", b"\2zz", 1)
    insist(federation, "key", "disable", "eu/acme/disabled")

    def refusal(line: str, ciphertext: bytes) -> str:
        result = federation.claviger(*line.split(), stdin=ciphertext, check=False)
        assert (result.code, result.stdout) == (1, b""), line
        return re.findall(r"claviger: (\w+):", result.stderr)[0]

    def call(node: str, method: str, request: dict[str, object]):
        with closing(Connection(federation, node, federation.directory / "identities/admin")) as connection:
            return connection.call(method, "wrong-key", request)

    def outcome(node: str, key: str, ciphertext: bytes) -> str:
        return call(node, "Decrypt", {"key": key, "ciphertext": ciphertext}).outcome

    for node in ("eu-west", "eu-central", "eu-north"):
        wait_for("the holder has the change", lambda node=node: outcome(node, "", disabled) == "invalidKeyState")

    for key in WRONG_KEYS:
        assert refusal(f"decrypt {key}", sound) == "ciphertextRejected", key
        assert refusal(f"decrypt {key}", disabled) == "invalidKeyState", key
        assert refusal(f"decrypt {key}", foreign) == "invalidRequest", key
        assert refusal(f"reencrypt eu/acme/other --from {key}", sound) == "ciphertextRejected", key
        assert outcome("eu-west", key, sound) == "ciphertextRejected", key
        assert outcome("us-east", key, sound) == "sovereigntyViolation", key
        assert [outcome(node, key, foreign) for node in ("eu-west", "us-east")] == ["keyNotFound"] * 2, key
    assert refusal(f"reencrypt {ELSEWHERE} --from {ELSEWHERE}", sound) == "sovereigntyViolation"

    items = [{"key": key, "ciphertext": sound} for key in (ELSEWHERE, KEY)]
    refused, opened = call("eu-west", "DecryptBatch", {"items": items}).reply.items
    assert (refused.status.reason, opened.result.plaintext) == ("ciphertextRejected", b"order 7")
