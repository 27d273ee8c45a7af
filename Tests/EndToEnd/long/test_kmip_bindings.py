"""`claviger kmip`, and whom a KMIP port takes for whom."""

import json
import ssl
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from kmip_messages import V10, Client, Tag
from kmip_probes import CLOSED, DENIED, SERVED, UNBOUND, ask, has_ended, locate, visit
from kmip_site import HOLDERS, OUTSIDER, KMIPCaller, KMIPSite, read_key, write_certificate

from local_federation import wait_for


@pytest.fixture(scope="module")
def workload(kmip_site) -> KMIPCaller:
    return kmip_site.caller(releasable=False)


@pytest.fixture(scope="module")
def appliance(kmip_site) -> KMIPCaller:
    return kmip_site.caller(pinned=True)


def limited(site: KMIPSite, caller: KMIPCaller, version: ssl.TLSVersion, ciphers: str = "") -> ssl.SSLContext:
    context = site.context(caller)
    context.maximum_version = version
    if ciphers:
        context.set_ciphers(ciphers)
    return context


def test_the_list_and_the_report_say_who_is_bound_and_what_can_leave(kmip_site, workload, appliance):
    rows = {row["name"]: row for row in kmip_site.federation.json("kmip", "list", "eu")}
    pinned, named = rows[appliance.name], rows[workload.name]
    assert pinned["principal"] == f"spiffe://claviger.local/kmip/eu/{appliance.name}"
    assert (pinned["releasable"], pinned["jurisdictions"], pinned["problem"]) == (True, ["EU"], None)
    assert (named["principal"], named["key"], named["releasable"]) == (workload.principal, None, False)

    report = kmip_site.claviger("report access eu --format json").text
    assert pinned["key"] in report
    assert json.dumps("kmipBindings") in report


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_both_kinds_of_caller_are_served_also_in_a_resumed_session(kmip_site, workload, appliance, version):
    for caller in (workload, appliance):
        context = limited(kmip_site, caller, version)
        with kmip_site.connect(context) as first:
            assert ask(first) == SERVED
            session = first.session
        assert visit(kmip_site, context, session=session) == SERVED


def test_old_ciphers_and_callers_without_a_certificate_get_no_connection(kmip_site, workload):
    assert visit(kmip_site, limited(kmip_site, workload, ssl.TLSVersion.TLSv1_2, "ECDHE+AESGCM")) == SERVED
    assert visit(kmip_site, limited(kmip_site, workload, ssl.TLSVersion.TLSv1_2, "AES:!AESGCM:!AESCCM")) == CLOSED
    assert visit(kmip_site, kmip_site.context(None)) == CLOSED


def test_names_in_a_certificate_prove_nothing(kmip_site, workload, appliance, tmp_path):
    key = next(row["key"] for row in kmip_site.federation.json("kmip", "list", "eu") if row["name"] == appliance.name)
    for number, claimed in enumerate([workload.principal, appliance.principal, key]):
        names = x509.SubjectAlternativeName([x509.UniformResourceIdentifier(claimed)])
        copy = write_certificate(tmp_path / f"copy-{number}", extensions=[names])
        assert visit(kmip_site, copy).startswith(UNBOUND + "placement eu has no binding for the key sha256:")


def test_a_pinned_key_counts_in_any_certificate_that_is_valid_now(kmip_site, appliance, tmp_path):
    key = read_key(Path(appliance.key).parent)
    assert visit(kmip_site, write_certificate(tmp_path / "renewed", key=key)) == SERVED
    assert "expired on" in visit(kmip_site, write_certificate(tmp_path / "old", key=key, days=(-9, -1)))
    assert "not valid before" in visit(kmip_site, write_certificate(tmp_path / "new", key=key, days=(1, 9)))


def test_a_node_that_is_no_holder_completes_no_handshake(kmip_site, workload):
    with pytest.raises((ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError)):
        kmip_site.connect(workload, OUTSIDER)


def test_messages_are_answered_in_order_however_they_are_cut(kmip_site, workload):
    stream = b"".join(locate(label=label, padding=70_000 * (label == 3)) for label in range(6))
    with kmip_site.connect(workload) as connection:
        for piece in (stream[:3], stream[3:8], stream[8:41], stream[41:]):
            connection.sendall(piece)
        answers = [answer for _ in range(6) for answer in Client(connection).send(b"")]
        assert b"".join(answer[Tag.UniqueBatchItemID] for answer in answers) == bytes(range(6))
        assert ask(connection, locate(padding=(1 << 20) - 200)) == SERVED


@pytest.mark.parametrize("start", [bytes.fromhex("4200780100100000"), bytes.fromhex("42007b0100000000"), b"GET / HT"])
def test_eight_wrong_bytes_are_refused_and_end_the_connection(kmip_site, workload, start):
    with kmip_site.connect(workload) as connection:
        assert ask(connection, start, V10).startswith("InvalidMessage: ")
        assert has_ended(connection)


def test_a_binding_is_replaced_only_when_asked_and_its_end_closes_connections(kmip_site, tmp_path):
    first, second = (write_certificate(tmp_path / name) for name in ("first", "second"))
    bind = "kmip bind eu moving --tenant moving --cert"
    kmip_site.claviger(f"{bind} {first}/cert.pem")
    with kmip_site.connect(first, HOLDERS[2]) as connection:
        # A binding gives no right.
        assert ask(connection).startswith(DENIED)
        der = x509.load_pem_x509_certificate((first / "cert.pem").read_bytes()).public_bytes(serialization.Encoding.DER)
        (tmp_path / "first.cer").write_bytes(der)
        kmip_site.claviger(f"{bind} {tmp_path}/first.cer")
        assert "--replace" in kmip_site.claviger(f"{bind} {second}/cert.pem", check=False).stderr
        twin = kmip_site.claviger(f"kmip bind eu twin --tenant other --cert {first}/cert.pem", check=False)
        assert "is bound as moving already" in twin.stderr
        assert ask(connection).startswith(DENIED)

        kmip_site.claviger(f"{bind} {second}/cert.pem --replace")
        assert has_ended(connection)
    assert visit(kmip_site, first, HOLDERS[2]).startswith(UNBOUND)

    with kmip_site.connect(second) as connection:
        assert ask(connection).startswith(DENIED)
        kmip_site.claviger("kmip unbind eu moving")
        assert has_ended(connection)
    assert visit(kmip_site, second).startswith(UNBOUND)
    assert "has no KMIP binding moving" in kmip_site.claviger("kmip unbind eu moving", check=False).stderr


def test_records_name_the_binding_and_sum_up_strangers(kmip_site, appliance, tmp_path):
    assert visit(kmip_site, appliance) == SERVED
    assert visit(kmip_site, write_certificate(tmp_path / "stranger")).startswith(UNBOUND)

    found = kmip_site.claviger(f"audit search eu --principal {appliance.principal} --format json").text
    assert f'"binding:{appliance.name}"' in found
    search = f"audit search --node {HOLDERS[0]} --action authenticate --format json"
    wait_for("the refusal has its record", lambda: "has no binding" in kmip_site.claviger(search).text)
