"""The error that ends a benchmark, or the whole run."""


class FiguresError(Exception):
    """The message is written for the user. It names the cause, and the next step if there is one."""
