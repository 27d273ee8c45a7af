"""Plays the guides to partners and to publications with two federations."""

from page_reader import Reader

from local_federation import ROOT
from local_federation.topology import on_free_ports

PARTNERS = "guides/partners.md"
BEFORE_THE_REMOVAL = (
    *("Start two federations", "Add each other", "Let the partner use a key", "If the partner is denied"),
    "A partner that only has callers",
)


def test_a_partner_uses_a_key_gets_a_copy_and_is_removed(new_federation):
    shop, bank = new_federation(), new_federation()
    (shop.folder / "topology").mkdir()
    for name in ("shop", "bank"):
        moved = on_free_ports(ROOT / f"topology/{name}.yaml", shop.ports)
        (shop.folder / f"topology/{name}.yaml").write_text(moved, encoding="utf-8")

    with Reader(shop) as reader:
        # The fixtures end the nodes of these folders.
        reader.replacements = {"--dir shop": f"--dir {shop.directory}", "--dir bank": f"--dir {bank.directory}"}
        reader.replacements["bank/ca"] = bank.directory / "ca"
        reader.play(PARTNERS, *BEFORE_THE_REMOVAL)
        reader.play("guides/publishing-keys.md", repeating=["publication list"])
        reader.play(PARTNERS, "Remove a partner", repeating=["decrypt"])

    assert [partner["name"] for partner in shop.json("partner", "list", "eu")] == ["supplier"]
