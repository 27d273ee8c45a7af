"""The one KMIP message with which the tests of a port learn whether they are served."""

import ssl
from pathlib import Path
from typing import Any

from kmip_messages import V14, Client, Tag, batch_item, fields, item, outcome, request
from kmip_site import KMIPCaller, KMIPSite

SERVED = "Success"
CLOSED = "closed"
UNBOUND = "AuthenticationNotSuccessful: "
DENIED = "PermissionDenied: "


def locate(*, label: int = 0, padding: int = 0) -> bytes:
    """Returns a Locate with an extension of so many bytes. The response repeats the label."""
    call = batch_item("Locate", UniqueBatchItemID=bytes([label]))
    extension = fields(VendorIdentification="x" * padding, CriticalityIndicator=False)
    further = fields(MessageExtension=extension) if padding else []
    return request(V14, [item(Tag.BatchItem, [*call.value, *further])])


def ask(connection: ssl.SSLSocket, message: bytes = locate(), version: tuple[int, int] = V14) -> str:
    """Returns SERVED, CLOSED, or a refusal as `reason: message`. `version` is that of the response."""
    try:
        (answer,) = Client(connection, version).send(message)
    except (ConnectionError, ssl.SSLError):
        return CLOSED
    return ": ".join([outcome(answer), *answer.values(Tag.ResultMessage)])


def visit(site: KMIPSite, caller: KMIPCaller | Path | ssl.SSLContext, *where: Any, **how: Any) -> str:
    """Asks over a new connection. CLOSED also stands for a handshake that fails."""
    try:
        connection = site.connect(caller, *where, **how)
    except (ConnectionError, ssl.SSLError):
        return CLOSED
    with connection:
        return ask(connection)


def has_ended(connection: ssl.SSLSocket) -> bool:
    """Waits until the node sends or closes."""
    try:
        return connection.recv(1) == b""
    except (ConnectionError, ssl.SSLError):
        return True
