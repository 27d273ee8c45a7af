"""Calls the echo service with grpcio as fast as answers come: usage load.py SOCKET STOP_FILE.

Exit code 0: no call failed.
"""

import collections
import os
import sys
import threading
import time

import grpc

socket, stop_file = sys.argv[1:]
channel = grpc.insecure_channel("unix:" + socket, options=[("grpc.max_reconnect_backoff_ms", 100)])
later = channel.unary_unary("/test.Echo/Later")
# The test may die without making the file.
end = time.monotonic() + 120
codes = collections.Counter()


def work():
    while time.monotonic() < end and not os.path.exists(stop_file):
        try:
            later(b"hello", timeout=30, wait_for_ready=True)
            codes["OK"] += 1
        except grpc.RpcError as error:
            codes[f"{error.code()}: {error.details()}"] += 1


threads = [threading.Thread(target=work) for _ in range(8)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
print(dict(codes))
sys.exit(0 if set(codes) == {"OK"} else 1)
