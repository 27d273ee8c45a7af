"""Reads what the API server stores in etcd for an encrypted object."""

import base64

from kubernetes_demo.api_server import PROVIDER

PREFIX = f"k8s:enc:kms:v2:{PROVIDER}:".encode()
KEY_ID_FIELD = 2
LENGTH_DELIMITED = 2


def is_encrypted(value: bytes, *, plaintext: bytes) -> bool:
    shows_plaintext = plaintext in value or base64.b64encode(plaintext) in value
    return value.startswith(PREFIX) and not shows_plaintext


def key_id(value: bytes) -> str | None:
    """Returns the key_id in the protobuf message EncryptedObject behind the prefix, or None if there is none."""
    if not value.startswith(PREFIX):
        return None
    rest = value.removeprefix(PREFIX)
    while rest:
        tag, rest = _take_varint(rest)
        number, rest = _take_varint(rest)
        if tag & 7 != LENGTH_DELIMITED:
            # The only other kind of field in the message is a varint, and that was just taken.
            continue
        if tag >> 3 == KEY_ID_FIELD:
            return rest[:number].decode(errors="replace")
        rest = rest[number:]
    return None


def _take_varint(data: bytes) -> tuple[int, bytes]:
    number = 0
    for index, byte in enumerate(data):
        number |= (byte & 0x7F) << (7 * index)
        if byte < 0x80:
            return number, data[index + 1 :]
    return number, b""
