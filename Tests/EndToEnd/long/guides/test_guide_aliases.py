"""Plays the guide about aliases."""


def test_the_guide_prints_what_it_shows(reader):
    reader.play("guides/aliases.md")
