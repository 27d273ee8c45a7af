"""Uses the API server as an application would, and counts every request."""

import base64
import secrets
import threading
from typing import Any

from kubernetes_demo.api_server import APIServer
from kubernetes_demo.exchange import RequestError

NAMESPACE = "demo"
SECRETS_PATH = f"/api/v1/namespaces/{NAMESPACE}/secrets"


class Client:
    """Sends each request once. A request fails if it gets an error, no answer or a wrong value."""

    def __init__(self, server: APIServer) -> None:
        self.request_count = 0
        self.failures: list[str] = []
        # The password of every Secret whose creation was acknowledged, by name.
        self.passwords: dict[str, bytes] = {}
        self._server = server
        self._lock = threading.Lock()

    def request(self, path: str, *, body: object = None) -> Any:
        """Returns the answer, or None if the request failed."""
        with self._lock:
            self.request_count += 1
        try:
            return self._server.request(path, body=body)
        except RequestError as error:
            self.failures.append(str(error))
            return None

    def create_secret(self) -> str | None:
        """Stores a random password. Returns the Secret's name, or None if the request failed."""
        name = f"secret-{secrets.token_hex(6)}"
        password = f"password-{secrets.token_hex(16)}"
        if self.request(SECRETS_PATH, body={"metadata": {"name": name}, "stringData": {"password": password}}) is None:
            return None
        self.passwords[name] = password.encode()
        return name

    def reads_back(self, name: str) -> bool:
        """Returns whether the Secret still has the password that was stored."""
        secret = self.request(f"{SECRETS_PATH}/{name}")
        if secret is None:
            return False
        is_same = base64.b64decode(secret.get("data", {}).get("password", "")) == self.passwords[name]
        if not is_same:
            self.failures.append(f"GET {SECRETS_PATH}/{name} returned another password than was stored")
        return is_same
