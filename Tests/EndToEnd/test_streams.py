"""`encrypt --stream` and `decrypt`: input of any size, damaged files, and every kind of output."""

import base64
import contextlib
import os
import pty
import random
import re
import shutil
import signal
import stat
import struct
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from page_blocks import snippets

from local_federation import Federation
from local_federation.commands import Result
from local_federation.waiting import PATIENCE_SECONDS

SEGMENT = 250 << 10
# The plaintext of the first segment, which shares its room with Tink's header.
FIRST = SEGMENT - 40 - 16
PLAINTEXT = random.Random(1).randbytes(3 * SEGMENT + 1000)
TENANT = "streams"
KEY = f"eu/{TENANT}/files"

# Makes a file system seem unable to hold a file without a name.
NO_TMPFILE = """
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>
static int refusing(const char *path, int flags, int mode) {
    if ((flags & O_TMPFILE) != O_TMPFILE) return syscall(SYS_openat, AT_FDCWD, path, flags, mode);
    errno = EOPNOTSUPP;
    return -1;
}
int shim(const char *, int, int) __asm__("open") __attribute__((alias("refusing")));
"""


@dataclass
class Site:
    """A federation with the key, a stream of PLAINTEXT, and a folder that holds only the file `former`."""

    federation: Federation
    stream: bytes
    folder: Path
    environment: dict[str, str]

    @property
    def former(self) -> Path:
        return self.folder / "former"

    def run(self, *arguments: str | Path, stdin: bytes, check: bool = True) -> Result:
        return self.shell('exec claviger "$@"', *arguments, stdin=stdin, check=check)

    def shell(self, script: str, *arguments: str | Path, stdin: bytes = b"", check: bool = False) -> Result:
        variables = [f"{name}={value}" for name, value in self.environment.items()]
        command = ["env", *variables, "bash", "-o", "pipefail", "-c", script, "bash", *map(str, arguments)]
        return self.federation.run(*command, stdin=stdin, check=check)

    def refusal(self, *arguments: str | Path, stdin: bytes) -> str:
        result = self.run(*arguments, stdin=stdin, check=False)
        assert (result.code, result.stdout) == (1, b""), result.stderr
        return result.stderr

    @contextlib.contextmanager
    def started(self, *arguments: str | Path, **streams: Any) -> Iterator[subprocess.Popen[bytes]]:
        environment = self.federation.programs.environment() | self.environment
        command = ["env", "--default-signal", "claviger", *map(str, arguments)]
        with subprocess.Popen(command, cwd=self.federation.folder, env=environment, **streams) as process:
            try:
                yield process
            finally:
                process.kill()

    def assert_untouched(self) -> None:
        assert {file.name: file.read_bytes() for file in self.folder.iterdir()} == {"former": b"former"}


@pytest.fixture(scope="module")
def stream(shared_federation: Federation) -> bytes:
    shared_federation.allow(placement="eu", tenant=TENANT, actions=["use", "manage", "read"])
    shared_federation.claviger("key", "create", KEY)
    return shared_federation.claviger("encrypt", KEY, "--stream", stdin=PLAINTEXT).stdout


@pytest.fixture
def site(shared_federation: Federation, stream: bytes, tmp_path: Path) -> Site:
    (tmp_path / "former").write_bytes(b"former")
    return Site(shared_federation, stream, tmp_path, {})


@pytest.fixture(scope="module")
def shim(tmp_path_factory: pytest.TempPathFactory) -> Path:
    library = tmp_path_factory.mktemp("shim") / "shim.so"
    compiler = shutil.which("clang") or "cc"
    subprocess.run([compiler, "-shared", "-fPIC", "-o", library, "-x", "c", "-"], input=NO_TMPFILE.encode(), check=True)
    return library


@pytest.fixture(params=["unnamed", "named"])
def any_site(site: Site, request: pytest.FixtureRequest) -> Site:
    """A site on each kind of file system."""
    if request.param == "named":
        site.environment["LD_PRELOAD"] = str(request.getfixturevalue("shim"))
    return site


def parts(stream: bytes) -> list[bytes]:
    """Returns the header and the segments."""
    envelope = 11 + int.from_bytes(stream[9:11])
    starts = [0, envelope + 40, *range(envelope + SEGMENT, len(stream), SEGMENT), None]
    return [stream[starts[index] : starts[index + 1]] for index in range(len(starts) - 1)]


