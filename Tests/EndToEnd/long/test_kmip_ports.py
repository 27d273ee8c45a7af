"""KMIP ports and bindings under approvers, revocations, other authorities, drills, restarts and restores."""

import ipaddress
import os
import signal
import ssl
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import rsa
from drills import LENIENT, allow_drills, await_health, await_silence, gauge, hard, running
from guarded_site import GuardedSite
from health_probes import await_finding
from kmip_messages import V10, Client, name
from kmip_probes import CLOSED, DENIED, SERVED, UNBOUND, ask, has_ended, locate, visit
from kmip_site import HOLDERS, OUTSIDER, KMIPSite, four_nodes, write_certificate
from restore_site import RestoreSite

from local_federation import ROOT, Federation, wait_for
from local_federation.federation import OPERATOR

WIDE = (
    "  wide: {jurisdictions: [EU, US], replicas: 3, regions: [eu-west, eu-central, us-east], servePlaintextAt: [EU]}\n"
)
AUTHORITY = x509.BasicConstraints(ca=True, path_length=None)


@pytest.fixture(scope="module")
def site(programs, tmp_path_factory) -> Iterator[KMIPSite]:
    """Each test leaves all nodes running. The node outside the EU holds `wide`, and may not serve its plaintext."""
    with Federation(programs) as federation:
        topology = four_nodes(tmp_path_factory.mktemp("ports"), WIDE)
        KMIPSite.prepare(federation, topology, ["eu", "wide"])
        federation.up(topology)
        yield KMIPSite(federation)


def refusal(site: KMIPSite, line: str) -> str:
    result = site.claviger(line, check=False)
    assert result.code != 0, result.text
    return result.stderr


def joined(*folders: Path) -> str:
    return "".join((folder / "cert.pem").read_text() for folder in folders)


def reload(site: KMIPSite, node: str) -> None:
    os.kill(int((site.federation.directory / "nodes" / node / "pid").read_text()), signal.SIGHUP)


def test_a_wrong_binding_is_refused_with_its_cause(site, tmp_path):
    good = write_certificate(tmp_path / "good")
    short = write_certificate(tmp_path / "short", key=rsa.generate_private_key(65537, 1024))
    (tmp_path / "two.pem").write_text(joined(good, write_certificate(tmp_path / "other")))
    pin = f"--tenant acme --cert {good}/cert.pem"
    for line, cause in [
        ("eu one --tenant acme", "either --cert or --principal"),
        (f"eu one {pin} --principal spiffe://d/one", "either --cert or --principal"),
        (f"eu one {pin} --releasable", "--releasable requires --jurisdiction"),
        (f"eu one {pin} --releasable --jurisdiction US", "serves no plaintext in US"),
        (f"wide one {pin} --jurisdiction EU --jurisdiction US", "serves no plaintext in US"),
        (f"eu one {pin} --jurisdiction europe", "a code such as EU"),
        (f"eu a/b {pin}", "the name of a binding"),
        (f"mars one {pin}", "no such placement"),
        (f"eu one --tenant Acme! --cert {good}/cert.pem", "tenant"),
        (f"eu one --tenant acme --cert {good}/key.pem", "not a certificate, but a private key"),
        (f"eu one --tenant acme --cert {tmp_path}/none.pem", "cannot be opened"),
        (f"eu one --tenant acme --cert {short}/cert.pem", "at least 2048 bits"),
        (f"eu one --tenant acme --cert {site.authority}", "this is the authority of spiffe://claviger.local"),
        (f"eu one --tenant acme --cert {tmp_path}/two.pem", "its 2 certificates are not one chain"),
        ("eu one --tenant acme --principal spiffe://d/workload/*", "must be one SPIFFE ID"),
        ("eu one --tenant acme --principal spiffe://claviger.local/kmip/eu/two", "is reserved"),
    ]:
        assert cause in refusal(site, f"kmip bind {line}"), line
    site.issue("nobody", tmp_path / "nobody")
    for line in (f"bind eu one {pin}", "list eu", "unbind eu one"):
        assert "permissionDenied" in refusal(site, f"kmip {line} --identity {tmp_path}/nobody")
    assert "one" not in [row["name"] for row in site.federation.json("kmip", "list", "eu")]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_certificate_is_read_as_people_save_it(site, tmp_path, encoding):
    folder = write_certificate(tmp_path / "saved")
    text = "Bag Attributes\n" + (folder / "key.pem").read_text() + (folder / "cert.pem").read_text()
    (tmp_path / "both.pem").write_text(text.replace("\n", "\r\n"), encoding=encoding, newline="")
    site.claviger(f"kmip bind eu saved-{encoding} --tenant acme --cert {tmp_path}/both.pem")
    assert visit(site, folder).startswith(DENIED)


