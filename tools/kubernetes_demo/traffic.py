"""Keeps requests flowing while something else happens."""

import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from kubernetes_demo.client import Client

PAUSE_SECONDS = 0.2


@contextmanager
def traffic(client: Client) -> Iterator[None]:
    """Writes and reads Secrets in the background until the block ends."""
    stop = threading.Event()

    def work() -> None:
        while not stop.is_set():
            name = client.create_secret()
            if name is not None:
                client.reads_back(name)
            # A kubelet probes this too. It makes the API server ask the plugin for its status every 20 s.
            client.request("/readyz")
            stop.wait(PAUSE_SECONDS)

    executor = ThreadPoolExecutor(max_workers=1)
    worker = executor.submit(work)
    try:
        yield
    finally:
        stop.set()
        # After an interruption nobody waits for a request that hangs. It ends when the API server is killed.
        executor.shutdown(wait=False)
    # This raises what ended the worker, so that traffic which broke off cannot pass for traffic without failures.
    worker.result()
