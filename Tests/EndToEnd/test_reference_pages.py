"""Compares the references of metrics, error codes and the gRPC API with the sources. No test here starts a node."""

import re
from collections import Counter
from functools import cache

import pytest

from local_federation import ROOT

Row = dict[str, str]

# A backticked name at the start of a cell, which may be the text of a link.
LEADING_NAME = re.compile(r"\[?`([\w.]+)`")
SWIFT_COMMENT = re.compile(r"^\s*//.*\n", re.MULTILINE)


def page(name: str) -> str:
    paths = list((ROOT / "docs").rglob(name))
    assert len(paths) == 1, f"docs/ must have exactly one {name}, and has {paths}"
    return paths[0].read_text(encoding="utf-8")


def section(text: str, heading: str) -> str:
    found = re.search(rf"^## {re.escape(heading)}\n(.*?)(?=^## |\Z)", text, re.MULTILINE | re.DOTALL)
    assert found, f"The page has no section '{heading}'. Add it, or give this test the new heading."
    return found[1]


def cells(line: str) -> list[str]:
    return [cell.strip() for cell in line.strip("|").split("|")]


def rows(text: str, first_column: str) -> dict[str, Row]:
    """The rows of all tables with this first column, by the name in it. Every cell must be filled."""
    named = []
    for table in re.findall(r"(?:^\|.*\n)+", text, re.MULTILINE):
        header, _, *lines = [cells(line) for line in table.splitlines()]
        if header[0] != first_column:
            continue
        for line in lines:
            name = LEADING_NAME.match(line[0])
            assert name, f"This row does not begin with a name in backticks: {line}"
            assert len(line) == len(header) and all(line), f"The row of {name[1]} does not fill the columns {header}"
            named.append((name[1], dict(zip(header, line, strict=True))))
    repeated = [name for name, count in Counter(name for name, _ in named).items() if count > 1]
    assert not repeated, f"These names have several rows: {repeated}"
    assert named, f"The page has no table whose first column is '{first_column}'."
    return dict(named)


def column(table: dict[str, Row], heading: str) -> dict[str, str]:
    return {name: row[heading].strip("`") for name, row in table.items()}


@cache
def swift_files() -> list[str]:
    """The shipped Swift sources, without generated code and comments."""
    paths = sorted(path for path in (ROOT / "Sources").rglob("*.swift") if not path.name.endswith(".pb.swift"))
    return [SWIFT_COMMENT.sub("", path.read_text(encoding="utf-8")) for path in paths]


def find_all(pattern: str) -> list:
    return [match for text in swift_files() for match in re.findall(pattern, text)]


def block(*openings: str) -> str:
    """The text in the braces after the last opening. Each opening is looked for inside the block of the one before."""
    texts = swift_files()
    for opening in openings:
        pattern = rf"^( *)[^\n]*{re.escape(opening)}[^\n]*\{{\n(.*?)^\1\}}"
        candidates = [text for text in texts if opening in text]
        texts = [body for text in candidates for _, body in re.findall(pattern, text, re.MULTILINE | re.DOTALL)]
        assert len(texts) == 1, f"Sources/ has {len(texts)} blocks '{opening}'. Give this test the new declaration."
    return texts[0]


def enum_cases(body: str) -> list[str]:
    lists = re.findall(r"^\s*case ([\w`][\w`, ]*?)(?: = \d+)?$", body, re.MULTILINE)
    return [name.strip("` ") for names in lists for name in names.split(",")]


def switch_results(body: str) -> dict[str, str]:
    """What a switch gives for each case, from lines such as `case .a, .b: .c` or `case .a: self = .c`."""
    arms = re.findall(r"case ((?:\.\w+,\s*)*\.\w+):\s*(?:self = )?\.(\w+)", body)
    return {name: result for names, result in arms for name in re.findall(r"\w+", names)}


def status_name(swift_case: str) -> str:
    return re.sub(r"[A-Z]", r"_\g<0>", swift_case).upper()


# Metrics


