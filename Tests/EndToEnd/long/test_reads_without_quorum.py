"""Only a change can have an unknown outcome."""

from concurrent.futures import ThreadPoolExecutor

KEY = "eu/acme/orders"
READS = (
    "placement epochs eu",
    "backup status eu",
    "kubernetes list --placement eu",
    f"key usage {KEY}",
    f"key receipt {KEY}",
    f"key floor {KEY} --version 1 --dry-run",
)


def test_a_read_that_needs_a_quorum_fails_without_speaking_of_a_change(federation):
    federation.allow(placement="eu", tenant="acme", actions=["manage", "read", "destroy"])
    federation.claviger("key", "create", KEY)
    for command in READS:
        assert "permissionDenied" not in federation.claviger(*command.split(), check=False).stderr
    leader = federation.leader("eu")
    federation.kill(*(node for node in federation.states() if node != leader))

    with ThreadPoolExecutor(len(READS)) as pool:
        results = pool.map(lambda command: federation.claviger(*command.split(), check=False), READS)

    for command, result in zip(READS, results, strict=True):
        assert result.code == 1, command
        assert "outcomeUnknown" not in result.stderr, command
        assert "change" not in result.stderr, command