def flipped(stream: bytes, position: int) -> bytes:
    changed = bytearray(stream)
    changed[position] ^= 1
    return bytes(changed)


@pytest.mark.parametrize("size", [0, FIRST, FIRST + 1])
def test_input_comes_back(site: Site, size: int) -> None:
    encrypted = site.run("encrypt", KEY, "--stream", stdin=PLAINTEXT[:size])
    assert site.run("decrypt", stdin=encrypted.stdout) == Result(code=0, stdout=PLAINTEXT[:size], stderr="")
    assert encrypted.stderr == ""


def test_context_key_and_rotation_count_as_for_small_input(site: Site, tenant: str) -> None:
    key = f"{tenant}/a"
    site.federation.claviger("key", "create", key)
    stream = site.run("encrypt", key, "--stream", "--context", "a=b", stdin=b"text").stdout
    site.federation.claviger("key", "rotate", key)
    assert site.run("decrypt", key, "--stream", "--context", "a=b", stdin=stream).stdout == b"text"
    assert "ciphertextRejected" in site.refusal("decrypt", "--context", "a=c", stdin=stream)
    assert "ciphertextRejected" in site.refusal("decrypt", KEY, "--context", "a=b", "--out", site.former, stdin=stream)
    site.assert_untouched()


DAMAGES: dict[str, tuple[Callable[[bytes], bytes], str]] = {
    "cut in the header": (lambda stream: stream[:50], "truncated after 50 bytes"),
    "cut after the header": (lambda stream: parts(stream)[0], "truncated after"),
    "cut at a border": (lambda stream: b"".join(parts(stream)[:3]), "truncated after"),
    "cut in a segment": (lambda stream: stream[:-1], "truncated"),
    "extended": (lambda stream: stream + b"\n", "extended"),
    "doubled": (lambda stream: stream + stream, "extended"),
    "reordered": (lambda stream: b"".join(parts(stream)[index] for index in (0, 1, 3, 2, 4)), "reordered"),
    "changed segment": (lambda stream: flipped(stream, 2 * SEGMENT), "changed"),
    "changed magic": (lambda stream: flipped(stream, 0), "does not begin like"),
    "later format": (lambda stream: stream[:4] + b"\2" + stream[5:], "later version"),
    "huge segments": (lambda stream: stream[:5] + b"\xff" + stream[6:], "header is damaged"),
    "base64": (base64.encodebytes, "base64 -d"),
    "base64 in UTF-16": (lambda stream: base64.encodebytes(stream[:999]).decode().encode("utf-16"), "base64 -d"),
}


@pytest.mark.parametrize("name", DAMAGES)
def test_a_damaged_stream_leaves_no_output(site: Site, name: str) -> None:
    damage, words = DAMAGES[name]
    message = site.refusal("decrypt", "--out", site.former, stdin=damage(site.stream))
    assert "ciphertextRejected" in message and words in message
    site.assert_untouched()


def test_parts_of_two_streams_do_not_fit(site: Site) -> None:
    own = parts(site.stream)
    other = parts(site.run("encrypt", KEY, "--stream", stdin=PLAINTEXT).stdout)
    for spliced in (own[:1] + other[1:], own[:2] + other[2:]):
        assert "Nothing was written" in site.refusal("decrypt", "--out", site.folder / "new", stdin=b"".join(spliced))
    site.assert_untouched()


@pytest.mark.parametrize("out", [[], ["--out", "/dev/stdout"]])
def test_a_pipe_gets_only_authentic_segments(site: Site, out: list[str]) -> None:
    result = site.run("decrypt", *out, stdin=flipped(site.stream, SEGMENT + 1000), check=False)
    assert (result.code, result.stdout) == (1, PLAINTEXT[:FIRST])
    assert "The output is incomplete" in result.stderr


