"""Backups and their custodians, a restore after the loss of all disks, and a recovery after the loss of two."""

from promises.script.scenery import DOMAIN, THREE_REGIONS, allow, approve, federation, healthy, lose_disks
from promises.steps import Story, as_data, as_json, as_text, both, fails, misused, prepare, refused, write

CREATE = "backup create eu --to vault/backups --shares vault/shares"
FROM = "eu --from vault/backups"
CUSTODIANS = "--custodian {domain}/operator/admin=admin.key.pub --custodian {domain}/operator/bob=bob.key.pub"
RELEASE = "custodian release eu --shares vault/shares --node west"
SHARES = "--node west --share admin.share --share bob.share"

SETTINGS = f"""\
custodians:
  - {{principal: {DOMAIN}/operator/admin, publicKey: admin.key.pub}}
  - {{principal: {DOMAIN}/operator/bob, publicKey: bob.key.pub}}
required: 2
backups: {{location: second/backups, jurisdictions: [EU]}}
shares: {{location: second/shares, jurisdictions: [EU]}}
retention: 30d
"""

SECOND = [
    *federation(THREE_REGIONS),
    *allow("all", "use", "manage", "read"),
    prepare("key create eu/acme/orders"),
    write("message", "a message\n"),
    prepare("encrypt eu/acme/orders < message > sealed"),
    prepare("custodian keygen admin.key"),
    prepare("custodian keygen bob.key"),
    refused(CREATE, "invalidKeyState"),
    both(f"backup custodians eu --required 2 {CUSTODIANS}"),
    refused(f"backup custodians eu --required 3 {CUSTODIANS}", "invalidRequest"),
    both("backup destination eu vault --jurisdiction EU"),
    as_json("backup destination eu elsewhere --jurisdiction EU"),
    as_json("backup destination eu elsewhere --remove"),
    prepare("placement turnover eu --wait"),
    both(f"backup list {FROM}"),
    fails(f"backup verify {FROM}"),
    both(CREATE),
    both("backup status eu"),
    both(f"backup list {FROM}"),
    both(f"backup verify {FROM}"),
    fails(f"backup verify {FROM} --backup 20200101T000000000Z"),
    both(f"drill restore {FROM}"),
    as_text(f"{RELEASE} --key admin.key --out admin.share"),
    as_json(f"{RELEASE} --key bob.key --out bob.share"),
    fails(f"{RELEASE} --key message --out nobody.share"),
    both(f"drill restore {FROM} {SHARES}"),
    both("custodian wipe eu --shares vault/shares --key admin.key"),
    both("custodian attest-wipe eu {domain}/operator/bob"),
    # A colleague, who may have a later release, makes a backup in another folder.
    prepare("backup create eu --to vault/colleague --shares vault/colleague-shares"),
    as_json("backup list eu --from vault/colleague"),
    as_text("backup verify eu --from vault/colleague"),
    refused(f"restore {FROM} {SHARES} --yes", "invalidKeyState"),
    *lose_disks("west", "central", "north"),
    prepare("local up"),
    healthy(),
    lambda stage: [(stage.folder / f"{name}.share").unlink() for name in ("admin", "bob")],
    prepare(f"{RELEASE} --key admin.key --out admin.share"),
    prepare(f"{RELEASE} --key bob.key --out bob.share"),
    refused(f"restore {FROM} --node west --share admin.share --yes", "invalidRequest"),
    both(f"restore {FROM} {SHARES} --dry-run"),
    as_json(f"restore {FROM} {SHARES} --yes"),
    as_data("decrypt < sealed", patient=True),
    prepare("approval keygen ann.approver"),
    prepare("approval configure eu --required 1 --approver {domain}/operator/ann=ann.approver.pub"),
    refused("placement recover eu --yes", "invalidKeyState"),
    misused("placement recover"),
    healthy(),
    *lose_disks("central", "north"),
    as_text("placement recover --directory --yes", patient=True),
    both("placement recover eu --dry-run --request request", patient=True),
    fails("placement recover eu --yes"),
    both("approval sign request --key ann.approver --out {form}.approval --yes"),
    fails("approval sign message --key ann.approver --out none.approval --yes"),
    as_json("placement recover eu --approval json.approval --yes"),
    as_data("decrypt < sealed", patient=True),
]

THIRD = [
    prepare("local up"),
    healthy(),
    refused("approval configure eu --off", "approvalRequired"),
    *approve(),
    prepare("approval configure eu --off"),
    write("backups.yaml", SETTINGS),
    both("backup init eu --file backups.yaml"),
    fails("backup init eu --file message"),
    as_json("backup create eu --to second/backups --shares second/shares --every 1d"),
    both("backup unschedule eu"),
    both("backup prune eu --from second/backups --shares second/shares"),
    both("custodian prove eu --shares second/shares --key admin.key"),
    both("placement open eu"),
    misused("placement open eu --redo"),
]

STORY = Story("backups", {"0.2": SECOND, "0.3": THIRD}, has_older_callers=True)
