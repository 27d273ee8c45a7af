"""Plays docs/guides/tenant-auditor.md."""


def test_an_auditor_sees_only_the_tenant(reader):
    reader.varying.append(r"(?:eu-\w+:\d+,?)+")

    printed = reader.play("guides/tenant-auditor.md", repeating=["audit search"])

    assert "putPolicy" not in printed
