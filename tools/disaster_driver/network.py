"""Cuts links with routing rules. They would hit every program on the loopback, so it needs a network of its own."""

import subprocess
from collections.abc import Callable, Collection, Iterable

from disaster_driver.layout import number_of
from local_federation import RunError
from local_federation.ports import HOST

# The prefix of a command that then runs in a new network, in which it may change the rules.
IN_OWN_NETWORK = ("unshare", "--net", "--map-root-user")
_CUTS, _VIEW, _LOCAL = 10, 20, 100


def address_of(node: str) -> str:
    """All nodes listen on one address, but the connections of each come from its own."""
    return f"127.0.0.{100 + number_of(node)}"


class Network:
    """Make it only in a process that `IN_OWN_NETWORK` has started."""

    def __init__(self) -> None:
        self._rules: dict[int, list[str]] = {_CUTS: [], _VIEW: []}
        if _ip(["link show up"]):
            raise RunError("This network is in use. Give seeds with --first and --seeds, which get their own.")
        # The kernel looks for local addresses before it reads any rule, unless that lookup is moved.
        _ip(["link set lo up", f"rule add pref {_LOCAL} lookup local", "rule del pref 0"])

    def cut(self, side: Collection[str], others: Collection[str], port: Callable[[str, str], int]) -> None:
        """The nodes of one side do not reach the peer ports of the others, nor those theirs."""
        pairs = [pair for one in side for other in others for pair in ((one, other), (other, one))]
        self._replace(_CUTS, [(address_of(caller), port(callee, "peerPort")) for caller, callee in pairs])

    def hide(self, nodes: Collection[str], port: Callable[[str, str], int]) -> None:
        """Commands do not reach these nodes."""
        self._replace(_VIEW, [(HOST, port(node, "apiPort")) for node in nodes])

    def _replace(self, group: int, links: Iterable[tuple[str, int]]) -> None:
        rules = [
            f"pref {group} {selector} unreachable"
            for address, port in links
            for selector in (f"from {address} ipproto tcp dport {port}", f"to {address} ipproto tcp sport {port}")
        ]
        _ip([*(f"rule del {rule}" for rule in self._rules[group]), *(f"rule add {rule}" for rule in rules)])
        self._rules[group] = rules


def _ip(commands: Iterable[str]) -> str:
    text = "".join(f"{command}\n" for command in commands)
    done = subprocess.run(["ip", "-batch", "-"], input=text, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RunError(f"The network cannot be changed: {done.stderr}")
    return done.stdout
