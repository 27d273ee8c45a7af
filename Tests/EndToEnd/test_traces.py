"""A request's W3C traceparent reaches its audit records, through every protocol."""

import json
import secrets
import sys

import pytest
from grpc_calls import search
from kmip_messages import batch_item, outcomes
from kmip_tenant import new_tenant
from raw_grpc import ENCRYPT, Connection, encrypt_request

from local_federation import ROOT, wait_for
from local_federation.waiting import PATIENCE_SECONDS

grpc = pytest.importorskip("grpc", reason="SKIPPED: there is no grpcio; make deps-interop")


@pytest.fixture
def trace() -> str:
    return f"00-{secrets.token_hex(16)}-{secrets.token_hex(8)}-01"


def traced(federation, trace, action):
    """Waits for the records of an action in the trace."""
    arguments = ["eu", "--trace-id", trace.split("-")[1], "--action", action]
    records = wait_for(f"the trace has a record of {action}", lambda: search(federation, *arguments))
    assert {record["traceparent"] for record in records} == {trace}
    return records


def doors(federation, trace, action):
    return {record["door"] for record in traced(federation, trace, action)}


def test_the_command_line_sends_a_trace_that_every_holder_and_format_has(shared_federation, tenant, trace):
    federation, trace_id = shared_federation, trace.split("-")[1]
    federation.claviger("key", "create", f"{tenant}/k", "--traceparent", trace)
    federation.run("env", f"TRACEPARENT={trace}", "claviger", "encrypt", f"{tenant}/k", stdin=b"x")
    federation.run("env", "TRACEPARENT=junk", "claviger", "encrypt", f"{tenant}/k", stdin=b"x")

    wait_for("every holder has it", lambda: len({row["log"] for row in traced(federation, trace, "createKey")}) == 3)
    uses = search(federation, "eu", "--tenant", tenant.removeprefix("eu/"), "--action", "encrypt")
    assert {record.get("traceparent") for record in uses} == {trace, None}
    find = ["audit", "search", "eu", "--trace-id", trace.upper(), "--action", "encrypt", "--format"]
    lines = {form: federation.claviger(*find, form).text.splitlines()[0] for form in ("text", "syslog", "ocsf")}
    assert f"  trace:{trace_id}" in lines["text"]
    assert f'"traceparent":"{trace}"' in lines["syslog"]
    assert json.loads(lines["ocsf"])["metadata"]["correlation_uid"] == trace_id


@pytest.mark.parametrize("line", ["key list eu --traceparent 00-1-2-01", "audit search eu --trace-id 4bf92f35"])
def test_a_malformed_option_is_refused_with_an_example(shared_federation, line):
    result = shared_federation.claviger(*line.split(), check=False)

    assert result.code == 2
    assert "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01" in result.stderr


def test_a_malformed_or_repeated_header_is_ignored(shared_federation, tenant, trace):
    shared_federation.claviger("key", "create", f"{tenant}/k")
    with Connection(shared_federation) as connection:
        for values in ([trace], [trace.upper()], [trace, trace], [f"{trace}-more"]):
            metadata = [(b"traceparent", value.encode()) for value in values]
            assert connection.call(ENCRYPT, encrypt_request(f"{tenant}/k"), metadata).status == "0"

    uses = search(shared_federation, "eu", "--tenant", tenant.removeprefix("eu/"), "--action", "encrypt")

    assert [record.get("traceparent") for record in uses] == [trace, None, None, None]


def test_the_plugin_logs_the_trace_and_passes_it_on(shared_federation, tenant, trace):
    shared_federation.claviger("key", "create", f"{tenant}/kubernetes")
    plugin = shared_federation.start_plugin(f"{tenant}/kubernetes")
    sys.path.append(str(ROOT / "Sources/Agents/KubernetesKMS/Protos"))
    messages, services = grpc.protos_and_services("kmsv2.proto")

    with grpc.insecure_channel(f"unix:{plugin.socket}") as channel:
        request = messages.EncryptRequest(uid="u", plaintext=bytes(32))
        encrypt = services.KeyManagementServiceStub(channel).Encrypt
        encrypt(request, metadata=[("traceparent", trace)], timeout=PATIENCE_SECONDS)

    assert doors(shared_federation, trace, "encrypt") == {"native"}
    log = plugin.socket.with_suffix(".log")
    wait_for("the plugin has logged the call", lambda: f"traceparent={trace}" in log.read_text())


def test_the_console_passes_a_trace_on_and_searches_for_it(shared_federation, tenant, console, trace):
    headers = {"Authorization": f"Bearer {console.token}", "traceparent": trace}
    console.request("POST", "/api/keys/create", headers=headers, body=json.dumps({"key": f"{tenant}/k"}).encode())
    traced(shared_federation, trace, "createKey")

    step = console.call("audit/search", placement="eu", conditions=[f"--trace-id={trace}"])["result"]

    assert {json.loads(row["json"])["traceparent"] for row in step["rows"]} == {trace}


def test_the_vault_api_and_the_proxy_carry_a_trace(vault_site, vault, trace):
    vault.post("secret/data/db", {"data": {"a": "b"}}, headers={"traceparent": trace}).ok()
    with vault_site.proxy() as url:
        wait_for("the secret is read", lambda: vault.at(url).get("secret/data/db").status == 200)
        vault.at(url).get("secret/data/db", headers={"traceparent": trace}).ok()

    assert doors(vault_site.federation, trace, "createSecret") == {"vault"}
    assert doors(vault_site.federation, trace, "readSecret") == {"vault"}


def test_the_aws_api_and_the_proxy_carry_a_trace(vault_site, trace):
    user = vault_site.user(f"eu/traced-{secrets.token_hex(4)}")
    with vault_site.proxy() as url:
        client = vault_site.client(user, url)
        client.meta.events.register("before-send", lambda request, **_: request.headers.update(traceparent=trace))
        client.create_key()

    assert doors(vault_site.federation, trace, "createKey") == {"aws"}


def test_a_kmip_client_names_its_trace_as_correlation_value(kmip_site, trace):
    with new_tenant(kmip_site) as tenant:
        for value in (trace, "the client's own number", 7):
            creation = batch_item("Create", *tenant.client.creation())
            assert outcomes(tenant.client.batch(creation, ClientCorrelationValue=value)) == ["Success"]

    records = traced(kmip_site.federation, trace, "createKey")

    assert {record["door"] for record in records} == {"kmip"}
    assert len({record["keyName"] for record in records}) == 1
