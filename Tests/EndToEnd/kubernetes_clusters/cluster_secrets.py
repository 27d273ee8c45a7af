"""Writes and reads Secrets through an API server."""

import secrets

from kubernetes_demo.api_server import APIServer

PATH = "/api/v1/namespaces/default/secrets"


def write_secrets(api_server: APIServer, count: int) -> dict[str, object]:
    written: dict[str, object] = {
        f"secret-{secrets.token_hex(6)}": {"value": secrets.token_hex(16)} for _ in range(count)
    }
    for name, data in written.items():
        api_server.request(PATH, body={"metadata": {"name": name}, "data": data})
    return written


def read_secrets(api_server: APIServer) -> dict[str, object]:
    return {item["metadata"]["name"]: item["data"] for item in api_server.request(PATH)["items"]}
