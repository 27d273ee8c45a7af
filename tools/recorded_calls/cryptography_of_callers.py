"""What callers compute themselves: the signatures of an approver, certificates, and wrapped key material."""

import base64
import json
from datetime import datetime

from cryptography import x509
from cryptography.hazmat.primitives import hashes, keywrap, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa, utils

from local_federation import RunError
from local_federation.federation import TRUST_DOMAIN
from recorded_calls.api import Fields

# The key is fixed, so that the digests that cover it are equal in all recordings. It guards nothing real.
_APPROVER_KEY = ec.derive_private_key(0xC1A716E5, ec.SECP256R1())
_APPROVER_POINT = _APPROVER_KEY.public_key().public_bytes(
    serialization.Encoding.X962, serialization.PublicFormat.UncompressedPoint
)
APPROVER: Fields = {"principal": f"spiffe://{TRUST_DOMAIN}/operator/dora", "public_key": _APPROVER_POINT}
_X, _Y = (
    base64.urlsafe_b64encode(half).rstrip(b"=").decode() for half in (_APPROVER_POINT[1:33], _APPROVER_POINT[33:])
)
# The keys of an issuer of JWTs.
KEY_SET = json.dumps({"keys": [{"kty": "EC", "crv": "P-256", "x": _X, "y": _Y}]}).encode()


def vote(placement: str, request: bytes, *, approves: bool = True) -> Fields:
    """Returns the approver's VoteRequest."""
    text = f"claviger-approval-v1 {'approve' if approves else 'reject'} {request.hex()}"
    numbers = utils.decode_dss_signature(_APPROVER_KEY.sign(text.encode(), ec.ECDSA(hashes.SHA256())))
    return {
        "placement": placement,
        "id": request,
        "approves": approves,
        "public_key": _APPROVER_POINT,
        "signature": b"".join(number.to_bytes(32) for number in numbers),
    }


def certificate(public_key: bytes) -> bytes:
    """Returns a certificate in DER, which is the same for the same key."""
    subject_key = serialization.load_der_public_key(public_key)
    if not isinstance(subject_key, ed25519.Ed25519PublicKey | rsa.RSAPublicKey):
        raise RunError("The key for the certificate is neither an Ed25519 nor an RSA key.")
    name = x509.Name.from_rfc4514_string("CN=recorded")
    builder = x509.CertificateBuilder(name, name, subject_key, 1, datetime(2026, 1, 1), datetime(2046, 1, 1))
    issuer_key = ed25519.Ed25519PrivateKey.from_private_bytes(bytes(32))
    return builder.sign(issuer_key, None).public_bytes(serialization.Encoding.DER)


def authority() -> bytes:
    """Returns the certificate of a partner's authority in DER, which is the same in all recordings."""
    key = ed25519.Ed25519PrivateKey.from_private_bytes(bytes(32))
    name = x509.Name.from_rfc4514_string("CN=partner")
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, datetime(2026, 1, 1), datetime(2046, 1, 1))
    builder = builder.add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
    return builder.sign(key, None).public_bytes(serialization.Encoding.DER)


def wrap(material: bytes, *, public_key: bytes) -> bytes:
    """Wraps material for an import, as CKM_RSA_AES_KEY_WRAP does."""
    recipient = serialization.load_der_public_key(public_key)
    if not isinstance(recipient, rsa.RSAPublicKey):
        raise RunError("The wrapping key is not an RSA key.")
    transport_key = bytes(range(32))
    oaep = padding.OAEP(mgf=padding.MGF1(hashes.SHA256()), algorithm=hashes.SHA256(), label=None)
    return recipient.encrypt(transport_key, oaep) + keywrap.aes_key_wrap_with_padding(transport_key, material)
