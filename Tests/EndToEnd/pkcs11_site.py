"""A PKCS #11 daemon for tests, and a host that calls it through the library under the sanitizers."""

import datetime
import os
import pickle
import re
import secrets
import socket
import subprocess
import sys
import tempfile
from enum import IntEnum
from pathlib import Path
from typing import Any, Self

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, utils
from pkcs11_host import Number, Room, Triples

from local_federation import ROOT, Federation, Programs, Server
from local_federation.federation import TRUST_DOMAIN

SOURCES = ROOT / "Sources/Agents/CPKCS11Module"
LIBRARY = "libclaviger-pkcs11.so"
PIN = "pin-canary-4711"
EVERYTHING = ("use", "read", "manage", "destroy")
UNAVAILABLE = 2**64 - 1


def _standard(prefix: str) -> Any:
    """The numbers come from p11-kit's header, so a wrong one in the library's own header shows."""
    header = Path("/usr/include/p11-kit-1/p11-kit/pkcs11.h").read_text(encoding="utf-8")
    found = re.findall(rf"#define {prefix}_(\w+)\s+\(?(0x[0-9a-fA-F]+|\d+)UL\)?$", header, re.MULTILINE)
    return IntEnum(prefix, {name: int(number, 0) for name, number in found})


CKA, CKG, CKM, CKO, CKR = (_standard(prefix) for prefix in ("CKA", "CKG", "CKM", "CKO", "CKR"))
P256 = bytes.fromhex("06082a8648ce3d030107")


def words(*numbers: int) -> bytes:
    return b"".join(number.to_bytes(8, sys.byteorder) for number in numbers)


def template(**values: bool | int | str | bytes) -> list[Any]:
    """Returns the two arguments for a template whose attributes are named without CKA_."""

    def encoded(value: bool | int | str | bytes) -> bytes:
        if isinstance(value, int):
            return bytes([value]) if isinstance(value, bool) else words(value)
        return value.encode() if isinstance(value, str) else value

    return [Triples([(int(CKA[name]), encoded(value)) for name, value in values.items()]), len(values)]


def mechanism(kind: int, *parameters: int) -> Triples:
    return Triples([(int(kind), words(*parameters) or None)])


def verify_ecdsa(key: Any, signature: bytes, digest: bytes) -> None:
    half = (key.key_size + 7) // 8
    assert len(signature) == 2 * half
    encoded = utils.encode_dss_signature(int.from_bytes(signature[:half]), int.from_bytes(signature[half:]))
    algorithm = {32: hashes.SHA256(), 48: hashes.SHA384(), 64: hashes.SHA512()}[len(digest)]
    key.verify(encoded, digest, ec.ECDSA(utils.Prehashed(algorithm)))


def certificate_for(key: Any, *, name: str = "shop.example", filler: int = 0, until: int = 2060) -> x509.Certificate:
    """Its issuer's key is thrown away. `filler` is the length of an extension that only makes it larger."""
    builder = x509.CertificateBuilder(
        issuer_name=x509.Name.from_rfc4514_string("CN=issuer"),
        subject_name=x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)]),
        public_key=key,
        serial_number=x509.random_serial_number(),
        not_valid_before=datetime.datetime(2020, 1, 1),
        not_valid_after=datetime.datetime(until, 1, 2, 3, 4, 5),
    )
    if filler:
        extension = x509.UnrecognizedExtension(x509.ObjectIdentifier("2.999.1"), bytes(filler))
        builder = builder.add_extension(extension, critical=False)
    return builder.sign(ec.generate_private_key(ec.SECP256R1()), hashes.SHA256())


def der(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.DER)


