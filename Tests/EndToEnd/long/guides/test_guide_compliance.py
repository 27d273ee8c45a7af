"""Plays docs/guides/compliance.md."""


def test_reports_have_findings_and_verify(reader):
    reader.play("guides/compliance.md")
