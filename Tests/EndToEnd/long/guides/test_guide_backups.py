"""Plays the guides to backups, buckets and custodians, and the parts of the guide to jobs that need no systemd."""

import re
import shlex

from backup_site import serving_bucket
from page_blocks import shown_output

from local_federation import ROOT

JOBS = "guides/jobs.md"
# The figures that depend on the length of the log.
SIZES = r"\bentry \d+|\b\d+ bytes|\b\d+ of \d+ chunks|\ball \d+ chunks"


def test_backups_are_made_and_a_new_custodian_wipes_her_shares(reader):
    reader.varying.append(SIZES)
    reader.play("guides/backups.md")
    # `turnover --wait` begins a further epoch if the turnover for the new custodians has ended already.
    reader.varying.append(r"\bepoch \d+|^\d+(?= +spiffe:)")
    reader.play("guides/custodians.md")


def test_backups_go_to_buckets(reader):
    reader.varying.append(SIZES)
    reader.play("guides/backups.md", "Set up backups")
    with serving_bucket() as bucket:
        reader.run("unset ${!AWS_@}; S3=" + shlex.quote(bucket.location.partition("?")[2]))
        reader.play("guides/buckets.md")


def test_the_backup_job_runs_with_the_settings_of_the_guide(reader):
    """packaging/test-install plays the whole page under systemd, but compares no output."""
    federation = reader.federation
    machine = federation.folder / "admin"
    settings, metrics = machine / "etc/claviger/backup/eu.env", machine / "var/lib/claviger-metrics"
    for folder in (settings.parent, metrics, machine / "var/lib/claviger-backup"):
        folder.mkdir(parents=True)
    reader.replacements |= {folder: f"{machine}{folder}" for folder in ("/etc/", "/srv/", "/var/")}
    reader.replacements |= {
        "$CA": ".local/ca",
        "keys.example": federation.trust_domain,
        "eu-1:7201,eu-2:7201,eu-3:7201": federation.endpoints()["eu-west"],
        "-R claviger-backup:": "-R $(id -u)",
        "-o claviger-backup -g claviger-backup": "",
    }
    reader.run("for name in ann bob; do claviger custodian keygen $name.key; done")
    custodians = [f"--custodian=spiffe://claviger.local/operator/{name}={name}.key.pub" for name in ("ann", "bob")]
    federation.claviger("backup", "custodians", "eu", "--required", "2", *custodians)
    federation.claviger("placement", "turnover", "eu", "--wait")
    federation.claviger("backup", "destination", "eu", f"{machine}/srv/claviger", "--jurisdiction", "EU")

    reader.play(JOBS, "1. Give the jobs an identity", "2. Write the settings")
    variables = [*settings.read_text(encoding="utf-8").splitlines(), f"METRICS_DIRECTORY={metrics}"]
    begin, back_up, end = commands_of_the_backup_unit()
    federation.run("env", *variables, "sh", "-ec", f"{begin}; {back_up}")
    federation.run("env", *variables, "SERVICE_RESULT=success", "EXIT_CODE=exited", "EXIT_STATUS=0", "sh", "-c", end)
    reader.play(JOBS, "4. Check the result, and load the alerts")

    refusal = federation.run("env", *variables, "BACKUP_SHARES=", "sh", "-c", begin, check=False)
    assert refusal.stderr == shown_output("jobs.md", "If a job fails")


def commands_of_the_backup_unit() -> list[str]:
    unit = (ROOT / "packaging/systemd/claviger-backup@.service").read_text(encoding="utf-8")
    for old, new in {"\\\n": "", "%i": "eu", "/usr/bin/": "", "/usr/lib/claviger": f"{ROOT}/packaging/jobs"}.items():
        unit = unit.replace(old, new)
    return re.findall(r"^Exec\w+=(.*)", unit, re.MULTILINE)
