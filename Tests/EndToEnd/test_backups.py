"""A backup counts only when it is stored, and the commands that check or prune backups say only what they know."""

import hashlib
import json
import os
import pty
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from backup_site import CUSTODIANS, Bucket, Site, name_custodians, principal, refusal, serving_bucket
from conftest import start

from local_federation import ROOT, Federation, Programs
from local_federation.waiting import PATIENCE_SECONDS


@pytest.fixture(scope="module")
def nodes(programs: Programs, request: pytest.FixtureRequest) -> Federation:
    federation = start(programs, ROOT / "topology/three.yaml", request)
    name_custodians(federation)
    return federation


@pytest.fixture
def site(nodes: Federation) -> Site:
    return Site(nodes)


@pytest.fixture
def bucket() -> Iterator[Bucket]:
    with serving_bucket() as served:
        yield served


def copy_manifest(site: Site, backup: str, *, year: int, **changes: Any) -> str:
    """Stores a changed copy that is dated on the first day of the year. Only a node would see that it is not signed."""
    time = int((year - 1970) * 365 + (year - 1969) // 4) * 86_400_000
    changed = {**site.manifest(backup), "time": time, "clock": "", **changes}
    fields = {name: value for name, value in changed.items() if value != ""}
    signed = json.dumps(fields, sort_keys=True, separators=(",", ":")).encode() + b"\n00\n"
    name = f"{year}0101T000000000Z"
    (site.files / "manifests" / name).write_bytes(signed + hashlib.sha256(signed).hexdigest().encode() + b"\n")
    return name


def test_the_newest_backup_is_the_furthest_in_history_whatever_its_date(site: Site) -> None:
    real = site.back_up()
    future = copy_manifest(site, real, year=2090, index=1)
    assert [row["backup"] for row in site.json("backup list")] == [future, real]
    assert site.json("backup verify")["backup"] == real
    assert site.json("drill restore", "--at", "2091-01-01")["backup"] == real

    (site.files / "manifests" / real).write_bytes(b"")
    assert "It may be the newest" in site.read("backup verify", check=False).stderr


def test_old_backups_whose_dates_contradict_their_history_need_a_choice(site: Site) -> None:
    real = site.back_up()
    epochs = [{"number": 9, "checkValue": "ab" * 16}]
    old = {"format": 1, "generation": "", "sharesLocation": "", "federationChunks": "", "founding": "", "marks": ""}
    copy_manifest(site, real, year=2020, term=99, epochs=epochs, **old)
    refused = site.read("backup verify", check=False)
    assert refused.code == 1 and "--backup" in refused.stderr
    site.read("backup verify", "--backup", real)
    # The nodes know which history is theirs.
    site.read("backup prune")
    assert site.json("backup verify")["backup"] == real


def test_backups_of_another_federation_are_not_chosen_pruned_or_joined(site: Site) -> None:
    own = site.back_up()
    foreign = copy_manifest(site, own, year=2020, cluster="cd" * 16, term=99)
    assert "2 federations" in site.read("backup verify", check=False).stderr
    assert site.json("drill restore")["backup"] == own
    assert "another federation" in site.read("backup prune").stderr
    assert site.names("manifests") == {own, foreign}

    (site.files / "manifests" / own).unlink()
    refused = site.create(check=False)
    assert refused.code == 1 and "another federation" in refused.stderr


def test_a_location_that_is_ahead_of_the_placement_takes_no_backup(site: Site) -> None:
    ahead = copy_manifest(site, site.back_up(), year=2020, generation=3)
    refused = site.create(check=False)
    assert refused.code == 1 and ahead in refused.stderr


@pytest.mark.parametrize("lost", ["chunks/", "manifests/", "listing"])
def test_a_backup_that_the_server_does_not_keep_does_not_count(nodes: Federation, bucket: Bucket, lost: str) -> None:
    site = Site(nodes, to=bucket.location)

    def intercept(method: str, name: str) -> tuple[int, bytes] | None:
        if lost == "listing" and not name:
            return 200, b"<ListBucketResult></ListBucketResult>"
        return (200, b"") if method == "PUT" and lost in name else None

    bucket.intercept = intercept
    before = nodes.json("backup", "status", "eu")["lastBackup"]
    refused = site.create("--metrics", "job.prom", check=False)
    assert refused.code == 1 and "does not count" in refused.stderr
    assert nodes.json("backup", "status", "eu")["lastBackup"] == before
    assert 'claviger_job_success{task="backup",placement="eu"} 0' in (nodes.folder / "job.prom").read_text()


def test_an_old_manifest_that_cannot_be_read_stops_only_the_prune(nodes: Federation, bucket: Bucket) -> None:
    site = Site(nodes, to=bucket.location)
    archived, newest = (site.back_up() for _ in range(2))
    bucket.intercept = lambda _, name: refusal(403, "InvalidObjectState") if name.endswith(archived) else None
    verified = site.read("backup verify")
    assert newest in verified.text and archived in verified.stderr
    assert "Nothing was pruned" in site.read("backup prune", check=False).stderr


def test_shares_may_be_write_only_but_not_lost(nodes: Federation, bucket: Bucket) -> None:
    site = Site(nodes, shares=bucket.location)
    bucket.intercept = lambda method, _: refusal(403, "AccessDenied") if method == "GET" else None
    assert "not read back" in site.create().text
    assert "NOT checked" in site.read("backup verify").text
    assert site.read("backup verify", "--shares", site.shares, check=False).code == 1

    bucket.intercept = lambda *_: (200, b"<html>Please sign in</html>")
    assert "not like an S3 service" in site.create(check=False).stderr

    bucket.objects.clear()
    bucket.intercept = lambda method, _: (200, b"") if method == "PUT" else None
    assert "does not count" in site.create(check=False).stderr


def test_a_schedule_that_cannot_succeed_ends_and_the_nodes_know_its_interval(nodes: Federation) -> None:
    locations = ["--to", "typo/backups", "--shares", "typo/shares"]
    ended = nodes.claviger("backup", "schedule", "eu", *locations, "--every", "7h", check=False)
    assert ended.code == 1 and "an operator must declare it" in ended.stderr
    assert nodes.json("backup", "status", "eu")["interval"] == "7h"


def test_verify_and_the_drill_fail_without_enough_shares(site: Site) -> None:
    site.back_up()
    folders = sorted((site.folder / "shares/eu").iterdir())
    shutil.rmtree(folders[0])
    assert "lacks shares" in site.read("backup verify").stderr
    assert site.json("drill restore")["sharesChecked"]

    # A copy of another custodian's file is no further share.
    shutil.rmtree(folders[1])
    shutil.copytree(folders[2], folders[1])
    for command in ("backup verify", "drill restore"):
        failed = site.read(command, check=False)
        assert failed.code == 1 and "cannot be opened" in failed.stderr
        assert "NOT checked" in site.read(command, "--skip-shares").text


def test_prune_keeps_the_retention_and_exactly_the_chunks_that_are_named(site: Site) -> None:
    backups = [site.back_up() for _ in range(3)]
    site.run("placement", "configure", "eu", "--backup-retention", "1d")
    assert site.json("backup prune")["removed"] == []
    site.run("placement", "configure", "eu", "--backup-retention", "0d")

    chunks = site.names("chunks")
    planned = site.json("backup prune", "--dry-run")
    assert planned["removed"] == backups[:2] and site.names("chunks") == chunks
    assert site.json("backup prune", "--metrics", "prune.prom") == {**planned, "dryRun": False}
    assert site.names("chunks") == set(site.manifest(backups[2])["chunks"])
    assert site.names("pruning") == set()
    site.read("drill restore")


def test_prune_keeps_the_newest_whole_backup_and_stops_at_an_unreadable_manifest(site: Site) -> None:
    first, whole, broken = (site.back_up() for _ in range(3))
    own = set(site.manifest(broken)["chunks"]) - set(site.manifest(whole)["chunks"])
    (site.files / "chunks" / min(own)).write_bytes(b"damaged")
    file = site.files / "manifests" / first
    file.write_bytes(bytes(file.stat().st_size))
    chunks = site.names("chunks")
    assert "Nothing was pruned" in site.read("backup prune", check=False).stderr
    assert site.names("chunks") == chunks

    # This is what a prune leaves that is killed while it overwrites the manifest.
    (site.files / "pruning").mkdir()
    (site.files / "pruning/1-1").write_text(f"{first}\n")
    assert site.json("backup prune")["newest"] == whole
    assert site.names("manifests") == {whole, broken} and site.names("pruning") == set()


def test_prune_removes_nothing_while_the_newest_backup_lacks_its_shares(site: Site) -> None:
    backups = {site.back_up(), site.back_up()}
    shutil.rmtree(Path(site.shares) / "eu")
    assert "cannot be opened" in site.read("backup prune", check=False).stderr
    assert site.names("manifests") == backups


def test_prune_leaves_what_is_locked_whole_and_fails_without_the_right(nodes: Federation, bucket: Bucket) -> None:
    site = Site(nodes, to=bucket.location)
    locked, free, _ = (site.back_up() for _ in range(3))
    bucket.intercept = lambda method, _: refusal(403, "AccessDenied", "Access Denied") if method == "DELETE" else None
    assert site.read("backup prune", check=False).code == 1

    lock = refusal(403, "AccessDenied", "Access Denied because object protected by object lock.")
    bucket.intercept = lambda method, name: lock if method == "DELETE" and name.endswith(locked) else None
    outcome = site.json("backup prune")
    assert (outcome["removed"], outcome["locked"]) == ([free], 1)
    site.read("backup verify", "--backup", locked)


def test_prune_spares_the_chunks_of_a_running_backup(nodes: Federation, bucket: Bucket) -> None:
    site = Site(nodes, to=bucket.location)
    site.back_up()
    outcomes = []

    def prune_before_the_manifest(method: str, name: str) -> None:
        if method == "PUT" and "/manifests/" in name:
            outcomes.append(site.json("backup prune"))

    bucket.intercept = prune_before_the_manifest
    site.back_up()
    assert outcomes[0]["chunksRemoved"] == 0 and outcomes[0]["chunksDeferred"] > 0
    site.read("backup verify")


def test_a_backup_writes_again_what_a_prune_has_taken_meanwhile(nodes: Federation, bucket: Bucket) -> None:
    site = Site(nodes, to=bucket.location)
    notice = "vault/eu/pruning/9999999999999-1"

    def prune_slowly(method: str, name: str) -> tuple[int, bytes] | None:
        chunks = [key for key in bucket.objects if "/chunks/" in key]
        if method == "PUT" and "/manifests/" in name:
            bucket.objects[notice] = "".join(f"{key.rpartition('/')[2]}\n" for key in chunks).encode()
        elif method == "GET" and name == notice:
            for key in chunks:
                del bucket.objects[key]
            return 200, bucket.objects.pop(notice)
        return None

    bucket.intercept = prune_slowly
    assert "waiting up to two minutes for a prune" in site.create().stderr
    site.read("backup verify")


def settings_file(site: Site, **changes: Any) -> str:
    settings = {
        "custodians": [{"principal": principal(name), "publicKey": f"{name}.key.pub"} for name in CUSTODIANS],
        "required": 2,
        "backups": {"location": f"{site.folder.name}/it's $HOME", "jurisdictions": ["EU"]},
        "shares": {"location": site.shares, "jurisdictions": ["EU"]},
        "every": "2h",
        **changes,
    }
    file = site.federation.folder / "setup.yaml"
    file.write_bytes(b"\xef\xbb\xbf" + json.dumps(settings, indent=1).replace("\n", "\r\n").encode())
    return str(file)


def test_init_from_a_file_is_repeatable_and_keeps_other_settings_of_the_units(site: Site) -> None:
    units = site.federation.folder / "eu.env"
    units.write_text("BACKUP_EVERY=5m\nCLAVIGER_ENDPOINT=eu-1:7201\n")
    command = ("backup", "init", "eu", "--file", settings_file(site), "--env-file", str(units))
    first = site.federation.json(*command)
    assert len(first["changed"]) == 1 and first["sharesChecked"]
    assert site.federation.json(*command)["changed"] == []
    script = '. ./eu.env; claviger backup verify eu --from "$BACKUP_TO"; echo $BACKUP_EVERY $CLAVIGER_ENDPOINT'
    assert site.federation.run("sh", "-ec", script).text.endswith("2h eu-1:7201\n")


@pytest.mark.parametrize(
    ("changes", "said"),
    [({"retension": "1d"}, "unknown field"), ({"required": 4}, "from 2 to 3"), ({"every": "1s"}, "from 1m to 366d")],
)
def test_init_refuses_a_wrong_file_with_its_line(site: Site, changes: dict[str, Any], said: str) -> None:
    refused = site.run("backup", "init", "eu", "--file", settings_file(site, **changes), check=False)
    assert refused.code == 1 and said in refused.stderr and "setup.yaml: line" in refused.stderr


def test_the_dialogue_of_init_asks_again_and_saves_a_file_that_says_the_same(site: Site) -> None:
    custodians = [answer for name in CUSTODIANS for answer in (principal(name), f"{name}.key.pub")]
    places = [site.to, "EU", f"{site.to}/inside", site.shares, "EU"]
    answers = ["no", *custodians, "", "7", "", *places, "", "soon", "3h", "saved.yaml", "yes"]
    terminal, stdin = pty.openpty()
    with open(terminal, "wb", buffering=0) as keyboard, open(stdin, "rb") as device:
        os.write(keyboard.fileno(), "".join(f"{answer}\n" for answer in answers).encode())
        ended = subprocess.run(
            ["claviger", "backup", "init", "eu"],
            stdin=device,
            capture_output=True,
            cwd=site.federation.folder,
            env=site.federation.programs.environment(),
            timeout=PATIENCE_SECONDS,
        )
    assert ended.returncode == 0 and b"Remaining steps" in ended.stdout, ended.stderr
    assert site.federation.json("backup", "status", "eu")["interval"] == "3h"
    assert site.federation.json("backup", "init", "eu", "--file", "saved.yaml")["changed"] == []
