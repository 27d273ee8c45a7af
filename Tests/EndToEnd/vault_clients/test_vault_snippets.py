"""Plays the guides with the real clients of Vault."""

import json
import os
import pwd
import textwrap
from contextlib import contextmanager

import pytest
from aws_site import three_nodes
from page_blocks import steps, substituted
from vault_guide import PROXY_IN_GUIDE, needs_clients, reader_variables, snippets, supervised
from vault_logins import Signer, issuer_server
from vault_reader import reader_with_token
from vault_site import Caller, VaultSite, principal

from local_federation import ROOT, Federation, Server, wait_for
from local_federation.commands import run_command

MARIADB = ROOT / ".build/mariadb/usr"
CLIENTS = "guides/vault-clients.md"
GITHUB_ISSUER = "https://token.actions.githubusercontent.com"
STOPPED = "mariadbd: Shutdown complete"

pytestmark = needs_clients


@pytest.fixture(scope="module")
def site(programs):
    with Federation(programs) as federation:
        federation.up(three_nodes(federation.folder))
        yield VaultSite(federation)


@pytest.fixture(scope="module")
def reader(site):
    """Has followed the guide to the Vault API, and the recipe for `bao`."""
    with reader_with_token(site) as reader:
        reader.play("guides/vault.md", "Add a mount")
        start_proxy, lose_region = steps("guides/vault.md", "Survive the loss of a region")
        reader.play_step(start_proxy)
        wait_for("the proxy listens", lambda: "Sealed" in reader.run("bao status || true"))
        reader.play_step(lose_region)
        reader.play(CLIENTS, "bao and vault")
        yield reader


@pytest.fixture(scope="module")
def shop(site, reader):
    """Calls with the reader's token, through the reader's proxy."""
    token, url = reader.run('echo "$VAULT_TOKEN" "$VAULT_ADDR"').split()
    return Caller(site, "eu", "acme", principal("acme", "shop"), token, url)


def run(caller, script, **variables):
    return caller.site.shell(script, {**reader_variables(caller), **variables})


@contextmanager
def without_a_region(site):
    """Kills the node that the proxy prefers."""
    site.federation.kill("eu-west")
    try:
        yield
    finally:
        site.federation.start("eu-west")


def test_bao_has_rolled_a_secret_back(shop):
    secret = shop.get("secret/data/shop/web").data
    assert secret["data"] == {"user": "web", "password": "correct-horse"}
    assert secret["metadata"]["version"] == 3


def test_a_mount_of_the_guide_holds_secrets(shop):
    assert shop.get("teams/billing/data/db").data["data"] == {"password": "second"}


def test_a_user_without_a_policy_is_denied_and_its_token_is_revoked(reader):
    reader.play("guides/vault.md", "If a request is denied", "Revoke a token")


def test_the_guide_to_transit(reader):
    reader.play("guides/transit.md")


def test_the_guide_to_logins(reader):
    reader.play("guides/logins.md")


def test_the_guide_to_logins_with_a_certificate(reader):
    reader.play("guides/certificate-logins.md")


def test_the_guide_to_logins_with_a_jwt(site, reader):
    signer = Signer(kid="first")
    with issuer_server() as issuer:
        issuer.pages["/.well-known/openid-configuration"] = {"issuer": issuer.url, "jwks_uri": f"{issuer.url}/keys"}
        issuer.pages["/keys"] = {"keys": [signer.jwk]}
        job = {"repository": "acme/shop", "ref": "refs/heads/main", "event_name": "push"}
        job["sub"] = "repo:acme/shop:ref:refs/heads/main"
        ann = {"email": "ann@example.org", "groups": ["security"], "amr": ["pwd", "hwk"], "acr": "phishing-resistant"}
        (site.folder / "job.jwt").write_text(signer.sign(iss=issuer.url, **job))
        (site.folder / "id-token").write_text(signer.sign(iss=issuer.url, **ann))
        reader.replacements |= {GITHUB_ISSUER: issuer.url, "https://id.example.org": issuer.url}
        admit, sync, allow, log_in, refused, *people = steps("guides/jwt-logins.md")
        for step in (admit, refused, sync, allow, log_in, *people):
            reader.play_step(step, is_repeated=step is log_in)

        (workflow,) = snippets("4. Read the secret in the workflow", "jwt-logins.md")
        (site.folder / "step.sh").write_text(textwrap.dedent(workflow.partition("run: |\n")[2]))
        runner = (
            f'VAULT_ADDR=https://127.0.0.1:7701 CLAVIGER_CA="$(cat .local/ca/ca.pem)" RUNNER_TEMP=. GITHUB_ENV=job.env '
            f"ACTIONS_ID_TOKEN_REQUEST_TOKEN=job ACTIONS_ID_TOKEN_REQUEST_URL='{issuer.url}/jwt?job=1' "
            "bash -eo pipefail step.sh"
        )
        issuer.pages["/jwt?job=1&audience=claviger"] = {
            "value": signer.sign(iss=issuer.url, **job | {"repository": "other/shop"})
        }
        assert "a claim does not match" in reader.run(f"! {runner}")
        issuer.pages["/jwt?job=1&audience=claviger"] = {"value": signer.sign(iss=issuer.url, **job)}
        reader.run(runner)
        assert (site.folder / "job.env").read_text() == "DEPLOY_PASSWORD=correct horse\n"