def test_the_leaf_of_a_chain_is_pinned_whatever_the_order(site, tmp_path):
    root = write_certificate(tmp_path / "root", extensions=[AUTHORITY])
    middle = write_certificate(tmp_path / "middle", extensions=[AUTHORITY], issuer=root)
    leaf = write_certificate(tmp_path / "leaf", issuer=middle)
    for order in [(root, middle, leaf), (middle, leaf, root), (leaf, middle, leaf)]:
        (tmp_path / "chain.pem").write_text(joined(*order))
        site.claviger(f"kmip bind eu chained --tenant acme --cert {tmp_path}/chain.pem --replace")
        assert visit(site, leaf).startswith(DENIED)
    assert visit(site, root).startswith(UNBOUND)


def test_a_binding_counts_in_its_placement_and_a_holder_without_plaintext_closes(site, tmp_path):
    caller = site.caller()
    assert visit(site, caller, placement="wide").startswith(UNBOUND + "placement wide has no binding")
    site.claviger(f"kmip bind wide same --tenant acme --principal {caller.principal}")
    assert visit(site, caller, placement="wide").startswith(DENIED)

    assert OUTSIDER in site.federation.json("placement", "show", "wide")["holders"]
    assert visit(site, caller, OUTSIDER, placement="wide") == CLOSED
    ports = [
        gauge(site.federation, node, 'claviger_kmip_port_open{placement="wide"}') for node in (OUTSIDER, "eu-west")
    ]
    assert ports == [0, 1]
    assert gauge(site.federation, OUTSIDER, 'claviger_kmip_refusals_total{cause="closed"}')
    assert "does not hold" in await_finding(site.federation, "note", "kmip", OUTSIDER)["text"]


@pytest.mark.parametrize("pinned", [True, False])
@pytest.mark.parametrize("by", ["--cert", "--uri"])
def test_a_revocation_ends_connections_until_it_is_withdrawn(site, pinned, by):
    caller = site.caller(pinned=pinned)
    subject = f"{by} {caller.certificate if by == '--cert' else caller.principal}"
    with site.connect(caller) as connection:
        assert ask(connection) == SERVED
        site.claviger(f"ca revoke {subject}")
        assert has_ended(connection)
    assert "is revoked" in visit(site, caller)
    site.claviger(f"ca unrevoke {subject}")
    wait_for("the caller is served again", lambda: visit(site, caller) == SERVED)


def test_a_name_counts_by_a_sound_path_to_an_authority_while_that_is_trusted(site, tmp_path):
    caller = site.caller()
    node = HOLDERS[1]
    identity = x509.SubjectAlternativeName([x509.UniformResourceIdentifier(caller.principal)])
    root = write_certificate(tmp_path / "root", extensions=[AUTHORITY])
    middle = write_certificate(tmp_path / "middle", extensions=[AUTHORITY], issuer=root)
    plain = write_certificate(tmp_path / "plain", issuer=root)
    ended = write_certificate(tmp_path / "ended", extensions=[AUTHORITY], issuer=root, days=(-9, -1))

    def client(label: str, issuer: Path, *extensions: x509.ExtensionType) -> Path:
        folder = write_certificate(tmp_path / label, extensions=[identity, *extensions], issuer=issuer)
        if issuer != root:
            (folder / "cert.pem").write_text(joined(folder, issuer))
        return folder

    direct, indirect = client("direct", root), client("indirect", middle)
    assert visit(site, direct, node).startswith(UNBOUND)
    trusted = site.federation.directory / "nodes" / node / "identity/ca.pem"
    former = trusted.read_text()
    trusted.write_text(former + (root / "cert.pem").read_text())
    reload(site, node)
    wait_for("the node trusts the authority", lambda: visit(site, direct, node) == SERVED)

    context = site.context(indirect)
    with site.connect(context, node) as first:
        assert ask(first) == SERVED
        with site.connect(context, node, session=first.session) as resumed:
            assert (ask(resumed), resumed.session_reused) == (SERVED, True)
    for_servers = x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.SERVER_AUTH])
    for wrong in (client("of-a-leaf", plain), client("of-the-ended", ended), client("server", root, for_servers)):
        assert visit(site, wrong, node).startswith(UNBOUND), wrong.name

    with site.connect(direct, node) as connection, site.connect(indirect, node) as other:
        assert (ask(connection), ask(other)) == (SERVED, SERVED)
        trusted.write_text(former)
        reload(site, node)
        assert has_ended(connection)
        assert has_ended(other)


