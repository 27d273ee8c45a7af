"""Plays the guide about cached data keys."""

import sys

import pytest
from page_blocks import snippets

from local_federation import ROOT

pytest.importorskip("grpc", reason="SKIPPED: there is no grpcio; make deps-interop")


def test_the_guide_prints_what_it_shows_and_the_messages_share_a_data_key(reader):
    _, program, _ = snippets("caching.md", "Run the sidecar")
    (reader.federation.folder / "seal.py").write_text(program, encoding="utf-8")
    reader.replacements |= {"python3": sys.executable, "Sources/": f"{ROOT}/Sources/"}
    # The node and the number of an audit record.
    reader.varying.append(r"\beu-\w+:\d+\b")

    printed = reader.play("guides/caching.md", repeating=["audit search"])

    assert "cached for 300 s" in printed
    # A slow holder makes the sidecar ask another one too, and each of them writes a record.
    assert printed.count("generateDataKey") < 10
