"""Plays docs/guides/audit-retention.md."""


def test_a_prune_keeps_to_the_minimum_retention(reader):
    # Counts of records vary. Those of files, 0 and 1, do not.
    reader.varying.append(r"(?<= )(?:[2-9]|\d\d+)(?= |$)")

    reader.play("guides/audit-retention.md")
