"""Plays the guides about large files, and about decrypting them in other languages."""

import sys

import pytest
from page_blocks import snippets

PROGRAMS = {"open_stream.py": "With Tink", "open_message.py": "With HKDF and AES-GCM"}


def test_a_file_is_encrypted_moved_and_refused_when_it_is_cut(reader):
    reader.play("guides/files.md")

    reader.run("cmp dump.sql restored.sql")
    reader.run("test ! -e dump.tar.clv")
    reader.run("claviger decrypt eu/acme/new-archive --context year=2026 < moved.tar.clv | tar -xO | cmp - dump.sql")


def test_the_programs_decrypt_streams(reader):
    pytest.importorskip("tink", reason="SKIPPED: there is no Tink; make deps-interop")
    for name, heading in PROGRAMS.items():
        program = snippets("streams-in-other-languages.md", heading)[0]
        (reader.federation.folder / name).write_text(program, encoding="utf-8")
    reader.replacements["python3"] = sys.executable

    reader.play("guides/streams-in-other-languages.md")
