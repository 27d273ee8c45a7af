"""Backups beside a wrong clock, approvers, and prunes that run at the same time."""

import json
import re
from concurrent.futures import ThreadPoolExecutor

from backup_site import CUSTODIANS, Site, name_custodians, principal
from wrong_clocks import start_with_clock_ahead

from local_federation import Federation, wait_for


def test_a_clock_that_was_ahead_leaves_the_real_newest_backup_and_its_shares(federation: Federation) -> None:
    name_custodians(federation)
    site = Site(federation)
    start_with_clock_ahead(federation, "eu-north")
    there = ("--endpoint", federation.endpoints()["eu-north"], "--only")
    wait_for("the node serves a backup", lambda: site.create(*there, check=False).code == 0)
    federation.kill("eu-north")
    federation.start("eu-north")

    federation.claviger("placement", "turnover", "eu", "--wait")
    real = site.back_up()
    assert max(site.names("manifests")) > real
    assert site.json("drill restore")["backup"] == real
    needed = [shares["epoch"] for shares in federation.json("backup", "status", "eu")["shares"] if shares["needed"]]
    assert needed == [epoch["number"] for epoch in site.manifest(real)["epochs"]]
    site.read("backup prune")
    assert site.names("manifests") == {real}


def test_backups_and_prunes_at_once_leave_every_listed_backup_whole(federation: Federation) -> None:
    name_custodians(federation)
    site = Site(federation)
    site.back_up()
    with ThreadPoolExecutor(3) as pool:
        backups = [pool.submit(site.back_up) for _ in range(18)]
        while not all(backup.done() for backup in backups):
            site.read("backup prune")
    assert len({backup.result() for backup in backups}) == len(backups)
    for name in site.names("manifests"):
        site.read("backup verify", "--backup", name)


def test_init_opens_all_requests_at_once_and_goes_on_when_they_are_approved(federation: Federation) -> None:
    for name in CUSTODIANS:
        federation.claviger("custodian", "keygen", f"{name}.key")
    federation.claviger("approval", "keygen", "dora.key")
    federation.claviger("approval", "keygen", "emil.key")
    approvers = [f"--approver={principal(name)}={name}.key.pub" for name in ("dora", "emil")]
    federation.claviger("approval", "configure", "eu", "--required", "1", *approvers)
    settings = {
        "custodians": [{"principal": principal(name), "publicKey": f"{name}.key.pub"} for name in CUSTODIANS],
        "required": 2,
        "backups": {"location": "vault/backups", "jurisdictions": ["EU"]},
        "shares": {"location": "vault/shares", "jurisdictions": ["EU"]},
        "retention": "7d",
    }
    command = ("backup", "init", "eu", "--file", "setup.yaml")

    def approve_and_repeat(requests: int) -> None:
        (federation.folder / "setup.yaml").write_text(json.dumps(settings))
        waiting = federation.claviger(*command, check=False)
        assert waiting.code == 1 and federation.claviger(*command, check=False).stderr == waiting.stderr
        ids = set(re.findall(r"request ([0-9a-f]{8,})", waiting.stderr))
        assert len(ids) == requests, waiting.stderr
        for request in ids:
            federation.claviger("approval", "approve", "eu", request, "--key", "dora.key", "--yes")
        assert len(federation.json(*command)["changed"]) == requests

    approve_and_repeat(4)
    settings["required"] = 3
    approve_and_repeat(1)
