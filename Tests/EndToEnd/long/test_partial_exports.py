"""A forbid for one tenant hides nothing in 0.2. After an upgrade, no client loses that tenant's records unawares."""

import json
from collections.abc import Iterator
from typing import Any

import pytest
from conftest import start
from releases import released

from local_federation import ROOT, Federation, Programs, Result, wait_for

NODES = ["eu-west", "eu-central", "eu-north"]
DOMAIN = "spiffe://claviger.local"
OPERATOR = f"{DOMAIN}/operator/admin"
AUDITOR = f"{DOMAIN}/workload/auditor"
AS_AUDITOR = "--identity auditor"
EXPORT = "audit export eu --jurisdiction EU"
OLDER = ["0.2", "0.3"]


class Site:
    """A federation with the tenants `acme` and `bank`, and an auditor of `acme`. The operator is its exporter."""

    def __init__(self, federation: Federation, today: Programs) -> None:
        self.federation = federation
        self.today = today
        for tenant in ("acme", "bank"):
            federation.allow(placement="eu", tenant=tenant, actions=["use", "manage"])
            federation.claviger("key", "create", f"eu/{tenant}/ledger")
            federation.claviger("limit", "set", "eu", "tenant", tenant, "--rate", "1000")
        federation.claviger("ca", "issue", "--ca", ".local/ca", "--uri", AUDITOR, "--out", "auditor")
        federation.allow(placement="eu", tenant="acme", actions=["readAudit", "listLimits"], principal=AUDITOR)

    def run(self, version: str, line: str, *, check: bool = True) -> Result:
        programs = self.today if version == "today" else released(version)
        return self.federation.run(str(programs.folder / "claviger"), *line.split(), check=check)

    def install(self, programs: Programs, *nodes: str) -> None:
        self.federation.programs = programs
        self.federation.kill(*nodes)
        self.federation.start(*nodes)

    def hide_bank(self) -> None:
        forbid = {"id": "bank", "effect": "forbid", "principals": [OPERATOR], "actions": ["admin", "listLimits"]}
        document = json.dumps({"statements": [{**forbid, "keys": {"tenant": "bank"}}]})
        (self.federation.folder / "hands-off.yaml").write_text(document, encoding="utf-8")
        self.federation.claviger("policy", "put", "eu", "hands-off", "hands-off.yaml")
        self._await_policy(is_stored=True)

    def show_bank(self) -> None:
        self.federation.claviger("policy", "delete", "eu", "hands-off")
        self._await_policy(is_stored=False)

    def _await_policy(self, *, is_stored: bool) -> None:
        """Each node answers a read of its log by the policies as it has them."""

        def is_everywhere() -> bool:
            endpoints = self.federation.endpoints().values()
            lists = [self.federation.json("policy", "get", "eu", "--only", "--endpoint", each) for each in endpoints]
            return all(any(policy["name"] == "hands-off" for policy in listed) == is_stored for listed in lists)

        wait_for("every node has the change of the policy", is_everywhere)

    def use_bank(self) -> None:
        self.federation.claviger("encrypt", "eu/bank/ledger", stdin=b"x")

    def uses_of_bank(self, file: str) -> int:
        records = map(json.loads, (self.federation.folder / file).read_text(encoding="utf-8").splitlines())
        return sum(record.get("tenant") == "bank" and record.get("action") == "encrypt" for record in records)

    def findings(self, options: str = "") -> list[dict[str, Any]]:
        return json.loads(self.run("today", f"doctor --output json {options}", check=False).stdout)["findings"]

    def named(self, options: str = "") -> set[tuple[str, str, str]]:
        """Returns the exporters that the doctor names, each with the node and the severity."""
        findings = self.findings(options)
        return {(each["exporter"], each["subject"], each["severity"]) for each in findings if "exporter" in each}

    def warned_of(self) -> list[str]:
        """Returns the placements for which the doctor warns of the stored forbid."""
        warnings = [each for each in self.findings() if each["severity"] == "warning"]
        return [each["subject"] for each in warnings if "hands-off/bank" in each["text"]]


def everywhere(exporter: str, severity: str) -> set[tuple[str, str, str]]:
    return {(exporter, node, severity) for node in NODES}


def assert_refused(result: Result) -> None:
    assert result.code == 1 and not result.stdout, result
    assert "permissionDenied" in result.stderr and "upgrade the client" in result.stderr, result


def found(version: str, programs: Programs, request: pytest.FixtureRequest) -> Site:
    return Site(start(released(version), ROOT / "topology/three.yaml", request), programs)


@pytest.fixture(scope="module")
def unfinished_site(programs, request) -> Site:
    site = found("0.2", programs, request)
    site.install(programs, *NODES)
    return site


@pytest.fixture
def unfinished(unfinished_site) -> Iterator[Site]:
    """Today's nodes at feature level 4, with the forbid."""
    unfinished_site.hide_bank()
    yield unfinished_site
    unfinished_site.show_bank()


def test_no_exporter_loses_a_record_during_an_upgrade_from_0_2(programs, request):
    site = found("0.2", programs, request)
    exports = {version: f"{EXPORT} --file {version}.jsonl --cursor {version}.cursor" for version in OLDER}
    cursors = [site.federation.folder / f"{version}.cursor" for version in OLDER]
    site.hide_bank()
    site.use_bank()
    for version, export in exports.items():
        site.run(version, export)
        assert site.uses_of_bank(f"{version}.jsonl") == 1

    site.install(programs, *NODES)
    site.use_bank()
    positions = [cursor.read_bytes() for cursor in cursors]
    for version, export in exports.items():
        assert_refused(site.run(version, export, check=False))
        assert_refused(site.run(version, f"{export} --follow", check=False))
    assert [cursor.read_bytes() for cursor in cursors] == positions
    assert site.named() == everywhere(OPERATOR, "warning")

    site.show_bank()
    for version, export in exports.items():
        site.run(version, export)
        assert site.uses_of_bank(f"{version}.jsonl") == 2
    assert site.named() == set()