def test_a_path_that_claviger_lacks_is_refused(reader):
    reader.play(CLIENTS, "If a client calls a path that Claviger lacks")


def test_hvac_reads_lists_encrypts_and_decrypts(site, reader):
    (site.folder / "shop.py").write_text(snippets("hvac")[0])
    reader.play(CLIENTS, "hvac")


def test_sops_decrypts_what_it_has_encrypted_also_after_a_rotation(site, reader, shop):
    assert reader.play(CLIENTS, "SOPS") == "order: seven pears\n"
    stored = (site.folder / "order.sops.yaml").read_text()
    assert "vault:v1:" in stored and "seven pears" not in stored
    shop.post("transit/keys/orders/rotate").ok()
    assert run(shop, "sops decrypt order.sops.yaml").text == "order: seven pears\n"
    stranger = shop.user("stranger")
    assert "permission denied" in run(stranger, "! sops decrypt order.sops.yaml").stderr


def test_cosign_makes_a_key_signs_and_verifies(site, reader, shop):
    # Should cosign look for its public roots of trust, it finds a closed port.
    closed = f"http://127.0.0.1:{site.federation.ports.reserve()}"
    reader.run(f"export HTTPS_PROXY={closed}")
    reader.play(CLIENTS, "cosign")
    reader.run("unset HTTPS_PROXY")
    check = "base64 -d release.sig > release.der; openssl dgst -sha256 -verify cosign.pub -signature release.der"
    assert run(shop, f"{check} release.txt").text == "Verified OK\n"


def test_ansible_reads_and_writes_secrets(site, reader, shop):
    playbook, play = snippets("Ansible")
    (site.folder / "play.yaml").write_text(playbook)
    # Ansible takes its temporary folder from the user database, whatever HOME says.
    reader.run(f"export ANSIBLE_REMOTE_TEMP={site.folder / 'ansible'} LC_ALL=C.UTF-8")
    reader.play(CLIENTS, "Ansible")
    assert (site.folder / "web-password").read_text() == "correct-horse"
    assert shop.get("secret/data/ansible/mail").data["data"] == {"password": "battery-staple"}
    assert "changed=0" in reader.run(play)


def test_opentofu_applies_finds_no_changes_destroys_and_applies_again(site, reader, shop):
    plugins = ROOT / ".build/vault-programs/plugins"
    source = next(plugins.glob("*/hashicorp/vault")).relative_to(plugins)
    configuration, _ = snippets("OpenTofu and Terraform")
    (site.folder / "main.tf").write_text(substituted(configuration, {"hashicorp/vault": source}))
    assert "initialized" in run(shop, f"tofu init -plugin-dir={plugins} -no-color").text
    reader.play(CLIENTS, "OpenTofu and Terraform")
    for command, outcome, status in [
        ("plan -detailed-exitcode", "No changes", 200),
        ("destroy -auto-approve", "3 destroyed", 404),
        ("apply -auto-approve", "3 added", 200),
    ]:
        assert outcome in run(shop, f"tofu {command} -no-color").text
        assert shop.get("billing/data/mail").status == status
        assert shop.get("transit/keys/invoices").status == status


