"""`node join` as a pod runs it: before every start, whatever has become of the token."""

import shutil
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

from local_federation import Ports, Programs, Result, wait_for
from local_federation.commands import run_command
from local_federation.ports import listens


def claviger(programs: Programs, folder: Path, line: str, *, check: bool = True) -> Result:
    command = ["claviger", *line.split()]
    return run_command(command, folder=folder, environment=programs.environment(), stdin=b"", check=check)


@pytest.fixture(scope="module")
def joined(programs, tmp_path_factory) -> Path:
    """A folder with the `identity` of eu-1 and a token for eu-2. The signer is gone when the tests run."""
    folder = tmp_path_factory.mktemp("joined")
    claviger(programs, folder, "ca init --dir ca --trust-domain keys.example")
    claviger(programs, folder, "ca issue --ca ca --uri spiffe://keys.example/operator/ann --out ann")
    with closing(Ports()) as ports:
        port = ports.reserve()
        for node in ("eu-1", "eu-2"):
            claviger(programs, folder, f"node add {node} --region eu --ca ca --signer 127.0.0.1:{port} --out {node}")
        serve = ["claviger", "ca", "serve", "--ca", "ca", "--listen", f"127.0.0.1:{port}"]
        with subprocess.Popen(serve, cwd=folder, env=programs.environment()) as signer:
            try:
                wait_for("the signer listens", lambda: listens(port))
                claviger(programs, folder, "node join --token-file eu-1 --identity identity")
            finally:
                signer.kill()
    return folder


@pytest.fixture
def pod(joined, tmp_path) -> Path:
    return shutil.copytree(joined, tmp_path / "pod")


@pytest.mark.parametrize("token", [None, "", "\r\n", "spent"])
def test_a_node_that_has_joined_needs_no_token(programs, pod, token):
    if token is not None:
        (pod / "token").write_text(token)
    key = (pod / "identity/key.pem").read_bytes()

    result = claviger(programs, pod, "node join --token-file token --identity identity")

    assert "already joined" in result.text
    assert ("not a join token" in result.stderr) == (token is not None)
    assert (pod / "identity/key.pem").read_bytes() == key


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ("--token-file token --identity new", "has not joined yet"),
        ("--token-file token --identity ann", "no node identity"),
        ("--token-file token --identity identity --replace", "token"),
        ("--token-file - --identity identity", "standard input"),
        ("--token-file eu-2 --identity identity", "the token is for"),
    ],
)
def test_a_join_that_needs_a_fitting_token_fails_without_one(programs, pod, arguments, words):
    result = claviger(programs, pod, f"node join {arguments}", check=False)

    assert result.code == 1
    assert words in result.stderr


def test_a_token_in_place_of_its_file_is_not_repeated(programs, pod):
    result = claviger(programs, pod, "node join --token-file canary --identity new", check=False)

    assert result.code == 1
    assert "--token-file: its file cannot be opened" in result.stderr
    assert "canary" not in result.stderr


def test_a_damaged_identity_does_not_pass_for_a_joined_node(programs, pod):
    shutil.copy(pod / "ann/key.pem", pod / "identity")

    result = claviger(programs, pod, "node join --token-file token --identity identity", check=False)

    assert result.code == 1
    assert "does not belong" in result.stderr
    assert "--replace" in result.stderr