def node_metric_names() -> dict[str, str]:
    """The names of the node's metrics, by their constants in `MetricName` and its extensions."""
    bodies = find_all(r"(?s)(?:enum|extension) MetricName \{\n(.*?)\n\}")
    return dict(re.findall(r'static let (\w+) = "(\w+)"', "\n".join(bodies)))


def node_metrics() -> dict[str, str]:
    types = {constant: kind for kind, constant in find_all(r"\.(counter|histogram)\(\s*MetricName\.(\w+)")}
    for constant in find_all(r'MetricName\.(\w+),\s*help: (?:"[^"]*"|\w+),\s*isCounter: true'):
        types[constant] = "counter"
    return {name: types.get(constant, "gauge") for constant, name in node_metric_names().items()}


def command_metrics() -> dict[str, str]:
    jobs = dict(find_all(r"# TYPE (claviger_\w+) (\w+)"))
    exports = {
        name: "counter" if name.endswith("_total") else "gauge"
        for name in re.findall(r'case \w+ = "(claviger_\w+)"', block("class ExportMetrics"))
    }
    # A family of a drill is a name without its prefix, followed by a sentence of help.
    drills = {
        f"claviger_drill_{name}": "gauge"
        for name in re.findall(r'\(\s*"([a-z_]+)", "[A-Z0-9][^"]*\.",', block("enum DrillMetrics"))
    }
    return jobs | exports | drills


def unit_metrics() -> dict[str, str]:
    script = (ROOT / "packaging/jobs/job").read_text(encoding="utf-8")
    return {f"claviger_unit_{name}": "gauge" for name in re.findall(r'^\s+gauge (\w+) "', script, re.MULTILINE)}


def test_the_metrics_page_has_exactly_the_metrics_of_all_programs_with_their_types():
    documented = column(rows(page("metrics.md"), "metric"), "type")

    assert documented == node_metrics() | command_metrics() | unit_metrics()


def test_every_metric_name_in_the_sources_is_on_the_metrics_page():
    """Finds a metric that is declared in a way which the functions above do not know."""
    literals = set(find_all(r'"((?:claviger|process)_[a-z_]+)["{ ]'))

    assert literals - set(rows(page("metrics.md"), "metric")) == set()


def test_every_metric_name_of_the_node_is_registered():
    assert set(node_metric_names()) - set(find_all(r"MetricName\.(\w+)")) == set()


# Error codes


def node_codes() -> list[str]:
    return enum_cases(block("struct KMSError", "enum Code"))


def documented_codes(heading: str) -> dict[str, Row]:
    return rows(section(page("error-codes.md"), heading), "code")


def documented_statuses(heading: str) -> dict[str, Row]:
    return rows(section(page("error-codes.md"), heading), "status")


def test_the_errors_page_has_exactly_the_codes_of_nodes_with_their_grpc_statuses():
    statuses = switch_results(block("var grpcCode: GRPCCode"))

    documented = column(documented_codes("Codes from nodes"), "gRPC status")

    assert documented == {code: status_name(statuses[code]) for code in node_codes()}


def test_the_errors_page_has_exactly_the_codes_that_only_clients_produce():
    client_codes = enum_cases(block("struct ClientError", "enum Code"))

    assert set(documented_codes("Codes from the client")) == set(client_codes) - set(node_codes())


def test_the_errors_page_has_exactly_the_reasons_of_nodes_with_their_pinned_codes():
    sent = re.findall(r': "([\w.]+)"$', block("var nameForCallers"), re.MULTILINE)
    pins = (ROOT / "Tests/Units/NodeEndpointsTests/PinnedReasons.swift").read_text(encoding="utf-8")

    documented = column(rows(section(page("error-codes.md"), "Reasons"), "reason"), "code")

    assert sorted(documented) == sorted(sent)
    assert documented == dict(re.findall(r'Line\(\s*"([\w.]+)", \.(\w+),', pins))