def test_a_stored_forbid_is_named_at_each_step_of_an_upgrade_though_no_node_has_met_the_exporter(programs, request):
    site = found("0.2", programs, request)
    assert not site.warned_of() and not site.run("today", "federation upgrade --dry-run").stderr
    site.hide_bank()
    assert site.warned_of() == ["eu"]
    for newer in (released("0.3"), programs):
        site.install(newer, *NODES)
        assert site.warned_of() == ["eu"]
    assert site.named() == set()
    for line in ("federation upgrade --dry-run", "federation upgrade"):
        result = site.run("today", f"{line} --output json")
        assert "hands-off/bank" in result.stderr and OPERATOR in result.stderr
        findings = json.loads(result.stdout)["findings"]
        assert [(each["severity"], each["placement"]) for each in findings] == [("warning", "eu")]


def test_a_cursor_remembers_hidden_records_even_after_older_exporters_have_moved_it(unfinished):
    def export(name: str, version: str = "today") -> str:
        metrics = f"--metrics {name}.prom" if version == "today" else ""
        return unfinished.run(version, f"{EXPORT} --file {name}.jsonl --cursor {name}.cursor {metrics}").stderr

    def partial_gauges(name: str) -> set[str]:
        lines = (unfinished.federation.folder / f"{name}.prom").read_text(encoding="utf-8").splitlines()
        return {line.split()[-1] for line in lines if line.startswith("claviger_audit_export_partial{")}

    unfinished.use_bank()
    assert "partial" in export("later")
    assert partial_gauges("later") == {"1"}
    unfinished.show_bank()
    try:
        for version in OLDER:
            unfinished.federation.claviger("encrypt", "eu/acme/ledger", stdin=b"x")
            export("later", version)
            assert "the export lacks what policies hid" in export("later")
        assert partial_gauges("later") == {"1"}
        assert not export("new") and partial_gauges("new") == {"0"}
        assert unfinished.uses_of_bank("later.jsonl") == 0 < unfinished.uses_of_bank("new.jsonl")
    finally:
        unfinished.hide_bank()


@pytest.mark.parametrize("version", OLDER)
@pytest.mark.parametrize("line", ["audit search eu", "audit tail eu", "limit list eu"])
def test_what_0_2_answered_in_full_is_not_narrowed_for_an_older_client(unfinished, version, line):
    assert_refused(unfinished.run(version, line, check=False))


@pytest.mark.parametrize("version", OLDER)
def test_an_older_client_gets_what_is_complete_and_what_only_0_3_answers(unfinished, version):
    assert "acme" in unfinished.run(version, "audit search eu --tenant acme").text
    for line in ["audit search eu", "limit list eu"]:
        assert "acme" in unfinished.run(version, f"{line} {AS_AUDITOR}").text
    assert_refused(unfinished.run(version, f"{EXPORT} {AS_AUDITOR}", check=False))


@pytest.mark.parametrize("line", [EXPORT, "audit search eu", "audit tail eu -n 1000", "limit list eu"])
def test_todays_client_gets_a_partial_answer_before_the_upgrade_is_completed(unfinished, line):
    result = unfinished.run("today", line)
    assert "acme" in result.text and "eu/bank" not in result.text
    assert "partial" in result.stderr


def test_the_console_gets_a_partial_answer_before_the_upgrade_is_completed(unfinished, start_console):
    answer = start_console(unfinished.federation).call(
        "audit/search", placement="eu", conditions=["--action=createKey"]
    )
    assert {json.loads(row["json"])["tenant"] for row in answer["result"]["rows"]} == {"acme"}
    assert "partial" in answer["notices"][0]


def test_from_level_5_the_answers_stay_and_the_doctor_names_the_exporters(programs, request):
    site = found("0.3", programs, request)
    site.hide_bank()
    site.use_bank()

    def export_with_older_clients() -> None:
        for version in OLDER:
            records = [json.loads(line) for line in site.run(version, EXPORT).text.splitlines()]
            assert {record.get("tenant") for record in records} & {"acme", "bank"} == {"acme"}
            assert all(record.get("partial", False) == (version == "0.3") for record in records)

    site.install(programs, "eu-west")
    export_with_older_clients()
    assert site.named() == {(OPERATOR, "eu-west", "warning")}
    notes = [each for each in site.findings() if each["check"] == "version" and each["severity"] == "note"]
    assert {each["subject"] for each in notes} == {"federation", "eu-central", "eu-north"}

    # A node that has restarted learns of an exporter with its next read.
    site.install(programs, *NODES)
    assert site.named() == set()
    export_with_older_clients()
    site.run("today", f"{EXPORT} {AS_AUDITOR}")
    site.run("today", "audit search eu")
    assert site.named() == everywhere(OPERATOR, "warning") | everywhere(AUDITOR, "note")
    assert site.named(AS_AUDITOR) == everywhere(AUDITOR, "note")
    assert OPERATOR in site.run("0.3", "doctor").text

    site.run("today", EXPORT)
    assert site.named() == everywhere(OPERATOR, "note") | everywhere(AUDITOR, "note")
