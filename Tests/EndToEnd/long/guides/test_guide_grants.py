"""Plays docs/guides/grants.md."""


def test_a_grant_allows_a_call_until_it_is_revoked(reader):
    reader.play("guides/grants.md", repeating=["claviger decrypt"])