def test_the_errors_page_advises_a_retry_exactly_where_the_client_asks_another_node():
    verdicts = switch_results(block("enum AttemptVerdict", "switch code"))
    codes = documented_codes("Codes from nodes") | documented_codes("Codes from the client")

    advised = {code for code, row in codes.items() if row["retry"].startswith("Yes")}

    assert advised == {code for code, verdict in verdicts.items() if verdict != "final"}


def test_the_errors_page_has_exactly_the_grpc_statuses_with_the_codes_that_clients_report():
    codes = switch_results(block("func code(for code: GRPCCode)")) | {"ok": "no error"}

    documented = column(documented_statuses("gRPC statuses"), "reported as")

    assert documented == {status_name(status): codes[status] for status in enum_cases(block("enum GRPCCode"))}


@pytest.mark.parametrize(
    ("heading", "declarations"),
    [
        (
            "Errors of the signer",
            ["class SignerHandler", "struct RenewalCheck", "struct Enroller", "struct EnrollmentCheck"],
        ),
        ("Errors of seal commands", ["struct SealHandler"]),
    ],
)
def test_the_errors_page_has_exactly_the_statuses_of_a_handler(heading, declarations):
    first_arguments = re.findall(r"GRPCStatus\(\s*([^,]+),", "".join(block(opening) for opening in declarations))
    statuses = {status_name(status) for argument in first_arguments for status in re.findall(r"\.(\w+)", argument)}

    assert set(documented_statuses(heading)) == statuses


def test_the_errors_page_has_exactly_the_statuses_of_the_plugin():
    refusals = switch_results(block("init(_ refusal: PluginRefusal)")).values()
    # The gRPC server sends this status at its limits, without asking the plugin.
    statuses = {status_name(status) for status in refusals} | {"RESOURCE_EXHAUSTED"}

    assert set(documented_statuses("Errors of the Kubernetes plugin")) == statuses


# The gRPC API


@cache
def services() -> dict[str, set[str]]:
    """The methods of the public .proto files, by the full name of their service."""
    methods = {}
    for path in (ROOT / "Sources").rglob("*.proto"):
        text = path.read_text(encoding="utf-8")
        (package,) = re.findall(r"^package ([\w.]+);", text, re.MULTILINE)
        for service, body in re.findall(r"^service (\w+) \{\n(.*?)^\}", text, re.MULTILINE | re.DOTALL):
            methods[f"{package}.{service}"] = set(re.findall(r"^\s*rpc (\w+)\(", body, re.MULTILINE))
    return methods


def documented_methods(service: str) -> dict[str, Row]:
    return rows(section(page("grpc-api.md"), service.rpartition(".")[2]), "method")


def actions_in(row: Row) -> set[str]:
    return set(re.findall(r"`(\w+)`", row["action"]))


def test_the_api_page_has_exactly_the_services_of_the_proto_files():
    text = page("grpc-api.md")
    with_methods = {name for name in re.findall(r"^## (.+)", text, re.MULTILINE) if "| method |" in section(text, name)}

    assert set(rows(text, "service")) == set(services())
    assert with_methods == {service.rpartition(".")[2] for service in services()}


@pytest.mark.parametrize("service", sorted(services()))
def test_the_api_page_has_exactly_the_methods_of_a_service(service):
    assert set(documented_methods(service)) == services()[service]


def test_the_api_page_names_every_action_and_no_other():
    all_rows = [row for service in services() for row in documented_methods(service).values()]

    documented = {action for row in all_rows for action in actions_in(row)}
    (line,) = re.findall(r"These actions have no gRPC method.*", page("grpc-api.md"))
    without_method = set(re.findall(r"`(\w+)`", line))

    assert not documented & without_method
    assert documented | without_method == set(enum_cases(block("enum Action: String")))


def test_the_api_page_names_the_action_under_which_a_node_audits_each_method():
    audited = dict(re.findall(r'"([A-Z]\w+)": \(?\.(\w+)', block("enum RecordedMethod")))
    own_services = [service for service in services() if service.startswith("claviger.")]
    documented = {method: row for service in own_services for method, row in documented_methods(service).items()}

    missing = {method: action for method, action in audited.items() if action not in actions_in(documented[method])}

    assert audited
    assert missing == {}
