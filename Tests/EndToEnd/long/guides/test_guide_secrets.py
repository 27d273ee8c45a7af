"""Plays the guides to secrets. They use different paths, so one federation serves them all."""


def test_a_reader_stores_destroys_and_generates_secrets(reader):
    reader.play("guides/secrets.md")
    reader.play("guides/destroying-secrets.md", repeating=["secret receipt"])
    assert "eu/acme/secret/shop/payments" in (reader.federation.folder / "receipt.html").read_text()
    reader.play("guides/generated-secrets.md")
    pin = reader.run("claviger secret get eu/acme/secret/shop/door --field pin")
    assert len(pin) == 8 and pin.isdigit()
