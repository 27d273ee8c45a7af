"""The metrics port, as simple tools call it."""

import socket

import pytest

from local_federation.waiting import PATIENCE_SECONDS


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("GET /livez HTTP/1.0", b" 200 "),
        ("GET /healthz/eu HTTP/1.1", b" 200 "),
        ("GET http://127.0.0.1/livez HTTP/1.1", b" 200 "),
        ("POST /metrics HTTP/1.1", b"allow: GET, HEAD"),
    ],
)
def test_a_client_that_closes_its_output_gets_its_answer(shared_federation, line, expected):
    port = shared_federation.json("local", "status")[0]["metricsPort"]
    for _ in range(10):
        with socket.create_connection(("127.0.0.1", port), PATIENCE_SECONDS) as connection:
            connection.sendall(f"{line}\r\n\r\n".encode())
            connection.shutdown(socket.SHUT_WR)
            with connection.makefile("rb") as answer:
                assert expected in answer.read()
