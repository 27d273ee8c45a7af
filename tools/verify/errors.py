"""The error that keeps a run from beginning."""


class Refused(Exception):
    """Its text names the cause and the next step."""