def test_a_file_is_private_and_replaces_the_former_one(any_site: Site) -> None:
    new = any_site.folder / "new"
    link = any_site.folder / "link"
    link.symlink_to("former")
    any_site.shell('umask 0; claviger encrypt "$1" --stream --out "$2"', KEY, new, stdin=PLAINTEXT, check=True)
    any_site.run("decrypt", "--out", link, stdin=new.read_bytes())
    assert any_site.former.read_bytes() == PLAINTEXT and link.is_symlink()
    assert {stat.S_IMODE(file.stat().st_mode) for file in any_site.folder.iterdir()} == {0o600}
    assert sorted(file.name for file in any_site.folder.iterdir()) == ["former", "link", "new"]


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
def test_a_signal_leaves_no_output(any_site: Site, number: int) -> None:
    with any_site.started("encrypt", KEY, "--stream", "--out", any_site.former, stdin=subprocess.PIPE) as process:
        # No pipe holds this much, so segments have been written when the call returns.
        process.stdin.write(bytes(4 << 20))
        process.stdin.flush()
        unfinished = list(any_site.folder.glob(".claviger-*.part"))
        assert len(unfinished) == (1 if any_site.environment else 0)
        process.send_signal(number)
        assert process.wait(PATIENCE_SECONDS) == -number
    if unfinished and number == signal.SIGKILL:
        unfinished[0].unlink()
    any_site.assert_untouched()


def test_a_failed_write_leaves_no_output(any_site: Site) -> None:
    result = any_site.shell('ulimit -f 300; claviger decrypt --out "$1"', any_site.former, stdin=any_site.stream)
    assert result.code == 1 and "File too large. Nothing was written" in result.stderr
    any_site.assert_untouched()


def test_a_full_device_and_a_closed_pipe_are_failures(site: Site) -> None:
    message = site.refusal("decrypt", "--out", "/dev/full", stdin=site.stream)
    assert "No space left on device. The output is incomplete" in message
    result = site.shell('claviger encrypt "$1" --stream < /dev/zero | head -c 4', KEY)
    assert result == Result(code=128 + signal.SIGPIPE, stdout=b"CLVF", stderr="")


@pytest.mark.parametrize(
    ("redirection", "words"),
    [
        ('--out "$2" < "$2"', "is also the input"),
        ('>> "$2" < "$2"', "is also the input"),
        ('--out "$3"', "is a directory"),
        ('--out "$3/missing/new"', "No such file or directory"),
        ('--out "$2" < "$3"', "standard input cannot be read: Is a directory"),
    ],
)
def test_unfit_files_are_refused(site: Site, redirection: str, words: str) -> None:
    result = site.shell(f'claviger encrypt "$1" --stream {redirection}', KEY, site.former, site.folder)
    assert result.code == 1 and words in result.stderr
    site.assert_untouched()


def test_descriptors_and_fifos_are_written_to_and_not_replaced(site: Site) -> None:
    site.shell('claviger decrypt --out /dev/stdout >> "$1"', site.former, stdin=site.stream, check=True)
    assert site.former.read_bytes() == b"former" + PLAINTEXT
    fifo = site.folder / "fifo"
    os.mkfifo(fifo)
    result = site.shell('cat "$1" & claviger decrypt --out "$1" && wait', fifo, stdin=site.stream, check=True)
    assert result.stdout == PLAINTEXT and fifo.is_fifo()


def at_terminal(site: Site, *arguments: str | Path) -> tuple[int, str]:
    """Decrypts the site's stream from a file, with a terminal as standard output and standard error."""
    source = site.folder / "stream"
    source.write_bytes(site.stream)
    ours, theirs = pty.openpty()
    shown = b""
    with source.open("rb") as file, site.started(*arguments, stdin=file, stdout=theirs, stderr=theirs) as process:
        os.close(theirs)
        # Linux reports the end of a terminal as an error.
        with contextlib.suppress(OSError):
            while piece := os.read(ours, 4096):
                shown += piece
        os.close(ours)
        return process.wait(PATIENCE_SECONDS), shown.decode()


def test_a_terminal_gets_progress_and_no_stream(site: Site) -> None:
    code, shown = at_terminal(site, "decrypt", "--out", site.former)
    assert code == 0 and re.match(r"\rdecrypting: 0 MiB of 0 MiB \(33 %\).*\r +\r$", shown)
    for arguments in (["decrypt"], ["encrypt", KEY, "--stream"]):
        code, shown = at_terminal(site, *arguments)
        assert code == 1 and "standard output is a terminal" in shown


def test_small_input_is_encrypted_by_a_node(site: Site) -> None:
    site.run("encrypt", KEY, "--out", site.former, stdin=PLAINTEXT[:65536])
    ciphertext = site.former.read_bytes()
    assert ciphertext.startswith(b"CLVG") and site.run("decrypt", stdin=ciphertext).stdout == PLAINTEXT[:65536]
    assert "does not begin like an encrypted stream" in site.refusal("decrypt", "--stream", stdin=ciphertext)


