"""A fake of Google Cloud KMS, its STS and its metadata service, written from Google's documents and client library."""

import base64
import secrets
from collections.abc import Sequence
from pathlib import Path
from typing import Any
from urllib.parse import unquote

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from key_services.front import KeyService, Reply, Request, decoded

KEY = "projects/shop/locations/europe-west6/keyRings/claviger/cryptoKeys/root"
AUDIENCE = "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/nodes/providers/cluster"


def crc32c(data: bytes) -> str:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return str(crc ^ 0xFFFFFFFF)


def error(code: int, status: str, message: str = "", details: Sequence[Any] = ()) -> Reply:
    return Reply(code, {"error": {"code": code, "message": message, "status": status, "details": list(details)}})


def unmet(*violations: str) -> Reply:
    detail = {"@type": "type.googleapis.com/google.rpc.PreconditionFailure"}
    return error(400, "FAILED_PRECONDITION", details=[detail | {"violations": [{"type": name} for name in violations]}])


class Google(KeyService):
    kind = "googleKMS"
    sources = ("instance", "tokenFile")

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        # The last is the primary one.
        self.versions: list[AESGCM] = []
        # Google destroys a version only after a waiting period, in which it does not serve.
        self.scheduled: set[int] = set()
        # The metadata service of the public cloud names none.
        self.universe = ""
        self.tokens: set[str] = set()
        self.token_seconds = 3599
        self.is_allowed = True
        self.rotate()

    def fields(self, source: str) -> dict[str, Any]:
        fields = {"key": KEY, "endpoint": self.url, "credentialsEndpoint": self.plain_url}
        if source == "tokenFile":
            fields |= {"credentialsEndpoint": self.url, "audience": AUDIENCE, "tokenFile": str(self.token_file)}
        return fields

    def rotate(self) -> str:
        self.versions.append(AESGCM(secrets.token_bytes(32)))
        return str(len(self.versions))

    def retire_old_versions(self) -> None:
        self.scheduled = set(range(1, len(self.versions)))

    def end_sessions(self) -> None:
        self.tokens.clear()

    def answer(self, request: Request) -> Reply:
        if request.path.startswith("/computeMetadata/"):
            return self._metadata(request)
        if request.path == "/v1/token":
            return self._exchange(request.form)
        if request.headers.get("authorization", "").removeprefix("Bearer ") not in self.tokens:
            return error(401, "UNAUTHENTICATED")
        name, _, operation = unquote(request.path).removeprefix("/v1/").rpartition(":")
        if not self.is_allowed:
            return error(403, "PERMISSION_DENIED")
        if name != KEY or request.method != "POST" or operation not in ("encrypt", "decrypt"):
            return error(404, "NOT_FOUND")
        main = "plaintext" if operation == "encrypt" else "ciphertext"
        names = (main, "additionalAuthenticatedData")
        if set(request.json) - {*names, *(f"{name}Crc32c" for name in names)}:
            return error(400, "INVALID_ARGUMENT", "Unknown name.")
        values = [decoded(request.json.get(name, "")) for name in names]
        for name, value in zip(names, values, strict=True):
            if request.json.get(f"{name}Crc32c", crc32c(value)) != crc32c(value):
                return error(400, "INVALID_ARGUMENT", f"The checksum in field {name}_crc32c did not match the data.")
        return self._encrypt(request.json, *values) if operation == "encrypt" else self._decrypt(*values)

    def _metadata(self, request: Request) -> Reply:
        if request.headers.get("metadata-flavor") != "Google":
            return Reply(403)
        if request.path == "/computeMetadata/v1/universe/universe-domain" and self.universe:
            return Reply(200, self.universe.encode(), {"content-type": "application/text"})
        is_token = request.path == "/computeMetadata/v1/instance/service-accounts/default/token"
        return self._token() if is_token else Reply(404)

    def _encrypt(self, body: Any, plaintext: bytes, associated: bytes) -> Reply:
        key = self.versions[-1]
        nonce = secrets.token_bytes(12)
        ciphertext = bytes([len(self.versions)]) + nonce + key.encrypt(nonce, plaintext, associated)
        answer = {"name": f"{KEY}/cryptoKeyVersions/{len(self.versions)}", "protectionLevel": "SOFTWARE"}
        answer |= {"ciphertext": base64.b64encode(ciphertext).decode(), "ciphertextCrc32c": crc32c(ciphertext)}
        return Reply(200, answer | {f"verified{name[0].upper()}{name[1:]}": True for name in body if "Crc32c" in name})

    def _decrypt(self, ciphertext: bytes, associated: bytes) -> Reply:
        try:
            if ciphertext[0] in self.scheduled:
                return unmet("KEY_DESTROY_SCHEDULED")
            plaintext = self.versions[ciphertext[0] - 1].decrypt(ciphertext[1:13], ciphertext[13:], associated)
        except (IndexError, InvalidTag):
            return error(400, "INVALID_ARGUMENT", "Decryption failed.")
        return Reply(200, {"plaintext": base64.b64encode(plaintext).decode(), "plaintextCrc32c": crc32c(plaintext)})

    def _exchange(self, form: dict[str, str]) -> Reply:
        expected = {
            "grant_type": "urn:ietf:params:oauth:grant-type:token-exchange",
            "audience": AUDIENCE,
            "scope": "https://www.googleapis.com/auth/cloud-platform",
            "requested_token_type": "urn:ietf:params:oauth:token-type:access_token",
            "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
            "subject_token": self.platform_token,
        }
        if form.get("audience") != AUDIENCE:
            return Reply(400, {"error": "invalid_target"})
        return self._token() if form == expected else Reply(400, {"error": "invalid_grant"})

    def _token(self) -> Reply:
        token = f"ya29.{secrets.token_hex(16)}"
        self.tokens.add(token)
        return Reply(200, {"access_token": token, "expires_in": self.token_seconds, "token_type": "Bearer"})
