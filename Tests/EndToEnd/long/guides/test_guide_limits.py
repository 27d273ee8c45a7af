"""Plays docs/guides/limits.md."""


def test_a_limit_refuses_calls_and_the_audit_log_names_it(reader):
    reader.play("guides/limits.md", repeating=["xargs"])
