"""Plays docs/guides/audit.md."""


def test_searches_find_uses_refusals_and_policies(reader):
    reader.varying.append(r"(?:eu-\w+:\d+,?)+")

    reader.play("guides/audit.md")
