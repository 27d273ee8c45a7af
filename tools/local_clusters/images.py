"""Makes the image of busybox, which is both the sandbox of every pod and a shell for tests."""

import hashlib
import io
import json
import subprocess
import tarfile
from collections.abc import Iterable, Mapping
from pathlib import Path

from local_clusters.installed import BUSYBOX_PROGRAM

BUSYBOX = "registry.example/busybox:1"
_SLEEP = "trap exit TERM INT; sleep 2000000000 & wait"


def write_busybox(file: Path) -> Path:
    """Writes an OCI archive, and returns `file`."""
    files = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'}

    def blob(kind: str, data: bytes) -> dict[str, object]:
        digest = hashlib.sha256(data).hexdigest()
        files[f"blobs/sha256/{digest}"] = data
        return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": f"sha256:{digest}", "size": len(data)}

    applets = subprocess.check_output([BUSYBOX_PROGRAM, "--list"], text=True).split()
    links = [f"bin/{name}" for name in applets if name != "busybox"]
    layer = blob("layer.v1.tar", _archive({"bin/busybox": BUSYBOX_PROGRAM.read_bytes()}, links_to_busybox=links))
    configuration = {
        "os": "linux",
        "architecture": architecture(),
        "rootfs": {"type": "layers", "diff_ids": [layer["digest"]]},
        "config": {"Env": ["PATH=/bin"], "Cmd": ["sh", "-c", _SLEEP]},
    }
    described = blob("config.v1+json", json.dumps(configuration).encode())
    manifest = blob(
        "manifest.v1+json", json.dumps({"schemaVersion": 2, "config": described, "layers": [layer]}).encode()
    )
    files["index.json"] = json.dumps({"schemaVersion": 2, "manifests": [manifest]}).encode()
    file.write_bytes(_archive(files))
    return file


def architecture() -> str:
    return subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()


def _archive(files: Mapping[str, bytes], links_to_busybox: Iterable[str] = ()) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            entry.mode = 0o755
            archive.addfile(entry, io.BytesIO(data))
        for name in links_to_busybox:
            entry = tarfile.TarInfo(name)
            entry.type = tarfile.SYMTYPE
            entry.linkname = "busybox"
            archive.addfile(entry)
    return buffer.getvalue()