class Token:
    """`claviger pkcs11 serve` for a new tenant of `eu`, with an identity of its own. The operator may do everything."""

    def __init__(self, federation: Federation, *options: str, name: str = "", rights: Any = EVERYTHING) -> None:
        self.federation = federation
        name = name or f"token-{secrets.token_hex(4)}"
        self.tenant = f"eu/{name}"
        self.label = f"eu.{name}"
        self.principal = f"spiffe://{TRUST_DOMAIN}/workload/{name}"
        self.socket = federation.folder / f"{name}.sock"
        self.pin_file = federation.folder / f"{name}.pin"
        self.pin_file.write_text(f"\ufeff{PIN}\r\n", encoding="utf-8")
        self.pin_file.chmod(0o600)
        federation.claviger("ca", "issue", "--ca", ".local/ca", "--uri", self.principal, "--out", name)
        federation.allow(placement="eu", tenant=name, actions=EVERYTHING)
        self.allow(rights)
        self._command = ["claviger", "pkcs11", "serve", self.tenant, "--identity", name, "--socket", self.socket.name]
        self._command += ["--pin-file", str(self.pin_file), *options]
        self.install(federation.programs)

    def install(self, programs: Programs) -> None:
        """The next start runs the daemon of these programs."""
        self.server = Server(self._command, log=self.socket.with_suffix(".log"), environment=programs.environment())

    def __enter__(self) -> Self:
        try:
            self.start()
        except BaseException:
            self.server.kill()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.server.kill()

    def allow(self, rights: Any) -> None:
        name = self.tenant.removeprefix("eu/")
        self.federation.allow(placement="eu", tenant=name, actions=rights, principal=self.principal)

    def start(self) -> None:
        self.server.start(is_ready=self.is_listening)

    def restart(self) -> None:
        self.server.kill()
        self.start()

    def is_listening(self) -> bool:
        with socket.socket(socket.AF_UNIX) as probe:
            return probe.connect_ex(str(self.socket)) == 0

    def log(self) -> str:
        return self.server.log.read_text(encoding="utf-8")

    def key(self, command: str, label: str, *arguments: str) -> Any:
        """Runs a `claviger key` command as the operator."""
        return self.federation.json("key", command, f"{self.tenant}/{label}", *arguments)

    def states(self) -> dict[str, str]:
        """Returns the state of each of the tenant's keys, by the last part of its name."""
        listed = self.federation.json("key", "list", f"{self.tenant}/")
        return {key["name"].rpartition("/")[2]: key["state"] for key in listed}

    def public_key(self, label: str) -> Any:
        printed = self.federation.claviger("key", "public", f"{self.tenant}/{label}").stdout
        return serialization.load_pem_public_key(printed)

    def create(self, label: str, algorithm: str = "ecdsa-p256", *arguments: str) -> Any:
        """Returns the public key."""
        self.key("create", label, "--algorithm", algorithm, *arguments)
        return self.public_key(label)

    def environment(self) -> dict[str, str]:
        return {**self.federation.programs.environment(), "CLAVIGER_PKCS11_SOCKET": str(self.socket)}


def build_sanitized(folder: Path, *options: str) -> Path:
    """Compiles the library under the address and the undefined-behaviour sanitizer."""
    library = folder / LIBRARY
    command = ["cc", "-shared", "-fPIC", "-g", "-fsanitize=address,undefined", "-fno-sanitize-recover=all"]
    command += ["-Wall", "-Wextra", "-Wconversion", "-Wshadow", "-Werror", f"-I{SOURCES}/include", *options]
    subprocess.run([*command, "-o", library, *sorted(SOURCES.glob("*.c"))], check=True)
    return library


class Refused(Exception):
    """A call has returned something other than CKR_OK. The message is the result's name without CKR_."""


def refused(name: str) -> Any:
    return pytest.raises(Refused, match=f"^{name}$")


