"""Finds free ports of 127.0.0.1 and keeps them free."""

import socket

HOST = "127.0.0.1"


class Ports:
    """Holds each port with a socket that is bound and does not listen.

    Linux gives such a port to nobody who asks for any free one, but lets a server with SO_REUSEADDR listen on it. So
    neither a parallel run nor an outgoing connection takes the port before a node starts, or while it is dead.
    """

    def __init__(self) -> None:
        self._holders: list[socket.socket] = []

    def reserve(self) -> int:
        holder = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
        self._holders.append(holder)
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind((HOST, 0))
        return int(holder.getsockname()[1])

    def close(self) -> None:
        for holder in self._holders:
            holder.close()
        self._holders.clear()
