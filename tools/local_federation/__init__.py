"""Runs a real federation and its plugins on 127.0.0.1, for end-to-end tests and demos."""

from local_federation.commands import Result
from local_federation.errors import RunError
from local_federation.federation import Federation
from local_federation.plugin import Plugin
from local_federation.ports import Ports
from local_federation.programs import ROOT, Programs
from local_federation.server import Server
from local_federation.waiting import wait_for

__all__ = ["ROOT", "Federation", "Plugin", "Ports", "Programs", "Result", "RunError", "Server", "wait_for"]
