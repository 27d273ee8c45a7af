"""Plays the guides about importing and exporting a key."""


def test_the_guides_print_what_they_show(reader):
    reader.play("guides/import-export.md")
    reader.play("guides/exporting-keys.md")
