"""A fake of Azure Key Vault, Entra and the sources of managed identities, from Microsoft's documents and libraries."""

import base64
import secrets
import time
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa

from key_services.front import KeyService, Reply, Request, decoded

# The vault's name only gives the resource of tokens. Requests go to the seal's endpoint.
KEY = "https://shop.vault.invalid/keys/root"
RESOURCE = "https://vault.invalid"
TENANT = "11111111-1111-1111-1111-111111111111"
CLIENT = "22222222-2222-2222-2222-222222222222"
TOKEN_PATH = "/metadata/identity/oauth2/token"
OAEP = padding.OAEP(padding.MGF1(hashes.SHA256()), hashes.SHA256(), None)


def error(status: int, code: str, inner: str = "") -> Reply:
    return Reply(
        status, {"error": {"code": code, "message": code} | ({"innererror": {"code": inner}} if inner else {})}
    )


def encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Azure(KeyService):
    kind = "azureKeyVault"
    sources = ("instance", "tokenFile")

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        # The last is the present one.
        self.versions: dict[str, rsa.RSAPrivateKey] = {}
        # Azure deletes all versions of a key or none. A single version can only be disabled.
        self.disabled: set[str] = set()
        self.tokens: set[str] = set()
        # Which service gives out the tokens of managed identities: "machine", "appService" or "arc".
        self.platform = "machine"
        self.arc_folder = folder / "arc-tokens"
        self.arc_folder.mkdir()
        self.arc_knows_clients = True
        self.is_allowed = True
        self.has_expired = False
        self.rotate()

    def fields(self, source: str) -> dict[str, Any]:
        fields = {"key": KEY, "endpoint": self.url, "credentialsEndpoint": self.plain_url, "clientID": CLIENT}
        if source == "tokenFile":
            fields |= {"credentialsEndpoint": self.url, "tenant": TENANT, "tokenFile": str(self.token_file)}
        return fields

    def rotate(self) -> str:
        version = secrets.token_hex(16)
        self.versions[version] = rsa.generate_private_key(65537, 2048)
        return version

    def retire_old_versions(self) -> None:
        self.disabled = set(list(self.versions)[:-1])

    def move_to(self, platform: str) -> dict[str, str]:
        """Returns the variables that this platform sets."""
        self.platform = platform
        if platform == "appService":
            return {"IDENTITY_ENDPOINT": f"{self.plain_url}/msi/token", "IDENTITY_HEADER": self.platform_token}
        return {"IDENTITY_ENDPOINT": f"{self.plain_url}{TOKEN_PATH}", "IMDS_ENDPOINT": self.plain_url}

    def end_sessions(self) -> None:
        self.tokens.clear()

    def answer(self, request: Request) -> Reply:
        if request.path in (TOKEN_PATH, "/msi/token"):
            return {"machine": self._machine, "appService": self._app_service, "arc": self._arc}[self.platform](request)
        if request.path.startswith(f"/{TENANT}/"):
            return self._entra(request)
        if request.headers.get("authorization", "").removeprefix("Bearer ") not in self.tokens:
            challenge = f'Bearer authorization="{self.url}/{TENANT}", resource="{RESOURCE}"'
            return Reply(401, error(401, "Unauthorized").body, {"www-authenticate": challenge})
        if request.query != {"api-version": "7.4"}:
            return error(400, "BadParameter")
        return self._keys(request) if self.is_allowed else error(403, "Forbidden", "ForbiddenByRbac")

    def _keys(self, request: Request) -> Reply:
        collection, name, version, operation = [*request.path.strip("/").split("/"), "", "", ""][:4]
        version = version or list(self.versions)[-1]
        if (collection, name) != ("keys", "root") or version not in self.versions:
            return error(404, "KeyNotFound")
        if version in self.disabled:
            return error(403, "Forbidden", "KeyDisabled")
        key, identifier = self.versions[version], f"{KEY}/{version}"
        if (request.method, operation) == ("GET", ""):
            modulus = encoded(key.public_key().public_numbers().n.to_bytes(256))
            public = {"kid": identifier, "kty": "RSA", "key_ops": ["wrapKey", "unwrapKey"], "n": modulus, "e": "AQAB"}
            return Reply(200, {"key": public, "attributes": {"enabled": True}})
        text = request.json.get("value", "")
        if request.method != "POST" or request.json.get("alg") != "RSA-OAEP-256" or set(text) & set("+/"):
            return error(400, "BadParameter")
        if operation == "wrapkey" and self.has_expired:
            return error(403, "Forbidden", "KeyExpired")
        try:
            use = {"wrapkey": key.public_key().encrypt, "unwrapkey": key.decrypt}[operation]
            return Reply(200, {"kid": identifier, "value": encoded(use(decoded(text), OAEP))})
        except (KeyError, ValueError):
            return error(400, "BadParameter")

    def _machine(self, request: Request) -> Reply:
        if request.path != TOKEN_PATH:
            return Reply(404)
        expected = {"api-version": "2018-02-01", "resource": RESOURCE, "client_id": CLIENT}
        is_valid = request.headers.get("metadata") == "true" and request.query == expected
        return self._token("86399") if is_valid else Reply(400, {"error": "invalid_request"})

    def _app_service(self, request: Request) -> Reply:
        if request.path != "/msi/token":
            return Reply(404)
        if request.headers.get("x-identity-header") != self.platform_token:
            return Reply(403)
        if request.query != {"api-version": "2019-08-01", "resource": RESOURCE, "client_id": CLIENT}:
            return Reply(400, {"statusCode": 400, "message": "There is no such identity."})
        body = self._token(0).body
        del body["expires_in"]
        return Reply(200, body | {"expires_on": str(int(time.time()) + 86399), "client_id": CLIENT})

    def _arc(self, request: Request) -> Reply:
        expected = {"api-version": "2020-06-01", "resource": RESOURCE}
        if request.headers.get("metadata") != "true" or not expected.items() <= request.query.items():
            return Reply(400, {"error": "invalid_request"})
        for file in self.arc_folder.iterdir():
            if request.headers.get("authorization") == f"Basic {file.read_text()}":
                file.unlink()
                client = {"client_id": CLIENT} if self.arc_knows_clients and "client_id" in request.query else {}
                return Reply(200, self._token("86399").body | client)
        file = self.arc_folder / f"{secrets.token_hex(16)}.key"
        file.write_text(secrets.token_hex(32))
        return Reply(401, {"error": "unauthorized_client"}, {"www-authenticate": f"Basic realm={file}"})

    def _entra(self, request: Request) -> Reply:
        base = f"{self.url}/{TENANT}"
        if request.path.endswith("/.well-known/openid-configuration"):
            endpoints = {f"{name}_endpoint": f"{base}/oauth2/v2.0/{name}" for name in ("authorization", "token")}
            return Reply(200, endpoints | {"issuer": f"{base}/v2.0"})
        expected = {
            "grant_type": "client_credentials",
            "client_id": CLIENT,
            "scope": f"{RESOURCE}/.default",
            "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
            "client_assertion": self.platform_token,
        }
        if request.path == f"/{TENANT}/oauth2/v2.0/token" and expected.items() <= request.form.items():
            return self._token(3599)
        return Reply(401, {"error": "invalid_client", "error_codes": [700213]})

    def _token(self, seconds: int | str) -> Reply:
        token = secrets.token_hex(16)
        self.tokens.add(token)
        return Reply(200, {"access_token": token, "expires_in": seconds, "token_type": "Bearer"})
