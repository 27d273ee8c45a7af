"""Serves the console's files from this checkout in front of a built console, so that editing them needs no build."""

import contextlib
import http.client
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from local_federation import ROOT

WEB = ROOT / "Sources/Tools/CConsoleFiles/Web"
TYPES = {".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml"}


class DiskFiles:
    """Calls go on to the console. Files get the headers that the console gives its own."""

    def __init__(self, console: str) -> None:
        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                path = self.path.partition("?")[0]
                files = {f"/{file.relative_to(WEB)}": file for file in WEB.rglob("*.*")}
                file = files.get("/index.html" if path == "/" or f"/pages{path}.js" in files else path)
                if file is None:
                    self.send_error(404)
                    return
                _, headers, _ = self._ask("GET", "/", None)
                self._answer(200, headers | {"content-type": TYPES[file.suffix]}, file.read_bytes())

            def do_POST(self) -> None:
                self._answer(*self._ask("POST", self.path, self.rfile.read(int(self.headers["content-length"]))))

            def log_message(self, *_: object) -> None:
                pass

            def _ask(self, method: str, path: str, body: bytes | None) -> tuple[int, dict[str, str], bytes]:
                with contextlib.closing(http.client.HTTPConnection(console)) as connection:
                    connection.request(method, path, body, {"authorization": self.headers.get("authorization", "")})
                    response = connection.getresponse()
                    # In one spelling, or a header that this server replaces would be sent twice.
                    headers = {name.lower(): value for name, value in response.getheaders()}
                    return response.status, headers, response.read()

            def _answer(self, status: int, headers: dict[str, str], body: bytes) -> None:
                self.send_response(status)
                for name, value in (headers | {"content-length": str(len(body))}).items():
                    self.send_header(name, value)
                # A page that is left abandons its calls.
                with contextlib.suppress(ConnectionError):
                    self.end_headers()
                    self.wfile.write(body)

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.authority = f"127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()
