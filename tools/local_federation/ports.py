"""Finds free ports of 127.0.0.1 and keeps them free."""

import contextlib
import socket

HOST = "127.0.0.1"


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0


class Ports:
    """Holds each port with a socket that is bound and does not listen.

    Linux gives such a port to nobody who asks for any free one, but lets a server with SO_REUSEADDR listen on it. So
    neither a parallel run nor an outgoing connection takes the port before a node starts, or while it is dead.
    """

    def __init__(self) -> None:
        self._holders: list[socket.socket] = []

    def reserve(self) -> int:
        return self._hold(0)

    def reserve_row(self, count: int) -> int:
        """Returns the first of so many ports that follow each other."""
        while True:
            first = self.reserve()
            with contextlib.suppress(OSError, OverflowError):
                for port in range(first + 1, first + count):
                    # Without SO_REUSEADDR the bind also fails for a port that a parallel run only holds.
                    with socket.socket() as probe:
                        probe.bind((HOST, port))
                    self._hold(port)
                return first

    def _hold(self, port: int) -> int:
        holder = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
        self._holders.append(holder)
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind((HOST, port))
        return int(holder.getsockname()[1])

    def close(self) -> None:
        for holder in self._holders:
            holder.close()
        self._holders.clear()
