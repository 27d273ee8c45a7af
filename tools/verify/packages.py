"""Makes the packages, checks their contents, and installs them."""

import ctypes
import gzip
import hashlib
import io
import json
import os
import re
import tarfile
import tempfile
import zlib
from pathlib import Path

from verify.context import Context, Figure, PartFailed
from verify.folders import DIST

# The programs are those of the step `build`.
_MAKE_PACKAGES = ("make", "--assume-old=programs", "package", f"DIST={DIST}")
_PROGRAMS = {
    "claviger-node": ("clavigerd",),
    "claviger-kms-plugin": ("claviger-kms-plugin",),
    "claviger-pkcs11": (),
    "claviger-database": ("claviger-database",),
    "claviger-tools": ("claviger", "claviger-demo"),
}
_IMAGE_PROGRAMS = ("claviger", "clavigerd", "claviger-kms-plugin")
_DATABASE_IMAGE_PROGRAMS = ("claviger", "claviger-database")


def packages(context: Context) -> Figure:
    # Without its sums, nothing that an earlier run left can be taken for this run's.
    (DIST / "SHA256SUMS").unlink(missing_ok=True)
    context.succeed(_MAKE_PACKAGES)
    files = summed_files(DIST)
    digests: dict[str, str] = {}
    for package, programs in _PROGRAMS.items():
        digests |= _check_package(context, _only(files, f"{package}_*.deb"), programs)
    check_image(_only(files, "claviger_*.oci.tar"), digests)
    check_image(_only(files, "claviger-database_*.oci.tar"), digests, _DATABASE_IMAGE_PROGRAMS)
    megabytes = round(sum(file.stat().st_size for file in files) / 1e6)
    made = f"{len(_PROGRAMS)} packages and two images, {megabytes} MB"
    return Figure(f"{made}; sums agree, {len(digests)} programs start")


def installation(context: Context) -> Figure:
    if os.geteuid() != 0:
        raise PartFailed("it needs root; run `make verify-all` as root")
    # The packages in the folder may be of other sources, even where their step has passed.
    context.succeed(_MAKE_PACKAGES)
    output = context.run(["make", "test-package", f"DIST={DIST}"])
    passes = re.findall(r"^PASS ", output.text, re.MULTILINE)
    figure = f"{len(passes)} checks passed"
    if failure := output.last(r"FAIL (.*)"):
        raise PartFailed(f"{figure}; failed: {failure[1]}")
    output.require("PASS the installed packages run claviger demo")
    return output.conclude(Figure(figure), is_good=True)


def summed_files(folder: Path) -> list[Path]:
    files = []
    for line in (folder / "SHA256SUMS").read_text().splitlines():
        digest, _, name = line.partition("  ")
        if _sha256((folder / name).read_bytes()) != digest:
            raise PartFailed(f"{name} does not have the sum in SHA256SUMS")
        files.append(folder / name)
    return files


def _only(files: list[Path], pattern: str) -> Path:
    matches = [file for file in files if file.match(pattern)]
    if len(matches) != 1:
        raise PartFailed(f"SHA256SUMS names {len(matches)} files like {pattern}, not one")
    return matches[0]


def _check_package(context: Context, package: Path, programs: tuple[str, ...]) -> dict[str, str]:
    """Unpacks a package and starts its programs. Returns their digests by name."""
    with tempfile.TemporaryDirectory(dir=context.scratch) as folder:
        root = Path(folder, "root")
        context.succeed(["dpkg-deb", "--raw-extract", package, root])
        context.succeed(["env", f"--chdir={root}", "md5sum", "--quiet", "--check", "DEBIAN/md5sums"])
        for script in ("postinst", "prerm", "postrm"):
            context.succeed(["sh", "-n", root / "DEBIAN" / script])
        release = context.succeed(["dpkg-deb", "--field", package, "Version"]).text.rpartition("-")[0]
        for program in programs:
            line = context.succeed([root / "usr/bin" / program, "--version"]).text.strip()
            if line.split()[:2] != [program, release] or "unoptimized" in line:
                raise PartFailed(f"{package.name} has '{line}', not the optimized {program} {release}")
            if not list(root.glob(f"usr/share/man/man?/{program}.?.gz")):
                raise PartFailed(f"{package.name} has no manual page for {program}")
        if package.name.startswith("claviger-pkcs11_"):
            _check_module(root)
        return {program: _sha256((root / "usr/bin" / program).read_bytes()) for program in programs}


def _check_module(root: Path) -> None:
    """The registration with p11-kit must name a library that loads, in the folder where p11-kit looks."""
    name = (root / "usr/share/p11-kit/modules/claviger.module").read_text().rpartition("module:")[2].strip()
    libraries = list(root.glob(f"usr/lib/*/pkcs11/{name}"))
    if len(libraries) != 1 or not hasattr(ctypes.CDLL(str(libraries[0])), "C_GetFunctionList"):
        raise PartFailed(f"claviger-pkcs11 registers {name}, and does not have that module")


def check_image(image: Path, digests: dict[str, str], programs: tuple[str, ...] = _IMAGE_PROGRAMS) -> None:
    """Follows the image's index to its layers, which must hold the same programs as the packages."""
    found: dict[str, str] = {}
    try:
        with tarfile.open(image) as layout:
            index = json.loads(_member(layout, "index.json"))
            manifest = json.loads(_blob(layout, index["manifests"][0]["digest"]))
            _blob(layout, manifest["config"]["digest"])
            for layer in manifest["layers"]:
                with tarfile.open(fileobj=io.BytesIO(gzip.decompress(_blob(layout, layer["digest"])))) as files:
                    present = [name for name in programs if f"usr/bin/{name}" in files.getnames()]
                    found |= {name: _sha256(_member(files, f"usr/bin/{name}")) for name in present}
    except (tarfile.TarError, zlib.error, EOFError, LookupError, ValueError) as error:
        raise PartFailed(f"{image.name} cannot be read: {error}") from error
    for program in programs:
        if found.get(program) != digests[program]:
            raise PartFailed(f"{image.name} lacks the {program} of the packages")


def _blob(layout: tarfile.TarFile, digest: str) -> bytes:
    data = _member(layout, f"blobs/{digest.replace(':', '/')}")
    if f"sha256:{_sha256(data)}" != digest:
        raise ValueError(f"the blob {digest} has other bytes")
    return data


def _member(archive: tarfile.TarFile, name: str) -> bytes:
    file = archive.extractfile(name)
    if file is None:
        raise ValueError(f"{name} is no file")
    return file.read()


def _sha256(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()
