"""Plays docs/guides/taking-access-away.md."""


def test_the_notes_name_what_may_still_serve(reader):
    reader.play("guides/taking-access-away.md", repeating=["key show"])
