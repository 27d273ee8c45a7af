"""Each refusal of `claviger audit search`, nodes of 0.2, and following events."""

import shlex
import subprocess

import pytest
from audit_searches import assert_accepted, check_repeated_conditions, records, without_federation, written_everywhere

from local_federation import ROOT, Federation, Programs, wait_for


@pytest.mark.parametrize(
    ("conditions", "advice"),
    [
        ("--action Decrypt", "did you mean 'decrypt'?"),
        ("--action encrypt --action decrpyt", "did you mean 'decrypt'?"),
        ("--action put-policy", "did you mean 'putPolicy'?"),
        ("--action rotate", "'rotateKey'"),
        ("--action use", "use encrypt,decrypt,sign,"),
        ("--action readCluster", "not recorded"),
        ("--action 'audit.*'", "is a pattern"),
        ("--action encrypt,", "a condition is empty"),
        ("--action anomaly --tenant acme", "omit --tenant"),
        ("--outcome denied", "did you mean 'permissionDenied'?"),
        ("--outcome PERMISSION_DENIED", "did you mean 'permissionDenied'?"),
        ("--outcome success", "did you mean 'ok'?"),
        ("--outcome NotFound", "did you mean 'keyNotFound'?"),
        ("--outcome failed", "expected one of: ok, invalidRequest"),
        ("--principal admin", "spiffe://DOMAIN/operator/admin"),
        ("--principal operator/admin", "is not an identity"),
        ("--principal spiffe:/claviger.local/operator/admin", "is not an identity"),
        ("--principal 'spiffe://claviger.local/workload/*'", "is a pattern"),
        ("--key eu/acme/orders", "use --tenant acme --key orders"),
        ("--key us/acme/orders", "not in placement eu; use us --tenant acme --key orders"),
        ("--tenant eu/acme", "use --tenant acme"),
        ("--tenant Acme", "did you mean 'acme'?"),
        ("--request-id 'a b'", "is not a valid request ID"),
        ("--since 1h --until 2h", "swap the two values"),
        ("--since 1h --until 60m", "the same time"),
        ("--since 2026-02-28 --until 2026-02-28", "--until 2026-03-01"),
        ("--until 1969-07-20", "no record is older"),
        ("--events --format ocsf", "only text and json"),
    ],
)
def test_conditions_that_match_nothing_are_refused(programs: Programs, conditions: str, advice: str) -> None:
    result = without_federation(programs, "search", "eu", *shlex.split(conditions))
    assert (result.code, result.stdout) == (2, b"")
    assert advice in result.stderr


def test_repeated_conditions_mean_or_at_nodes_that_ignore_lists(programs: Programs) -> None:
    released = ROOT / ".build/released/b57767f/bin"
    if not (released / "clavigerd").exists():
        pytest.skip("SKIPPED: the programs of version 0.2 are missing; make released")
    with Federation(Programs(released)) as federation:
        federation.up()
        federation.allow(placement="eu", tenant="acme", actions=["use", "manage"])
        federation.programs = programs
        check_repeated_conditions(federation, "eu/acme")


def test_every_value_in_a_real_log_can_be_searched(shared_federation: Federation, tenant: str) -> None:
    shared_federation.claviger("key", "create", f"{tenant}/a.b_c")
    found = records(shared_federation, "search --node eu-west --node eu-north")
    assert {row["log"] for row in found} == {"eu-west", "eu-north"}
    fields = {"action": "action", "outcome": "outcome", "principal": "principal", "key": "keyName"}
    for option, field in {**fields, "tenant": "tenant", "request-id": "requestID"}.items():
        values = sorted({row[field] for row in found} - {""})
        assert_accepted(shared_federation.programs, f"--{option}", set(values[:100]))


def test_an_empty_result_is_explained_where_the_conditions_cause_it(shared_federation: Federation) -> None:
    result = shared_federation.claviger("audit", "search", "eu", "--action", "applyTopology", check=False)
    assert result.code == 2
    assert "specify --node instead" in result.stderr
    nodes = " ".join(f"--node {node}" for node in shared_federation.endpoints())
    assert records(shared_federation, f"search {nodes} --action applyTopology")
    assert "in the future" in shared_federation.claviger("audit", "search", "eu", "--since", "2999-01-01").stderr
    assert "did you mean 'eu'?" in shared_federation.claviger("audit", "search", "EU", check=False).stderr
    result = shared_federation.claviger("audit", "search", "eu", "--tenant", "nobody")
    assert (result.stdout, result.stderr) == (b"", "")


def test_following_shows_each_event_once(shared_federation: Federation, tenant: str) -> None:
    conditions = f"--tenant {tenant.partition('/')[2]} --action createKey"
    shared_federation.claviger("key", "create", f"{tenant}/a")
    written_everywhere(shared_federation, conditions)
    output = shared_federation.folder / f"{tenant.partition('/')[2]}.events"
    command = ["claviger", "audit", "tail", "eu", "--follow", "--events", *conditions.split()]
    environment = shared_federation.programs.environment()
    with (
        output.open("wb") as file,
        subprocess.Popen(command, cwd=shared_federation.folder, env=environment, stdout=file) as follower,
    ):
        try:
            wait_for("the first event is shown", lambda: f"{tenant}/a" in output.read_text())
            for key in ("b", "c"):
                shared_federation.claviger("key", "create", f"{tenant}/{key}")
            wait_for("the last event is shown", lambda: f"{tenant}/c" in output.read_text())
        finally:
            follower.kill()
    assert [line.split()[3] for line in output.read_text().splitlines()] == [f"{tenant}/{key}" for key in "abc"]
