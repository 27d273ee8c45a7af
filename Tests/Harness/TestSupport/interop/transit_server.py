"""Becomes an OpenBao with TLS on 127.0.0.1 that has the transit key `root`: transit_server.py FOLDER.

Writes the root token to FOLDER/root-token, a token with the policy `seal` to FOLDER/token, and a seal to FOLDER/seal in
which JURISDICTION is to be replaced.
"""

import json
import os
import secrets
import socket
import ssl
import sys
import time
import urllib.request
from pathlib import Path

BAO = Path(__file__).resolve().parents[4] / ".build/openbao/bin/bao"
POLICY = """
path "transit/encrypt/root*" { capabilities = ["update"] }
path "transit/decrypt/root*" { capabilities = ["update"] }
"""
folder = Path(sys.argv[1])
root_token = secrets.token_hex(16)
# A bound socket keeps others from the port, and lets a server with SO_REUSEADDR listen on it.
holder = socket.socket()
holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
holder.bind(("127.0.0.1", 0))
address = f"127.0.0.1:{holder.getsockname()[1]}"


def post(path, body):
    tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=folder / "vault-ca.pem"))
    request = urllib.request.Request(
        f"https://{address}/v1/{path}", json.dumps(body).encode(), {"X-Vault-Token": root_token}
    )
    with urllib.request.build_opener(urllib.request.ProxyHandler({}), tls).open(request, timeout=60) as answer:
        return json.loads(answer.read() or "{}")


def provision(server):
    while True:
        try:
            post("sys/mounts/transit", {"type": "transit"})
            break
        except OSError:
            if os.getppid() != server:
                return
            time.sleep(0.1)
    post("transit/keys/root", {})
    post("sys/policies/acl/seal", {"policy": POLICY})
    (folder / "token").write_text(post("auth/token/create", {"policies": ["seal"]})["auth"]["client_token"])
    (folder / "root-token").write_text(root_token)
    seal = {"address": f"https://{address}", "key": "root", "caFile": str(folder / "vault-ca.pem")}
    seal |= {"credentials": "tokenFile", "tokenFile": str(folder / "token"), "jurisdictions": ["JURISDICTION"]}
    (folder / "starting").write_text(json.dumps({"transit": seal}))
    (folder / "starting").rename(folder / "seal")


# The server keeps this process id, so whoever has started the script can end or pause it.
server = os.getpid()
if os.fork() == 0:
    provision(server)
else:
    options = ["-dev-tls", f"-dev-tls-cert-dir={folder}", f"-dev-listen-address={address}", "-dev-no-store-token"]
    os.execve(BAO, [BAO, "server", *options, f"-dev-root-token-id={root_token}"], {"HOME": str(folder)})
