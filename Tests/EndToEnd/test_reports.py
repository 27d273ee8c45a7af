"""What every report has, in every format."""

import csv
import io
import json
import re
from collections.abc import Callable

import pytest
from evidence import FORMATS, KINDS, Page, csv_table

from local_federation import Federation

TAGS = {
    "@cmd": "+1",
    "b": '";=HYPERLINK("x"); -2;@SUM(A1)',
    "c": "</td><script>alert(1)</script> & --> claviger-report-signature-v1:00",
}
# The columns that version 0.2 wrote, for the tables that have rows in every federation.
RELEASED_COLUMNS = {
    "residency": {
        "controls": "topic controls evidence findings",
        "rule": "jurisdictions plaintextAt replicas survives version",
        "holders": "node region cloud jurisdictions",
        "epochKeys": "epoch state activated receivedIn notWipedAt",
        "keys": "key created usedIn formerHolders backups imported exportable",
        "policy": "setting value",
    },
    "keys": {"keys": "key id algorithm purpose state primary ageDays rotation lastUsed findings"},
    "access": {
        "roles": "role principal",
        "statements": "statement effect principals actions keys when",
        "keys": "key allowedBy forbiddenBy grantedTo",
    },
    "crypto-inventory": {
        "algorithms": "algorithm purpose strength postQuantum keys versions oldestDays maxAge",
        "wrappingKeys": "kind algorithm wraps keys oldestDays",
    },
}
Reporter = Callable[..., str]


@pytest.fixture
def report(shared_federation: Federation, tenant: str) -> Reporter:
    def make(kind: str, form: str, *options: str) -> str:
        scope = ["--tenant", tenant.removeprefix("eu/")]
        return shared_federation.claviger("report", kind, "eu", "--format", form, *scope, *options).text

    tags = [f"--tag={name}={value}" for name, value in TAGS.items()]
    shared_federation.claviger("key", "create", f"{tenant}/orders", *tags)
    return make


@pytest.mark.parametrize("kind", KINDS)
def test_a_report_names_the_cluster_and_gives_its_verdict_in_one_line(report: Reporter, kind: str) -> None:
    facts = json.loads(report(kind, "json"))
    assert facts["clusterName"] == "three" and len(facts["cluster"]) == 32
    assert facts["verdict"].startswith(f"{facts['findingCount'] or 'no'} finding")
    assert all(finding["check"] in facts["verdict"] for finding in facts["findings"])
    assert re.search(rf"^verdict +{re.escape(facts['verdict'])}$", report(kind, "text"), re.MULTILINE)
    assert ["Verdict", facts["verdict"]] in Page(report(kind, "html")).rows[""]


@pytest.mark.parametrize("kind", KINDS)
def test_csv_is_one_rectangle_with_the_rows_of_every_table(report: Reporter, kind: str) -> None:
    whole = json.loads(report(kind, "json"))
    text = report(kind, "csv")
    assert len({len(row) for row in csv.reader(io.StringIO(text), strict=True)}) == 1
    facts = {row["name"]: row["value"] for row in csv_table(text, "facts")}
    assert (facts["clusterName"], facts["verdict"]) == ("three", whole["verdict"])
    for name in ["findings", "controls", "policy", "keys", "holders", "algorithms"]:
        for written, row in zip(csv_table(text, name), whole.get(name, []), strict=True):
            plain = {column: str(value) for column, value in row.items() if type(value) in (str, int)}
            assert plain.items() <= written.items()


@pytest.mark.parametrize("kind", KINDS)
def test_new_columns_stand_behind_the_released_ones(report: Reporter, kind: str) -> None:
    whole = json.loads(report(kind, "json"))
    for name, columns in RELEASED_COLUMNS[kind].items():
        released = columns.split()
        assert list(whole[name][0])[: len(released)] == released


def test_tags_are_listed_and_stay_text(report: Reporter) -> None:
    for kind in ["residency", "keys", "access"]:
        assert json.loads(report(kind, "json"))["keys"][0]["tags"] == TAGS
    page = Page(report("keys", "html"))
    assert "script" not in page.elements and TAGS["c"] in page.table("keys")[0]["Tags"]
    text = report("keys", "csv")
    assert csv_table(text, "keys")[0]["tags"].startswith("'@cmd=+1, b=")
    for separator in ",;":
        cells = [cell for row in csv.reader(io.StringIO(text), delimiter=separator) for cell in row]
        assert [cell for cell in cells if re.match(r'[\s"]*[-=+@]', cell)] == []


@pytest.mark.parametrize("form", FORMATS)
def test_every_format_verifies(shared_federation: Federation, report: Reporter, form: str, tmp_path) -> None:
    keys = tmp_path / "keys"
    keys.write_bytes(shared_federation.claviger("report", "public-keys", "eu").stdout)
    file = tmp_path / "report"
    text = report("keys", form)
    file.write_text(text, encoding="utf-8-sig", newline="\r\n")
    assert shared_federation.json("report", "verify", str(file), "--keys", str(keys))["document"] == "report"
    file.write_text(text.replace("orders", "others"))
    assert shared_federation.claviger("report", "verify", str(file), "--keys", str(keys), check=False).code == 1
