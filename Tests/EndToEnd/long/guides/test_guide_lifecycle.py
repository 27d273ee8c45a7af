"""Plays the guides about rotating, disabling and destroying a key."""


def test_the_guides_print_what_they_show(reader):
    # A command that gives access back does not wait for the other holders.
    reader.play("guides/lifecycle.md", repeating=["key floor eu/acme/invoices --version 1"])
    reader.play("guides/disabling-keys.md", repeating=["key enable"])
    reader.play("guides/destroying-keys.md", repeating=["key receipt", "placement epochs"])
