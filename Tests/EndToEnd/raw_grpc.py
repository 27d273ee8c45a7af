"""A gRPC client that writes HTTP/2 frames as a test tells it, with the HPACK of an independent library."""

import socket
import ssl
import struct
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Self

import hpack

from local_federation import Federation
from local_federation.waiting import PATIENCE_SECONDS

DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = 0, 1, 3, 4, 6, 7, 8, 9
END_STREAM, ACK, END_HEADERS, PADDED = 1, 1, 4, 8
INITIAL_WINDOW = 4
FRAME_BYTES = 16384
DEFAULT_WINDOW = 65535
ENCRYPT = "/claviger.v1.KeyService/Encrypt"
ENCRYPT_BATCH = "/claviger.v1.KeyService/EncryptBatch"
HEALTH = "/grpc.health.v1.Health/Check"
SERVING, NOT_SERVING = b"\x08\x01", b"\x08\x02"

Metadata = Sequence[tuple[bytes, bytes]]


def proto_field(number: int, content: bytes) -> bytes:
    """A protobuf field of bytes, a string or a message."""
    length, prefix = len(content), bytes([number << 3 | 2])
    while length >= 128:
        prefix += bytes([length & 127 | 128])
        length >>= 7
    return prefix + bytes([length]) + content


def encrypt_request(key: str, size: int = 32) -> bytes:
    return proto_field(1, key.encode()) + proto_field(2, bytes(size))


def batch_request(key: str, items: int = 15) -> bytes:
    """A batch whose request and reply have about 65 kB for each item."""
    return proto_field(1, encrypt_request(key, 65000)) * items


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return len(payload).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + payload


def settings(values: Mapping[int, int]) -> bytes:
    return frame(SETTINGS, 0, 0, b"".join(struct.pack(">HI", *pair) for pair in values.items()))


def window_update(stream: int, increment: int) -> bytes:
    return frame(WINDOW_UPDATE, 0, stream, increment.to_bytes(4))


@dataclass
class Reply:
    fields: dict[str, str] = field(default_factory=dict)
    body: bytearray = field(default_factory=bytearray)
    reset: int | None = None
    is_ended: bool = False

    @property
    def status(self) -> str | None:
        return self.fields.get("grpc-status")

    @property
    def message(self) -> bytes:
        assert self.status == "0", (self.fields, self.reset)
        assert len(self.body) == 5 + int.from_bytes(self.body[1:5])
        return bytes(self.body[5:])


class Connection:
    """A connection of the operator or of `identity`. It obeys windows, and grants only `window` and `grant`."""

    def __init__(
        self,
        federation: Federation,
        node: str = "eu-west",
        *,
        window: int = DEFAULT_WINDOW,
        identity: Path | None = None,
    ) -> None:
        identity = identity or federation.directory / "identities/admin"
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname = False
        tls.load_verify_locations(identity / "ca.pem")
        tls.load_cert_chain(identity / "cert.pem", identity / "key.pem")
        tls.set_alpn_protocols(["h2"])
        host, port = federation.endpoints()[node].split(":")
        self.socket = tls.wrap_socket(socket.create_connection((host, int(port)), timeout=PATIENCE_SECONDS))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.replies: dict[int, Reply] = defaultdict(Reply)
        self.goaway: int | None = None
        self._input = self.socket.makefile("rb")
        self._encoder = hpack.Encoder()
        self._decoder = hpack.Decoder()
        self._settings: dict[int, int] = {}
        # By stream, what the node has granted beyond the initial window, less what was sent.
        self._credit: dict[int, int] = defaultdict(int)
        self._next_stream = 1
        self._pongs = 0
        self.send(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + settings({INITIAL_WINDOW: window}))
        self.until(lambda: bool(self._settings))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._input.close()
        self.socket.close()

    def send(self, data: bytes) -> None:
        self.socket.sendall(data)

    def grant(self, size: int) -> None:
        """Gives the connection and every stream this much window."""
        self.send(settings({INITIAL_WINDOW: size}) + window_update(0, size))

    def begin(self, path: str, metadata: Metadata = (), *, huffman: bool = True, piece: int = FRAME_BYTES) -> int:
        """Sends the headers of a call in frames of `piece` bytes, and returns its stream."""
        stream = self._next_stream
        self._next_stream += 2
        head = [(":method", "POST"), (":scheme", "https"), (":path", path), (":authority", "localhost")]
        head += [("content-type", "application/grpc"), ("te", "trailers")]
        block = self._encoder.encode([*head, *metadata], huffman=huffman)
        for start in range(0, len(block), piece):
            flags = END_HEADERS if start + piece >= len(block) else 0
            self.send(frame(CONTINUATION if start else HEADERS, flags, stream, block[start : start + piece]))
        return stream

    def finish(self, stream: int, message: bytes, *, padding: int = 0, piece: int = 16000) -> None:
        body = b"\0" + len(message).to_bytes(4) + message
        for start in range(0, len(body), piece):
            payload = body[start : start + piece]
            flags = END_STREAM if start + piece >= len(body) else 0
            if padding:
                payload = bytes([padding]) + payload + bytes(padding)
                flags |= PADDED
            self.until(lambda payload=payload: self._window(stream) >= len(payload))
            self._credit[0] -= len(payload)
            self._credit[stream] -= len(payload)
            self.send(frame(DATA, flags, stream, payload))

    def start(self, path: str, message: bytes, metadata: Metadata = (), *, huffman: bool = True) -> int:
        stream = self.begin(path, metadata, huffman=huffman)
        self.finish(stream, message)
        return stream

    def reply(self, stream: int) -> Reply:
        self.until(lambda: self.replies[stream].is_ended)
        return self.replies[stream]

    def call(self, path: str, message: bytes, metadata: Metadata = (), *, huffman: bool = True) -> Reply:
        return self.reply(self.start(path, message, metadata, huffman=huffman))

    def ping(self) -> None:
        """Returns when the node has read all that was sent."""
        before = self._pongs
        self.send(frame(PING, 0, 0, bytes(8)))
        self.until(lambda: self._pongs > before)

    def until(self, condition: Callable[[], bool]) -> None:
        while not condition():
            head = self._input.read(9)
            assert len(head) == 9, f"the node closed the connection; GOAWAY: {self.goaway}"
            self._receive(head[3], head[4], int.from_bytes(head[5:]), self._input.read(int.from_bytes(head[:3])))

    def _window(self, stream: int) -> int:
        return min(DEFAULT_WINDOW + self._credit[0], self._settings[INITIAL_WINDOW] + self._credit[stream])

    def _receive(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        if kind == DATA:
            self.replies[stream].body += payload
        elif kind == HEADERS:
            self.replies[stream].fields.update(self._decoder.decode(payload))
            self.replies[stream].is_ended = bool(flags & END_STREAM)
        elif kind == RESET:
            self.replies[stream].reset = int.from_bytes(payload)
            self.replies[stream].is_ended = True
        elif kind == SETTINGS and not flags & ACK:
            self._settings = dict(struct.iter_unpack(">HI", payload))
            self.send(frame(SETTINGS, ACK, 0))
        elif kind == PING and flags & ACK:
            self._pongs += 1
        elif kind == PING:
            self.send(frame(PING, ACK, 0, payload))
        elif kind == GOAWAY:
            self.goaway = int.from_bytes(payload[4:8])
        elif kind == WINDOW_UPDATE:
            self._credit[stream] += int.from_bytes(payload)
