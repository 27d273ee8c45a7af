"""What scripts rely on: the bytes on standard output, and exit codes."""

import pytest


@pytest.fixture
def key(shared_federation, tenant):
    name = f"{tenant}/orders"
    shared_federation.claviger("key", "create", name)
    return name


def test_every_byte_value_survives_encrypt_and_decrypt(shared_federation, key):
    plaintext = bytes(range(256))
    ciphertext = shared_federation.claviger("encrypt", key, stdin=plaintext).stdout

    assert plaintext not in ciphertext
    assert shared_federation.claviger("decrypt", stdin=ciphertext).stdout == plaintext


def test_decrypt_with_another_context_exits_with_1_and_prints_no_result(shared_federation, key):
    ciphertext = shared_federation.claviger("encrypt", key, "--context", "shop=berlin", stdin=b"order 7").stdout

    result = shared_federation.claviger("decrypt", "--context", "shop=paris", stdin=ciphertext, check=False)

    assert (result.code, result.stdout) == (1, b"")
    assert "ciphertextRejected" in result.stderr


def test_the_operator_may_not_create_a_key_without_a_policy(shared_federation):
    result = shared_federation.claviger("key", "create", "eu/stranger/orders", check=False)

    assert (result.code, result.stdout) == (1, b"")
    assert "permissionDenied" in result.stderr


def test_an_unknown_option_exits_with_2_and_is_named(shared_federation):
    result = shared_federation.claviger("key", "list", "eu", "--colour", check=False)

    assert (result.code, result.stdout) == (2, b"")
    assert "--colour" in result.stderr


def test_cluster_is_an_alias_of_federation(shared_federation):
    def node_names(command):
        return [node["node"] for node in shared_federation.json(command, "status")["nodes"]]

    assert node_names("cluster") == node_names("federation") != []
    for subcommand in (["upgrade", "--dry-run"], ["policy", "get"]):
        assert shared_federation.json("cluster", *subcommand) == shared_federation.json("federation", *subcommand)
