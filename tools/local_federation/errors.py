"""The error that ends a test or a demo."""


class RunError(Exception):
    """A program is missing, has failed or did not get ready. The message is written for the user."""
