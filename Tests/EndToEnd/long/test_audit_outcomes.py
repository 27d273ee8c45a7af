"""The outcome in an audit record is the one that the caller got, and the node's log has the causes of failures."""

from contextlib import closing

from grpc_calls import Connection, issue_identity
from seeded_calls import check_outcomes

from local_federation import wait_for
from local_federation.federation import OPERATOR

TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"


def test_every_call_has_a_record_with_its_callers_outcome(start_federation, tmp_path):
    check_outcomes(start_federation, tmp_path, count=300, seed=1)


def test_the_cause_of_a_failure_reaches_the_log_once_with_the_request_id_and_the_trace(federation):
    federation.allow(placement="eu", tenant="acme", actions=["use", "manage", "read"])
    federation.claviger("key", "create", "eu/acme/a")
    node = federation.directory / "nodes/eu-west"
    requests = {
        "Encrypt": {"key": "eu/acme/a", "plaintext": b"secret plaintext"},
        "DescribeKey": {"name": "eu/acme/a"},
        "GenerateDataKey": {"key": {"name": "eu/acme/a"}},
        "CreateKeys": {"items": [{"name": "eu/acme/b"}]},
    }
    with closing(Connection(federation, "eu-west", issue_identity(federation, OPERATOR))) as connection:
        for file in node.glob("data/audit/audit-*.sqlite"):
            file.rename(federation.folder / file.name)
        random = {"scope": "eu/acme", "length": 1}
        wait_for("the node refuses", lambda: connection.call("GenerateRandom", "probe", random).outcome != "ok")
        for attempt in range(10):
            for method, request in requests.items():
                assert (
                    connection.call(method, f"{method}-{attempt}", request, trace=TRACE).outcome == "auditUnavailable"
                )
    log = (node / "log").read_text()
    failures = [line for line in log.splitlines() if "an operation failed" in line]
    for method in requests:
        lines = [line for line in failures if f"request.id={method}-" in line]
        assert lines and f"request.id={method}-0" in lines[0], log
        assert "cannot be made durable" in lines[0]
        assert f"traceparent={TRACE}" in lines[0]
        assert len(lines) < 5
    assert "secret plaintext" not in log
    federation.claviger("audit", "search", "eu", "--node", "eu-west", check=False)
    assert "error.code=internalError" in (node / "log").read_text()
