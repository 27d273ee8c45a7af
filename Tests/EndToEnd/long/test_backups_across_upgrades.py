"""Backups of a federation of version 0.3, before and after its upgrade to feature level 6."""

import json

from conftest import start
from releases import released
from restore_site import NODES, RestoreSite

from local_federation import ROOT, wait_for

CREATE = "backup create eu --to vault/backups --shares vault/shares --output json"


def install(site, programs, *nodes):
    site.federation.programs = programs
    site.federation.kill(*nodes)
    site.federation.start(*nodes)


def test_each_backup_needs_the_level_at_which_it_was_made(programs, request):
    old = released("0.3")
    site = RestoreSite(start(old, ROOT / "topology/three.yaml", request))

    def run_old(line):
        return site.federation.run(str(old.folder / "claviger"), *line.split())

    site.create("orders")
    by_release = site.back_up()
    install(site, programs, *NODES)
    site.insist("key create eu/acme/between")
    unfinished = site.back_up()
    assert site.manifest(unfinished)["format"] == 2

    site.insist("federation upgrade")
    wait_for("backups are marked", lambda: site.manifest(site.back_up())["format"] == 3)
    marked = site.back_up()
    unmarked = json.loads(run_old(CREATE).stdout)["backup"]

    # Nodes of 0.3 would ignore the option and fence the original, and they can read what was written at level 5.
    site.federation.programs = old
    site.lose_everything()
    restore = site.release()
    site.federation.programs = programs
    assert "cannot restore a copy" in site.refusal(f"{restore} --backup {by_release} --as-copy --yes")
    assert "2 keys" in run_old(f"{restore} --backup {unfinished} --dry-run").stderr

    install(site, programs, *NODES)
    for options in (f"--backup {marked}", f"--backup {unmarked}", f"--backup {by_release} --as-copy"):
        site.told(f"{restore} {options} --dry-run", "claviger federation upgrade")

    site.insist("federation upgrade")
    site.insist(f"{restore} --backup {by_release} --yes")
    site.expect_opens("orders")
