"""Errors of the command line name their cause and the next step."""

import shutil
from collections.abc import Iterator

import pytest
from restore_site import NODES, RestoreSite

from local_federation import Federation, Programs
from local_federation.federation import OPERATOR
from local_federation.waiting import PATIENCE_SECONDS

SETUP = """\
custodians:
  - {{principal: spiffe://claviger.local/operator/ann, publicKey: {key}}}
  - {{principal: spiffe://claviger.local/operator/bob, publicKey: bob.key.pub}}
required: 2
backups: {{location: vault/backups, jurisdictions: [{jurisdiction}]}}
shares: {{location: vault/shares, jurisdictions: [EU]}}
"""


@pytest.fixture
def nowhere(programs: Programs) -> Iterator[Federation]:
    """An empty folder, in which no node runs."""
    with Federation(programs) as federation:
        yield federation


def refusal(federation: Federation, line: str, *, code: int = 1) -> str:
    result = federation.claviger(*line.split(), check=False)
    assert result.code == code, result.stderr
    return result.stderr


def init_refusal(federation: Federation, *, key: str = "ann.key.pub", jurisdiction: str = "EU") -> str:
    (federation.folder / "backup.yaml").write_text(SETUP.format(key=key, jurisdiction=jurisdiction))
    return refusal(federation, "backup init eu --file backup.yaml")


@pytest.mark.parametrize(
    ("line", "meant"),
    [
        ("status", "'claviger federation status'"),
        ("federaton status", "'claviger federation'?"),
        ("--output json key craete eu/a/b", "'claviger key create'?"),
    ],
)
def test_an_unknown_command_suggests_the_nearest(nowhere: Federation, line: str, meant: str) -> None:
    assert meant in refusal(nowhere, line, code=2)


def test_a_word_that_resembles_no_command_suggests_nothing(nowhere: Federation) -> None:
    assert "Did you mean" not in refusal(nowhere, "xylophone", code=2)


def test_wrong_usage_that_shows_at_run_time_prints_the_usage_of_its_command(nowhere: Federation) -> None:
    text = refusal(nowhere, "backup init eu", code=2)
    assert "Usage: claviger backup init" in text
    assert "See 'claviger backup init --help'" in text


def test_a_missing_topology_names_the_option_or_the_file(nowhere: Federation) -> None:
    assert "--topology" in refusal(nowhere, "local status")
    assert "missing.yaml" in refusal(nowhere, "local up --topology missing.yaml")


def test_a_directory_without_an_authority_is_told_what_it_must_have(nowhere: Federation) -> None:
    nowhere.claviger("ca", "init", "--dir", "site/ca", "--trust-domain", "claviger.local")
    text = refusal(nowhere, f"ca issue --ca site --uri {OPERATOR} --out admin")
    assert "--ca must name a directory with ca.pem and ca-key.pem, such as site/ca" in text


def test_a_private_key_points_to_the_public_key_beside_it(nowhere: Federation) -> None:
    nowhere.claviger("custodian", "keygen", "ann.key")
    text = init_refusal(nowhere, key="ann.key")
    assert "such as ann.key.pub" in text
    assert "openssl" not in text


def test_a_missing_directory_of_backups_is_named(nowhere: Federation) -> None:
    assert "does not exist" in refusal(nowhere, "backup verify eu --from absent --skip-shares")
    assert "does not exist" in nowhere.claviger("backup", "list", "eu", "--from", "absent").stderr
    assert "does not exist" not in refusal(nowhere, "backup verify eu --from . --skip-shares")


def test_an_unknown_placement_is_named_with_the_known_ones(shared_federation: Federation) -> None:
    text = refusal(shared_federation, "key create europe/acme/x")
    assert "invalidRequest: no such placement 'europe'; the placements are eu" in text


def test_a_node_with_sealed_data_gets_no_new_passphrase(federation: Federation) -> None:
    lacking, other = NODES[:2]
    passphrase = federation.directory / "nodes" / lacking / "seal.passphrase"
    federation.kill(lacking, other)
    aside = passphrase.rename(federation.folder / "aside")

    assert f"{lacking}/seal.passphrase: is missing" in refusal(federation, f"local start {lacking}")
    federation.start(other)
    assert not passphrase.exists()
    aside.rename(passphrase)
    federation.start(lacking)


def test_mistakes_during_a_rebuild_name_the_next_step(federation: Federation) -> None:
    site = RestoreSite(federation)
    site.create("orders")
    site.back_up()
    outside = init_refusal(federation, jurisdiction="US")
    assert "vault/backups is under US, according to the 'backups.jurisdictions' in backup.yaml" in outside
    restore = site.release()
    site.claviger("placement turnover eu --wait")
    site.back_up()
    audit = site.export("createKey")

    federation.kill(*NODES)
    for node in NODES:
        shutil.rmtree(federation.directory / "nodes" / node / "data")
    alone = refusal(federation, f"local start {NODES[0]} --timeout 3")
    assert f"Their /readyz says:\n  {NODES[0]}: " in alone
    assert "'claviger doctor'" in alone
    site.claviger(f"local up --timeout {PATIENCE_SECONDS}")

    assert "`claviger custodian release` again" in site.refusal(f"{restore} --yes")
    plan = site.claviger(f"{site.release()} {audit} --redo --dry-run")
    assert "opens: 1 key of placement eu" in plan.text + plan.stderr
    assert "usable again" not in plan.text + plan.stderr
    assert "use another 'backups.location' in backup.yaml" in init_refusal(federation)

    site.claviger(f"{site.release()} --yes")
    former = site.json("placement epochs eu")["formerHolders"][0]
    wrong = site.refusal(f"placement attest-wipe eu {former['node']} --incarnation 99")
    assert f"specify --incarnation {former['incarnation']}" in wrong


@pytest.mark.parametrize(
    ("uri", "advised"),
    [
        ("spiffe://bank.example", "bank.example"),
        ("SPIFFE://Bank.example/workload/till", "bank.example"),
        ("spiffe://", "supplier.example"),
    ],
)
def test_a_uri_in_place_of_a_partners_trust_domain_is_told_the_right_form(nowhere, uri, advised):
    nowhere.claviger("ca", "init", "--dir", "bank", "--trust-domain", "bank.example")
    said = refusal(nowhere, f"partner add eu bank bank/ca.pem --trust-domain {uri}", code=2)
    assert "--trust-domain is a URI" in said and f"as in --trust-domain {advised}" in said
