"""A topology file that removes something asks first at a terminal, and scripts can refuse removals."""

import os
import pty
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from local_federation import Federation
from local_federation.waiting import PATIENCE_SECONDS


@pytest.fixture
def federation(module_federation) -> Iterator[Federation]:
    """The tests share it, and each finds the topology with which it began."""
    yield module_federation
    module_federation.claviger("topology", "apply", "topology.yaml")


def at_terminal(federation: Federation, *arguments: str, answer: bytes) -> subprocess.CompletedProcess[str]:
    """Runs `claviger` with a terminal as its standard input, on which the answer is typed already."""
    keyboard, terminal = pty.openpty()
    try:
        os.write(keyboard, answer)
        return subprocess.run(
            ["claviger", *arguments],
            cwd=federation.folder,
            env=federation.programs.environment(),
            stdin=terminal,
            capture_output=True,
            text=True,
            timeout=2 * PATIENCE_SECONDS,
            check=False,
        )
    finally:
        os.close(keyboard)
        os.close(terminal)


def apply_without_removals(federation: Federation, topology: str) -> str:
    """Calls ApplyTopology with `limits_removals`, past the command's own check. Returns the answer's metadata."""
    text = Path(topology).read_bytes()
    # Field 1 with a length of two bytes, then the fields 5 (repeats) and 7 (limits_removals).
    message = bytes([0x0A, len(text) & 0x7F | 0x80, len(text) >> 7]) + text + bytes([0x28, 1, 0x38, 1])
    identity = federation.directory / "identities/admin"
    return federation.run(
        *["curl", "--silent", "--http2", "--noproxy", "*", "--dump-header", "-", "--data-binary", "@-"],
        # A node's certificate names it by its SPIFFE ID, which curl cannot check.
        *["--insecure", "--cert", f"{identity}/cert.pem", "--key", f"{identity}/key.pem"],
        *["--header", "content-type: application/grpc", "--header", "te: trailers"],
        f"https://{federation.endpoints()['eu-west']}/claviger.v1.FederationService/ApplyTopology",
        stdin=b"\0" + len(message).to_bytes(4, "big") + message,
    ).text


def placements(federation: Federation) -> set[str]:
    return {group["name"] for group in federation.json("federation", "status")["groups"]} - {"directory"}


def test_a_removal_needs_a_yes_at_a_terminal_and_none_in_a_script(federation):
    yesterday = (federation.folder / "topology.yaml").read_text(encoding="utf-8")

    def topology(*names: str) -> str:
        path = federation.folder / f"with-{'-'.join(names)}.yaml"
        path.write_text(yesterday + "".join(f"  {name}: {{jurisdictions: [EU]}}\n" for name in names), encoding="utf-8")
        return str(path)

    added = at_terminal(federation, "topology", "apply", topology("a", "b", "c"), "--refuse-removals", answer=b"")
    assert added.returncode == 0, added.stderr
    outdated = topology("b", "c", "d")

    for command in [["topology", "plan"], ["topology", "apply"], ["topology", "apply", "--yes"]]:
        refused = federation.claviger(*command, outdated, "--refuse-removals", check=False)
        assert refused.code == 1
        assert "would remove placement a" in refused.stderr
    for command in [["topology", "apply"], ["local", "up", "--topology"]]:
        declined = at_terminal(federation, *command, outdated, answer=b"n\n")
        assert declined.returncode == 1
        assert "cannot be undone:\n  remove placement a\n" in declined.stderr
    assert placements(federation) == {"eu", "a", "b", "c"}

    assert at_terminal(federation, "topology", "apply", topology("b", "c"), answer=b"y\n").returncode == 0
    assert at_terminal(federation, "topology", "apply", topology("c"), "--yes", answer=b"n\n").returncode == 0
    federation.claviger("topology", "apply", topology())
    assert federation.json("topology", "plan", topology())["diff"] == []


@pytest.mark.skipif(not shutil.which("curl"), reason="SKIPPED: curl is missing; install it")
def test_a_node_makes_no_removal_that_the_caller_has_not_allowed(federation):
    outdated = federation.folder / "outdated.yaml"
    present = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    outdated.write_text(present.replace("  eu: {", "  other: {"), encoding="utf-8")

    assert "would remove placement eu" in apply_without_removals(federation, str(outdated))
    assert placements(federation) == {"eu"}


def test_an_apply_that_waits_does_not_undo_the_change_of_another_operator(federation):
    present = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    with_brief = present + "  brief: {jurisdictions: [EU]}\n"
    first = federation.folder / "first.yaml"
    first.write_text(with_brief, encoding="utf-8")
    federation.claviger("topology", "apply", str(first))
    # The first operator removes the placement again, so her command waits for her consent.
    first.write_text(present, encoding="utf-8")
    second = federation.folder / "second.yaml"
    second.write_text(with_brief.replace("maxStaleness: 60s", "maxStaleness: 50s"), encoding="utf-8")
    keyboard, terminal = pty.openpty()
    with subprocess.Popen(
        ["claviger", "topology", "apply", str(first)],
        cwd=federation.folder,
        env=federation.programs.environment(),
        stdin=terminal,
        stderr=subprocess.PIPE,
        text=True,
    ) as waiting:
        try:
            assert "cannot be undone" in waiting.stderr.readline()
            federation.claviger("topology", "apply", str(second))
        finally:
            os.write(keyboard, b"y\n")
        complaint = waiting.communicate(timeout=2 * PATIENCE_SECONDS)[1]
    os.close(keyboard)
    os.close(terminal)

    assert waiting.returncode == 1
    assert "the topology would undo that: ~ placements.eu.maxStaleness: 50s -> " in complaint
    assert federation.json("topology", "plan", str(second))["diff"] == []
