"""A program that loads a PKCS #11 library and makes the calls that a test sends it.

It runs apart from pytest, because the address sanitizer must be loaded first. It declares the structures by itself, so
it also checks the layouts in the library's header.
"""

import ctypes
import os
import pickle
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

Ulong = ctypes.c_ulong


@dataclass(frozen=True)
class Room:
    """Memory that the call may write to. The reply has its bytes."""

    size: int


@dataclass(frozen=True)
class Number:
    """A pointer to a CK_ULONG. The reply has its value."""

    value: int = 0


@dataclass(frozen=True)
class Triples:
    """A mechanism or a template: a type and a value each. The reply has the lengths and the bytes."""

    entries: list[tuple[int, bytes | Room | None]]


class Library:
    def __init__(self, path: str) -> None:
        self._library = ctypes.CDLL(path)
        self._libc = ctypes.CDLL(None)
        self._libc.malloc.restype = ctypes.c_void_p

    def call(self, name: str, *arguments: Any) -> list[Any]:
        """Returns the result, and then what each argument that can be written has become."""
        blocks: list[int] = []
        prepared = [self._prepare(argument, blocks) for argument in arguments]
        function = getattr(self._library, name)
        function.restype = Ulong
        code = function(*(Ulong(word) for word, _ in prepared))
        reply = [code] + [read() for _, read in prepared if read]
        for block in blocks:
            self._libc.free(ctypes.c_void_p(block))
        return reply

    def _allocate(self, content: bytes, blocks: list[int]) -> int:
        """Each value gets a block of exactly its size, so that the sanitizer sees one byte too many."""
        blocks.append(self._libc.malloc(ctypes.c_size_t(len(content))))
        ctypes.memmove(blocks[-1], content, len(content))
        return blocks[-1]

    def _prepare(self, argument: Any, blocks: list[int]) -> tuple[int, Any]:
        match argument:
            case bytes():
                return self._allocate(argument, blocks), None
            case Room(size):
                address = self._allocate(bytes(size), blocks)
                return address, lambda: ctypes.string_at(address, size)
            case Number(value):
                address = self._allocate(bytes(Ulong(value)), blocks)
                return address, lambda: Ulong.from_address(address).value
            case Triples(entries):
                words, readers = [], []
                for kind, value in entries:
                    pointer, read = self._prepare(value, blocks)
                    words += [kind, pointer, value.size if isinstance(value, Room) else len(value or b"")]
                    readers.append(read or bytes)
                layout = Ulong * len(words)
                address = self._allocate(bytes(layout(*words)), blocks)
                return address, lambda: [
                    (length, read()[:length])
                    for length, read in zip(layout.from_address(address)[2::3], readers, strict=True)
                ]
        return argument or 0, None

    def calls(self, sequence: list[tuple[Any, ...]]) -> list[list[Any]]:
        return [self.call(*words) for words in sequence]

    def calls_in_threads(self, sequences: list[list[tuple[Any, ...]]]) -> list[list[list[Any]]]:
        with ThreadPoolExecutor(len(sequences)) as pool:
            return list(pool.map(self.calls, sequences))

    def sockets(self) -> int:
        paths = (f"/proc/self/fd/{name}" for name in os.listdir("/proc/self/fd"))
        return sum(os.path.exists(path) and os.readlink(path).startswith("socket:") for path in paths)

    def fork(self) -> int:
        """The child serves the test until it is told to exit, and then the parent answers with the exit code."""
        child = os.fork()
        if child == 0:
            os.environ.clear()
            return -1
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])

    def exit_child(self) -> None:
        os._exit(0)


def serve(path: str) -> None:
    library = Library(path)
    while sys.stdin.buffer.peek(1):
        method, arguments = pickle.load(sys.stdin.buffer)
        pickle.dump(getattr(library, method)(*arguments), sys.stdout.buffer)
        sys.stdout.buffer.flush()