def test_openbao_unseals_itself_after_the_loss_of_a_region(site, shop):
    prepare, seal = snippets("OpenBao's transit seal")
    run(shop, prepare)
    address, cluster = (f"127.0.0.1:{site.federation.ports.reserve()}" for _ in range(2))
    (site.folder / "bao.hcl").write_text(
        substituted(seal, {PROXY_IN_GUIDE: shop.url})
        + 'storage "raft" { path = "bao" }\n'
        + f'api_addr = "http://{address}"\ncluster_addr = "https://{cluster}"\n'
        + f'listener "tcp" {{\n address = "{address}"\n cluster_address = "{cluster}"\n tls_disable = true\n}}\n'
    )
    (site.folder / "bao").mkdir()
    openbao = shop.with_token(None).at(f"http://{address}")

    def status():
        return json.loads(run(openbao, "bao status -format=json || true").stdout or "{}")

    server = Server(
        ["bao", "server", "-config=bao.hcl"], log=site.folder / "bao.log", environment=reader_variables(shop)
    )
    with supervised(server):
        server.start(is_ready=lambda: bool(status()))
        run(openbao, "bao operator init")
        server.kill()
        assert not status()
        with without_a_region(site):
            server.start(is_ready=lambda: status().get("sealed") is False)
            assert status()["type"] == "transit"


class MariaDB:
    """A server that listens only on a socket in the site's folder, and has no accounts."""

    def __init__(self, site, settings):
        self.site = site
        self.data = site.folder / "mariadb"
        self.data.mkdir()
        self.socket = site.folder / "mariadb.sock"
        file = site.folder / "mariadb.cnf"
        file.write_text(settings)
        command = [str(MARIADB / "sbin/mariadbd"), f"--defaults-file={file}", f"--basedir={MARIADB}"]
        command += [f"--plugin-dir={MARIADB / 'lib/mysql/plugin'}", f"--datadir={self.data}", f"--socket={self.socket}"]
        command += [f"--user={pwd.getpwuid(os.getuid()).pw_name}", f"--tmpdir={site.folder}"]
        command += ["--skip-networking", "--skip-grant-tables", "--innodb-log-file-size=8M"]
        self.server = Server(command, log=site.folder / "mariadb.log", environment=site.environment())

    def query(self, statements, *, check=True):
        command = [str(MARIADB / "bin/mariadb"), "--no-defaults", f"--socket={self.socket}", "--skip-column-names"]
        environment = self.site.environment()
        return run_command(
            command, folder=self.site.folder, environment=environment, stdin=statements.encode(), check=check
        )

    def start(self):
        self.server.start(is_ready=lambda: self.query("SELECT 1", check=False).code == 0)

    def stop(self):
        earlier_stops = self.server.log.read_text().count(STOPPED)
        self.query("SHUTDOWN")
        wait_for("MariaDB has stopped", lambda: self.server.log.read_text().count(STOPPED) > earlier_stops)
        self.server.kill()

    def stores(self, text):
        return any(text.encode() in file.read_bytes() for file in self.data.rglob("*") if file.is_file())


def test_mariadb_starts_and_reads_its_encrypted_tables_after_the_loss_of_a_region(site, reader, shop):
    _, settings, create_table = snippets("MariaDB")
    reader.play(CLIENTS, "MariaDB")
    token = shop.user("mariadb", ["readSecret"]).token
    database = MariaDB(site, substituted(settings, {PROXY_IN_GUIDE: shop.url, "TOKEN": token}))
    with supervised(database.server):
        database.start()
        database.query(f"CREATE DATABASE shop; USE shop; {create_table} INSERT INTO orders VALUES (7, 'seven pears');")
        database.query("CREATE TABLE shop.notes (note TEXT) ENCRYPTED=NO; INSERT INTO shop.notes VALUES ('in clear');")
        database.stop()
        assert database.stores("in clear")
        assert not database.stores("seven pears")

        # The table's pages name version 1 of the key, which is then no longer the latest.
        shop.post("mariadb/data/1", {"data": {"data": os.urandom(32).hex()}}).ok()
        with without_a_region(site):
            database.start()
            assert database.query("SELECT * FROM shop.orders").text == "7\tseven pears\n"
            database.stop()
