"""What custodians do with their shares. The operator is the custodian Ann, and the retention is zero."""

import json
import secrets
import shutil
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from bucket_server import Bucket, running_bucket
from conftest import start

from local_federation import ROOT, Federation, Programs, Result
from local_federation.federation import OPERATOR, TRUST_DOMAIN

BOB = f"spiffe://{TRUST_DOMAIN}/operator/bob"
ANNS_KEY = ["--key", "ann.key", "--passphrase-file", "words"]


@dataclass
class Site:
    """A federation, and a location for shares that is new for each test."""

    federation: Federation
    shares: str

    def claviger(self, *arguments: str, check: bool = True) -> Result:
        credentials = ["AWS_ACCESS_KEY_ID=dummy-user", "AWS_SECRET_ACCESS_KEY=dummy-secret"]
        return self.federation.run("env", *credentials, "claviger", *arguments, check=check)

    def back_up(self, *, check: bool = True) -> Result:
        return self.claviger("backup", "create", "eu", "--to", "vault/backups", "--shares", self.shares, check=check)

    def next_epoch(self) -> int:
        """Turns the epoch over and makes a backup. Returns the number of the epoch."""
        self.claviger("placement", "turnover", "eu", "--wait")
        self.back_up()
        return int(self.federation.json("backup", "status", "eu")["shares"][-1]["epoch"])

    def use(self, bucket: Bucket) -> None:
        self.shares = bucket.location("s")
        self.claviger("backup", "destination", "eu", self.shares, "--jurisdiction", "EU")

    def custodian(self, command: str, *options: str) -> Result:
        return self.claviger("custodian", command, "eu", "--shares", self.shares, *options, check=False)

    def files(self, epoch: int) -> list[Path]:
        """Ann's shares of an epoch."""
        found = (self.federation.folder / self.shares).glob(f"eu/*/{epoch}-*")
        return [file for file in found if OPERATOR.encode() in file.read_bytes()]

    def is_held(self, epoch: int) -> bool:
        shares = self.federation.json("backup", "status", "eu")["shares"]
        return any(row["epoch"] == epoch and OPERATOR in row["heldBy"] for row in shares)


def name_custodians(federation: Federation, anns_key: str) -> None:
    members = ["--custodian", f"{OPERATOR}={anns_key}.pub", "--custodian", f"{BOB}=bob.key.pub"]
    federation.claviger("backup", "custodians", "eu", "--required", "2", *members)


@pytest.fixture(scope="module")
def prepared(programs: Programs, request: pytest.FixtureRequest) -> Federation:
    federation = start(programs, ROOT / "topology/three.yaml", request)
    (federation.folder / "words").write_text("battery staple\n")
    federation.claviger("custodian", "keygen", "ann.key", "--passphrase-file", "words")
    federation.claviger("custodian", "keygen", "bob.key")
    name_custodians(federation, "ann.key")
    federation.claviger("backup", "destination", "eu", "vault", "--jurisdiction", "EU")
    federation.claviger("placement", "configure", "eu", "--backup-retention", "0d")
    return federation


@pytest.fixture
def site(prepared: Federation) -> Site:
    return Site(prepared, f"vault/shares-{secrets.token_hex(4)}")


@pytest.fixture
def bucket(site: Site) -> Iterator[Bucket]:
    with running_bucket() as running:
        site.use(running)
        yield running


def present_epoch(site: Site) -> int:
    site.back_up()
    return int(site.federation.json("backup", "status", "eu")["shares"][-1]["epoch"])


def copy_of(file: Path, *, cluster: str | None = None) -> Path:
    """Puts a share of another epoch key beside the file, as version 0.2 writes it. Its date has long passed."""
    share = json.loads(file.read_text())
    share.pop("checksum", None)
    label = share["label"]
    label.update(cluster=cluster or label["cluster"], wipeAfter=1, epoch={"number": 999, "checkValue": "ab" * 16})
    copy = file.with_name(f"999-{'ab' * 16}-{label['split']}")
    copy.write_text(json.dumps(share))
    return copy


def damage(file: Path) -> None:
    share = json.loads(file.read_text())
    share["sealed"] = ("B" if share["sealed"][0] == "A" else "A") + share["sealed"][1:]
    file.write_text(json.dumps(share))


def test_a_wipe_needs_no_key_and_takes_the_files_of_interrupted_writes_too(site: Site) -> None:
    old = present_epoch(site)
    new = site.next_epoch()
    [file] = site.files(old)
    file.rename(file.with_name(f".tmp-{file.name}~1"))
    result = site.custodian("wipe", "--metrics", "wipe.prom", "--output", "json")
    assert result.code == 0 and json.loads(result.text)["confirmed"] == [old]
    assert list(file.parent.iterdir()) == site.files(new) and not site.is_held(old)
    assert 'claviger_job_success{task="wipe",placement="eu"} 1' in (site.federation.folder / "wipe.prom").read_text()
    assert site.custodian("wipe", "--key", "ann.key.pub").code == 0
    assert f"the key of {BOB}" in site.custodian("wipe", "--key", "bob.key.pub").stderr


