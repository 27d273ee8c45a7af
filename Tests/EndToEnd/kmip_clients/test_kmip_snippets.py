"""Runs the snippets of the KMIP guide with the real clients, behind HAProxy, before and after the loss of a region."""

import json
import re
import socket
from contextlib import ExitStack, contextmanager

import pytest
from aws_site import HOLDERS, AWSSite, three_nodes
from guide_snippets import snippets as guide_snippets
from guide_snippets import substituted
from kmip_programs import BAO, HAPROXY, MONGOD, PYTHON, environment, needs_clients
from kmip_site import KMIPSite

from local_federation import Federation, Server, wait_for
from local_federation.commands import run_command

pytestmark = needs_clients


def snippets(heading):
    return guide_snippets("kmip.md", heading)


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
        return self.run(PYTHON, "-c", re.sub(r"\b5696\b", str(self.port), program))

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
        text = substituted(*snippets("Survive the loss of a region"), replacements)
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
def reader(programs):
    with ExitStack() as cleanup:
        federation = cleanup.enter_context(Federation(programs))
        topology = three_nodes(federation.folder)
        KMIPSite.prepare(federation, topology)
        federation.up(topology)
        reader = Reader(KMIPSite(federation))
        reader.run("bash", "-euc", *snippets("Connect a client"))
        cleanup.enter_context(reader.balancer())
        yield reader


def test_pykmip_creates_activates_and_fetches_a_key(reader):
    identifier, length = reader.python(*snippets("PyKMIP")).text.split()
    key = reader.federation.json("key", "show", f"eu/acme/kmip-{identifier.replace('-', '')}")
    assert (length, key["kmipId"], key["state"]) == ("32", identifier, "active")


def test_mongodb_opens_old_fields_after_the_loss_of_a_region(reader):
    port = reader.federation.ports.reserve()
    delegated = substituted(*snippets("MongoDB's field encryption"), {"27017": port})
    fetching = substituted(delegated, {'{"delegated": True}': "{}", "4111 1111": "5555 4444"})
    (reader.folder / "mongo").mkdir()
    with reader.server(MONGOD, "--dbpath=mongo", "--bind_ip=127.0.0.1", f"--port={port}", "--nounixsocket", port=port):
        assert reader.python(delegated).text.splitlines() == ["4111 1111"]
        assert reader.python(fetching).text.splitlines() == ["4111 1111", "5555 4444"]
        with reader.without_a_region():
            assert reader.python(delegated).text.splitlines() == ["4111 1111", "5555 4444", "4111 1111"]


def test_openbao_unseals_after_the_loss_of_a_region_and_not_with_a_disabled_key(reader):
    creation, seal = snippets("OpenBao's seal")
    [line] = [line for line in reader.run("bash", "-euc", creation).text.splitlines() if line.startswith("kmip id")]
    port = reader.federation.ports.reserve()
    configuration = substituted(seal, {"KMIP-ID": line.split()[-1], ":5696": f":{reader.port}"})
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
