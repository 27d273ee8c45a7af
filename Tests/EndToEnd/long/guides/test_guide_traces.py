"""Plays the guide about traces."""


def test_the_guide_prints_what_it_shows(reader):
    # The node and the number of an audit record.
    reader.varying.append(r"\beu-\w+:\d+\b")

    reader.play("guides/traces.md", repeating=["audit search"])
