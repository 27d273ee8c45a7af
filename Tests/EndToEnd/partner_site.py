"""Two federations with their own trust domains: the shop, which owns keys, and its partner, the bank."""

import re
import secrets
from pathlib import Path

from local_federation import ROOT, Federation

SHOP_NODES = ["eu-west", "eu-central", "eu-north"]
BANK_NODES = ["paris", "milan", "vienna"]
KEY_RIGHTS = ["use", "manage", "destroy", "read"]


def topologies(folder: Path) -> list[Path]:
    """Returns the topologies of the guide with HTTP ports, and each with a placement that knows no partner.

    The shop has `eu` and `internal`. The bank has `dr`, and `world`, which also allows the jurisdiction US.
    """
    further = {
        "shop": "  internal: {jurisdictions: [EU], replicas: 3}\n",
        "bank": "  world: {jurisdictions: [EU, US], replicas: 3}\n",
    }
    for name, placement in further.items():
        text = (ROOT / f"topology/{name}.yaml").read_text(encoding="utf-8")
        text = re.sub(r"metricsPort: 76(\d\d)", r"\g<0>, httpPort: 77\1", text)
        if name == "bank":
            text = text.replace("regions:\n", "regions:\n  ohio: {cloud: aws, jurisdictions: [US]}\n")
        (folder / f"{name}.yaml").write_text(text + placement, encoding="utf-8")
    return [folder / f"{name}.yaml" for name in further]


def describe(federation: Federation, placement: str) -> Path:
    """Returns the file with which another federation adds the placement as a partner."""
    file = federation.folder / f"{placement}.partner"
    file.write_bytes(federation.claviger("partner", "describe", placement).stdout)
    return file


class PartnerSite:
    """After `introduce`, the shop's `eu` knows the bank's `dr` as `bank`, and `dr` knows `eu` as `shop`."""

    def __init__(self, shop: Federation, bank: Federation) -> None:
        self.shop = shop
        self.bank = bank
        self.shop_file = describe(shop, "eu")
        self.bank_file = describe(bank, "dr")

    def introduce(self) -> None:
        self.shop.claviger("partner", "add", "eu", "bank", str(self.bank_file), "--operated-under", "EU")
        self.bank.claviger("partner", "add", "dr", "shop", str(self.shop_file), "--operated-under", "EU")

    def new_tenant(self, *further_rights: str) -> str:
        """Returns a new tenant's name. In `eu` and in `dr`, the operator may do everything with its keys."""
        name = f"tenant-{secrets.token_hex(4)}"
        self.shop.allow(placement="eu", tenant=name, actions=[*KEY_RIGHTS, *further_rights])
        self.bank.allow(placement="dr", tenant=name, actions=[*KEY_RIGHTS, *further_rights])
        return name
