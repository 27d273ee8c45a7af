"""Plays the KMIP guides with the real clients. Products run behind HAProxy, before and after the loss of a region."""

import json
import re
import socket
from contextlib import ExitStack, contextmanager

import page_reader
import pytest
from aws_site import HOLDERS, AWSSite
from kmip_programs import BAO, HAPROXY, MONGOD, PYTHON, environment, needs_clients
from kmip_site import KMIPSite
from page_blocks import shown_output, snippets, steps, substituted

from local_federation import ROOT, Federation, Server, wait_for
from local_federation.commands import run_command

pytestmark = needs_clients

TOPOLOGY = ROOT / "topology/local.yaml"
PRODUCTS = "kmip-clients.md"


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Reader:
    """Follows the guide in the folder of a federation."""

    def __init__(self, site):
        self.site = site
        self.federation = site.federation
        self.folder = site.federation.folder
        self.port = site.federation.ports.reserve()

    def run(self, *command, check=True, **variables):
        variables |= environment(self.federation)
        words = [str(word) for word in command]
        return run_command(words, folder=self.folder, environment=variables, stdin=b"", check=check)

    def python(self, program):
        return self.run(PYTHON, "-c", re.sub(r"\b5697\b", str(self.port), program))

    @contextmanager
    def server(self, program, *arguments, port):
        log = self.folder / f"{program.name}.log"
        server = Server([str(program), *arguments], log=log, environment=environment(self.federation))
        try:
            server.start(is_ready=lambda: is_listening(port))
            yield
        finally:
            server.kill()

    @contextmanager
    def balancer(self):
        replacements = {":5696": f":{self.port}"}
        http_ports = AWSSite(self.federation).ports
        for number, node in enumerate(HOLDERS, start=1):
            replacements[f"127.0.0.1:{5696 + number} port 770{number}"] = (
                f"{self.site.endpoint(node)} port {http_ports[node]}"
            )
        text = substituted(*snippets("haproxy.md", "For KMIP"), replacements)
        (self.folder / "haproxy.cfg").write_text(f"global\n    maxconn 100\n{text}")
        with self.server(HAPROXY, "-db", "-f", "haproxy.cfg", port=self.port):
            yield

    @contextmanager
    def without_a_region(self):
        """Kills the node that the balancer prefers, which has served every call so far."""
        self.federation.kill("eu-west")
        try:
            yield
        finally:
            self.federation.start("eu-west")
            wait_for("the balancer prefers that node again", self._has_first_node)

    def _has_first_node(self):
        changes = [line for line in (self.folder / "haproxy.log").read_text().splitlines() if "/eu-west is " in line]
        return not changes or " is UP" in changes[-1]


@pytest.fixture(scope="module")
def shell(programs):
    """Has played the first guide, which opens the ports and connects the client `shop`."""
    with ExitStack() as cleanup:
        federation = cleanup.enter_context(Federation(programs))
        federation.up(TOPOLOGY)
        shell = cleanup.enter_context(page_reader.Reader(federation, TOPOLOGY, environment(federation)))
        first = federation.ports.reserve_row(6)
        shell.replacements |= {str(5697 + offset): first + offset for offset in range(6)}
        _, policy = steps("getting-started/tour.md", "Start a federation")
        shell.play_step(policy)
        shell.play("guides/kmip.md", repeating=["create.py shop"])
        yield shell


@pytest.fixture(scope="module")
def reader(shell):
    reader = Reader(KMIPSite(shell.federation))
    with reader.balancer():
        yield reader


def test_pykmip_creates_activates_and_fetches_a_key_through_the_balancer(reader):
    program = substituted((reader.folder / "create.py").read_text(), {"disks": "balanced", "sys.argv[1]": '"shop"'})
    direct = reader.site.endpoint().rpartition(":")[2]
    identifier, _, length, _ = reader.python(substituted(program, {direct: reader.port})).text.split()
    key = reader.federation.json("key", "show", f"eu/acme/kmip-{identifier.replace('-', '')}")
    assert (length, key["kmipId"], key["state"]) == ("32", identifier, "active")


def test_an_appliance_is_bound_replaced_and_removed(shell):
    shell.play("guides/kmip-bindings.md")


def test_a_key_is_fetched_destroyed_and_brought_back(shell):
    shell.play("guides/kmip-keys.md", repeating=["key show"])


def test_mongodb_opens_old_fields_after_the_loss_of_a_region(reader):
    port = reader.federation.ports.reserve()
    delegated = substituted(*snippets(PRODUCTS, "MongoDB's field encryption"), {"27017": port})
    fetching = substituted(delegated, {'{"delegated": True}': "{}", "4111 1111": "5555 4444"})
    (reader.folder / "mongo").mkdir()
    with reader.server(MONGOD, "--dbpath=mongo", "--bind_ip=127.0.0.1", f"--port={port}", "--nounixsocket", port=port):
        assert reader.python(delegated).text == shown_output(PRODUCTS, "MongoDB's field encryption")
        assert reader.python(fetching).text.splitlines() == ["4111 1111", "5555 4444"]
        with reader.without_a_region():
            assert reader.python(delegated).text.splitlines() == ["4111 1111", "5555 4444", "4111 1111"]


def test_openbao_unseals_after_the_loss_of_a_region_and_not_with_a_disabled_key(shell, reader):
    _, seal = snippets(PRODUCTS, "OpenBao's seal")
    [line] = [line for line in shell.play(f"guides/{PRODUCTS}").splitlines() if line.startswith("kmip id")]
    port = reader.federation.ports.reserve()
    configuration = substituted(seal, {"KMIP-ID": line.split()[-1], ":5697": f":{reader.port}"})
    configuration += 'storage "pebbledb" { path = "bao" }\ndisable_clustering = true\n'
    configuration += f'listener "tcp" {{\n  address = "127.0.0.1:{port}"\n  tls_disable = true\n}}\n'
    (reader.folder / "bao").mkdir()
    (reader.folder / "bao.hcl").write_text(configuration)

    def bao(*arguments, token="", check=True):
        return reader.run(BAO, *arguments, check=check, BAO_ADDR=f"http://127.0.0.1:{port}", BAO_TOKEN=token)

    def running():
        return reader.server(BAO, "server", "-config=bao.hcl", port=port)

    def wait_until_unsealed():
        wait_for(
            "OpenBao is unsealed", lambda: not json.loads(bao("status", "-format=json", check=False).text)["sealed"]
        )

    with running():
        token = json.loads(bao("operator", "init", "-format=json").text)["root_token"]
        wait_until_unsealed()
        bao("write", "cubbyhole/shop", "password=first", token=token)
    with reader.without_a_region(), running():
        wait_until_unsealed()
        assert bao("read", "-field=password", "cubbyhole/shop", token=token).text == "first"

    reader.federation.claviger("key", "disable", "eu/acme/openbao")
    with running():
        wait_for("OpenBao is refused", lambda: "the key may not" in (reader.folder / "bao.log").read_text())
        assert json.loads(bao("status", "-format=json", check=False).text)["sealed"]
        reader.federation.claviger("key", "enable", "eu/acme/openbao")
        wait_until_unsealed()
