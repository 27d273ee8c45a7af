"""moto and OpenBao behind the ports of a `KeyService`. One server serves many tests, and each test has a new key."""

import http.client
import json
import re
import secrets
import ssl
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from key_services.front import KeyService, Reply, Request
from local_federation import ROOT, Server

MOTO_PYTHON = ROOT / ".build/moto/bin/python3"


class Backend:
    """A server that a script of Tests/Harness/TestSupport/interop has started."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        (self.seal,) = json.loads((folder / "seal").read_text()).values()
        self.url = self.seal.get("address") or self.seal["endpoint"]

    def send(self, request: Request) -> Reply:
        address = urlsplit(self.url).netloc
        connection = http.client.HTTPConnection(address, timeout=60)
        if "caFile" in self.seal:
            tls = ssl.create_default_context(cafile=self.seal["caFile"])
            connection = http.client.HTTPSConnection(address, timeout=60, context=tls)
        try:
            connection.request(request.method, request.target, request.body, dict(request.headers))
            answer = connection.getresponse()
            return Reply(answer.status, answer.read())
        finally:
            connection.close()

    def post(self, path: str, body: Any, **headers: str) -> Any:
        reply = self.send(Request("POST", path, headers, json.dumps(body).encode()))
        assert reply.status < 300, reply
        return json.loads(reply.body or "null")


@contextmanager
def running(name: str, folder: Path) -> Iterator[Backend]:
    script = ROOT / f"Tests/Harness/TestSupport/interop/{name}_server.py"
    server = Server([str(MOTO_PYTHON), str(script), str(folder)], log=folder / "log", environment={})
    try:
        server.start(is_ready=(folder / "seal").exists)
        yield Backend(folder)
    finally:
        server.kill()


class AWS(KeyService):
    kind = "awsKMS"
    sources = ("instance", "webIdentity", "container")

    def __init__(self, folder: Path, backend: Backend) -> None:
        super().__init__(folder)
        self.backend = backend
        self.platform_token = (backend.folder / "token").read_text().strip()
        self.token_file.write_text(self.platform_token)
        self.key = self.control("new_key")
        self.control("allow", ["kms:Encrypt", "kms:Decrypt"])

    def control(self, *words: Any) -> Any:
        return self.backend.post("/control", words)

    def answer(self, request: Request) -> Reply:
        return self.backend.send(request)

    def fields(self, source: str) -> dict[str, Any]:
        token = {"tokenFile": str(self.token_file)}
        return {"key": self.key, "endpoint": self.url} | {
            "instance": {"credentialsEndpoint": self.plain_url},
            "container": {"credentialsEndpoint": f"{self.plain_url}/container", **token},
            "webIdentity": {"credentialsEndpoint": self.url, "role": self.backend.seal["role"], **token},
        }[source]

    def end_sessions(self) -> None:
        self.control("end_sessions")


class Transit(KeyService):
    kind = "transit"
    sources = ("jwt", "tokenFile", "certificate")

    def __init__(self, folder: Path, backend: Backend, node_authority: Path) -> None:
        super().__init__(folder)
        self.backend = backend
        # The name of the test's key, policy and login mounts.
        self.name = f"key-{secrets.token_hex(4)}"
        self.call(f"transit/keys/{self.name}")
        self.allow("encrypt", "decrypt")
        signer = ec.generate_private_key(ec.SECP256R1())
        public = signer.public_key().public_bytes(
            serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
        )
        now = int(time.time())
        claims = {"sub": "node", "aud": "bao", "nbf": now, "exp": now + 3600}
        self.platform_token = jwt.encode(claims, signer, "ES256")
        self.token_file.write_text(self.platform_token + "\n")
        role = {"role_type": "jwt", "user_claim": "sub", "bound_audiences": ["bao"], "token_policies": [self.name]}
        self.call(f"sys/auth/jwt-{self.name}", type="jwt")
        self.call(f"auth/jwt-{self.name}/config", jwt_validation_pubkeys=[public.decode()])
        self.call(f"auth/jwt-{self.name}/role/node", **role)
        self.call(f"sys/auth/cert-{self.name}", type="cert")
        self.call(f"auth/cert-{self.name}/certs/node", certificate=node_authority.read_text(), policies=self.name)

    def call(self, path: str, namespace: str = "", **body: Any) -> Any:
        headers = {"x-vault-token": (self.backend.folder / "root-token").read_text(), "x-vault-namespace": namespace}
        return self.backend.post(f"/v1/{path}", body, **headers)

    def allow(self, *operations: str) -> None:
        rules = [f'path "transit/{operation}/{self.name}*" {{ capabilities = ["update"] }}' for operation in operations]
        self.call(f"sys/policies/acl/{self.name}", policy="\n".join(rules))

    def answer(self, request: Request) -> Reply:
        return self.backend.send(request)

    def fields(self, source: str) -> dict[str, Any]:
        fields = {"key": self.name, "address": self.url}
        if source == "jwt":
            return fields | {"role": "node", "loginMount": f"jwt-{self.name}", "tokenFile": str(self.token_file)}
        if source == "tokenFile":
            token = self.call("auth/token/create", policies=[self.name])["auth"]["client_token"]
            (self.folder / "token").write_text(token)
            return fields | {"tokenFile": str(self.folder / "token")}
        # OpenBao itself has to see the certificate.
        direct = {"address": self.backend.url, "caFile": self.backend.seal["caFile"]}
        return fields | direct | {"loginMount": f"cert-{self.name}"}

    def rotate(self) -> str:
        self.version = self.call(f"transit/keys/{self.name}/rotate")["data"]["latest_version"]
        return str(self.version)

    def retire_old_versions(self) -> None:
        floors = {"min_decryption_version": self.version, "min_encryption_version": self.version}
        self.call(f"transit/keys/{self.name}/config", **floors)
        self.call(f"transit/keys/{self.name}/trim", min_available_version=self.version)

    def end_sessions(self) -> None:
        self.call(f"sys/leases/revoke-prefix/auth/jwt-{self.name}", sync=True)

    @contextmanager
    def sealed(self) -> Iterator[None]:
        (key,) = re.findall(r"Unseal Key: (\S+)", (self.backend.folder / "log").read_text())
        self.call("sys/seal")
        try:
            yield
        finally:
            self.call("sys/unseal", key=key)
