"""A signer with --callers, and stand-ins for the clusters whose pods and machines enroll there."""

import json
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Self

import jwt
from cryptography.hazmat.primitives.asymmetric import rsa

from local_federation import Federation, Result, Server

ISSUER = "https://kubernetes.default.svc"
AUDIENCE = "claviger-signer"


def make_authority(site: Federation, name: str) -> None:
    """Writes NAME.crt and NAME.key, as kubeadm makes them."""
    files = ["-keyout", f"{name}.key", "-out", f"{name}.crt"]
    site.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={name}", *files)


def make_certificate(site: Federation, name: str, issuer: str, subject: str, *extensions: str) -> None:
    """Writes NAME.crt and NAME.key, with a key of RSA in PKCS #1."""
    site.run("openssl", "genrsa", "-traditional", "-out", f"{name}.key", "2048")
    wanted = extensions or ("basicConstraints=critical,CA:FALSE", "extendedKeyUsage=clientAuth")
    added = [word for extension in wanted for word in ("-addext", extension)]
    signer = ["-CA", f"{issuer}.crt", "-CAkey", f"{issuer}.key"]
    site.run("openssl", "req", "-x509", "-key", f"{name}.key", "-subj", subject, *signer, *added, "-out", f"{name}.crt")


class Signer:
    """Serves the clusters `aws` and `gcp`, which have one issuer, and the machines of `shop`."""

    def __init__(self, site: Federation, authority: str, endpoints: Sequence[str]) -> None:
        self.site = site
        self.authority = authority
        self.address = f"127.0.0.1:{site.ports.reserve()}"
        self._keys = {name: rsa.generate_private_key(65537, 2048) for name in ("aws", "gcp")}
        for name, key in self._keys.items():
            public = jwt.algorithms.RSAAlgorithm.to_jwk(key.public_key(), as_dict=True)
            self._write(f"{name}.jwks", {"keys": [public]})
        make_authority(site, "etcd")
        make_certificate(site, "machine", "etcd", "/CN=kube-apiserver-etcd-client")
        self._write("callers.yaml", {"clusters": {}})
        command = [str(site.programs.folder / "claviger"), "ca", "serve", "--ca", authority, "--listen", self.address]
        command += ["--callers", "callers.yaml", "--state", "state", *(f"--endpoint={node}" for node in endpoints)]
        self._server = Server(command, log=site.folder / "signer.log", environment=site.programs.environment())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def _write(self, name: str, content: object) -> None:
        draft = self.site.folder / f"{name}.draft"
        draft.write_text(json.dumps(content), encoding="utf-8")
        draft.replace(self.site.folder / name)

    def give(self, aws: Sequence[Any], gcp: Sequence[Any] = (), **more: object) -> None:
        """Writes the file, with these names for the account keys/pod of each cluster."""
        common = {"issuer": ISSUER, "audience": AUDIENCE}
        clusters: dict[str, object] = {
            name: {"serviceAccounts": common | {"keys": f"{name}.jwks", "names": {"keys/pod": list(names)}}}
            for name, names in (("aws", aws), ("gcp", gcp))
        }
        clusters["shop"] = {"machines": {"etcdAuthority": "etcd.crt", "names": ["workload/kubernetes/shop/*"]}}
        self._write("callers.yaml", {"clusters": clusters} | more)

    def start(self) -> None:
        before = self.log().count("listens on")
        self._server.start(is_ready=lambda: self.log().count("listens on") > before)

    def kill(self) -> None:
        self._server.kill()

    def log(self) -> str:
        return self._server.log.read_text(encoding="utf-8") if self._server.log.exists() else ""

    def token(self, cluster: str = "aws", account: str = "pod") -> list[str]:
        """Writes a token, and returns the option for it."""
        claims = {"iss": ISSUER, "aud": [AUDIENCE], "exp": int(time.time()) + 3600}
        claims["sub"] = f"system:serviceaccount:keys:{account}"
        claims["kubernetes.io"] = {"namespace": "keys", "serviceaccount": {"name": account}}
        file = self.site.folder / f"{cluster}-{account}.token"
        file.write_text(jwt.encode(claims, self._keys[cluster], "RS256"), encoding="utf-8")
        return [f"--token-file={file}"]

    def arguments(self, path: str, folder: str | Path) -> list[str]:
        target = [f"--name=spiffe://claviger.local/{path}", f"--identity={folder}"]
        return ["ca", "enroll", f"--signer={self.address}", f"--ca={self.authority}/ca.pem", *target]

    def enroll(self, path: str, folder: str | Path, *options: str) -> Result:
        """Without options, a pod of `aws` asks."""
        return self.site.claviger(*self.arguments(path, folder), *(options or self.token()), check=False)


def machine(name: str) -> list[str]:
    return [f"--machine-certificate={name}.crt", f"--machine-key={name}.key"]


def assert_done(result: Result) -> None:
    assert result.code == 0, result.stderr


def assert_refused(result: Result, words: str) -> None:
    assert result.code == 1, result.text
    assert words in result.stderr
