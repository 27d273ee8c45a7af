"""The check of the OCI image and of the sums, on small files in the layout of `packaging/build`."""

import gzip
import hashlib
import io
import json
import tarfile
from pathlib import Path

import pytest

from verify.context import PartFailed
from verify.packages import check_image, summed_files

PROGRAMS = {name: name.encode() for name in ("claviger", "clavigerd", "claviger-kms-plugin")}
DIGESTS = {name: hashlib.sha256(data).hexdigest() for name, data in PROGRAMS.items()}


def archive(files: dict[str, bytes]) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))
    return buffer.getvalue()


def image(folder: Path, programs: dict[str, bytes]) -> Path:
    layout = {}

    def blob(data: bytes) -> dict[str, str]:
        digest = hashlib.sha256(data).hexdigest()
        layout[f"blobs/sha256/{digest}"] = data
        return {"digest": f"sha256:{digest}"}

    layer = gzip.compress(archive({f"usr/bin/{name}": data for name, data in programs.items()}))
    manifest = blob(json.dumps({"config": blob(b'{"os": "linux"}'), "layers": [blob(layer)]}).encode())
    layout["index.json"] = json.dumps({"manifests": [manifest]}).encode()
    (folder / "image.tar").write_bytes(archive(layout))
    return folder / "image.tar"


def test_an_image_with_the_programs_of_the_packages_passes(tmp_path: Path) -> None:
    check_image(image(tmp_path, PROGRAMS), DIGESTS)


def test_an_image_with_another_program_fails(tmp_path: Path) -> None:
    with pytest.raises(PartFailed, match="lacks the clavigerd"):
        check_image(image(tmp_path, {**PROGRAMS, "clavigerd": b"older"}), DIGESTS)


def test_an_image_with_a_damaged_blob_fails(tmp_path: Path) -> None:
    path = image(tmp_path, PROGRAMS)
    path.write_bytes(path.read_bytes().replace(b"linux", b"minix"))
    with pytest.raises(PartFailed, match="has other bytes"):
        check_image(path, DIGESTS)


def test_a_file_with_another_sum_fails(tmp_path: Path) -> None:
    (tmp_path / "a.deb").write_bytes(b"other")
    (tmp_path / "SHA256SUMS").write_text(f"{DIGESTS['claviger']}  a.deb\n")
    with pytest.raises(PartFailed, match="does not have the sum"):
        summed_files(tmp_path)
