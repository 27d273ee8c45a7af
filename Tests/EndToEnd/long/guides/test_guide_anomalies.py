"""Plays docs/guides/anomalies.md."""


def test_a_flood_is_flagged_and_limited(reader):
    reader.play("guides/anomalies.md", repeating=["batch 1", "batch 200", "audit search"])
