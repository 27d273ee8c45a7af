#!/usr/bin/env python3
"""image.py OUT VERSION ARCHITECTURE COPYRIGHT PROTOSET PROGRAM...: an OCI image of programs and their libraries."""

import gzip
import hashlib
import io
import json
import os
import re
import subprocess
import sys
import tarfile
import time
from collections.abc import Iterable, Mapping
from pathlib import Path

USER = 65532
DATA = Path("var/lib/claviger")
ROOTS_PACKAGE = "ca-certificates"
EPOCH = int(os.environ["SOURCE_DATE_EPOCH"])


def run(*command: str) -> str:
    return subprocess.check_output(command, text=True)


def archive(files: Mapping[str, bytes], folders: Iterable[Path] = ()) -> bytes:
    """A tar file that depends on nothing but names and contents."""
    entries: dict[Path, bytes | None] = {Path(name): data for name, data in files.items()}
    entries |= dict.fromkeys(folders)
    entries |= {parent: None for name in entries for parent in name.parents[:-1]}
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for name, data in sorted(entries.items()):
            entry = tarfile.TarInfo(str(name))
            entry.type = tarfile.DIRTYPE if data is None else tarfile.REGTYPE
            entry.mode = 0o755 if data is None or data.startswith(b"\x7fELF") else 0o644
            entry.size, entry.mtime = len(data or b""), EPOCH
            if name == DATA:
                # OpenShift chooses any user, and puts it into the group 0.
                entry.uid, entry.gid, entry.mode = USER, 0, 0o770
            tar.addfile(entry, io.BytesIO(data or b""))
    return buffer.getvalue()


def root_certificates() -> bytes:
    """The public authorities of Debian's package. The bundle in /etc would add those that only this machine trusts."""
    listing = subprocess.run(["dpkg-query", "--listfiles", ROOTS_PACKAGE], capture_output=True, text=True, check=False)
    listed = re.findall(r"^/usr/share/ca-certificates/.*\.crt$", listing.stdout, re.MULTILINE)
    # An administrator may have deleted authorities that they distrust.
    paths = sorted(path for path in listed if Path(path).is_file())
    if not paths:
        sys.exit(f"the image needs root certificates: install the package {ROOTS_PACKAGE}")
    return b"".join(Path(path).read_bytes().rstrip() + b"\n" for path in paths)


def base(programs: Iterable[str]) -> dict[str, bytes]:
    """The libraries and root certificates, with their licences and the package records that scanners read."""
    libraries = set(re.findall(r"(/\S+) \(0x", run("ldd", *programs)))
    files = {path[1:]: Path(path).read_bytes() for path in [*libraries, "/etc/os-release", "/etc/debian_version"]}
    files["etc/ssl/certs/ca-certificates.crt"] = root_certificates()
    owners = run("dpkg-query", "--search", *("*" + path.removeprefix("/usr") for path in libraries))
    for package in {ROOTS_PACKAGE, *re.findall(r"^(\S+): /", owners, re.MULTILINE)}:
        name = package.split(":")[0]
        files[f"var/lib/dpkg/status.d/{name}"] = run("dpkg-query", "--status", package).encode()
        files[f"usr/share/doc/{name}/copyright"] = Path(f"/usr/share/doc/{name}/copyright").read_bytes()
    files |= {str(path)[1:]: path.read_bytes() for path in Path("/usr/share/common-licenses").iterdir()}
    files["etc/passwd"] = f"root:x:0:0::/:/sbin/nologin\nclaviger:x:{USER}:{USER}::/{DATA}:/sbin/nologin\n".encode()
    files["etc/group"] = f"root:x:0:\nclaviger:x:{USER}:\n".encode()
    files["etc/nsswitch.conf"] = b"hosts: files dns\n"
    return files


def digest(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def main(out: str, version: str, architecture: str, notice: str, protoset: str, *programs: str) -> None:
    layout = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'}

    def blob(kind: str, data: bytes) -> dict[str, object]:
        layout["blobs/" + digest(data).replace(":", "/")] = data
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": digest(data), "size": len(data)}

    own = {f"usr/bin/{Path(path).name}": Path(path).read_bytes() for path in programs}
    own["usr/share/doc/claviger/copyright"] = Path(notice).read_bytes()
    own["usr/share/claviger/claviger.protoset"] = Path(protoset).read_bytes()
    layers = [archive(base(programs), [DATA]), archive(own)]
    platform = {"os": "linux", "architecture": architecture}
    labels = {"title": "Claviger", "version": version, "licenses": "Apache-2.0"}
    configuration = platform | {
        "created": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(EPOCH)),
        "rootfs": {"type": "layers", "diff_ids": [digest(layer) for layer in layers]},
        "config": {
            "User": f"{USER}:{USER}",
            "Env": ["PATH=/usr/bin"],
            "Cmd": ["claviger", "--help"],
            "Labels": {f"org.opencontainers.image.{key}": value for key, value in labels.items()},
        },
    }
    manifest = {
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": blob("config.v1+json", json.dumps(configuration).encode()),
        "layers": [blob("layer.v1.tar+gzip", gzip.compress(layer, 1, mtime=0)) for layer in layers],
    }
    entry = blob("manifest.v1+json", json.dumps(manifest).encode())
    entry |= {"platform": platform, "annotations": {"org.opencontainers.image.ref.name": version}}
    layout["index.json"] = json.dumps({"schemaVersion": 2, "manifests": [entry]}).encode()
    Path(out).write_bytes(archive(layout))


main(*sys.argv[1:])
