"""Forms of the HTTP header `traceparent` that clients seldom send."""

import secrets

import pytest
from grpc_calls import search

from local_federation import wait_for


@pytest.mark.parametrize("form", [" {}", "{} ", "\t{} \t"])
def test_blanks_around_a_trace_are_no_part_of_it(vault_site, vault, form):
    trace = f"00-{secrets.token_hex(16)}-{secrets.token_hex(8)}-01"

    vault.post("secret/data/db", {"data": {"a": "b"}}, headers={"traceparent": form.format(trace)}).ok()

    found = wait_for("the trace has a record", lambda: search(vault_site.federation, "eu", "--trace-id", trace))
    assert {record["traceparent"] for record in found} == {trace}
