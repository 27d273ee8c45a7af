"""Uses a fake with its provider's own client library: sdk_calls.py SEAL, where SEAL is the seal's value in JSON.

It runs in .build/cloud-python. Its credentials are explicit, so that no library looks for a metadata service.
"""

import json
import os
import sys
from pathlib import Path


def refuse_other_hosts(event, arguments):
    if event == "socket.getaddrinfo" and arguments[0] != "127.0.0.1":
        raise RuntimeError(f"the library asks for {arguments[0]}")


def raises(kind, call):
    try:
        call()
    except kind:
        return True
    return False


def use_google(seal, token):
    from google.api_core import exceptions
    from google.auth.transport.requests import Request
    from google.cloud import kms
    from google.oauth2 import credentials, sts

    granted = sts.Client(f"{seal['credentialsEndpoint']}/v1/token").exchange_token(
        Request(),
        "urn:ietf:params:oauth:grant-type:token-exchange",
        token,
        "urn:ietf:params:oauth:token-type:jwt",
        audience=seal["audience"],
        scopes=["https://www.googleapis.com/auth/cloud-platform"],
        requested_token_type="urn:ietf:params:oauth:token-type:access_token",
    )
    client = kms.KeyManagementServiceClient(
        credentials=credentials.Credentials(granted["access_token"]),
        transport="rest",
        client_options={"api_endpoint": seal["endpoint"]},
    )
    # 0xE3069283 is the check value of CRC-32C.
    bound = {"name": seal["key"], "additional_authenticated_data": b"123456789"}
    bound["additional_authenticated_data_crc32c"] = 0xE3069283
    wrapped = client.encrypt(bound | {"plaintext": b"123456789", "plaintext_crc32c": 0xE3069283})
    assert wrapped.verified_plaintext_crc32c and wrapped.verified_additional_authenticated_data_crc32c
    assert client.parse_crypto_key_version_path(wrapped.name)["crypto_key_version"] == "1"
    sealed = {"ciphertext": wrapped.ciphertext, "ciphertext_crc32c": wrapped.ciphertext_crc32c}
    opened = client.decrypt(bound | sealed)
    assert (opened.plaintext, opened.plaintext_crc32c) == (b"123456789", 0xE3069283)
    assert raises(exceptions.BadRequest, lambda: client.decrypt({"name": seal["key"]} | sealed))
    assert raises(exceptions.NotFound, lambda: client.decrypt({"name": seal["key"] + "x"} | sealed))


def use_azure(seal, token):
    from azure.core import exceptions
    from azure.identity import ClientAssertionCredential
    from azure.keyvault.keys import KeyClient
    from azure.keyvault.keys.crypto import CryptographyClient, KeyWrapAlgorithm

    issuer = {"authority": seal["credentialsEndpoint"], "disable_instance_discovery": True}
    credential = ClientAssertionCredential(seal["tenant"], seal["clientID"], lambda: token, **issuer)
    keys = KeyClient(seal["endpoint"], credential, api_version="7.4", verify_challenge_resource=False)
    key = keys.get_key("root")
    assert raises(exceptions.ResourceNotFoundError, lambda: keys.get_key("other"))
    remote = keys.get_cryptography_client("root", key_version=key.properties.version)
    # Otherwise the library would fetch the public key by its identifier, and wrap by itself.
    remote._keys_get_forbidden = True
    algorithm, plaintext = KeyWrapAlgorithm.rsa_oaep_256, os.urandom(64)
    for wrapper in (remote, CryptographyClient.from_jwk(key.key)):
        wrapped = wrapper.wrap_key(algorithm, plaintext).encrypted_key
        assert remote.unwrap_key(algorithm, wrapped).key == plaintext
    assert raises(exceptions.HttpResponseError, lambda: remote.unwrap_key(algorithm, bytes(256)))


def use_managed_identity(seal):
    """The variables name the fake, so the library asks no metadata service."""
    from azure.identity import ManagedIdentityCredential
    from msal import managed_identity

    assert os.environ["IDENTITY_ENDPOINT"].startswith("http://127.0.0.1:")
    managed_identity._supported_arc_platforms_and_their_prefixes["linux"] = seal["arcTokenDirectory"]
    assert ManagedIdentityCredential(client_id=seal["clientID"]).get_token("https://vault.invalid/.default").token


# This script's folder has modules with the names of the libraries.
sys.path.pop(0)
sys.addaudithook(refuse_other_hosts)
((kind, seal),) = json.loads(sys.argv[1]).items()
os.environ["REQUESTS_CA_BUNDLE"] = seal["caFile"]
if seal["credentials"] == "instance":
    use_managed_identity(seal)
else:
    token = Path(seal["tokenFile"]).read_text("utf-8-sig").strip()
    {"googleKMS": use_google, "azureKeyVault": use_azure}[kind](seal, token)
