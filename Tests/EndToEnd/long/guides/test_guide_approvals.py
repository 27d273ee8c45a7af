"""Plays docs/guides/approvals.md."""


def test_two_approvers_let_a_change_through(reader):
    reader.play("guides/approvals.md", repeating=["audit search"])