def test_nothing_is_wiped_while_the_newest_backup_lacks_its_share(site: Site) -> None:
    old = present_epoch(site)
    new = site.next_epoch()
    [file] = site.files(new)
    for harm in (damage, Path.unlink):
        harm(file)
        result = site.custodian("wipe", "--also-absent", "--metrics", "wipe.prom")
        assert result.code == 1 and f"epoch {new}, which the newest backup may need" in result.stderr
    assert site.custodian("wipe", "--lost", str(new)).code == 1
    assert site.files(old) and site.is_held(old)
    assert 'claviger_job_success{task="wipe",placement="eu"} 0' in (site.federation.folder / "wipe.prom").read_text()


def test_an_earlier_share_that_is_missing_fails_the_wipe_until_it_is_declared_lost(site: Site) -> None:
    site.claviger("placement", "configure", "eu", "--backup-retention", "1d")
    old = present_epoch(site)
    site.claviger("placement", "configure", "eu", "--backup-retention", "0d")
    site.next_epoch()
    site.files(old)[0].unlink()
    result = site.custodian("wipe")
    assert result.code == 1 and f"--lost {old}" in result.stderr
    assert site.custodian("wipe", "--lost", str(old)).code == 0
    assert site.custodian("wipe").code == 0 and not site.is_held(old)


def test_the_shares_of_another_federation_are_neither_wiped_nor_released(site: Site) -> None:
    epoch = present_epoch(site)
    foreign = copy_of(site.files(epoch)[0], cluster="cd" * 16)
    assert site.custodian("wipe", "--also-unlisted").code == 0 and foreign.exists()
    result = site.custodian("release", *ANNS_KEY, "--node", "eu-west", "--out", "ann.shares", "--output", "json")
    assert json.loads(result.text)["epochs"] == [epoch]


def test_a_share_that_the_placement_does_not_list_is_wiped_only_on_request(site: Site) -> None:
    unlisted = copy_of(site.files(present_epoch(site))[0])
    result = site.custodian("wipe")
    assert result.code == 0 and "--also-unlisted" in result.stderr and unlisted.exists()
    assert site.custodian("wipe", "--also-unlisted").code == 0 and not unlisted.exists()


def test_a_custodian_proves_their_key_alone(site: Site) -> None:
    [file] = site.files(present_epoch(site))
    alone = ["--dir", "no-federation"]
    assert site.custodian("prove", *ANNS_KEY, *alone).text.startswith("shares that the key opens: 1; no node")
    assert site.custodian("prove", *ANNS_KEY, "--ask-placement").code == 0
    assert "public key" in site.custodian("prove", "--key", "ann.key.pub").stderr
    assert site.custodian("prove", "--key", "bob.key", "--ask-placement").code == 1
    damage(file)
    result = site.custodian("prove", *ANNS_KEY, *alone)
    assert result.code == 1 and "a share cannot be opened" in result.stderr
    shutil.rmtree(file.parent)
    assert "there is no share" in site.custodian("prove", *ANNS_KEY, *alone).stderr


def test_a_share_behind_a_delete_marker_is_removed_or_not_confirmed(site: Site, bucket: Bucket) -> None:
    site.back_up()
    old = present_epoch(site)
    [key] = [key for key, body in bucket.current().items() if OPERATOR.encode() in body]
    site.next_epoch()
    bucket.add(key, None)
    bucket.ignores_deletions = True
    result = site.custodian("wipe", "--also-absent")
    assert result.code == 1 and f"epoch {old} is not wiped" in result.stderr and site.is_held(old)
    bucket.ignores_deletions = False
    assert site.custodian("wipe").code == 0 and not site.is_held(old)
    assert all(version.key != key for version in bucket.versions)


def test_googles_generations_are_removed_with_a_warning_of_soft_delete(site: Site, bucket: Bucket) -> None:
    bucket.is_google = True
    site.back_up()
    old = present_epoch(site)
    [key] = [key for key, body in bucket.current().items() if OPERATOR.encode() in body]
    site.next_epoch()
    result = site.custodian("wipe")
    assert result.code == 0 and "soft delete" in result.stderr and not site.is_held(old)
    assert all(version.key != key for version in bucket.versions)


@pytest.mark.parametrize(("headers", "page"), [({}, b""), ({"ETag": '"1"'}, b"<html>Please sign in</html>")])
def test_a_web_server_stores_no_share(site: Site, bucket: Bucket, headers: dict[str, str], page: bytes) -> None:
    bucket.fixed_answers["PUT"] = (200, headers, page)
    result = site.back_up(check=False)
    assert result.code == 1 and "not like an S3 service" in result.stderr


def test_a_wipe_finds_the_folder_of_a_former_key(site: Site) -> None:
    old = present_epoch(site)
    site.claviger("custodian", "keygen", "second.key")
    name_custodians(site.federation, "second.key")
    site.next_epoch()
    assert "another key" in site.custodian("prove", *ANNS_KEY, "--ask-placement").stderr
    assert site.custodian("wipe").code == 0 and not site.files(old) and not site.is_held(old)
    name_custodians(site.federation, "ann.key")
    site.claviger("placement", "turnover", "eu", "--wait")
