"""Runs the snippets of the guides with the real clients."""

import csv
import json
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from aws_site import HOLDERS, AWSSite, snippet, three_nodes
from page_blocks import assert_shown, shown_output
from page_reader import Reader

from local_federation import ROOT, Federation, Server, wait_for

PAGE = "aws-clients.md"
PROXY_IN_GUIDE = "http://127.0.0.1:7700"
HAPROXY = ROOT / ".build/collectors/usr/sbin/haproxy"
BALANCING = "For the AWS KMS and Vault APIs"

pytestmark = pytest.mark.skipif(
    not (ROOT / ".build/aws-programs/installed").exists(), reason="SKIPPED: clients are missing; run make deps-aws"
)


@pytest.fixture(scope="module")
def site(programs):
    with Federation(programs) as federation:
        federation.up(three_nodes(federation.folder))
        yield AWSSite(federation)


@pytest.fixture(scope="module")
def variables(site):
    """The environment after the first calls of `aws`, with a proxy as the endpoint."""
    with site.proxy() as url:
        variables = site.environment(site.user(name="guide"), url)
        script = snippet("aws-kms.md", "Encrypt and decrypt") + 'echo "$KEY_ARN"'
        opened, arn = site.shell(script, variables).text.splitlines()
        assert opened == "order 7"
        yield {**variables, "KEY_ARN": arn}


@pytest.mark.parametrize("client", ["boto3", "AWS Encryption SDK", "Tink"])
def test_a_python_client_decrypts_what_it_has_encrypted(site, variables, client):
    (site.folder / "snippet.py").write_text(snippet(PAGE, client))
    assert site.shell("python snippet.py", variables).text == shown_output(PAGE, client)


def test_sops_decrypts_what_it_has_encrypted(site, variables):
    assert site.shell(snippet(PAGE, "SOPS"), variables).text == shown_output(PAGE, "SOPS")
    assert "order 7" not in (site.folder / "order.sops").read_text()


def test_cosign_makes_a_key_signs_and_verifies(site, variables):
    # Should cosign look for its public roots of trust, it finds a closed port.
    closed = f"http://127.0.0.1:{site.federation.ports.reserve()}"
    printed = site.shell(snippet(PAGE, "cosign"), {**variables, "HTTPS_PROXY": closed}).stderr
    assert_shown(shown_output(PAGE, "cosign"), printed)


def test_opentofu_applies_finds_no_changes_destroys_and_applies_again(site, variables):
    plugins = ROOT / ".build/aws-programs/plugins"
    source = next(plugins.glob("*/hashicorp/aws")).relative_to(plugins)
    text = snippet(PAGE, "OpenTofu and Terraform").replace(PROXY_IN_GUIDE, variables["AWS_ENDPOINT_URL_KMS"])
    (site.folder / "main.tf").write_text(text.replace("hashicorp/aws", str(source)))
    for command, outcome in [
        (f"init -plugin-dir={plugins}", "initialized"),
        ("apply -auto-approve", shown_output(PAGE, "OpenTofu and Terraform")),
        ("plan -detailed-exitcode", "No changes"),
        ("destroy -auto-approve", "3 destroyed"),
        ("apply -auto-approve", "3 added"),
    ]:
        assert outcome in site.shell(f"tofu {command} -no-color", variables).text


def test_openbao_unseals_itself_after_the_loss_of_a_region(site, variables):
    address, cluster = (f"127.0.0.1:{site.federation.ports.reserve()}" for _ in range(2))
    (site.folder / "bao.hcl").write_text(
        snippet(PAGE, "OpenBao").replace(PROXY_IN_GUIDE, variables["AWS_ENDPOINT_URL_KMS"])
        + 'storage "file" { path = "bao" }\n'
        + f'listener "tcp" {{\n address = "{address}"\n cluster_address = "{cluster}"\n tls_disable = true\n}}\n'
    )
    variables = {**variables, "BAO_ADDR": f"http://{address}"}

    def status():
        done = subprocess.run(["bao", "status", "-format=json"], env=variables, capture_output=True, check=False)
        return json.loads(done.stdout or "{}")

    bao = Server(["bao", "server", "-config=bao.hcl"], log=site.folder / "bao.log", environment=variables)
    try:
        bao.start(is_ready=lambda: bool(status()))
        site.shell("bao operator init", variables)
        bao.kill()
        assert not status()
        site.federation.kill("eu-west")
        bao.start(is_ready=lambda: status().get("sealed") is False)
        assert status()["type"] == "awskms"
    finally:
        bao.kill()
        site.federation.start("eu-west")


def test_the_commands_of_the_guide_to_haproxy_print_what_it_shows(site):
    with Reader(site.federation, site.folder / "three.yaml", site.environment()) as reader:
        reader.replacements["7700"] = site.federation.ports.reserve()
        reader.run(f"PATH={HAPROXY.parent}:$PATH\ncat >haproxy.cfg <<'END'\n{snippet('haproxy.md', BALANCING)}END")
        try:
            reader.play("guides/haproxy.md", repeating=["grep DOWN"])
        finally:
            site.federation.start("eu-west")


def servers_of(path):
    """Returns HAProxy's statistics by server."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(str(path))
        connection.sendall(b"show stat\n")
        with connection.makefile() as answer:
            return {row["svname"]: row for row in csv.DictReader(answer) if "-" in row["svname"]}


def test_haproxy_sends_calls_only_to_holders_that_serve(start_federation, tmp_path):
    topology = tmp_path / "local.yaml"
    topology.write_text((ROOT / "topology/local.yaml").read_text().replace("maxStaleness: 60s", "maxStaleness: 10s"))
    site = AWSSite(start_federation(topology))
    port = site.federation.ports.reserve()
    statistics = site.folder / "haproxy.sock"
    text = snippet("haproxy.md", BALANCING) + "    server us-east 127.0.0.1:7704\n"
    for number, actual in enumerate([port, *site.ports.values()]):
        text = text.replace(f":770{number}\n", f":{actual}\n")
    (site.folder / "haproxy.cfg").write_text(f"global\n    maxconn 100\n    stats socket {statistics}\n{text}")
    command = [str(HAPROXY), "-db", "-f", "haproxy.cfg"]
    haproxy = Server(command, log=site.folder / "haproxy.log", environment=site.environment())

    def serving():
        return [name for name, row in servers_of(statistics).items() if row["status"].startswith("UP")]

    try:
        haproxy.start(is_ready=lambda: statistics.exists() and serving() == HOLDERS)
        user = site.user()
        clients = [site.client(user, f"https://127.0.0.1:{port}", attempts=3) for _ in range(6)]
        key = clients[0].create_key()["KeyMetadata"]["KeyId"]
        with ThreadPoolExecutor() as pool:
            calls = [pool.submit(kms.encrypt, KeyId=key, Plaintext=b"x") for kms in clients * 300]
            calls[100].result()
            site.federation.kill("eu-west")
            assert all(call.result()["CiphertextBlob"] for call in calls)
        assert [name for name, row in servers_of(statistics).items() if int(row["stot"])] == HOLDERS

        site.federation.kill("eu-central")
        wait_for("the stale holder is taken out", lambda: not serving())
        assert site.request("eu-north", "GET", "/healthz/eu") == (503, b"")
        assert "stale" in site.claviger("alias list eu/acme", check=False).stderr
        assert "quorum" in site.claviger(f"key show eu/acme/{key}", check=False).stderr
    finally:
        haproxy.kill()