class Host:
    """Leaving its `with` block fails if a sanitizer has found a fault or a leak, or if the library has printed."""

    def __init__(self, library: Path, socket_path: Path) -> None:
        runtime = subprocess.run(["cc", "-print-file-name=libasan.so"], capture_output=True, text=True, check=True)
        self._printed = tempfile.TemporaryFile()  # noqa: SIM115
        environment = {
            **os.environ,
            "CLAVIGER_PKCS11_SOCKET": str(socket_path),
            "LD_PRELOAD": runtime.stdout.strip(),
            # Python has leaks of its own, so only those from the library count.
            "LSAN_OPTIONS": "exitcode=0:symbolize=0",
        }
        program = f"import pkcs11_host; pkcs11_host.serve({str(library)!r})"
        self._process: Any = subprocess.Popen(
            [sys.executable, "-B", "-S", "-c", program],
            cwd=Path(__file__).parent,
            env=environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._printed,
        )
        self.session = 0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        try:
            if failure is None:
                self.result("C_Finalize", None)
                assert self.ask("sockets") == 0
                self._process.communicate()
                printed = self._read_printed()
                assert LIBRARY not in printed and not re.sub(r"(?s)\s*=+\n==\d+==ERROR: Leak.*", "", printed), printed
        finally:
            self._process.kill()
            self._process.wait()
            self._printed.close()

    def _read_printed(self) -> str:
        self._printed.seek(0)
        return self._printed.read().decode(errors="replace")

    def ask(self, method: str, *arguments: Any) -> Any:
        """Calls a method of `pkcs11_host.Library`."""
        pickle.dump((method, arguments), self._process.stdin)
        self._process.stdin.flush()
        assert self._process.stdout.peek(1), f"the host has ended: {self._read_printed()}"
        return pickle.load(self._process.stdout)

    def result(self, name: str, *arguments: Any) -> list[Any]:
        """Returns the name of the result, and what the call has written."""
        code, *written = self.ask("call", name, *(int(a) if isinstance(a, IntEnum) else a for a in arguments))
        return [CKR(code).name, *written]

    def call(self, name: str, *arguments: Any) -> list[Any]:
        code, *written = self.result(name, *arguments)
        if code != "OK":
            raise Refused(code)
        return written

    def open(self, *, may_write: bool = True) -> int:
        return self.call("C_OpenSession", 0, 6 if may_write else 4, None, None, Number())[-1]

    def log_in(self, pin: str = PIN) -> None:
        self.call("C_Login", self.session, 1, pin.encode(), len(pin))

    def start(self, *, logs_in: bool = True) -> Self:
        self.call("C_Initialize", None)
        self.session = self.open()
        if logs_in:
            self.log_in()
        return self

    def find(self, **wanted: Any) -> list[int]:
        self.call("C_FindObjectsInit", self.session, *template(**wanted))
        found: list[int] = []
        while True:
            handles, count = self.call("C_FindObjects", self.session, Room(7 * 8), 7, Number())
            found += memoryview(handles).cast("Q")[:count]
            if count == 0:
                self.call("C_FindObjectsFinal", self.session)
                return found

    def private_key(self, label: str) -> int:
        (handle,) = self.find(CLASS=CKO.PRIVATE_KEY, LABEL=label)
        return handle

    def attributes(self, handle: int, *names: str) -> list[bytes]:
        """Asks for the lengths first, as programs do."""
        kinds = [int(CKA[name]) for name in names]
        asked = Triples([(kind, None) for kind in kinds])
        (lengths,) = self.call("C_GetAttributeValue", self.session, handle, asked, len(kinds))
        asked = Triples([(kind, Room(length)) for kind, (length, _) in zip(kinds, lengths, strict=True)])
        return [value for _, value in self.call("C_GetAttributeValue", self.session, handle, asked, len(kinds))[0]]

    def sign(self, key: int, data: bytes, how: Triples | None = None) -> bytes:
        self.call("C_SignInit", self.session, how or mechanism(CKM.ECDSA), key)
        signature, length = self.call("C_Sign", self.session, data, len(data), Room(512), Number(512))
        return signature[:length]

    def verify(self, key: int, data: bytes, signature: bytes, how: Triples | None = None) -> None:
        self.call("C_VerifyInit", self.session, how or mechanism(CKM.ECDSA), key)
        self.call("C_Verify", self.session, data, len(data), signature, len(signature))

    def set(self, handle: int, **values: Any) -> None:
        self.call("C_SetAttributeValue", self.session, handle, *template(**values))

    def destroy(self, handle: int) -> None:
        self.call("C_DestroyObject", self.session, handle)

    def generate(self, kind: int = CKM.EC_KEY_PAIR_GEN, public: Any = None, **private: Any) -> list[int]:
        """Returns the handles of the public and the private key."""
        halves = template(**{"EC_PARAMS": P256} if public is None else public)
        halves += template(**{"TOKEN": True, "SIGN": True, **private})
        return self.call("C_GenerateKeyPair", self.session, mechanism(kind), *halves, Number(), Number())[-2:]

    def store(self, certificate: bytes, **more: Any) -> int:
        attributes = template(**{"CLASS": CKO.CERTIFICATE, "TOKEN": True, "VALUE": certificate, **more})
        return self.call("C_CreateObject", self.session, *attributes, Number())[-1]
