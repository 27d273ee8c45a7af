"""Calls nodes and a Kubernetes plugin through grpcio until SIGTERM, and writes a line for each call to a file: its id,
its method and `ok`, or the code and the message of its failure.

Usage: load.py NAME NODES IDENTITY KEY SOCKET OUTPUT, with NAME as the beginning of all ids, NODES as HOST:PORT=NAME,…
and IDENTITY a directory with ca.pem, cert.pem and key.pem.
"""

import itertools
import os
import signal
import sys
import threading
import time

import grpc

# Messages are made of length-delimited fields alone, each with its number.


def number(value):
    digits = bytearray()
    while value > 127:
        digits.append(value & 127 | 128)
        value >>= 7
    return bytes(digits) + bytes([value])


def field(tag, content):
    content = content.encode() if isinstance(content, str) else content
    return number(tag << 3 | 2) + number(len(content)) + content


def fields(message):
    """The contents of length-delimited fields, by number; other fields are left out."""
    found, place = {}, 0

    def take():
        nonlocal place
        value = shift = 0
        while True:
            byte = message[place]
            place += 1
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value

    while place < len(message):
        tag = take()
        if tag & 7 == 2:
            length = take()
            found.setdefault(tag >> 3, []).append(message[place : place + length])
            place += length
        else:
            take()
    return found


prefix = sys.argv[1]
serial = itertools.count(1)
ending = threading.Event()
lock = threading.Lock()


def call(channel, service, method, timeout, make):
    """One call under a new id, which `make` may need for the message. None if it failed."""
    name = f"{prefix}-{next(serial)}"
    metadata = [("claviger-request-id", name)]
    outcome, answer = "ok", None
    try:
        answer = channel.unary_unary(f"/{service}/{method}")(
            make(name), timeout=timeout, metadata=metadata, wait_for_ready=True
        )
    except grpc.RpcError as error:
        outcome = f"{error.code().name} {error.details()}".replace("\n", " ")
    write(name, f"{service}/{method}", outcome)
    return answer


def write(name, method, outcome):
    with lock:
        print(name, method, outcome, file=output)


def check(answer, secret, service):
    if answer is not None and fields(answer).get(1) != [secret]:
        write(f"{prefix}-0", f"{service}/Decrypt", "CHANGED the plaintext came back changed")


def use_node(channel, key):
    service, secret = "claviger.v1.KeyService", os.urandom(24)
    box = call(channel, service, "Encrypt", 30, lambda _: field(1, key) + field(2, secret))
    if box is not None:
        request = field(1, fields(box)[1][0])
        check(call(channel, service, "Decrypt", 30, lambda _: request), secret, service)


def make_key(channel):
    call(channel, "claviger.v1.KeyService", "CreateKey", 30, lambda name: field(1, f"eu/acme/{name}"))


def use_plugin(channel):
    """Waits for a plugin that is away, as kube-apiserver does."""
    service, secret = "v2.KeyManagementService", os.urandom(24)
    box = call(channel, service, "Encrypt", 10, lambda name: field(1, secret) + field(2, name))
    if box is not None:
        parts = fields(box)
        rest = field(1, parts[1][0]) + field(3, parts[2][0]) + b"".join(field(4, entry) for entry in parts.get(3, []))
        opened = call(channel, service, "Decrypt", 10, lambda name: rest + field(2, name))
        check(opened, secret, service)


def work(pause, body, *arguments):
    def run():
        while not ending.is_set():
            body(*arguments)
            time.sleep(pause)

    thread = threading.Thread(target=run)
    thread.start()
    return thread


def main():
    nodes, identity, key, socket = sys.argv[2:6]

    def read(name):
        with open(f"{identity}/{name}.pem", "rb") as file:
            return file.read()

    credentials = grpc.ssl_channel_credentials(read("ca"), read("key"), read("cert"))
    threads = []
    for node in nodes.split(","):
        address, _, name = node.partition("=")
        # Certificates of nodes bear their names, not that of the host.
        options = [("grpc.ssl_target_name_override", name), ("grpc.default_authority", "localhost")]
        channel = grpc.secure_channel(address, credentials, options=options)
        threads += [work(0.005, use_node, channel, key) for _ in range(3)]
        threads.append(work(0.05, make_key, channel))
    plugin = grpc.insecure_channel("unix:" + socket, options=[("grpc.default_authority", "localhost")])
    threads += [work(0.005, use_plugin, plugin) for _ in range(6)]
    signal.signal(signal.SIGTERM, lambda *_: ending.set())
    while not ending.wait(1):
        pass
    for thread in threads:
        thread.join()


with open(sys.argv[6], "w") as output:
    main()
