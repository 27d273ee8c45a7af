"""Plays the guides about signatures and JWTs."""

import sys

from page_blocks import snippets


def test_the_guides_print_what_they_show(reader):
    program = snippets("jwts.md", "Issue and verify a token")[0]
    (reader.federation.folder / "tokens.py").write_text(program, encoding="utf-8")
    reader.replacements["python3"] = sys.executable
    # The thumbprint of a key.
    reader.varying.append(r"(?<![\w-])[\w-]{43}(?![\w-])")

    reader.play("guides/signatures.md")
    reader.play("guides/jwts.md")