def test_a_binding_with_many_connections_pushes_out_only_its_own(site):
    busy, quiet = site.caller(), site.caller()
    context = site.context(busy)
    with ExitStack() as stack:
        kept = stack.enter_context(site.connect(quiet))
        assert ask(kept) == SERVED
        connections = []
        for _ in range(257):
            connections.append(stack.enter_context(site.connect(context)))
            assert ask(connections[-1]) == SERVED
        assert has_ended(connections[0])
        assert (ask(connections[1]), ask(kept)) == (SERVED, SERVED)
    wait_for("all have gone", lambda: gauge(site.federation, HOLDERS[0], "claviger_kmip_connections") == 0)


def test_unfinished_large_messages_are_limited_for_each_binding(site):
    busy, quiet = site.caller(), site.caller()
    large = locate(padding=100_000)

    def outcome(caller) -> str:
        with site.connect(caller) as connection:
            return ask(connection, large[:8], V10) if caller is busy else ask(connection, large)

    with ExitStack() as stack:
        for _ in range(16):
            connection = stack.enter_context(site.connect(busy))
            # The response to the first message shows that the node has read the start of the second.
            assert ask(connection, locate() + large[:8]) == SERVED
        assert outcome(quiet) == SERVED
        assert "too many large messages" in outcome(busy)

    def is_served() -> bool:
        with site.connect(busy) as connection:
            return ask(connection, large) == SERVED

    wait_for("the connections that have ended no longer count", is_served)


def test_an_unfinished_message_ends_its_connection_and_an_idle_one_stays(site):
    caller = site.caller()
    with site.connect(caller) as idle, site.connect(caller) as unfinished:
        assert ask(idle) == SERVED
        unfinished.sendall(locate()[:-1])
        unfinished.settimeout(300)
        assert has_ended(unfinished)
        assert ask(idle) == SERVED


def test_a_port_shows_another_certificate_and_keeps_it_if_the_next_is_broken(site, tmp_path):
    caller = site.caller()
    node = HOLDERS[2]
    folder = site.federation.directory / "nodes" / node / "kmip-identity"
    address = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))])

    def install(days: float) -> ssl.SSLContext:
        write_certificate(folder, key=rsa.generate_private_key(65537, 2048), extensions=[address], days=(-1, days))
        context = ssl.create_default_context(cafile=folder / "cert.pem")
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        context.load_cert_chain(caller.certificate, caller.key)
        return context

    first = install(9.5)
    with site.connect(caller, node) as idle:
        assert ask(idle) == SERVED
        site.claviger(f"node drain {node}")
        assert has_ended(idle)
    site.federation.start(node)
    wait_for("the node shows the certificate", lambda: visit(site, first, node) == SERVED)
    assert "expires in 9 days" in await_finding(site.federation, "warning", "kmip", node)["text"]

    with site.connect(first, node) as kept:
        second = install(90.5)
        reload(site, node)
        wait_for("the node shows the next certificate", lambda: visit(site, second, node) == SERVED)
        assert ask(kept) == SERVED
    assert gauge(site.federation, node, "claviger_kmip_certificate_days_left") == 90

    (folder / "key.pem").write_text("half a file")
    reload(site, node)
    log = site.federation.directory / "nodes" / node / "log"
    wait_for("the node has refused the file", lambda: "KMIP certificate refused" in log.read_text())
    assert visit(site, second, node) == SERVED
    folder.rename(tmp_path / "gone")
    site.federation.kill(node)
    site.federation.start(node)


