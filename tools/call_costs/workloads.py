"""The calls that are counted. Each is sent when the one before it has been answered, so the counts repeat."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import grpc

from call_costs.counted_node import NODE
from local_federation import Federation, RunError
from local_federation.waiting import PATIENCE_SECONDS
from recorded_calls.api import methods

KEY = "eu/bench/key"
PLAINTEXT = bytes(range(32))
BATCH_ITEMS = 100


@dataclass(frozen=True)
class Workload:
    name: str
    calls: int
    items_per_call: int
    call: Callable[[], None]

    def run(self) -> None:
        for _ in range(self.calls):
            self.call()


class Client:
    """Acts as the federation's operator, on one connection."""

    def __init__(self, federation: Federation) -> None:
        identity = federation.directory / "identities" / "admin"
        credentials = grpc.ssl_channel_credentials(
            root_certificates=(identity / "ca.pem").read_bytes(),
            private_key=(identity / "key.pem").read_bytes(),
            certificate_chain=(identity / "cert.pem").read_bytes(),
        )
        options = {
            "grpc.ssl_target_name_override": NODE,
            "grpc.enable_http_proxy": 0,
            "grpc.max_reconnect_backoff_ms": 500,
        }
        self._channel = grpc.secure_channel(federation.endpoints()[NODE], credentials, list(options.items()))

    def is_served(self) -> bool:
        try:
            self._call("Encrypt", key=KEY, plaintext=PLAINTEXT)
        except RunError:
            return False
        return True

    def workloads(self) -> list[Workload]:
        encryption = {"key": KEY, "plaintext": PLAINTEXT}
        decryption = {"ciphertext": self._call("Encrypt", **encryption).ciphertext}

        def encrypt() -> None:
            _require(bool(self._call("Encrypt", **encryption).ciphertext))

        def decrypt() -> None:
            _require(self._call("Decrypt", **decryption).plaintext == PLAINTEXT)

        def encrypt_batch() -> None:
            items = self._call("EncryptBatch", items=[encryption] * BATCH_ITEMS).items
            _require([bool(item.result.ciphertext) for item in items] == [True] * BATCH_ITEMS)

        def decrypt_batch() -> None:
            items = self._call("DecryptBatch", items=[decryption] * BATCH_ITEMS).items
            _require([item.result.plaintext for item in items] == [PLAINTEXT] * BATCH_ITEMS)

        return [
            Workload("Encrypt", calls=300, items_per_call=1, call=encrypt),
            Workload("Decrypt", calls=300, items_per_call=1, call=decrypt),
            Workload("EncryptBatch", calls=10, items_per_call=BATCH_ITEMS, call=encrypt_batch),
            Workload("DecryptBatch", calls=10, items_per_call=BATCH_ITEMS, call=decrypt_batch),
        ]

    def _call(self, name: str, **fields: object) -> Any:
        method = methods()[name]
        call = self._channel.unary_unary(method.path, method.request.SerializeToString, method.reply.FromString)
        try:
            return call(method.request(**fields), timeout=PATIENCE_SECONDS)
        except grpc.RpcError as error:
            raise RunError(f"{name} failed: {error.details()}") from error


def _require(is_right: bool) -> None:
    if not is_right:
        raise RunError("The node gave a wrong answer, so its counts mean nothing. Run `make test`.")
