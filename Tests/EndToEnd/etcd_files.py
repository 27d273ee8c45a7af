"""Writes small snapshots of etcd, and the values that an API server stores."""

import hashlib
import struct
from collections.abc import Sequence

PAGE_SIZE = 4096
PLAINTEXT = b"k8s\0the password is hunter2"
NAMESPACE = ("/registry/namespaces/default", PLAINTEXT)


def field(number: int, content: bytes) -> bytes:
    """A field of protobuf that has a length."""
    length = len(content)
    digits = []
    while length >= 0x80:
        digits.append(length & 0x7F | 0x80)
        length >>= 7
    return bytes([number << 3 | 2, *digits, length]) + content


def kms_v2(seed: bytes, *, provider: str = "claviger", key_id: str = "clv1-00") -> bytes:
    return f"k8s:enc:kms:v2:{provider}:".encode() + field(1, b"data") + field(2, key_id.encode()) + field(3, seed)


def wrapped_seed(version: int) -> bytes:
    """A ciphertext of a key in `eu` that no federation has."""
    return b"CLVG\1\1\0\2eu" + b"\xab" * 16 + struct.pack(">I", version) + bytes(32 + 32 + 32 + 16)


def database(changes: Sequence[tuple[str, bytes | None]], *, bucket: bytes = b"key") -> bytes:
    """A bbolt file with one revision for each change, two in a leaf. None deletes the key."""
    entries = []
    for revision, (key, value) in enumerate(changes, start=2):
        name = struct.pack(">Q", revision) + b"_" + bytes(8) + (b"t" if value is None else b"")
        entries.append((name, field(1, key.encode()) + field(5, value or b"")))
    leaves = b""
    branch = b""
    for start in range(0, len(entries), 2):
        number = 4 + len(leaves) // PAGE_SIZE
        leaves += _leaf(number, entries[start : start + 2], flags=0)
        branch += struct.pack("<IIQ", 0, 0, number)
    page_count = 4 + len(leaves) // PAGE_SIZE
    buckets = _leaf(2, [(bucket, struct.pack("<QQ", 3, 0))], flags=1)
    root = _page(3, branch, flags=1, count=len(branch) // 16)
    return _meta(0, page_count) + _meta(1, page_count) + buckets + root + leaves


def snapshot(changes: Sequence[tuple[str, bytes | None]]) -> bytes:
    pages = database(changes)
    return pages + hashlib.sha256(pages).digest()


def _page(number: int, body: bytes, *, flags: int, count: int) -> bytes:
    overflow = (16 + len(body) - 1) // PAGE_SIZE
    return (struct.pack("<QHHI", number, flags, count, overflow) + body).ljust((overflow + 1) * PAGE_SIZE, b"\0")


def _meta(number: int, page_count: int) -> bytes:
    body = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, PAGE_SIZE, 0, 2, 0, 0, page_count, number)
    checksum = 0xCBF29CE484222325
    for byte in body:
        checksum = (checksum ^ byte) * 0x100000001B3 % 2**64
    return _page(number, body + struct.pack("<Q", checksum), flags=4, count=0)


def _leaf(number: int, entries: Sequence[tuple[bytes, bytes]], *, flags: int) -> bytes:
    elements = b""
    contents = b""
    for index, (key, value) in enumerate(entries):
        elements += struct.pack("<IIII", flags, 16 * (len(entries) - index) + len(contents), len(key), len(value))
        contents += key + value
    return _page(number, elements + contents, flags=2, count=len(entries))
