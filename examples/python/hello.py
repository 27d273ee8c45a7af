"""Encrypts and decrypts at the federation of `make up`; docs/guides/clients.md says what it needs."""

import sys
from pathlib import Path

import grpc

sys.path.append("Sources/Messages/ClientMessages/Protos")
messages, services = grpc.protos_and_services("key_service.proto")
ca, key, cert = (Path(f".local/identities/shop/{name}.pem").read_bytes() for name in ("ca", "key", "cert"))
credentials = grpc.ssl_channel_credentials(ca, key, cert)
# This verifies the node by its name, which works even if its certificate has no address.
channel = grpc.secure_channel("127.0.0.1:7201", credentials, [("grpc.ssl_target_name_override", "eu-west")])
keys = services.KeyServiceStub(channel)
sealed = keys.Encrypt(messages.EncryptRequest(key="eu/acme/hello", plaintext=b"order 7"), timeout=10)
print(keys.Decrypt(messages.DecryptRequest(ciphertext=sealed.ciphertext), timeout=10).plaintext.decode())
