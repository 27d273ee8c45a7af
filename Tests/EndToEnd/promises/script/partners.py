"""Two federations: the shop publishes keys, and the bank subscribes to them."""

from promises.script.scenery import ONE_REGION, allow, approve, federation, policy, topology
from promises.steps import Story, as_data, as_json, as_text, both, fails, prepare, refused, wait, write

BANK = "--dir bank"
PUBLISH = "--partner bank --action decrypt --lease 30d"


def found_bank(stage):
    stage.write_topology("bank.yaml", topology(name="bank", domain="bank.example", placement="dr"), directory="bank")


def is_confirmed(publications):
    return all(publication["confirmedVersions"] for publication in publications)


def is_revoked(subscriptions):
    return all(subscription["state"] == "revoked" for subscription in subscriptions)


THIRD = [
    *federation(),
    found_bank,
    prepare(f"local up --topology bank.yaml {BANK}"),
    *allow("all", "use", "manage", "read", "destroy", "publishKey"),
    policy("copies", "spiffe://bank.example/operator/admin", ["use", "read", "destroy", "subscribeKey"]),
    prepare(f"policy put dr copies copies.yaml {BANK}"),
    as_text("partner describe eu > shop.partner"),
    as_json("partner describe eu"),
    prepare(f"partner describe dr {BANK} > bank.partner"),
    as_json("partner add eu bank bank.partner --operated-under EU"),
    as_text(f"partner add dr shop shop.partner --operated-under EU {BANK}"),
    fails("partner add eu other all.yaml"),
    both("partner list eu"),
    prepare("key create eu/acme/text --exportable"),
    prepare("key create eu/acme/json --exportable"),
    write("message", "a message\n"),
    prepare("encrypt eu/acme/json < message > sealed"),
    prepare("approval keygen ann.approver"),
    prepare("approval configure eu --required 1 --approver {domain}/operator/ann=ann.approver.pub"),
    refused(f"publication create eu/acme/text {PUBLISH}", "approvalRequired"),
    *approve(),
    as_text(f"publication create eu/acme/text {PUBLISH}"),
    refused(f"publication create eu/acme/json {PUBLISH}", "approvalRequired"),
    *approve(),
    as_json(f"publication create eu/acme/json {PUBLISH}"),
    both(f"subscription create dr/shop/{{form}} --partner shop --from eu/acme/{{form}} {BANK}"),
    refused(f"subscription create dr/shop/other --partner nobody --from eu/acme/json {BANK}", "invalidRequest"),
    as_data(f"decrypt dr/shop/json {BANK} < sealed", patient=True),
    wait("publication list eu", is_confirmed),
    both("publication list eu"),
    both(f"subscription list dr {BANK}"),
    # A bank that runs would report its wipe at its next pull, and leave nothing to attest.
    prepare(f"local kill {' '.join(ONE_REGION)} {BANK}"),
    both("publication revoke eu/acme/{form} --partner bank"),
    refused("partner attest-wipe eu bank", "approvalRequired"),
    *approve(),
    as_json("partner attest-wipe eu bank"),
    prepare(f"local start {' '.join(ONE_REGION)} {BANK}"),
    wait(f"subscription list dr {BANK}", is_revoked),
    both(f"subscription remove dr/shop/{{form}} --even-if-used {BANK}"),
    as_json("partner remove eu bank"),
    refused("partner remove eu bank", "keyNotFound"),
]

STORY = Story("partners", {"0.3": THIRD})