def test_in_a_hard_drill_the_port_neither_answers_nor_closes(site):
    caller = site.caller()
    node = HOLDERS[1]
    allow_drills(site.federation)
    allow_drills(site.federation, "wide")
    await_health(site.federation)
    with site.connect(caller, node) as connection:
        assert ask(connection) == SERVED
        with running(site.federation, *hard(node, "20s")) as drill:
            await_silence(site.federation, node, drill)
            connection.settimeout(1)
            with pytest.raises(TimeoutError):
                ask(connection)
            with pytest.raises(TimeoutError):
                site.connect(caller, node, timeout=1)
            assert visit(site, caller, HOLDERS[0]) != CLOSED
            drill.communicate()
    wait_for("the node serves again", lambda: visit(site, caller, node) == SERVED)


def test_in_a_soft_drill_the_port_closes_and_the_other_holders_give_the_key(site):
    caller = site.caller()
    node = HOLDERS[0]
    allow_drills(site.federation)
    allow_drills(site.federation, "wide")
    await_health(site.federation)
    key = os.urandom(32)

    def fetch(holder: str) -> list[bytes]:
        with site.connect(caller, holder) as connection:
            client = Client(connection)
            return [client.get(found) for found in client.locate(name("disk"))]

    with site.connect(caller, node) as idle:
        Client(idle).register(key, name("disk"))
        with running(site.federation, "drill", "region-loss", "--region", node, "--hold", "10m", *LENIENT) as drill:
            assert has_ended(idle)
            with pytest.raises((ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError)):
                site.connect(caller, node)
            assert gauge(site.federation, node, 'claviger_kmip_port_open{placement="eu"}') == 0
            assert [fetch(holder) for holder in HOLDERS[1:]] == [[key], [key]]
            drill.terminate()
            drill.communicate()
    wait_for("the node serves again", lambda: visit(site, caller, node) == SERVED)
    assert fetch(node) == [key]


def test_binding_waits_for_approvers_who_read_its_terms_and_unbinding_does_not(federation, tmp_path):
    guarded = GuardedSite(federation)
    guarded.name_approvers()
    folder = write_certificate(tmp_path / "vcenter")
    bind = f"kmip bind eu vcenter --tenant acme --cert {folder}/cert.pem --jurisdiction EU"

    ((_, request),) = guarded.requests(f"{bind} --releasable")
    shown = guarded.claviger(f"approval show eu {request}").text
    for words in ('create kmip-binding "vcenter"', "the key sha256:", "in tenant acme", "can leave in the clear", "EU"):
        assert words in shown
    assert guarded.json("kmip list eu") == []
    guarded.sign("eu", request)
    # The approval is for these terms, and for no others.
    assert guarded.requests(bind) != [("eu", request)]
    assert guarded.json(f"{bind} --releasable")["issuer"] == OPERATOR
    guarded.claviger(f"{bind} --releasable")

    guarded.claviger("kmip unbind eu vcenter")
    assert guarded.json("kmip list eu") == []


