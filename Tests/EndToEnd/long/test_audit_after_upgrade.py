"""A released log gets an index, and the released programs go on reading logs that have an index and traces."""

import json
from contextlib import closing

import pytest
from disasters import insist
from grpc_calls import Connection, search
from health_probes import probe
from raw_grpc import encrypt_request, proto_field
from releases import released, since

from local_federation import ROOT, Federation, Programs, wait_for

NODE = "eu-west"
TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

pytestmark = pytest.mark.parametrize("version", since("0.2"))


def write_more_than_a_segment(federation):
    """Has the node record 17 uses of the key `rare` among those of `busy`."""
    federation.allow(placement="eu", tenant="acme", actions=["use", "manage", "read"])
    for key in ("busy", "rare"):
        federation.claviger("key", "create", f"eu/acme/{key}")
    batch = proto_field(1, encrypt_request("eu/acme/busy")) * 999 + proto_field(1, encrypt_request("eu/acme/rare"))
    with closing(Connection(federation, NODE, federation.directory / "identities/admin")) as connection:
        for number in range(17):
            assert connection.call("EncryptBatch", f"batch-{number}", batch).outcome == "ok"


def test_a_log_of_a_former_release_gets_an_index_that_changes_no_answer(programs: Programs, version: str) -> None:
    with Federation(released(version)) as federation:
        federation.up()
        write_more_than_a_segment(federation)
        folder = federation.directory / f"nodes/{NODE}/data/audit"

        def restart(release: Programs) -> None:
            federation.programs = release
            federation.kill(NODE)
            federation.start(NODE)

        def answers() -> list[list[int]]:
            searches = ["--key rare --action encrypt", "--request-id batch-3", "--key busy --action encrypt --since 2h"]
            found = [search(federation, "eu", "--node", NODE, *line.split()) for line in searches]
            return [[record["sequence"] for record in records] for records in found]

        def await_index() -> None:
            wait_for("the index exists", lambda: list(folder.glob("*.sqlite-index")))
            series = "claviger_audit_index_backlog_records 0\n"
            wait_for("the index has caught up", lambda: series in probe(federation, NODE, "/metrics")[1])

        expected = answers()
        assert [len(numbers) for numbers in expected] == [17, 1000, 17 * 999]

        restart(programs)
        await_index()
        assert answers() == expected
        latest = federation.claviger(
            *f"audit tail eu --node {NODE} --key rare --action encrypt -n 3 --format json".split()
        )
        assert [json.loads(line)["sequence"] for line in latest.text.splitlines()] == expected[0][-3:]

        (index,) = folder.glob("*.sqlite-index")
        index.write_bytes(b"no database" * 1000)
        assert answers() == expected
        await_index()

        restart(released(version))
        assert answers() == expected
        federation.claviger("audit", "verify", "eu")


def test_a_former_release_exports_and_verifies_records_with_a_trace_or_a_mark(
    shared_federation, tenant, tmp_path, version
):
    federation, old = shared_federation, str(released(version).folder / "claviger")
    federation.claviger("key", "create", f"{tenant}/k")
    federation.claviger("encrypt", f"{tenant}/k", "--traceparent", TRACE, stdin=b"x")
    heads, keys, by_old, by_new = (tmp_path / name for name in ("heads.json", "keys.json", "old.jsonl", "new.jsonl"))
    heads.write_bytes(federation.claviger("audit", "heads", "eu", "--fresh").stdout)
    keys.write_bytes(federation.claviger("audit", "keys", "eu").stdout)

    federation.run(old, "audit", "verify", "eu")
    for program, export in [(old, by_old), ("claviger", by_new)]:
        federation.run(program, "audit", "export", "eu", "--jurisdiction", "EU", "--file", str(export))

    # The command line of 0.2 does not know the field, so it neither writes nor verifies it.
    field = f'"traceparent":"{TRACE}"'
    assert (f'"door":"native {TRACE}"' if version == "0.2" else field) in by_old.read_text()
    assert field in by_new.read_text()
    # No release before 0.4 knows the fields of a mark, so each leaves it in the door.
    assert '"door":"native @' in by_old.read_text() and '"redo":"harmless"' in by_new.read_text()
    for program, export in [(old, by_old), ("claviger", by_old), ("claviger", by_new)]:
        federation.run(program, "audit", "verify", "--file", str(export), "--keys", str(keys), "--heads", str(heads))


def test_records_have_no_mark_until_the_feature_level_is_raised(start_at_released_level, tmp_path, version):
    federation, old = start_at_released_level(ROOT / "topology/three.yaml"), str(released(version).folder / "claviger")
    federation.allow(placement="eu", tenant="acme", actions=["manage"])
    insist(federation, "key", "create", "eu/acme/k")
    federation.claviger("key", "disable", "eu/acme/k")
    heads, keys, export = (tmp_path / name for name in ("heads.json", "keys.json", "new.jsonl"))

    def doors() -> set[str]:
        found = federation.run(old, "audit", "search", "eu", "--action", "disableKey", "--format", "json")
        return {json.loads(line)["door"] for line in found.text.splitlines()}

    assert wait_for("a holder has recorded the change", doors) == {"native"}
    heads.write_bytes(federation.claviger("audit", "heads", "eu", "--fresh").stdout)
    keys.write_bytes(federation.claviger("audit", "keys", "eu").stdout)
    federation.claviger("audit", "export", "eu", "--jurisdiction", "EU", "--file", str(export))
    federation.run(old, "audit", "verify", "--file", str(export), "--keys", str(keys), "--heads", str(heads))