@pytest.mark.parametrize(
    ("command", "size", "words"),
    [
        (["encrypt", KEY], 65537, "more than 65536 bytes.*--stream"),
        (["encrypt", KEY], 2 << 20, "more than 65536 bytes.*--stream"),
        (["encrypt", KEY, "--oaep"], 2 << 20, "more than 446 bytes.*--stream"),
        (["decrypt", KEY, "--oaep"], 2 << 20, "more than 512 bytes.*--stream"),
        (["decrypt"], 2 << 20, "more than 65707 bytes.*--stream"),
        (["reencrypt", KEY], 2 << 20, "more than 65707 bytes"),
        (["mac", KEY], 2 << 20, "more than 1000000 bytes(?!.*--digest)"),
        (["decapsulate", KEY], 2 << 20, "has 1568"),
    ],
)
def test_too_large_an_input_names_the_limit(site: Site, command: list[str], size: int, words: str) -> None:
    assert re.search(words, site.refusal(*command, stdin=bytes(size)))


def test_reencrypt_says_how_to_move_a_stream(site: Site) -> None:
    advice = site.refusal("reencrypt", KEY, stdin=site.stream)
    assert "claviger decrypt < OLD | claviger encrypt" in advice and "--associated-data to both" in advice


def test_associated_data_keeps_its_exact_bytes(site: Site) -> None:
    stream = site.run("encrypt", KEY, "--stream", "--associated-data-hex", "ff01", stdin=b"order").stdout
    assert site.run("decrypt", "--associated-data-hex", "FF01", stdin=stream).stdout == b"order"
    assert "ciphertextRejected" in site.refusal("decrypt", "--associated-data-hex", "fe01", stdin=stream)
    text = site.run("encrypt", KEY, "--stream", "--associated-data", "\u00e9", stdin=b"order").stdout
    assert site.run("decrypt", "--associated-data-hex", "c3a9", stdin=text).stdout == b"order"
    wrong = [
        r"--associated-data=$'\xff\x01'",
        "--associated-data-hex f",
        "--associated-data a --associated-data-hex 61",
    ]
    for options in wrong:
        result = site.shell(f"claviger decrypt {options}", stdin=stream)
        assert (result.code, result.stdout) == (2, b""), result.stderr
    assert "omit --associated-data" in site.refusal("decrypt", "--associated-data", "a", stdin=b"CLVG")


@pytest.fixture(scope="module")
def manual_program() -> str:
    pytest.importorskip("tink", reason="SKIPPED: there is no Tink; make deps-interop")
    return snippets("streams-in-other-languages.md", "With Tink")[0]


@pytest.mark.parametrize("size", [0, FIRST, len(PLAINTEXT)])
def test_tink_opens_a_stream_by_the_manual(site: Site, manual_program: str, size: int) -> None:
    stream = site.run("encrypt", KEY, "--stream", stdin=PLAINTEXT[:size]).stdout
    assert site.federation.run(sys.executable, "-c", manual_program, stdin=stream).stdout == PLAINTEXT[:size]


def test_the_manuals_program_refuses_a_truncated_stream(site: Site, manual_program: str) -> None:
    for count in (1, 3):
        cut = b"".join(parts(site.stream)[:count])
        assert site.federation.run(sys.executable, "-c", manual_program, stdin=cut, check=False).code == 1


@pytest.mark.parametrize(("segment", "size"), [(4096, 0), (4096, 2 * 4080 - 40), (4096, 50_000), (4 << 20, 50_000)])
def test_a_stream_of_tink_opens(site: Site, manual_program: str, segment: int, size: int) -> None:
    manual: dict[str, Any] = {"__name__": "manual"}
    exec(manual_program, manual)
    data_key = site.federation.json("data-key", KEY)
    wrapped = base64.b64decode(data_key["ciphertext"])
    envelope = struct.pack(">5sIH", b"CLVF\1", segment, len(wrapped)) + wrapped
    cipher = manual["cipher"](base64.b64decode(data_key["plaintext"]), segment)
    with cipher.new_encrypting_stream(site.former.open("wb"), envelope) as writer:
        writer.write(PLAINTEXT[:size])
    assert site.run("decrypt", stdin=envelope + site.former.read_bytes()).stdout == PLAINTEXT[:size]
