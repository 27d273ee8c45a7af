"""Sends one HTTP request. http.client knows neither proxies nor retries, so every failure shows."""

import json
from collections.abc import Mapping
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from typing import Any

from local_federation import RunError

# The API server gives up on a request after 60 s, and its answer says more than a timeout of ours.
TIMEOUT_SECONDS = 70


class RequestError(RunError):
    """A request got no answer, or one that is no success."""


def exchange(
    connection: HTTPConnection, path: str, *, body: object, headers: Mapping[str, str], method: str | None = None
) -> Any:
    """Sends `body` as JSON. The default method is POST, or GET without a body. Returns parsed JSON, or else bytes."""
    method = method or ("GET" if body is None else "POST")
    content = None if body is None else json.dumps(body)
    try:
        with closing(connection):
            connection.request(method, path, body=content, headers={"Content-Type": "application/json", **headers})
            response = connection.getresponse()
            answer = response.read()
    except (OSError, HTTPException) as error:
        raise RequestError(f"{method} {path} got no answer: {error}") from error
    if response.status not in (200, 201):
        lines = answer.decode(errors="replace").splitlines()
        # A failed /readyz lists all its checks, and marks those that passed with [+].
        reason = " ".join(line for line in lines if not line.startswith("[+]"))
        raise RequestError(f"{method} {path} got status {response.status}: {reason[:300]}")
    is_json = response.headers.get_content_type() == "application/json"
    return json.loads(answer) if is_json else answer
