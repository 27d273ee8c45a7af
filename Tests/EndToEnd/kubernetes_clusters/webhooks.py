"""A server for the admission and conversion webhooks of a real API server."""

import base64
import json
import ssl
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from local_federation.ports import HOST


class Webhooks:
    """It shows the API server's own certificate, which is in `folder`."""

    def __init__(self, folder: Path) -> None:
        self._authority = base64.b64encode((folder / "serving.crt").read_bytes()).decode()
        self.answers: dict[str, Callable[[Any], dict[str, object]]] = {}
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / "serving.crt", folder / "serving.key")
        self._listener = ThreadingHTTPServer((HOST, 0), lambda *arguments: Handler(self, *arguments))
        self._listener.socket = tls.wrap_socket(self._listener.socket, server_side=True)
        threading.Thread(target=self._listener.serve_forever, args=(0.01,), daemon=True).start()

    def close(self) -> None:
        self._listener.shutdown()
        self._listener.server_close()

    def converting(self, convert: Callable[[Any], Any]) -> dict[str, object]:
        """Returns the `conversion` of a definition. `convert` gets each object with its new apiVersion."""

        def answer(request: Any) -> dict[str, object]:
            objects = [convert({**item, "apiVersion": request["desiredAPIVersion"]}) for item in request["objects"]]
            return {"result": {"status": "Success"}, "convertedObjects": objects}

        webhook = {"conversionReviewVersions": ["v1"], "clientConfig": self._serve(answer)}
        return {"strategy": "Webhook", "webhook": webhook}

    def mutating(self, resources: list[str], operations: Callable[[Any], list[object]]) -> dict[str, object]:
        """Returns a webhook for updates. `operations` gets each request, and returns a JSON patch."""

        def answer(request: Any) -> dict[str, object]:
            patch = base64.b64encode(json.dumps(operations(request)).encode()).decode()
            return {"allowed": True, "patchType": "JSONPatch", "patch": patch}

        return self._admitting(resources, answer)

    def observing(self, resources: list[str], observe: Callable[[Any], None]) -> dict[str, object]:
        """Returns a validating webhook for updates, which allows each one after `observe` has seen it."""

        def answer(request: Any) -> dict[str, object]:
            observe(request)
            return {"allowed": True}

        return self._admitting(resources, answer)

    def _admitting(self, resources: list[str], answer: Callable[[Any], dict[str, object]]) -> dict[str, object]:
        rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": resources}
        webhook = {"name": "change.example.com", "rules": [rule], "clientConfig": self._serve(answer)}
        return {**webhook, "sideEffects": "NoneOnDryRun", "admissionReviewVersions": ["v1"]}

    def _serve(self, answer: Callable[[Any], dict[str, object]]) -> dict[str, str]:
        path = f"/{len(self.answers)}"
        self.answers[path] = answer
        return {"url": f"https://{HOST}:{self._listener.server_port}{path}", "caBundle": self._authority}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def __init__(self, webhooks: Webhooks, *arguments) -> None:
        self.webhooks = webhooks
        super().__init__(*arguments)

    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        response = self.webhooks.answers[self.path.partition("?")[0]](request)
        body = json.dumps({**review, "response": {"uid": request["uid"], **response}}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass
