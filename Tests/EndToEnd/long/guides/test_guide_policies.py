"""Plays docs/guides/policies.md."""


def test_a_policy_allows_a_call_and_explain_says_why(reader):
    reader.play("guides/policies.md", repeating=["--action encrypt"])
