"""Runs `claviger console` and a headless Chromium, for end-to-end tests and screenshots."""

from local_console.browser import Browser
from local_console.console import Console, Reply

__all__ = ["Browser", "Console", "Reply"]
