"""No node outside a placement stores or shows the name of a tenant, or of one of its users."""

import json
import re
import urllib.request
from pathlib import Path

import pytest
from aws_site import HOLDERS, works
from grpc_calls import search
from vault_site import VaultSite, principal

from local_federation import ROOT, wait_for

OUTSIDER = "us-east"
TENANT, PERSON = "canarybank", "canaryperson"
USER = principal(TENANT, PERSON)
KEY = f"eu/{TENANT}/orders"
CANARY = re.compile(b"canary")


def files_with_canary(folder: Path) -> list[str]:
    files = [file for file in folder.rglob("*") if file.is_file()]
    assert files, f"{folder} has nothing to search"
    return [str(file) for file in files if CANARY.search(str(file.relative_to(folder)).encode() + file.read_bytes())]


class Abroad(VaultSite):
    """The placement `eu` has the tenant, and the node outside it holds the placement `us`."""

    def __init__(self, federation):
        super().__init__(federation)
        self.outside = f"--endpoint {federation.endpoints()[OUTSIDER]}"
        self.claviger(f"ca issue --ca .local/ca --uri {USER} --out person")
        self.claviger(f"key create {KEY}")
        federation.allow(placement="eu", tenant=TENANT, actions=["use", "read"], principal=USER)

    def port(self, name: str) -> int:
        topology = (self.folder / "topology.yaml").read_text()
        return int(re.findall(rf"name: {OUTSIDER},.* {name}: (\d+)", topology)[0])

    def leaks(self) -> list[str]:
        port = self.port("metricsPort")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{port}/metrics") as answer:
            pages = {"metrics": answer.read()}
        for line in ("federation status", "doctor", "ca revoked", f"audit search --node {OUTSIDER}"):
            pages[line] = self.claviger(f"{line} {self.outside} --output json", check=False).stdout
        found = [name for name, page in pages.items() if CANARY.search(page)]
        nodes = self.federation.directory / "nodes"
        return found + [file for node in nodes.glob("us-*") for file in files_with_canary(node)]


@pytest.fixture
def site(start_federation):
    return Abroad(start_federation(ROOT / "topology/local.yaml"))


def test_no_way_that_nodes_control_takes_a_name_abroad(site):
    admin = site.caller(f"eu/{TENANT}", PERSON).at(OUTSIDER)
    kms = site.client(site.user(f"eu/{TENANT}", "canaryuser"), site.url(OUTSIDER))
    trace = "--traceparent 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
    person = f"--identity person {site.outside}"

    def run(*lines):
        return [site.claviger(line, stdin=b"a", check=False).code for line in lines]

    def back_up():
        for name in ("ann", "bob"):
            site.claviger(f"custodian keygen {name}.key")
        members = [f"--custodian spiffe://claviger.local/operator/{name}={name}.key.pub" for name in ("ann", "bob")]
        site.claviger(f"backup custodians eu --required 2 {' '.join(members)}")
        site.claviger("backup destination eu vault --jurisdiction EU")
        site.claviger("backup create eu --to vault/backups --shares vault/shares")
        return files_with_canary(site.folder / "vault") == []

    def ask_under_wildcards():
        patterns = [principal("*", "*"), "spiffe://claviger.local/*"]
        rule = {"id": "a", "effect": "allow", "principals": patterns, "actions": ["use"], "keys": {"tenant": "shared"}}
        (site.folder / "wild.yaml").write_text(json.dumps({"statements": [rule]}))
        site.claviger("policy put us wild wild.yaml")
        return run(f"kubernetes list {person}", f"approval list us {person}")[-1] == 1

    def refuse_handshake():
        site.claviger("ca revoke --cert person/cert.pem")
        log = site.federation.directory / "nodes" / OUTSIDER / "log"
        wait_for(
            "the node has logged a refusal",
            lambda: run(f"federation status {person} --only") and "/tenant/" in log.read_text(),
        )
        return True

    ways = {
        "a client that begins abroad": lambda: run(f"encrypt {KEY} {person} {trace}") == [0],
        "calls that stay abroad": lambda: all(
            run(
                *(
                    f"{line} {person} --only {trace}"
                    for line in (f"encrypt {KEY}", f"key show {KEY}", f"key list {KEY}")
                )
            )
        ),
        "commands that ask every placement": lambda: (
            run(
                *(
                    f"{line} {person}"
                    for line in ("doctor", "kubernetes list", "placement verify", "audit tail us", "audit keys us")
                ),
                f"ca revoked --placement us {person}",
                f"approval list us {person}",
            )[-1]
            == 1
        ),
        "such commands at a placement whose rules have a wildcard for the tenant": ask_under_wildcards,
        "an operator's search for the name": lambda: (
            run(
                f"audit search us --principal {USER} {site.outside}",
                f"audit search us --tenant {TENANT} {site.outside}",
            )
            == [0, 0]
        ),
        "a client at the port for peers": lambda: all(
            run(f"key show {KEY} --identity person --endpoint 127.0.0.1:{site.port('peerPort')} --only --timeout 2")
        ),
        "a refused change of the federation": lambda: all(run(f"federation upgrade {person} --only")),
        "a question about the name": lambda: (
            run(f"federation policy explain --principal {USER} --action manageNodes {site.outside}") == [0]
        ),
        "the Vault API": lambda: (
            admin.get("secret/data/canary").status != 200
            and admin.login("cert", identity=site.folder / "person").status != 200
        ),
        "the AWS KMS API": lambda: not works(kms.describe_key, KeyId="alias/canary"),
        "a revocation in the placement": lambda: (
            run(
                f"ca revoke --uri {USER} --placement eu --reason canary {site.outside}",
                f"ca revoked --placement eu {site.outside}",
                f"ca unrevoke --uri {USER} --placement eu {site.outside}",
            )
            == [0, 0, 0]
        ),
        "such a revocation at a node abroad": lambda: all(
            run(f"ca revoke --uri {USER} --placement eu --reason canary {site.outside} --only")
        ),
        "a backup and its manifest": back_up,
        "a revocation by key, and the handshake that it refuses": refuse_handshake,
    }
    for name, take in ways.items():
        assert take(), name
        assert site.leaks() == [], name
    # The same search finds the names at home.
    assert files_with_canary(site.federation.directory / "nodes" / HOLDERS[0])


def test_a_placement_records_in_full_whom_it_knows_or_who_asks_for_its_keys(site):
    def callers(placement):
        return {row["principal"] for row in search(site.federation, placement)}

    site.claviger("approval list eu --identity person", check=False)
    site.claviger("approval list us --identity person", check=False)
    assert USER in callers("eu") and "spiffe://claviger.local/tenant/*" in callers("us") - {USER}
    site.claviger("key show us/other/orders --identity person", check=False)
    assert USER in callers("us")


def test_a_command_that_takes_a_name_abroad_says_so(site):
    statement = {"id": "a", "effect": "allow", "principals": [USER], "actions": ["readCluster"]}
    document = json.dumps({"statements": [statement]})
    (site.folder / "wide.yaml").write_text(document)
    for line in (f"ca revoke --uri {USER}", "federation policy put wide wide.yaml"):
        assert re.search(r"warning: .* tenant, and every node", site.claviger(line).stderr), line
    assert "every node stores the reason" in site.claviger("ca revoke --cert person/cert.pem --reason left").stderr
    wait_for("the search finds the name abroad", site.leaks)

    topology = site.folder / "topology.yaml"
    topology.write_text(topology.read_text().replace("60s}", f"60s, policy: '{document}'}}", 1))
    assert "names a tenant" in site.claviger("topology plan topology.yaml", check=False).stderr
