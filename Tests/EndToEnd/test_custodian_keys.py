"""A custodian's key can have a passphrase. No node is needed."""

import base64
import hashlib
import os
import pty
import re
import subprocess
from pathlib import Path

import pytest

from local_federation import Programs


def custodian(programs: Programs, folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Runs the command without a terminal."""
    command = [str(programs.folder / "claviger"), "custodian", *arguments]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=120, start_new_session=True)


def at_terminal(programs: Programs, folder: Path, arguments: list[str], answers: list[str]) -> tuple[int, str]:
    """Types each answer after a prompt. Returns the exit code and what the terminal has shown."""
    outer, inner = pty.openpty()
    command = ["setsid", "--ctty", "--wait", str(programs.folder / "claviger"), "custodian", *arguments]
    with subprocess.Popen(command, cwd=folder, stdin=inner, stdout=inner, stderr=inner) as process:
        os.close(inner)
        shown = b""
        waiting = list(answers)
        try:
            while part := os.read(outer, 4096):
                shown += part
                if shown.endswith(b": ") and waiting:
                    os.write(outer, waiting.pop(0).encode() + b"\n")
        except OSError:
            pass  # Linux reports the end of the terminal's last user as an error.
        finally:
            os.close(outer)
        return process.wait(timeout=120), shown.decode()


def der(file: Path) -> bytes:
    return base64.b64decode("".join(file.read_text().splitlines()[1:-1]))


def test_a_passphrase_is_added_changed_and_removed_and_the_key_stays(programs: Programs, tmp_path: Path) -> None:
    key = tmp_path / "ann.key"
    custodian(programs, tmp_path, "keygen", "ann.key")
    plain = key.read_text()
    (tmp_path / "one").write_bytes("\ufeffcorrect hörse \r\n".encode())
    (tmp_path / "two").write_text("battery staple")
    (tmp_path / "link").symlink_to(key)
    assert custodian(programs, tmp_path, "passphrase", "link", "--new-passphrase-file", "one").returncode == 0
    assert key.read_text().startswith("-----BEGIN ENCRYPTED PRIVATE KEY-----") and key.stat().st_mode & 0o777 == 0o600

    remove = ["passphrase", "ann.key", "--remove"]
    assert "--passphrase-file" in custodian(programs, tmp_path, *remove).stderr
    assert "passphrase is wrong" in custodian(programs, tmp_path, *remove, "--passphrase-file", "two").stderr
    code, shown = at_terminal(
        programs, tmp_path, ["passphrase", "ann.key", "--new-passphrase-file", "two"], ["correct hörse"]
    )
    assert code == 0 and "hörse" not in shown
    assert custodian(programs, tmp_path, *remove, "--passphrase-file", "two").returncode == 0
    assert key.read_text() == plain


def test_the_encrypted_file_is_pbes2_with_scrypt(programs: Programs, tmp_path: Path) -> None:
    (tmp_path / "words").write_text("battery staple\n")
    custodian(programs, tmp_path, "keygen", "ann.key", "--passphrase-file", "words")
    parsed = subprocess.run(
        ["openssl", "asn1parse", "-in", tmp_path / "ann.key"], capture_output=True, text=True
    ).stdout
    assert re.findall(r"OBJECT +:(\S+)", parsed) == ["PBES2", "scrypt", "aes-256-cbc"]
    salt, iv, ciphertext = re.findall(r"\[HEX DUMP\]:(\w+)", parsed)
    n, r, p = (int(number, 16) for number in re.findall(r"INTEGER +:(\w+)", parsed))
    derived = hashlib.scrypt(b"battery staple", salt=bytes.fromhex(salt), n=n, r=r, p=p, dklen=32)
    decrypt = ["openssl", "enc", "-d", "-aes-256-cbc", "-K", derived.hex(), "-iv", iv]
    opened = subprocess.run(decrypt, input=bytes.fromhex(ciphertext), capture_output=True).stdout
    custodian(programs, tmp_path, "passphrase", "ann.key", "--remove", "--passphrase-file", "words")
    assert opened == der(tmp_path / "ann.key")


def test_two_different_answers_make_no_key(programs: Programs, tmp_path: Path) -> None:
    code, shown = at_terminal(programs, tmp_path, ["keygen", "ann.key", "--ask-passphrase"], ["one", "two"])
    assert code == 1 and "differ" in shown and not list(tmp_path.iterdir())


def test_a_passphrase_in_place_of_its_file_is_not_repeated(programs: Programs, tmp_path: Path) -> None:
    result = custodian(programs, tmp_path, "keygen", "ann.key", "--passphrase-file", "canary")
    assert "--passphrase-file: its file cannot be opened" in result.stderr and "canary" not in result.stderr


@pytest.mark.parametrize(("text", "cause"), [(" \n", "empty"), ("a\nb\n", "one line"), ("a" * 1025, "1024")])
def test_a_bad_passphrase_file_makes_no_key(programs: Programs, tmp_path: Path, text: str, cause: str) -> None:
    (tmp_path / "words").write_text(text)
    result = custodian(programs, tmp_path, "keygen", "ann.key", "--passphrase-file", "words")
    assert result.returncode == 1 and cause in result.stderr and not (tmp_path / "ann.key").exists()
