"""Plays docs/guides/audit-verification.md."""


def test_a_log_verifies_until_a_record_is_removed(reader):
    reader.varying.append(r"(?<= )\d+(?=:? )")

    reader.play("guides/audit-verification.md")