def test_a_restore_brings_bindings_back_but_none_that_was_removed_or_replaced(start_kmip_site, tmp_path):
    site = start_kmip_site(ROOT / "topology/three.yaml")
    restore = RestoreSite(site.federation)
    kept, removed, moved, held = (site.caller(each, pinned=True) for each in ("kept", "removed", "moved", "held"))
    foreign = site.caller("foreign", releasable=False)
    restore.back_up()
    move = f"kmip bind eu moved --tenant {moved.tenant} --cert {write_certificate(tmp_path / 'next')}/cert.pem"
    site.claviger(f"{move} --replace")
    hold = f"kmip bind eu held --tenant {held.tenant} --cert {held.certificate}"
    site.claviger(f"{hold} --replace")
    site.claviger(f"kmip bind eu foreign --tenant other --principal {foreign.principal} --replace")
    site.claviger("kmip unbind eu removed")
    audit = restore.export("resource change: KMIP caller removed unbound")
    restore.lose_everything()
    assert visit(site, kept).startswith(UNBOUND)

    lost = restore.claviger(f"{restore.release()} {audit} --redo --yes")
    assert "KMIP caller held bound for sha256:" in lost.text + lost.stderr
    wait_for("the kept caller is served", lambda: visit(site, kept) == SERVED)
    assert [row["name"] for row in restore.json("kmip list eu")] == ["kept"]
    for caller in (removed, moved, held, foreign):
        assert visit(site, caller).startswith(UNBOUND)
    site.claviger(move)
    site.claviger(hold)
    assert (visit(site, tmp_path / "next"), visit(site, held)) == (SERVED, SERVED)


def test_a_stricter_rule_shuts_a_client_out_and_a_cut_off_holder_calls_nobody_unbound(start_kmip_site, tmp_path):
    text = (
        (ROOT / "topology/three.yaml").read_text().replace("eu: {jurisdictions: [EU],", "eu: {jurisdictions: [EU, CH],")
    )
    (tmp_path / "open.yaml").write_text(
        text.replace("\nregions:\n", "\nregions:\n  zurich: {cloud: aws, jurisdictions: [CH]}\n")
    )
    site = start_kmip_site(tmp_path / "open.yaml")
    home = site.caller()
    abroad = write_certificate(tmp_path / "abroad")
    site.claviger(f"kmip bind eu abroad --tenant acme --cert {abroad}/cert.pem --releasable --jurisdiction CH")
    topology = site.folder / "topology.yaml"
    topology.write_text(topology.read_text().replace("replicas: 3,", "replicas: 3, servePlaintextAt: [EU],"))
    with site.connect(abroad) as connection:
        assert ask(connection).startswith(DENIED)
        site.claviger("topology apply topology.yaml --yes")
        assert has_ended(connection)
    assert "serves no plaintext in CH" in visit(site, abroad)
    assert "refused: placement eu serves no plaintext in CH" in site.claviger("kmip list eu").text

    site.federation.kill(*HOLDERS[1:])
    assert visit(site, write_certificate(tmp_path / "unknown")).startswith("GeneralFailure: noLeader")
    assert visit(site, home).startswith("GeneralFailure: ")


def test_local_up_opens_and_closes_ports_of_running_nodes(federation):
    for wrong, cause in [
        ("eu", "not PLACEMENT=PORT"),
        ("mars=15696", "no placement 'mars'"),
        ("eu=65535", "1 to 65533"),
    ]:
        assert cause in federation.claviger("local", "up", "--kmip", wrong, check=False).stderr
    first = federation.ports.reserve_row(3)
    federation.claviger("local", "up", "--kmip", f"eu={first}")
    site = KMIPSite(federation)
    assert [site.endpoint(node) for node in HOLDERS] == [f"127.0.0.1:{first + offset}" for offset in range(3)]
    caller = site.caller()
    assert [visit(site, caller, node) for node in HOLDERS] == [SERVED] * 3

    federation.claviger("local", "up", "--kmip", "none")
    assert visit(site, caller) == CLOSED


@pytest.mark.parametrize(
    ("options", "code", "cause"),
    [
        ("--kmip 5696", 64, "PLACEMENT=HOST:PORT"),
        ("--kmip eu=5696", 64, "is not host:port"),
        ("--kmip eu=127.0.0.1:5696 --kmip wide=127.0.0.1:5696", 64, "a port of its own"),
        ("--kmip-identity .", 64, "requires --kmip"),
        ("--kmip eu=127.0.0.1:5696 --kmip-identity none", 2, "none/cert.pem: cannot be read"),
    ],
)
def test_a_node_with_wrong_options_does_not_start(site, options, code, cause):
    line = "clavigerd --topology topology.yaml --node eu-west --data unused --identity .local/nodes/eu-west/identity"
    result = site.federation.run(*f"{line} {options}".split(), check=False)
    assert (result.code, cause in result.stderr) == (code, True), result.stderr
